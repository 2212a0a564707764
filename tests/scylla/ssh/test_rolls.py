"""`roll` and `upgrade` restart replayed nodes through systemd."""
import json
import re
import shlex
import subprocess

from case import Case, until
from replayed import SETTINGS, TESTS


class ThreeNodes(Case):
    def setUp(self):
        super().setUp()
        self.machines = self.cluster.serve("healthy-3-a", 1, 2, 3)
        self.yes = ["--yes", *self.ssh]

    def restarts(self):
        return sorted(it.whole_log().count("Stopping scylla-server") for it in self.machines)

    def undo(self, text):
        """Runs the rollback with which this output ends."""
        line = shlex.split(text[text.rindex(str(self.cluster.program)):])
        result = subprocess.run([*line, "--yes"], cwd=self.cluster.folder, capture_output=True, text=True, timeout=180, check=False)
        self.assertTrue(result.returncode == 0 and "rollback is complete" in result.stdout, result.stdout + result.stderr)

    def files(self):
        return {(it.folder / "scylla.yaml").read_bytes() for it in self.machines}


class Rolls(ThreeNodes):
    def test_nothing_changes_without_a_sound_plan_and_a_yes(self):
        self.expect(0, "Restart 3 nodes", "roll", "--dry-run", *self.ssh)
        self.expect(2, "add --ssh", "roll")
        self.expect(2, "one line of YAML", "roll", "--set", "a=[", *self.yes)
        self.expect(2, "Did you mean abort_on_internal_error?", "roll", "--set", "abort_on_internal_eror=true", *self.yes)
        self.expect(3, "Not confirmed", "roll", "--unset", "num_tokens", *self.ssh)
        self.expect(1, "older", "upgrade", "--to", "2025.1", "--dry-run")
        self.expect(2, "It was not stopped", "roll", "--prepare", "false", *self.yes)
        self.assertEqual((self.restarts(), self.files()), ([0, 0, 0], {SETTINGS}))
        self.machines[2].switch_off()
        self.expect(1, "cannot be read", "roll", "--dry-run", "--timeout", "2")

    def test_a_node_that_does_not_return_ends_the_roll(self):
        process = self.spawn("roll", "--set", "ldap_bind_passwd=broken", "-o", "json", *self.yes)
        last = json.loads(process.stdout.readlines()[-1])
        self.assertEqual((process.wait(), "a broken value" in last["text"], self.restarts()), (2, True, [0, 0, 1]), last)
        self.undo(last["commands"][0])
        self.assertEqual(self.files(), {SETTINGS})
        self.expect(0, "is complete", "roll", "--unset", "num_tokens", *self.yes)
        self.assertEqual((self.restarts(), self.files()), ([1, 1, 2], {SETTINGS.removesuffix(b"num_tokens: 256")}))

    def test_an_install_outlives_a_kill_and_runs_once(self):
        install = "cd /etc/scylla; echo 2026.2.5 >>release; until [ -e go ]; do sleep 0.1; done"
        line = ["upgrade", "--to", "2026.2", "--pause", "0", *self.yes, "--install"]
        self.expect(2, "not 2026.2", *line, "true")
        process = self.spawn(*line, install)
        until(lambda: any((it.folder / "release").exists() for it in self.machines))
        self.expect(2, "another process uses this journal", "roll", *self.yes)
        process.kill()
        process.wait()
        for machine in self.machines:
            (machine.folder / "go").touch()
        self.expect(0, "clearsnapshot", *line, install)
        self.assertEqual(self.restarts(), [1, 1, 2])
        self.assertEqual([it.whole_log().count("POST /storage_service/snapshots") for it in self.machines], [1, 1, 1])

    def test_a_late_request_spares_the_next_process_and_a_changed_file(self):
        def ask(variables):
            script = (TESTS.parents[1] / "src/servers/host/systemd.sh").read_text()
            return subprocess.check_output(self.machines[0].inside("sh", "-c", f"command= needs_clean_stop= unit=scylla-server {variables}\n{script}"), encoding="latin-1")

        outdated = ask("task=inspect").splitlines()[1]
        self.machines[0].run("echo >>/etc/scylla/scylla.yaml")
        ask(f"task=restart expected='{outdated}'")
        self.assertEqual(self.restarts(), [0, 0, 0])
        process = ask("task=inspect").splitlines()[1]
        for _ in range(2):
            ask(f"task=restart expected='{process}'")
        self.assertEqual(self.restarts(), [0, 0, 1])

    def test_a_journal_of_format_1_is_continued_as_far_as_the_nodes_show_it(self):
        stored = re.sub(r"198\.18\.\d+", self.cluster.net, (TESTS / "ssh/roll.json").read_text())
        journal = self.cluster.folder / "group0-roll.json"
        # The journal calls two nodes done. At first they lack the change.
        for restarts in [1, 1, 1], [1, 1, 2]:
            journal.write_text(stored)
            self.expect(0, "continues the roll", "roll", "--unset", "num_tokens", *self.yes)
            self.assertEqual((self.restarts(), self.files()), (restarts, {SETTINGS.removesuffix(b"num_tokens: 256")}))
        self.assertEqual(journal.stat().st_mode & 0o777, 0o600)

    def test_a_revert_during_the_stop_costs_a_turn_and_a_lasting_one_ends_the_roll(self):
        machine = self.machines[0]
        line = ["roll", machine.address, *self.yes, "--set"]
        (machine.folder / "source").write_bytes(SETTINGS)
        machine.run("echo 'ExecStopPost=-+mv /etc/scylla/source /etc/scylla/scylla.yaml' >>/run/units/scylla-server.service; systemctl daemon-reload")
        self.expect(0, "needs another turn", *line, "compaction_static_shares=100")
        self.expect(2, "keeps reverting", *line, "num_tokens=8", "--prepare", "sed -i /num_tokens/d /etc/scylla/scylla.yaml")
        self.assertEqual(self.restarts(), [0, 0, 2])
