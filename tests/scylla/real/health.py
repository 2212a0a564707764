"""Stories of `health` and `ok-to-stop` on real clusters."""
import json
import signal
import threading
import time
from collections.abc import Callable
from typing import Any

from cluster import Node, until
from settings import NEVER_JOINING
from user import User

# How long `health` watches a cluster that only does normal things, in seconds.
CALM = 600


def health(user: User, *options: str) -> dict[str, Any]:
    result = user.run("health", "-o", "json", *options)
    assert result.stdout, result.stderr
    return json.loads(result.stdout) | {"exit": result.returncode}


def named(user: User, code: str, host: str, *options: str) -> dict[str, Any]:
    """Waits until a problem with this code names the host, and returns it."""
    last: dict[str, Any] = {}

    def problem() -> dict[str, Any] | None:
        last.update(health(user, *options))
        return next((it for it in last["findings"] if (it["code"], it["severity"]) == (code, "problem") and host in it["hosts"]), None)

    try:
        finding = until(code, problem, 150)
    except TimeoutError:
        raise AssertionError(f"expected {code} for {host}, got {last['findings']}") from None
    assert last["exit"] == 1
    user.say(f"{code}: {finding['evidence'][:200]}")
    return finding


def with_commands(user: User, code: str, host: str) -> dict[str, Any]:
    """At first, the remedy of some problems is only to wait."""
    return until("the remedy", lambda: (it := named(user, code, host))["commands"] and it or time.sleep(20))


def healthy(user: User) -> None:
    def is_at_rest() -> bool:
        report = health(user)
        return report["exit"] == 0 and not report["clusters"][0]["operations"]

    until("the cluster to be healthy", is_at_rest, 400)
    user.say("healthy")


def give_up_replicas(user: User) -> None:
    """Runs the statements that `health` prints after lost nodes were removed."""
    node = next(it for it in user.cluster.nodes if it.runs())
    for it in health(user)["findings"]:
        if it["code"] == "TooFewNodes" and it["severity"] == "problem":
            node.cql(it["remedy"].partition("cqlsh: ")[2])


def follow(user: User, finding: dict[str, Any]) -> None:
    """Runs the printed commands of a finding."""
    assert finding["commands"], finding
    for each in finding["commands"]:
        node = next(node for node in user.cluster.nodes if node.address == each["node"])
        user.shell(each["command"], node)


def in_background(work: Callable[[], object]) -> None:
    def quietly() -> None:
        try:
            work()
        except OSError:
            pass

    threading.Thread(target=quietly, daemon=True).start()


def troubles(user: User, program: str) -> None:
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


class Writer(threading.Thread):
    """Writes at QUORUM through nodes that serve, as a driver does, and keeps the server's errors."""

    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(daemon=True)
        self.nodes, self.written, self.is_done = nodes, 0, False
        self.failures: list[str] = []

    def run(self) -> None:
        while not self.is_done:
            for node in [node for node in self.nodes if node.runs() and node.has_served]:
                try:
                    link = node.connect()
                    with link.link, link.file:
                        for keyspace in ["shop", "ring"] * 25:
                            answer = link.select(f"INSERT INTO {keyspace}.orders (id) VALUES ({self.written}) USING TIMEOUT 30s", "QUORUM")
                            self.failures += [answer["error"]] if "error" in answer else []
                            self.written += 1
                            time.sleep(0.1)
                except Exception:  # A driver tries the next node.
                    time.sleep(0.2)


def calm(user: User, program: str) -> None:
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
