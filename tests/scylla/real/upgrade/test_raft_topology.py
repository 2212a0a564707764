"""The upgrade to Raft topology, by the command, by the operator and by hand."""
import shutil
import signal
import subprocess

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import settings
from scylla.real.harness.cluster import Ended, until
from scylla.real.harness.health import Writer
from scylla.real.harness.kubernetes import Kubernetes
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import release_of
from scylla.real.harness.runbooks import carry_out
from scylla.real.harness.settings import ON_GOSSIP
from scylla.real.harness.upgrade import run
from scylla.real.harness.user import User

# Each statement takes one start condition of 2026.2 away. With it stands the finding that must follow.
CONDITIONS = {
    "DELETE FROM system.scylla_local WHERE key = 'group0_upgrade_state'": "InRecovery",
    "UPDATE system.scylla_local SET value = 'recovery' WHERE key = 'group0_upgrade_state'": "InRecovery",
    "DELETE upgrade_state FROM system.topology WHERE key = 'topology'": "MarkerMissing",
    "DELETE FROM system.scylla_local WHERE key = 'auth_version'": "AuthNotOnRaft",
    "DELETE FROM system.scylla_local WHERE key = 'view_builder_version'": "ViewsNotOnRaft",
    "DELETE FROM system.scylla_local WHERE key = 'group0_schema_version'": "NoSchemaVersion",
    "DELETE FROM system.scylla_local WHERE key = 'raft_group0_id'": "NoGroup0",
}
# 2026.2 mends this one by itself.
HARMLESS = "DELETE FROM system.scylla_local WHERE key = 'service_level_version'"


def statement_in(message: str) -> str:
    return message[message.index("ALTER KEYSPACE"):]


@qualifies(Job.MOVE, "2026.1")
@pytest.mark.parametrize("data_centers", [["dc1"] * 3, ["dc1"] * 3 + ["dc2"] * 2], ids=["one_dc", "two_dcs"])
def test_by_operator(user: User, kubernetes: Kubernetes, data_centers: list[str]) -> None:
    """The operator moves the topology, and every node then starts on --new, if that is given. dc2 is outside Kubernetes."""
    cluster, programs, name = user.cluster, user.programs, user.name
    cluster.found(programs.old, data_centers, ON_GOSSIP)
    assert user.expect(1, "GossipForced", "TopologyNotOnRaft")["next"] is None
    cluster.allow_the_move(programs.old)
    assert user.expect(1, "TopologyNotOnRaft")["next"]

    kubernetes.mirror(name, cluster, pods=3)
    operator = kubernetes.run_operator(programs.binaries / "group0-operator", name, cluster)
    reference = {"dialect": "ScyllaDB", "statefulSets": ["db"], "tlsSecretRef": "authority",
                 "scylla": {"credentialsSecretRef": "login", "skipNameCheck": True}}
    kubernetes.kubectl(name, "apply", "-f", "-", given={
        "apiVersion": "group0.dev/v1alpha1", "kind": "Group0Upgrade", "metadata": {"name": "db"},
        "spec": {"clusterRef": reference}})
    approve_and_follow(user, kubernetes)
    operator.terminate()
    assert all(node.runs() for node in cluster.nodes)
    user.expect(0)

    if programs.new:
        for node in cluster.nodes:
            node.restart(programs.new)
            if node is cluster.nodes[0]:
                user.expect(1, "MixedReleases")
                user.record(f"mixed-{len(cluster.nodes)}", "Moved from gossip topology; the first node runs the next release.")
        assert {it["release"][:6] for it in user.expect(0)["nodes"]} == {release_of(user.programs.new)[:6]}
        user.record(f"moved-{len(cluster.nodes)}", "Founded on gossip topology, moved, and restarted on this release.")
    cluster.nodes[-1].cql("ALTER TABLE shop.orders ADD price int")
    assert cluster.nodes[-1].cql("SELECT id FROM shop.by_item WHERE item = 'tea'") == [[1]]


def approve_and_follow(user: User, kubernetes: Kubernetes) -> None:
    seen: list[str] = []

    def reaches(goal: str) -> str | None:
        status = kubernetes.get(user.name, "g0u", "db").get("status", {})
        now = f"{status.get('phase')} {status.get('blockedBy', '')}"
        if now not in seen[-1:]:
            seen.append(now)
            user.say(f"operator: {now} {status.get('message', '')[:160]}")
        return status["runID"] if goal in now else None

    run = until("the operator to ask for approval", lambda: reaches("AwaitingApproval"))
    assert "TopologyNotOnRaft" in user.check()["codes"], "nothing moves before the approval"
    kubernetes.kubectl(user.name, "patch", "g0u", "db", "--type=merge", "-p", f'{{"spec": {{"approvedRunID": "{run}"}}}}')
    until("the run to be complete", lambda: reaches("Complete"))


