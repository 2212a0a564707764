"""`roll` and `upgrade` restart replayed nodes through systemd."""
import json
import re
import subprocess

from scylla.ssh.cluster import SETTINGS, until
from support.paths import ROOT, TESTS


def test_nothing_changes_without_a_sound_plan_and_a_yes(cluster):
    cluster.expect(0, "Restart 3 nodes", "roll", "--dry-run", *cluster.ssh)
    cluster.expect(2, "add --ssh", "roll")
    cluster.expect(2, "one line of YAML", "roll", "--set", "a=[", *cluster.yes)
    cluster.expect(2, "Did you mean abort_on_internal_error?", "roll", "--set", "abort_on_internal_eror=true", *cluster.yes)
    cluster.expect(3, "Not confirmed", "roll", "--unset", "num_tokens", *cluster.ssh)
    cluster.expect(1, "older", "upgrade", "--to", "2025.1", "--dry-run")
    cluster.expect(2, "It was not stopped", "roll", "--prepare", "false", *cluster.yes)
    assert cluster.restarts() == [0, 0, 0]
    assert cluster.files() == {SETTINGS}
    cluster.servers[2].switch_off()
    cluster.expect(1, "cannot be read", "roll", "--dry-run", "--timeout", "2")


def test_a_node_that_does_not_return_ends_the_roll(cluster):
    process = cluster.spawn("roll", "--set", "ldap_bind_passwd=broken", "-o", "json", *cluster.yes)
    last = json.loads(process.stdout.readlines()[-1])
    assert process.wait() == 2, last
    assert "a broken value" in last["text"], last
    assert cluster.restarts() == [0, 0, 1], last
    cluster.undo(last["commands"][0])
    assert cluster.files() == {SETTINGS}
    cluster.expect(0, "is complete", "roll", "--unset", "num_tokens", *cluster.yes)
    assert cluster.restarts() == [1, 1, 2]
    assert cluster.files() == {SETTINGS.removesuffix(b"num_tokens: 256")}


def test_an_install_outlives_a_kill_and_runs_once(cluster):
    install = "cd /etc/scylla; echo 2026.2.5 >>release; until [ -e go ]; do sleep 0.1; done"
    line = ["upgrade", "--to", "2026.2", "--pause", "0", *cluster.yes, "--install"]
    cluster.expect(2, "not 2026.2", *line, "true")
    process = cluster.spawn(*line, install)
    until(lambda: any((it.folder / "release").exists() for it in cluster.servers))
    cluster.expect(2, "another process uses this journal", "roll", *cluster.yes)
    process.kill()
    process.wait()
    for server in cluster.servers:
        (server.folder / "go").touch()
    cluster.expect(0, "delete the snapshot", *line, install)
    assert cluster.restarts() == [1, 1, 2]
    assert [it.whole_log().count("POST /storage_service/snapshots") for it in cluster.servers] == [1, 1, 1]


def test_a_late_request_spares_the_next_process_and_a_changed_file(cluster):
    def ask(variables):
        script = (ROOT / "src/servers/host/systemd.sh").read_text()
        return subprocess.check_output(cluster.servers[0].inside("sh", "-c", f"command= needs_clean_stop= unit=scylla-server {variables}\n{script}"), encoding="latin-1")

    outdated = ask("task=inspect").splitlines()[1]
    cluster.servers[0].run("echo >>/etc/scylla/scylla.yaml")
    ask(f"task=restart expected='{outdated}'")
    assert cluster.restarts() == [0, 0, 0]
    process = ask("task=inspect").splitlines()[1]
    for _ in range(2):
        ask(f"task=restart expected='{process}'")
    assert cluster.restarts() == [0, 0, 1]


def test_a_journal_of_format_1_is_continued_as_far_as_the_nodes_show_it(cluster):
    stored = re.sub(r"198\.18\.\d+", cluster.net, (TESTS / "scylla/ssh/roll.json").read_text())
    journal = cluster.folder / "group0-roll.json"
    # The journal calls two nodes done. At first they lack the change.
    for restarts in [1, 1, 1], [1, 1, 2]:
        journal.write_text(stored)
        cluster.expect(0, "continues the roll", "roll", "--unset", "num_tokens", *cluster.yes)
        assert cluster.restarts() == restarts
        assert cluster.files() == {SETTINGS.removesuffix(b"num_tokens: 256")}
    assert journal.stat().st_mode & 0o777 == 0o600


def test_a_revert_during_the_stop_costs_a_turn_and_a_lasting_one_ends_the_roll(cluster):
    server = cluster.servers[0]
    line = ["roll", server.address, *cluster.yes, "--set"]
    (server.folder / "source").write_bytes(SETTINGS)
    server.run("echo 'ExecStopPost=-+mv /etc/scylla/source /etc/scylla/scylla.yaml' >>/run/units/scylla-server.service; systemctl daemon-reload")
    cluster.expect(0, "must restart again", *line, "compaction_static_shares=100")
    cluster.expect(2, "keeps reverting", *line, "num_tokens=8", "--prepare", "sed -i /num_tokens/d /etc/scylla/scylla.yaml")
    assert cluster.restarts() == [0, 0, 2]
