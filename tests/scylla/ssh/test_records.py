"""The servers keep the record of a run, and nothing around a run strands or blames a node."""
import json
import os
import re
import shlex
import signal
import subprocess

from scylla.ssh.cluster import INSTALL, SETTINGS, SHARES, UPGRADE, until
from support.paths import TESTS

FILES = "/var/lib/group0/*"


def runs(cluster):
    return json.loads(cluster.run("health", "-o", "json", *cluster.ssh)[1])["clusters"][0]["runs"]


def forget(cluster):
    (cluster.folder / "group0-roll.json").unlink()


def test_anybody_sees_a_halt_and_undoes_it_from_one_whole_copy(cluster):
    assert runs(cluster) == []
    assert "COMMAND=" not in cluster.servers[0].whole_log()
    first, second, third = cluster.servers
    cluster.expect(2, "a broken value", "roll", "--first", third.address, "--set", "ldap_bind_passwd=broken-secret", *cluster.yes)
    forget(cluster)
    assert first.run(f"stat -c '%U %a' {FILES}") == "root 600\n"
    first.run(f"truncate -s 300 {FILES}")
    text = cluster.run("health", *cluster.ssh)[1]
    assert re.search(f"RunHalted .* ldap_bind_passwd: {third.address} has failed.* by `roll` of .* roll --resume .* roll --rollback", text)
    assert "secret" not in text
    cluster.undo(runs(cluster)[0]["rollbackCommand"])
    assert cluster.files() == {SETTINGS}
    assert runs(cluster) == []
    assert second.run(f"stat -c %a {FILES}") == "400\n"


def test_a_record_of_format_1_is_continued_but_not_on_a_clone(cluster):
    stored = (TESTS / "scylla/ssh/record.json").read_text()
    nodes = json.loads(cluster.run("health", "-o", "json")[1])["clusters"][0]["nodes"]
    host = next(it["hostId"] for it in nodes if it["node"] == cluster.servers[0].address)
    for net, count in ("10.9.9", 0), (cluster.net, 1):
        cluster.write("record", stored.replace("198.18.1.", f"{net}."))
        cluster.servers[0].run(f"install -Dm 600 /etc/scylla/record /var/lib/group0/run-{host}.json")
        found = runs(cluster)
        assert len(found) == count
    resume = [*shlex.split(found[0]["resumeCommand"])[1:3], "--stop-after", "1"]
    cluster.expect(3, "--yes does not confirm", *resume, *cluster.yes)
    line = [cluster.program, *resume, "--hosts", cluster.servers[0].address, *cluster.ssh]
    text = subprocess.check_output(line, cwd=cluster.folder, input="yes\nyes\n", text=True, timeout=180)
    assert "the change on 1 node" in " ".join(text.split())
    assert sum(b"compaction_static_shares: 100" in it for it in cluster.files()) == 1
    forget(cluster)
    cluster.expect(0, "is abandoned", "roll", "--abandon", *cluster.yes)
    assert runs(cluster) == []
    assert cluster.restarts() == [0, 0, 1]


def test_a_recorded_script_runs_only_after_it_was_read_and_confirmed(cluster):
    def prepared():
        return sum((it.folder / "prepared").exists() for it in cluster.servers)

    (cluster.folder / "prepare.sh").write_text("touch /etc/scylla/prepared\n")
    cluster.expect(0, "as you have asked", "roll", "--prepare", "@prepare.sh", "--stop-after", "1", *cluster.yes)
    forget(cluster)
    cluster.expect(3, "--yes does not confirm", "roll", "--resume", *cluster.yes)
    assert prepared() == 1

    line = [cluster.program, "roll", "--resume", "--stop-after", "2", "--hosts", cluster.servers[0].address, *cluster.ssh]
    text = subprocess.check_output(line, cwd=cluster.folder, input="yes\nyes\n", text=True, timeout=180)
    assert re.search(r"touch /etc/scylla/prepared\s+May this run as root", text)
    cluster.expect(0, "is complete", "roll", "--resume", *cluster.yes)
    assert prepared() == 3