def with_ghost(user: User) -> str:
    """Founds a cluster that is ready for the move, except for a ghost in group 0. Returns the ghost's host id."""
    cluster, old = user.cluster, user.programs.old
    cluster.found(old, ["dc1"] * 3, ON_GOSSIP)
    first, last = cluster.nodes[0], cluster.add()
    last.start(old)
    ghost = last.host_id()
    last.stop()
    until("the node to be seen down", lambda: first.rest("GET", "/gossiper/endpoint/down/"))
    first.rest("POST", "/v2/error_injection/injection/removenode_fail_before_remove_from_group0?one_shot=true")
    try:
        first.rest("POST", f"/storage_service/remove_node?host_id={ghost}")
        raise AssertionError("the removal did not fail: this test needs a build with error injection")
    except OSError:
        pass
    cluster.allow_the_move(old)
    return ghost


@qualifies(Job.MOVE, "2026.1")
def test_hang_on_ghost(user: User) -> None:
    """Somebody has requested the move despite a ghost. The printed plan frees the cluster, and it moves. Needs error injection and cqlsh."""
    ghost, old = with_ghost(user), user.programs.old
    user.expect(1, "GhostInGroup0", "TopologyNotOnRaft")
    user.cluster.nodes[0].rest("POST", "/storage_service/raft_topology/upgrade")
    assert f"--lost {ghost}" in user.expect(1, "GhostInGroup0", "TopologyMoving")["codes"]["GhostInGroup0"]
    carry_out(user, [ghost], old)
    user.shell(user.expect(1, "TopologyNotOnRaft")["next"])
    user.expect(0)


@qualifies(Job.MOVE, "2026.1")
def test_obstacles(user: User) -> None:
    """The request is withheld while it would hang, and the printed remedies work. Needs error injection."""
    with_ghost(user)
    first = user.cluster.nodes[0]
    first.cql("ALTER KEYSPACE system_distributed WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 5}")
    report = user.expect(1, "GhostInGroup0", "TooFewDistributedNodes", "TopologyNotOnRaft")
    assert report["next"] is None
    removal = report["codes"]["GhostInGroup0"].split("run on a node: ")[1]
    user.shell(removal)
    first.cql(statement_in(report["codes"]["TooFewDistributedNodes"]))
    user.shell(user.expect(1, "TopologyNotOnRaft")["next"])
    user.expect(0)


@qualifies(Job.HEALTH, "2026.1", further=Next.SERIES)
@needs_new
def test_start_conditions(user: User) -> None:
    """Without any one start condition, the check says not ready and the next release refuses to start."""
    user.cluster.secure()
    cluster, old, new = user.cluster, user.programs.old, user.programs.new
    cluster.found(old, ["dc1"], ON_GOSSIP)
    cluster.allow_the_move(old)
    user.shell(user.expect(1, "TopologyNotOnRaft")["next"])
    user.expect(0)
    node = cluster.nodes[0]
    node.stop()
    shutil.move(node.folder / "data", node.folder / "ready")

    def without(statement: str) -> None:
        shutil.rmtree(node.folder / "data", ignore_errors=True)
        shutil.copytree(node.folder / "ready", node.folder / "data")
        node.start(old)
        user.say(statement)
        node.cql(statement)

    def refusal() -> str | None:
        assert new, "this test needs --new"
        try:
            node.restart(new)
        except Ended as ended:
            return str(ended)
        node.stop(signal.SIGKILL)
        return None

    for statement, code in CONDITIONS.items():
        without(statement)
        user.expect(1, code)
        why = refusal()
        user.say(f"the next release: {why or 'starts'}")
        assert why
    without(HARMLESS)
    user.expect(0)
    assert refusal() is None
    without(next(it for it, code in CONDITIONS.items() if code == "NoSchemaVersion"))
    node.cql(statement_in(user.expect(1, "NoSchemaVersion")["codes"]["NoSchemaVersion"]))
    user.expect(0)
    assert refusal() is None


@pytest.mark.parametrize("has_jump_host", [
    pytest.param(False, id="direct", marks=[pytest.mark.smoke, qualifies(Job.MOVE, "6.0", "2026.1")]),
    pytest.param(True, id="jump_host", marks=qualifies(Job.MOVE, "2026.1")),
])
def test_over_ssh(user: User, has_jump_host: bool) -> None:
    """`upgrade --only-topology --hosts A --ssh` moves a cluster under a client."""
    if has_jump_host:
        user.cluster.secure()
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


@qualifies(Job.MOVE, "2026.1")
def test_changed_roles(user):
    """A role vanishes as the topology moves. The run names it, and goes on only when the user accepts that."""
    cluster = user.cluster
    cluster.secure()
    cluster.found(user.programs.old, ["dc1"] * 3, settings.ON_GOSSIP)
    for statement in ["CREATE ROLE gone", "CREATE ROLE kept", "GRANT SELECT ON shop.orders TO kept", "CREATE SERVICE LEVEL reports WITH timeout = 20s"]:
        cluster.nodes[0].cql(statement)
    run(user, on_event=lambda it: "compare roles" in it.get("text", ""))
    cluster.nodes[0].cql("DROP ROLE gone")
    code, events = run(user)
    assert code and "role gone is missing." in " ".join(events[-1]["text"].split())
    assert run(user, "--accept", "changed-roles")[0] == 0
