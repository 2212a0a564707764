"""Commands read the nodes through ssh."""
import re

from scylla.ssh.cluster import until


def test_each_node_gets_one_connection(cluster):
    cluster.expect(0, "NoRestApi", "health")
    assert "NoRestApi" not in cluster.expect(0, "leader", "health", *cluster.ssh)
    assert [it.whole_log().count("Accepted publickey") for it in cluster.servers] == [1, 1, 1]
    cluster.expect_nothing_left()


def test_an_alias_behind_a_jump_host_is_read_and_a_kill_leaves_nothing(cluster):
    first, *_ = cluster.servers
    cluster.behind_jump_host()
    cluster.configure_ssh(f"Host db1\nHostName {first.address}\nRemoteCommand tmux\nLogLevel QUIET\nControlPersist 1h")
    cluster.expect(0, "yes", "ok-to-stop", "db1", *cluster.ssh, host="db1")
    watch = cluster.spawn("health", "--watch", *cluster.ssh)
    until(lambda: len(cluster.ssh_clients()) == 6)
    watch.kill()
    cluster.expect_nothing_left()


def test_a_jump_host_with_default_limits_accepts_all_logins(empty_cluster):
    cluster = empty_cluster
    cluster.serve_many(30)
    jump = cluster.behind_jump_host()
    assert "NoRestApi" not in cluster.expect(0, "healthy", "health", "--timeout", "30", *cluster.ssh)
    assert jump.whole_log().count("Accepted publickey") == 30
    assert "MaxStartups" not in jump.whole_log()


def test_each_failure_has_its_message_and_is_no_death(cluster):
    _, second, _ = cluster.servers
    known = cluster.folder / "known_hosts"
    first_key = known.read_text().splitlines()[0].partition(" ")[2]
    others = "".join(known.read_text().splitlines(keepends=True)[::2])
    for words, spoil in [
        ("forbids port forwarding", lambda: second.configure_sshd("AllowTcpForwarding no")),
        ("refuses your key", lambda: second.run("rm ~dba/.ssh/authorized_keys")),
        ("does not know the host key", lambda: known.write_text(others)),
        ("because it has changed", lambda: known.write_text(f"{others}{second.address} {first_key}\n")),
        ("does not reach the server", lambda: second.run("systemctl stop ssh")),
    ]:
        spoil()
        trusted = known.read_text()
        cluster.expect(0, words, "health", *cluster.ssh)
        assert known.read_text() == trusted
    second.drop("9042")
    cluster.expect(2, "unreadable", "health", *cluster.ssh)
    cluster.expect(1, "no:", "ok-to-stop", second.address, *cluster.ssh)


def test_a_password_without_tls_goes_only_through_the_tunnel(cluster):
    servers = cluster.servers
    (cluster.folder / "password").write_text("hunter2")
    login = "--user", "ops", "--password-file", "password", *cluster.ssh
    servers[1].configure_sshd("AllowTcpForwarding no")
    cluster.expect(0, "forbids port forwarding", "health", *login)

    for server in servers:
        server.run("echo 'server.asks_for_password = True' > /etc/scylla/hook.py && systemctl restart scylla-server")
    assert "NodeDown" not in cluster.expect(2, "goes only through ssh or TLS", "health", *login)

    senders = [set(re.findall(r"password from (\S+)", server.whole_log())) for server in servers]
    assert senders == [{servers[0].address}, set(), {servers[2].address}]


def test_the_move_names_ssh_at_once_and_sends_its_request_through_it(empty_cluster):
    cluster = empty_cluster
    servers = cluster.serve("healthy-gossip-b", 1, 2, 3)
    cluster.expect(1, "Add --ssh", "upgrade", "--only-topology", "--yes")
    cluster.spawn("upgrade", "--only-topology", "--yes", *cluster.ssh)
    until(lambda: any("POST /storage_service/raft_topology/upgrade" in it.whole_log() for it in servers))
