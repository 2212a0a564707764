"""A bad change is refused or reaches one node, and the printed rollback undoes it."""
import os
import pty
import signal
import subprocess

from case import until
from replayed import SETTINGS
from rolls import ThreeNodes

SHARES = "--set", "compaction_static_shares=100"
UPGRADE = "upgrade", "--to", "2026.2", "--install"
INSTALL = 'echo "$RELEASE" >/etc/scylla/release'


class Changed(ThreeNodes):
    def write(self, name, text, restarts=False):
        for machine in self.machines:
            (machine.folder / name).write_text(text)
            if restarts:
                machine.run("systemctl restart scylla-server")

    def releases(self):
        return sorted(it.run("scylla --version").strip() for it in self.machines)


class BadChanges(Changed):
    def test_a_failure_that_can_be_foreseen_stops_no_node(self):
        self.write("scylla.yaml", "client_encryption_options:\n  keyfile: a\nldap_bind_passwd: hidden\nseed_provider:\n- class_name: a\n")
        changes = "client_encryption_options.truststore=b", "ldap_bind_passwd=hidden2", "seed_provider=[{class_name: b}]"
        self.assertNotIn("hidden", self.expect(0, '+ client_encryption_options.truststore: "b"', "roll", "--dry-run", *self.ssh, *(f"--set={it}" for it in changes)))
        for words, change in [("as integer", "--set=num_tokens=10s"), ("drops keyfile", "--set=client_encryption_options={a: b}"),
                              ("--user", "--set=authenticator=PasswordAuthenticator"), ("spelling", "--unset=num_token")]:
            self.expect(1, words, "roll", change, *self.yes)
        self.expect(1, "/opt/missing is missing", *UPGRADE, "/opt/missing", *self.yes)
        self.expect(2, "No node has the change yet", "roll", "--check", "false", *self.yes)
        self.machines[0].run("mkdir -p /var/lib/scylla; mount -t tmpfs -o size=300m data /var/lib/scylla; fallocate -l 30M /var/lib/scylla/rows")
        self.expect(0, "of the system tables", *UPGRADE, INSTALL, "--snapshot", "system", "--dry-run", *self.ssh)
        self.machines[1].run("echo ' - [' >>/etc/scylla/scylla.yaml")
        self.machines[2].run("echo 2026.1.12 >/etc/scylla/release")
        self.assertRegex(self.expect(1, "--snapshot system", *UPGRADE, INSTALL, *self.yes), "no valid YAML.*2026.1.12 is installed")
        self.assertEqual(self.restarts(), [0, 0, 0])

    def test_a_crash_ends_the_run_in_the_start_and_after_it(self):
        self.write("hook.py", 'if "compaction_static_shares" in given: crash()\n'
                              'if RELEASE.exists() and "2026.2" in RELEASE.read_text(): threading.Timer(4, crash).start()')
        self.undo(self.expect(2, "# Segmentation fault", "roll", *SHARES, *self.yes))
        text = self.expect(2, "has crashed", *UPGRADE, INSTALL, *self.yes)
        self.assertEqual((self.releases().count("2026.2"), "clearsnapshot" in text), (1, True))
        self.undo(text)
        self.assertEqual((self.files(), set(self.releases()), self.restarts()[:2]), ({SETTINGS}, {"2026.1.11"}, [0, 0]))

    def test_a_crash_right_after_the_reading_does_not_refuse_the_rollback(self):
        self.write("hook.py", 'if "compaction_static_shares" in given: crash_at("hostid/local")')
        changed = self.machines[1]
        self.expect(0, "complete", "roll", changed.address, *SHARES, *self.yes)

        changed.run("rm /run/group0-roll.lock; touch /etc/scylla/armed")
        self.expect(0, "rollback is complete", "roll", "--rollback", *self.yes)
        self.assertIn("Segmentation fault", changed.whole_log())
        self.assertEqual(self.files(), {SETTINGS})

    def test_clients_and_a_check_have_a_say(self):
        self.write("hook.py", 'serve_clients(served, address, 40 if "compaction_static_shares" in given else 2)', restarts=True)
        self.undo(self.expect(2, "its clients get more errors", "roll", *SHARES, "--watch", "2s", *self.yes))
        self.expect(2, "your --check has failed", "roll", "--watch", "2s", "--check", 'mkdir "$NODE"', *self.yes)
        self.assertEqual((self.restarts(), self.files()), ([1, 1, 4], {SETTINGS}))

    def test_a_repair_is_awaited_and_an_unclean_stop_gets_no_install(self):
        self.write("hook.py", 'served.scene["rest"]["GET /storage_service/active_repair/"][address][1] = {"status": 200, "body": [7]}\n'
                              "signal.signal(signal.SIGTERM, lambda *_: crash())", restarts=True)
        self.expect(0, "A repair runs", "ok-to-stop", self.machines[0].address, *self.ssh)
        self.expect(2, "--accept ended-repair", *UPGRADE, INSTALL, "--wait", "0", *self.yes)
        self.expect(2, "did not stop cleanly", *UPGRADE, INSTALL, "--accept", "ended-repair", *self.yes)
        self.assertEqual((self.restarts(), set(self.releases())), ([1, 1, 2], {"2026.1.11"}))

    def test_a_slow_start_fails_only_without_an_advance(self):
        self.write("hook.py", 'for it in range(9999 if "compaction_static_shares" in given else 0): print("table", min(it, 25), flush=True); time.sleep(1)')
        text = self.expect(2, "without an advance", "roll", *SHARES, "--return-within", "12s", *self.yes)
        self.assertTrue(any("table 25" in it.whole_log() for it in self.machines))
        self.undo(text)

    def test_a_terminal_is_asked_before_the_last_node_and_gets_the_state_after_an_interrupt(self):
        keyboard, terminal = pty.openpty()
        screen = self.cluster.folder / "screen"
        line = [self.cluster.program, *UPGRADE, INSTALL, "--pause", "0", "--hosts", self.machines[0].address, *self.ssh]
        with screen.open("w") as output, subprocess.Popen(line, cwd=self.cluster.folder, stdin=terminal, stdout=output) as process:
            try:
                os.write(keyboard, b"yes\n")
                until(lambda: "Upgrade the last node?" in screen.read_text())
            finally:
                process.send_signal(signal.SIGINT)
        self.assertEqual((process.returncode, "Interrupted" in screen.read_text(), self.restarts()), (130, True, [0, 1, 1]))
        self.undo(screen.read_text())
        self.assertEqual(set(self.releases()), {"2026.1.11"})
