"""`health` names each trouble of a real cluster, and its printed remedy ends it."""
import signal
import threading
import time
from typing import Any

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import Writer, follow, health, healthy, in_background, named, with_commands
from scylla.real.harness.settings import ABORTING, NEVER_JOINING
from scylla.real.harness.user import User

# How long `health` watches a cluster that only does normal things, in seconds.
CALM = 600


@qualifies(Job.HEALTH, "2026.1")
def test_troubles(user: User, program: str) -> None:
    """Each trouble is named, and its printed remedy ends it. Needs a build with error injection."""
    cluster, user.timeout = user.cluster, "10s"
    for _ in range(3):
        cluster.add(rack="r1").start(program)
    first, second, third = cluster.nodes
    hosts = {node: node.host_id() for node in cluster.nodes}
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1} AND tablets = {'initial': 1}")
    first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY)")
    first.rest("POST", "/storage_service/tablets/balancing?enabled=false")
    healthy(user)

    def follower() -> Node:
        return next(node for node in (third, second) if hosts[node] != first.rest("GET", "/raft/leader_host"))

    def move_tablet() -> Node:
        """Begins to move the only tablet, and returns its target."""
        [[[[source, _]]]] = first.cql("SELECT replicas FROM system.tablets")
        target = second if source == hosts[first] else first
        path = f"/storage_service/tablets/move?ks=shop&table=orders&token=0&src_host={source}&src_shard=0&dst_host={hosts[target]}&dst_shard=0"
        in_background(lambda: first.rest("POST", path))
        return target

    node = follower()
    [[group]] = first.cql("SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'")
    for suffix in ("", "_for_specified_group"):  # Its name depends on the release.
        node.inject("raft_drop_incoming_append_entries" + suffix, value=group)
    in_background(lambda: first.try_cql("ALTER TABLE shop.orders ADD item text"))
    follow(user, with_commands(user, "Group0Behind", hosts[node]))
    healthy(user)

    node = follower()
    node.inject("topology_state_load_error")
    in_background(lambda: first.rest("POST", "/storage_service/tablets/balancing?enabled=false"))
    finding = named(user, "Group0Halted", hosts[node])
    assert "Group0Halted" in user.check()["codes"]
    follow(user, finding)
    healthy(user)

    third.inject("pause_before_barrier_and_drain")
    move_tablet()
    finding = named(user, "BarrierStuck", hosts[third], "--stuck-after", "20s")
    assert [it["hosts"] for it in health(user, "--api-port", "1", "--stuck-after", "20s")["findings"] if it["code"] == "BarrierStuck"] == [[]]
    follow(user, finding)
    healthy(user)

    for node in (first, second):
        node.inject("block_tablet_streaming", keyspace="shop", table="orders")
    target = move_tablet()
    finding = named(user, "TabletMoveSlow", hosts[target], "--stuck-after", "20s")
    assert health(user)["exit"] == 0, "a young move is a note"
    (first if target is second else second).inject("block_tablet_streaming", is_on=False)
    follow(user, finding)
    healthy(user)

    third.run("systemctl kill -s STOP scylla-server")
    follow(user, named(user, "NodeFrozen", hosts[third]))
    healthy(user)

    joiner = cluster.add(rack="r1")
    joiner.settings |= NEVER_JOINING
    joiner.spawn(program)
    follow(user, named(user, "WouldBeJoiner", until("its host id", joiner.host_id)))
    healthy(user)

    third.stop(signal.SIGKILL)
    move_tablet()
    follow(user, with_commands(user, "OperationBlocked", hosts[third]))
    named(user, "Excluded", hosts[third])

    def has_moved() -> bool:
        """On 2026.2, writes to the dead node can hold the barrier up for ever."""
        report = health(user, "--stuck-after", "1m")
        for finding in (it for it in report["findings"] if it["code"] == "BarrierStuck" and it["commands"]):
            user.say(f"BarrierStuck: {finding['evidence']}")
            follow(user, finding)
        return not report["clusters"][0]["operations"]

    until("the tablet to move", has_moved)
    answer = user.run("ok-to-remove", hosts[third], "--wait", "2m")
    assert answer.returncode == 0, answer.stdout
    user.shell(f"nodetool removenode {hosts[third]}")
    healthy(user)


@qualifies(Job.HEALTH, "2026.1")
def test_no_alarm_under_load(user: User, program: str) -> None:
    """Joins, tablet moves and restarts under load are no problem, and `ok-to-stop` keeps QUORUM."""
    cluster = user.cluster
    for rack in "abc":
        cluster.add(rack=rack).start(program)
    first = cluster.nodes[0]
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3} AND tablets = {'initial': 8}")
    first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY)")
    first.cql("CREATE KEYSPACE ring WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3} AND tablets = {'enabled': false}")
    first.cql("CREATE TABLE ring.orders (id int PRIMARY KEY)")
    writer, watching = Writer(cluster.nodes), threading.Event()
    reports: list[dict[str, Any]] = []
    watched = 0.0

    def watch() -> None:
        nonlocal watched
        while not writer.is_done:
            watching.wait()
            began = time.monotonic()
            report = health(user)
            time.sleep(2)
            if watching.is_set():
                reports.append(report)
                watched += time.monotonic() - began
                if report["exit"]:
                    user.say(f"exit code {report['exit']}: {[it for it in report['findings'] if it['severity'] != 'note']}")

    def restart_all() -> None:
        for node in cluster.nodes:
            answer = user.run("ok-to-stop", node.address, "--wait", "10m")
            assert answer.returncode == 0, answer.stdout
            node.restart(program)

    writer.start()
    watching.set()
    threading.Thread(target=watch, daemon=True).start()
    for rack in "abc":
        cluster.add(rack=rack).start(program)
    healthy(user)
    assert not writer.failures, writer.failures

    watching.clear()
    dead, neighbour, other = cluster.nodes[5], cluster.nodes[2], cluster.nodes[4]
    host = dead.host_id()
    dead.stop(signal.SIGKILL)
    until("the others to notice", lambda: all(node.rest("GET", "/gossiper/endpoint/down/") for node in cluster.nodes[:5]))
    named(user, "NodeDown", host)
    answers = {node: user.run("ok-to-stop", node.address) for node in cluster.nodes[:5]}
    assert [node for node in answers if answers[node].returncode == 0] == [neighbour], [it.stdout for it in answers.values()]
    user.say(" ".join(answers[other].stdout.split()))
    writer.failures.clear()
    refused = next(node for node in (other, cluster.nodes[1]) if "QUORUM would fail" in answers[node].stdout)
    refused.stop()
    until("a write to fail", lambda: writer.failures, 120)
    user.say(f"after that stop: {writer.failures[0]}")
    for node in (refused, dead):
        node.start(program)
    assert user.run("ok-to-stop", first.address, "--wait", "10m").returncode == 0

    writer.failures.clear()
    watching.set()
    written = writer.written
    restart_all()
    while watched < CALM:
        restart_all()
    writer.is_done = True
    notes = sorted({it["code"] for report in reports for it in report["findings"]})
    user.say(f"{writer.written - written} writes during the restarts; {len(reports)} reports in {watched:.0f} s with {notes}")
    assert not writer.failures, writer.failures
    assert all(report["exit"] != 1 for report in reports)


@qualifies(Job.HEALTH, "2026.1")
def test_firewall(user: User, program: str) -> None:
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


@qualifies(Job.HEALTH, "2026.1")
def test_halted_frozen_and_dead_node(user: User, program: str) -> None:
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
