"""`recover` changes the survivors through ssh."""
import json
import re
import shlex
import subprocess
import threading
from itertools import takewhile

import pytest

from scylla.ssh.cluster import SETTINGS, until


@pytest.fixture
def cluster(empty_cluster):
    """Four survivors of seven nodes, without a majority of the voters."""
    empty_cluster.serve("voters-lost-a", 1, 2, 6, 7)
    # These addresses refuse at once, where a missing server would cost a time-out.
    for number in 3, 4, 5:
        subprocess.run(["ip", "route", "add", "unreachable", f"{empty_cluster.net}.{number}"], check=True)
    return empty_cluster


@pytest.fixture
def nodes(cluster):
    return json.loads(cluster.run("health", "-o", "json", *cluster.ssh)[1])["clusters"][0]["nodes"]


@pytest.fixture
def recover(nodes):
    return ["recover", "--lost", ",".join(node["hostId"] for node in nodes if node["state"] == "down")]


def status(nodes, of_lost):
    """Returns the output of `nodetool status`."""
    return "".join(f"{'UN' if node['state'] == 'up' else of_lost} {node['node']} ? 8 ? {node['hostId']} r\n" for node in nodes)


def written(cluster):
    """Returns the servers that have got a statement that writes."""
    return [server for server in cluster.servers if re.search(r"write: [A-Z]+ [^/]", server.whole_log())]


def test_a_route_that_fails_is_named_before_the_first_write(cluster, recover):
    first, second, third, last = cluster.servers
    second.run("sed -i s/NOPASSWD:// /etc/sudoers")
    (third.folder / "scylla.yaml").write_text('{"num_tokens": 256}')
    cluster.configure_ssh(f"Host {last.address}\nHostName {first.address}")
    text = cluster.expect(2, f"{second.address}: sudo wants a password", *recover, "--yes", *cluster.ssh)
    assert f"{third.address}: /etc/scylla/scylla.yaml cannot be changed" in text
    assert f"{last.address}: on the server that ssh reaches" in text
    assert (first.folder / "scylla.yaml").read_bytes() == SETTINGS
    assert written(cluster) == []


def test_without_a_view_only_the_users_word_gives_a_plan(cluster, recover, nodes):
    cluster.expect(2, "No survivor says", *recover, "--yes")
    cluster.expect(2, "No survivor says", *recover, "--yes", "--nodetool", "true")
    cluster.expect(2, "there is no connection or command", *recover, "--yes", "--assume-down")
    cluster.expect(2, "sees it up", *recover, "--yes", "--assume-down", "--nodetool", f"echo '{status(nodes, 'UN')}'")
    assert written(cluster) == []


def test_nodetool_stands_in_for_forbidden_forwarding_and_a_hook_wins(cluster, recover, nodes):
    for server in cluster.servers:
        server.configure_sshd("AllowTcpForwarding no")
        (server.folder / "nodetool").write_text(status(nodes, "DN"))
    text = cluster.expect(3, "forbids port forwarding", *recover, *cluster.ssh, "--restart", "mine")
    assert re.search("nodetool on its server .* restarts: your --restart, which was not tried: mine", text)


def test_a_host_that_returns_before_the_deletion_or_the_restart_stops_it(cluster, recover, nodes):
    logs = ";".join(shlex.join(it.inside("sh", "-c", "journalctl --sync; journalctl")) for it in cluster.servers)
    for sign, deletions in [("test -e configured", 0), (f"({logs}) | grep -q raft_group0_id", 1)]:
        nodetool = f"if {sign}; then echo '{status(nodes, 'UN')}'; else echo '{status(nodes, 'DN')}'; fi"
        hooks = ["--nodetool", nodetool, "--configure", "touch configured", "--restart", "touch restarted"]
        process = cluster.spawn(*recover, "--yes", "--journal", f"journal{deletions}", *hooks)
        assert "waiting" in next(it for it in process.stdout if re.match(r"\S+  (restart|waiting: [0-9a-f]{8}-)", it))
        process.kill()
        assert len(written(cluster)) == deletions
        assert not (cluster.folder / "restarted").exists()


def test_the_file_keeps_all_else_and_the_restart_outlives_ssh(cluster, recover):
    for server in cluster.servers:
        server.run("cd /etc/scylla; mv scylla.yaml 'my file'; ln -s 'my file' scylla.yaml; chown scylla 'my file'; chmod 640 'my file';"
                   "echo 'ExecStop=sleep 3' >>/run/units/scylla-server.service; systemctl daemon-reload")
    process = cluster.spawn(*recover, "--yes", *cluster.ssh)
    until(lambda: any("Stopping scylla-server" in it.whole_log() for it in written(cluster)))
    process.kill()
    assert "sudo systemctl restart scylla-server" in " ".join(process.stdout.read().split())
    [leader] = written(cluster)
    until(lambda: leader.whole_log().count("Started scylla-server") == 2)
    for server in cluster.servers:
        rest = re.subn(rb"recovery_leader: [-0-9a-f]{36}\r\n", b"", (server.folder / "my file").read_bytes())
        assert rest == (SETTINGS, 1)
        assert [it.read_bytes() for it in server.folder.glob("my file.*")] == [SETTINGS]
        assert server.run("stat -c '%U %a' /etc/scylla/my*") == "scylla 640\n" * 2
    cluster.expect_nothing_left()
    text = cluster.run("health", *cluster.ssh)[1]
    assert re.search("belongs to an unfinished run.* RunOpen .* loss of 3 nodes.* recover --hosts", text)
    assert not re.search("systemctl start|Bring these voters", text)
    cluster.expect(0, "have the state file of the recovery", "recover", "--dry-run", "--journal", "other.json", *cluster.ssh)


def test_a_survivor_whose_key_is_removed_during_its_stop_is_started_again(cluster, recover):
    for server in cluster.servers:
        (server.folder / "source").write_bytes(SETTINGS)
        server.run("echo 'ExecStopPost=-+mv /etc/scylla/source /etc/scylla/scylla.yaml' >>/run/units/scylla-server.service; systemctl daemon-reload")
    cluster.spawn(*recover, "--yes", *cluster.ssh)
    until(lambda: any(re.search("ID is not present.*Started scylla-server", it.log(), re.S) for it in cluster.servers))


def test_a_wait_for_a_survivor_shows_its_crash_loop(cluster, recover):
    cluster.write("hook.py", 'if "recovery_leader" in settings: time.sleep(1), crash()')
    process = cluster.spawn(*recover, "--yes", *cluster.ssh)
    deadline = threading.Timer(120, process.kill)
    deadline.start()

    screen = "".join(takewhile(lambda line: "This command keeps waiting" not in line, process.stdout))
    deadline.cancel()
    assert process.poll() is None, screen
    assert "starts in a row have failed" in screen and "Segmentation fault" in screen, screen
