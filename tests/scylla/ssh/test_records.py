"""The machines keep the record of a run, and nothing around a run strands or blames a node."""
import json
import os
import shlex
import signal
import subprocess

from case import until
from changes import INSTALL, SHARES, UPGRADE, Changed
from replayed import SETTINGS, TESTS

FILES = "/var/lib/group0/*"


class Records(Changed):
    def runs(self):
        return json.loads(self.cluster.run("health", "-o", "json", *self.ssh)[1])["clusters"][0]["runs"]

    def forget(self):
        (self.cluster.folder / "group0-roll.json").unlink()

    def test_anybody_sees_a_halt_and_undoes_it_from_one_whole_copy(self):
        self.assertEqual((self.runs(), "COMMAND=" in self.machines[0].whole_log()), ([], False))
        first, second, third = self.machines
        self.expect(2, "a broken value", "roll", "--first", third.address, "--set", "ldap_bind_passwd=broken-secret", *self.yes)
        self.forget()
        self.assertEqual(first.run(f"stat -c '%U %a' {FILES}"), "root 600\n")
        first.run(f"truncate -s 300 {FILES}")
        text = self.cluster.run("health", *self.ssh)[1]
        self.assertRegex(text, f"RunHalted .* ldap_bind_passwd: {third.address} has failed.* by `roll` of .* roll --resume .* roll --rollback")
        self.assertNotIn("secret", text)
        self.undo(self.runs()[0]["rollbackCommand"])
        self.assertEqual((self.files(), self.runs(), second.run(f"stat -c %a {FILES}")), ({SETTINGS}, [], "400\n"))

    def test_a_record_of_format_1_is_continued_but_not_on_a_clone(self):
        stored = (TESTS / "ssh/record.json").read_text()
        nodes = json.loads(self.cluster.run("health", "-o", "json")[1])["clusters"][0]["nodes"]
        host = next(it["hostId"] for it in nodes if it["node"] == self.machines[0].address)
        for net, count in ("10.9.9", 0), (self.cluster.net, 1):
            self.write("record", stored.replace("198.18.1.", f"{net}."))
            self.machines[0].run(f"install -Dm 600 /etc/scylla/record /var/lib/group0/run-{host}.json")
            self.assertEqual(len(runs := self.runs()), count)
        resume = [*shlex.split(runs[0]["resumeCommand"])[1:3], "--stop-after", "1"]
        self.expect(3, "--yes does not confirm", *resume, *self.yes)
        line = [self.cluster.program, *resume, "--hosts", self.machines[0].address, *self.ssh]
        text = subprocess.check_output(line, cwd=self.cluster.folder, input="yes\nyes\n", text=True, timeout=180)
        self.assertIn("the change on 1 node", " ".join(text.split()))
        self.assertEqual(sum(b"compaction_static_shares: 100" in it for it in self.files()), 1)
        self.forget()
        self.expect(0, "is abandoned", "roll", "--abandon", *self.yes)
        self.assertEqual((self.runs(), self.restarts()), ([], [0, 0, 1]))

    def test_a_recorded_script_runs_only_after_it_was_read_and_confirmed(self):
        def prepared():
            return sum((it.folder / "prepared").exists() for it in self.machines)

        (self.cluster.folder / "prepare.sh").write_text("touch /etc/scylla/prepared\n")
        self.expect(0, "as you have asked", "roll", "--prepare", "@prepare.sh", "--stop-after", "1", *self.yes)
        self.forget()
        self.expect(3, "--yes does not confirm", "roll", "--resume", *self.yes)
        self.assertEqual(prepared(), 1)

        line = [self.cluster.program, "roll", "--resume", "--stop-after", "2", "--hosts", self.machines[0].address, *self.ssh]
        text = subprocess.check_output(line, cwd=self.cluster.folder, input="yes\nyes\n", text=True, timeout=180)
        self.assertRegex(text, r"touch /etc/scylla/prepared\s+May this run as root")
        self.expect(0, "is complete", "roll", "--resume", *self.yes)
        self.assertEqual(prepared(), 3)

    def test_a_run_that_wakes_after_a_rollback_ends(self):
        hold = "cd /etc/scylla; touch prepared; until test -e go; do sleep 0.2; done"
        sleeper = self.spawn("roll", *SHARES, "--prepare", hold, "-o", "json", *self.yes)
        until(lambda: any((it.folder / "prepared").exists() for it in self.machines))
        self.assertTrue(self.runs()[0]["isRunning"])
        sleeper.send_signal(signal.SIGSTOP)
        self.write("go", "")
        for machine in self.machines:
            machine.run("kill -s ALRM $(pgrep -u dba -x timeout)")
        self.expect(0, "rollback is complete", "roll", "--rollback", "--journal", "other.json", *self.yes)
        sleeper.send_signal(signal.SIGCONT)
        last = json.loads(sleeper.stdout.readlines()[-1])
        self.assertEqual((last["outcome"], sleeper.wait(), self.files(), self.restarts()), ("otherRun", 2, {SETTINGS}, [0, 0, 0]))

    def test_every_end_has_a_typed_result(self):
        for outcome, code, line in [("error", 2, ["--pause", "x"]), ("error", 2, []), ("planned", 0, ["--dry-run", *self.ssh]), ("notConfirmed", 3, self.ssh),
                                    ("paused", 0, ["--until", "0s", *self.yes]), ("halted", 2, ["--prepare", "false", *self.yes])]:
            process = self.spawn("roll", *line, "-o", "json")
            last = [json.loads(it) for it in process.stdout if it.startswith("{")][-1]
            self.assertEqual((last["event"], last["outcome"], last["exitCode"], process.wait()), ("result", outcome, code, code))


