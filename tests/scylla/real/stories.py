"""What is done to real clusters, and what must come of it."""
import re
import shutil
import signal

from cluster import Ended, Node, until
from kubernetes import Kubernetes
from settings import ABORTING, ON_GOSSIP
from user import User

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


def move(user: User, kubernetes: Kubernetes, data_centers: list[str], pods: int) -> None:
    """The operator moves the topology, and every node then starts on the next release."""
    cluster, programs, name = user.cluster, user.programs, user.name
    cluster.found(programs.old, data_centers, ON_GOSSIP)
    assert user.expect(1, "GossipForced", "TopologyNotOnRaft")["next"] is None
    cluster.allow_the_move(programs.old)
    assert user.expect(1, "TopologyNotOnRaft")["next"]

    kubernetes.mirror(name, cluster, pods)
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
        assert {it["release"][:6] for it in user.expect(0)["nodes"]} == {"2026.2"}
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
        raise AssertionError("the removal did not fail: this story needs a build with error injection")
    except OSError:
        pass
    cluster.allow_the_move(old)
    return ghost


def hang(user: User) -> None:
    """Somebody has requested the move despite a ghost. The printed plan frees the cluster, and it moves."""
    ghost, old = with_ghost(user), user.programs.old
    user.expect(1, "GhostInGroup0", "TopologyNotOnRaft")
    user.cluster.nodes[0].rest("POST", "/storage_service/raft_topology/upgrade")
    assert f"--lost {ghost}" in user.expect(1, "GhostInGroup0", "TopologyMoving")["codes"]["GhostInGroup0"]
    carry_out(user, [ghost], old)
    user.shell(user.expect(1, "TopologyNotOnRaft")["next"])
    user.expect(0)


def obstacles(user: User) -> None:
    """The request is withheld while it would hang, and the printed remedies work."""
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


def conditions(user: User) -> None:
    """Without any one start condition, the check says not ready and the next release refuses to start."""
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
        assert new, "this story needs --new"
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


def recovery(user: User, program: str) -> None:
    """A cluster with tablets loses three of five nodes. Checks harm no node, and the printed plan recovers it."""
    cluster = user.cluster
    cluster.found(program, ["dc1"] * 5, ABORTING)
    survivors, lost = cluster.nodes[:2], cluster.nodes[2:]
    hosts = [node.host_id() for node in lost]

    def lose(count: int) -> None:
        for node in lost[:count]:
            node.stop(signal.SIGKILL)
        until("the nodes to be seen down",
              lambda: all(len(node.rest("GET", "/gossiper/endpoint/down/")) == count for node in survivors))

    user.expect(0)
    user.record("healthy", "Five nodes with tablets.")
    lose(1)
    user.expect(2, "NoAnswer")
    user.record("one-dead", "Five nodes with tablets; .3 was killed.")
    lose(3)
    user.expect(1, "NoAnswer", "QuorumLost")
    user.record("majority-lost", "Five nodes with tablets; .3 to .5 were killed.")

    joiner = cluster.add()
    joiner.spawn(program)
    user.expect(1, "NoAnswer", "QuorumLost", "WouldBeJoiner")
    user.record("joiner", "As majority-lost; the new node .6, which was not recorded, tries to join.")
    assert all(node.runs() for node in survivors), "with abort_on_internal_error, a harmful read ends a node"
    joiner.stop(signal.SIGKILL)

    carry_out(user, hosts, program)
    assert user.expect(0)["quorum"] == {"up": 5, "voters": 5}
    cluster.nodes[-1].cql("ALTER TABLE shop.orders ADD price int")
    assert cluster.nodes[-1].cql("SELECT item FROM shop.orders") == [["tea"]]


def carry_out(user: User, lost: list[str], program: str) -> None:
    """Runs each command of the printed plan, and does what its comments ask for."""
    plan = user.run("recovery-plan", "--lost", ",".join(lost))
    assert plan.returncode == 0, plan.stdout + plan.stderr
    (user.cluster.folder / "plan.txt").write_text(plan.stdout)
    by_address = {node.address: node for node in user.cluster.nodes}
    node: Node | None = None
    for line in (line.strip() for line in plan.stdout.splitlines()):
        if line.removeprefix("# ") in by_address:
            node = by_address[line.removeprefix("# ")]
        elif re.match(r"\d+\. ", line):
            user.say(line)
            node = None
        elif not node or line.startswith("- "):
            node = None
        elif setting := re.match(r"# add to scylla.yaml: (\w+): (.*)", line):
            node.settings[setting[1]] = setting[2]
        elif line.startswith("# remove from scylla.yaml: "):
            del node.settings[line.split()[-1]]
        elif "replace_node_first_boot" in line:
            successor = node.successor()
            successor.settings = node.settings | {"replace_node_first_boot": line.split()[-1]}
            successor.start(program)
        elif line.endswith("systemctl restart scylla-server"):
            node.configure(program)
            user.shell(line, node)
            if node.settings.get("recovery_leader") == node.host_id():
                user.record("new-group", "As majority-lost; only the recovery leader has restarted.")
        elif re.search(r"\b(cqlsh|curl|nodetool) ", line) and not line.startswith("#"):
            user.shell(line, node)
