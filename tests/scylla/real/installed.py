"""Stories of an administrator outside the cluster, who reaches the REST APIs only through ssh."""
import subprocess

from cluster import until
from health import Writer, follow, health, healthy, in_background, named
from recover import own_hooks
from settings import ABORTING, ON_GOSSIP
from user import User


def move(user: User, has_jump_host: bool) -> None:
    """`upgrade --only-topology --hosts A --ssh` moves a cluster under a client."""
    cluster, old = user.cluster, user.programs.old
    cluster.found(old, ["dc1"] * 3, ON_GOSSIP)
    first = cluster.nodes[0]
    first.cql("CREATE KEYSPACE ring WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    first.cql("CREATE TABLE ring.orders (id int PRIMARY KEY)")
    cluster.allow_the_move(old)
    user.expect(1, "TopologyNotOnRaft")
    line = user.command("upgrade", "--only-topology", "--journal", str(cluster.folder / "move.json"), "--yes", hosts=[first])
    refused = subprocess.run([it for it in line if it not in cluster.ssh], capture_output=True, text=True, check=False)
    assert refused.returncode == 1 and "--ssh" in refused.stdout, refused
    if has_jump_host:
        cluster.behind_jump_host()
        cluster.open_to_clients()
    writer = Writer(cluster.nodes)
    writer.start()
    until("the client to write", lambda: writer.written)
    result = subprocess.run(line, capture_output=True, text=True, check=False, timeout=600)
    writer.is_done = True
    assert result.returncode == 0 and not writer.failures, (result, writer.failures)
    user.say(f"moved under {writer.written} writes at QUORUM\n{result.stdout}{result.stderr}")
    user.expect(0)


def firewall(user: User, program: str) -> None:
    """Two nodes work behind a firewall. Nothing takes them for dead."""
    cluster, user.timeout = user.cluster, "5s"
    cluster.found(program, ["dc1"] * 3, ABORTING)
    *hidden, last = cluster.nodes
    group = "SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'"
    before, lost = last.cql(group), ",".join(it.host_id() for it in hidden)
    recover = ["recover", "--yes", "--journal", str(cluster.folder / "journal.json"), "--restart", "false", "--configure", "false"]
    nodetool = ["--nodetool", f'ssh -F {cluster.ssh_config} "$NODE" nodetool $ARGUMENTS']
    for port, ssh, more in [("9042", [], []), ("9042", [], nodetool), ("9042", cluster.ssh, []), ("22", cluster.ssh, [])]:
        user.ssh = ssh
        for node in hidden:
            node.drop(port)
        report = health(user)
        assert report["exit"] != 1, report
        assert lost[:36] not in user.run(*recover, *more).stdout.partition("--lost")[2], "no id is offered"
        result = user.run(*recover, *more, "--lost", lost)
        assert result.returncode == 2 and "There is no plan" in result.stdout, result
        user.say(f"port {port}, {(ssh or more or ['no option'])[0]}: {report['status']}; {result.stdout}")
    for node in hidden:
        node.reset_firewall()
    assert [it.cql(group) for it in cluster.nodes] == [before] * 3
    healthy(user)


def false_word(user: User, program: str) -> None:
    """The user vouches for two living nodes. ScyllaDB refuses to exclude them, and `recover` stops there."""
    cluster, user.timeout, user.ssh = user.cluster, "5s", []
    cluster.found(program, ["dc1"] * 3, ABORTING)
    *hidden, last = cluster.nodes
    for node in hidden:
        node.drop("9042")
    # This `nodetool status` shows only the survivor, so it is no view.
    nodetool = (f'test "$ARGUMENTS" = status && echo UN {last.host_id()} '
                f'|| {{ sleep 10; ssh -F {cluster.ssh_config} "$NODE" nodetool $ARGUMENTS; }}')
    hooks = own_hooks(user)
    hooks[hooks.index("--nodetool") + 1] = nodetool
    result = user.run("recover", "--yes", "--assume-down", "--lost", ",".join(it.host_id() for it in hidden),
                      "--journal", str(cluster.folder / "journal.json"), *hooks)
    user.say(result.stdout[-900:])
    assert result.returncode == 2 and "may now be split" in " ".join(result.stdout.split()), result
    assert result.stdout.count("exclude the lost hosts") == 1


def halted(user: User, program: str) -> None:
    """`health --ssh` names the leader, a halted, a frozen and a dead node. Needs no error injection."""
    cluster, user.timeout = user.cluster, "5s"
    cluster.found(program, ["dc1"] * 3, {})
    healthy(user)
    leader = cluster.nodes[0].rest("GET", "/raft/leader_host")
    assert [it["hostId"] for it in health(user)["clusters"][0]["nodes"] if it["leader"]] == [leader]
    other, node = (it for it in cluster.nodes if it.host_id() != leader)
    host = node.host_id()

    # A node that cannot load its topology stops its Raft server.
    row = "system.topology {} WHERE key = 'topology' AND host_id = 00000000-0000-4000-8000-000000000001"
    node.cql("UPDATE " + row.format("SET node_state = 'damaged'"))
    in_background(lambda: other.rest("POST", "/storage_service/tablets/balancing?enabled=false"))
    finding = named(user, "Group0Halted", host)
    node.cql("DELETE FROM " + row.format(""))
    follow(user, finding)
    healthy(user)

    node.run("systemctl kill -s STOP scylla-server")
    follow(user, named(user, "NodeFrozen", host))
    healthy(user)
    node.switch_off()
    named(user, "NodeDown", host)