class Surroundings(Changed):
    def test_the_first_node_has_clients(self):
        for machine in self.machines:
            (machine.folder / "hook.py").write_text("serve_clients(served, address, 0)")
            machine.run("systemctl restart scylla-server")
            self.expect(0, f"in this order: - {machine.address} ", "roll", "--dry-run", "--details", *self.ssh)
            machine.run("rm /etc/scylla/hook.py; systemctl restart scylla-server")

    def test_a_restart_outlives_the_terminal(self):
        machine, folder = self.machines[1], self.cluster.folder
        service = shlex.join(machine.inside("systemctl"))
        restart = f"{service} stop scylla-server && touch stopped && sleep 2 && echo starting && {service} start scylla-server"
        line = [self.cluster.program, "roll", machine.address, "--hosts", self.machines[0].address, "--restart", restart, *self.yes]
        with subprocess.Popen(["env", "--default-signal=HUP", *line], cwd=folder, stdout=subprocess.PIPE, start_new_session=True) as process:
            until((folder / "stopped").exists)
            os.killpg(process.pid, signal.SIGHUP)
        self.assertEqual(process.returncode, 129)
        until(lambda: machine.log().count("Started scylla-server") == 2)

    def test_a_refused_key_fails_no_node(self):
        machine = self.machines[1]
        machine.run("echo 'ExecStopPost=+sh -c \"rm ~dba/.ssh/authorized_keys; pkill -u dba sshd\"' >>/run/units/scylla-server.service; systemctl daemon-reload")
        text = self.expect(2, "cannot be seen from here", "roll", machine.address, "--wait", "5s", "--return-within", "3s", *self.yes)
        self.assertNotIn("has failed", text)

    def test_a_node_that_its_preparation_drains_is_restarted(self):
        self.write("hook.py", "signal.signal(signal.SIGUSR1, functools.partial(drain, served, address))", restarts=True)
        self.expect(0, "is complete", "roll", self.machines[1].address, "--prepare", "systemctl kill -s USR1 scylla-server; sleep 1", *self.yes)
        self.assertEqual((self.restarts(), "drained" in self.machines[1].whole_log()), ([1, 1, 2], True))

    def test_an_orderly_restart_of_a_finished_node_is_no_crash(self):
        first = self.machines[1]
        check = f'test "$NODE" = {first.address} || {shlex.join(first.inside("systemctl", "restart", "scylla-server"))}'
        self.expect(0, "is complete", *UPGRADE, INSTALL, "--pause", "0", "--first", first.address, "--check", check, *self.yes)
        self.assertEqual(self.restarts(), [1, 1, 3])