def test_a_run_that_wakes_after_a_rollback_ends(cluster):
    hold = "cd /etc/scylla; touch prepared; until test -e go; do sleep 0.2; done"
    sleeper = cluster.spawn("roll", *SHARES, "--prepare", hold, "-o", "json", *cluster.yes)
    until(lambda: any((it.folder / "prepared").exists() for it in cluster.servers))
    assert runs(cluster)[0]["isRunning"]
    sleeper.send_signal(signal.SIGSTOP)
    cluster.write("go", "")
    for server in cluster.servers:
        server.run("kill -s ALRM $(pgrep -u dba -x timeout)")
    cluster.expect(0, "rollback is complete", "roll", "--rollback", "--journal", "other.json", *cluster.yes)
    sleeper.send_signal(signal.SIGCONT)
    last = json.loads(sleeper.stdout.readlines()[-1])
    assert last["outcome"] == "otherRun"
    assert sleeper.wait() == 2
    assert cluster.files() == {SETTINGS}
    assert cluster.restarts() == [0, 0, 0]


def test_every_end_has_a_typed_result(cluster):
    for outcome, code, line in [("error", 2, ["--pause", "x"]), ("error", 2, []), ("planned", 0, ["--dry-run", *cluster.ssh]), ("notConfirmed", 3, cluster.ssh),
                                ("paused", 0, ["--until", "0s", *cluster.yes]), ("halted", 2, ["--prepare", "false", *cluster.yes])]:
        process = cluster.spawn("roll", *line, "-o", "json")
        last = [json.loads(it) for it in process.stdout if it.startswith("{")][-1]
        assert last["event"] == "result"
        assert last["outcome"] == outcome
        assert last["exitCode"] == code
        assert process.wait() == code


def test_the_first_node_has_clients(cluster):
    for server in cluster.servers:
        (server.folder / "hook.py").write_text("server.add_clients(0)")
        server.run("systemctl restart scylla-server")
        cluster.expect(0, f"in this order: - {server.address} ", "roll", "--dry-run", "--details", *cluster.ssh)
        server.run("rm /etc/scylla/hook.py; systemctl restart scylla-server")


def test_a_restart_outlives_the_terminal(cluster):
    server, folder = cluster.servers[1], cluster.folder
    service = shlex.join(server.inside("systemctl"))
    restart = f"{service} stop scylla-server && touch stopped && sleep 2 && echo starting && {service} start scylla-server"
    line = [cluster.program, "roll", server.address, "--hosts", cluster.servers[0].address, "--restart", restart, *cluster.yes]
    with subprocess.Popen(["env", "--default-signal=HUP", *line], cwd=folder, stdout=subprocess.PIPE, start_new_session=True) as process:
        until((folder / "stopped").exists)
        os.killpg(process.pid, signal.SIGHUP)
    assert process.returncode == 129
    until(lambda: server.log().count("Started scylla-server") == 2)


def test_a_refused_key_fails_no_node(cluster):
    server = cluster.servers[1]
    server.run("echo 'ExecStopPost=+sh -c \"rm ~dba/.ssh/authorized_keys; pkill -u dba sshd\"' >>/run/units/scylla-server.service; systemctl daemon-reload")
    text = cluster.expect(2, "cannot be seen from here", "roll", server.address, "--wait", "5s", "--return-within", "3s", *cluster.yes)
    assert "has failed" not in text


def test_a_node_that_its_preparation_drains_is_restarted(cluster):
    cluster.write("hook.py", "signal.signal(signal.SIGUSR1, lambda *_: server.drain())", restarts=True)
    cluster.expect(0, "is complete", "roll", cluster.servers[1].address, "--prepare", "systemctl kill -s USR1 scylla-server; sleep 1", *cluster.yes)
    assert cluster.restarts() == [1, 1, 2]
    assert "drained" in cluster.servers[1].whole_log()


def test_an_orderly_restart_of_a_finished_node_is_no_crash(cluster):
    first = cluster.servers[1]
    check = f'test "$NODE" = {first.address} || {shlex.join(first.inside("systemctl", "restart", "scylla-server"))}'
    cluster.expect(0, "is complete", *UPGRADE, INSTALL, "--pause", "0", "--first", first.address, "--check", check, *cluster.yes)
    assert cluster.restarts() == [1, 1, 3]
