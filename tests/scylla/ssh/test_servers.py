"""The forms of a machine, and the lock on a cluster."""
import shlex
import signal

from case import until
from rolls import ThreeNodes


class Forms(ThreeNodes):
    def test_another_unit_with_another_file_is_rolled_through_a_single_session(self):
        machine = self.machines[0]
        machine.configure_sshd("MaxSessions 1")
        machine.run("""systemctl stop scylla-server; mv /run/units/scylla-server.service /run/units/db@a.service
            echo 'num_tokens: 8' >/etc/other.yaml; sed -i "/^OPTIONS/s|'$| --options-file /etc/other.yaml'|" /etc/scylla/service
            systemctl daemon-reload; systemctl start db@a""")
        line = ["roll", machine.address, *self.yes, "--unset", "compaction_static_shares"]
        self.expect(1, "with --unit", *line)
        self.expect(2, "one systemd unit", *line, "--unit", "db*")
        self.expect(0, "Release 2026.1.11 is installed", *line, "--details", "--unit", "db@a")
        self.assertEqual(machine.whole_log().count("Stopping db@a"), 1)
        self.assertEqual(machine.run("cat /etc/other.yaml.before-group0-*"), "num_tokens: 8\n")
        self.expect(0, "- num_tokens: 8", "roll", machine.address, "--dry-run", "--unset=num_tokens", "--restart=true", "--config-file=/etc/other.yaml", *self.ssh)

    def hook(self, option, script):
        """Enters the machine of $NODE as `docker exec` would."""
        cases = "".join(f"{it.address}) {shlex.join(it.inside('sh', '-c', script))};;" for it in self.machines)
        return [option, f"case $NODE in {cases} esac"]

    def test_hooks_change_restart_and_install_without_sudo(self):
        for machine in self.machines:
            machine.run("sed -i 's,NOPASSWD: ALL,NOPASSWD: /usr/bin/systemctl,' /etc/sudoers")
        self.expect(1, "needs a root shell", "roll", *self.yes)
        hooks = [*self.yes, *self.hook("--stop", "systemctl stop scylla-server"), *self.hook("--start", "systemctl start scylla-server; true"),
                 *self.hook("--configure", 'echo "$KEY: $VALUE" >/etc/scylla/scylla.yaml')]
        self.assertIn("Not covered", self.expect(0, "Add --show-config", "roll", "--set", "num_tokens=8", *hooks))
        hooks += [*self.hook("--show-config", "cat /etc/scylla/scylla.yaml"), *self.hook("--is-running", "systemctl is-active scylla-server"),
                  *self.hook("--show-log", "journalctl -o cat -u scylla-server"), *self.hook("--show-release", "systemctl -q is-active scylla-server && scylla --version"),
                  "--show-free-space", "echo 1000000"]
        install = self.hook("--install", "! systemctl is-active scylla-server && echo 2026.2.5 >/etc/scylla/release")
        self.assertNotIn("Add --", self.expect(0, "1.0 GB", "upgrade", "--to", "2026.2", "--pause", "0", *install, *hooks))
        self.assertEqual((self.restarts(), self.files()), ([2, 2, 2], {b"num_tokens: 8\n"}))
        self.expect(2, "a broken value", "roll", "--set", "ldap_bind_passwd=broken", *hooks)
        self.expect(0, "restarts first", "roll", "--rollback", "--dry-run", *hooks)

    def test_a_stop_hook_may_fail_on_a_server_that_has_ended(self):
        stop = "systemctl is-active scylla-server && systemctl stop scylla-server"
        hooks = [*self.yes, *self.hook("--stop", stop), *self.hook("--start", "systemctl reset-failed; systemctl start scylla-server")]
        self.expect(2, "has failed", "roll", "--set", "ldap_bind_passwd=broken", "--return-within", "15s", *hooks)
        self.expect(0, "rollback is complete", "roll", "--rollback", *hooks)

    def test_an_alias_finds_an_api_on_the_private_address_and_a_wait_floods_no_log(self):
        machine = self.machines[0]
        machine.run(f"echo 'api_address: {machine.address}' >/etc/scylla/scylla.yaml; systemctl restart scylla-server;"
                    "echo 'ExecStartPre=sleep 15' >>/run/units/scylla-server.service; systemctl daemon-reload")
        self.cluster.configure_ssh(f"Host db1\nHostName {machine.address}")
        restart = self.hook("--restart", "systemctl restart --no-block scylla-server")
        self.assertNotIn("NoRestApi", self.expect(0, "healthy", "health", *self.ssh, host="db1"))
        self.expect(0, "is complete", "roll", machine.address, *self.yes, *restart)
        self.assertLess(max(it.whole_log().count("connect_to") for it in self.machines), 15)


class Locks(ThreeNodes):
    def test_a_second_run_names_the_first_and_a_kill_frees_the_cluster(self):
        first, second, _ = self.machines
        first.run("echo 'ExecStop=sh -c \"until test -e /etc/scylla/go; do sleep 0.2; done\"' >>/run/units/scylla-server.service; systemctl daemon-reload")
        process = self.spawn("roll", first.address, *self.yes)
        until(lambda: self.restarts() == [0, 0, 1])
        other = ["roll", second.address, *self.yes, "--journal", "other.json"]
        self.assertRegex(self.expect(1, "Another run changes", *other), rf"`roll` of .* process {process.pid}, since 20")
        self.expect(1, "Another run changes", "upgrade", "--only-topology", *self.yes)
        self.expect(0, "continues the roll", "roll", "--resume", *other[2:], "--dry-run")
        process.kill()
        self.expect(1, "may still arrive", *other)
        self.expect(0, "is abandoned", "roll", "--abandon", *other[2:])
        # The killed run's node still serves, but its stop has begun.
        self.expect(2, f"{first.address} stops or starts", *other, "--wait", "0")
        self.assertEqual(self.restarts(), [0, 0, 1])
        (first.folder / "go").touch()
        self.expect(0, "is complete", *other)

    def test_a_run_that_has_lost_its_lock_writes_nothing(self):
        first, second, _ = self.machines
        hold = ["--prepare", "cd /etc/scylla; touch prepared; until test -e go; do sleep 0.2; done"]
        sleeper = self.spawn("roll", first.address, *self.yes, *hold)
        until((first.folder / "prepared").exists)
        sleeper.send_signal(signal.SIGSTOP)
        (first.folder / "go").touch()
        for machine in self.machines:
            # Its lease runs out now, instead of in a minute.
            machine.run("kill -s ALRM $(pgrep -u dba -x timeout)")
        self.spawn("roll", second.address, *self.yes, *hold, "--journal", "other.json")
        until((second.folder / "prepared").exists)
        sleeper.send_signal(signal.SIGCONT)
        self.assertIn("Another run changes", sleeper.stdout.read())
        self.assertEqual((sleeper.wait(), self.restarts()), (2, [0, 0, 0]))
