"""Tests spec.rollout: the person commits, approves and reverts."""
import re
import time

from scylla.gitops.evicting import DRY_RUN, await_yes, expect_no
from scylla.gitops.kubelet import ABSENT
from scylla.gitops.recovering import expect_whole_cluster, lose_majority, recover
from scylla.gitops.rolling import commit, complete, guarded
from scylla.gitops.world import World, condition, expect
from support.fake_scylla.node import RAFT_KEY, RELEASE, SHARES_KEY, TIMEOUT_KEY

ROUTE = ["6.0.4", "6.1.5", "6.2.3", "2025.1.14", "2026.1.11", "2026.2.5"]


def approve(world, words):
    given = world.box.call("GET", "group0upgrades/db")["spec"].get("approvedRunID")
    found = world.until("a new question", lambda it: it.get("blockedBy") == "AwaitingApproval" and it["runID"] != given, 300)
    world.expect_verdicts(found, "InProgress", "Suspended")
    for node in found["status"]["nodes"] if words == "last pod" else ():
        if node["step"] == "awaiting restart":
            expect_no(world, node["podName"], "before its turn")
    expect(world.plugin("approve", "--yes"), words)


def test_rollout_of_the_whole_route(box):
    world = guarded(box, 0, settings=f"{RAFT_KEY}: false\n", release="5.4.9")
    world.blocked_by("AwaitingApproval")
    commit(world, settings=f"{RAFT_KEY}: true\n")
    approve(world, "schema is upgraded")
    complete(world, "5.4.9")
    for release in ROUTE:
        if release == "2026.1.11":
            # This image has another user than the former ones.
            world.git.container = {"securityContext": {"runAsUser": 0}}
        commit(world, release=release)
        approve(world, "last pod")
        if release == "6.0.4":
            approve(world, "upgrade the topology")
        complete(world, release)
    counts = [world.servers.count_writes(word) for word in ("snapshots", "sync_point")]
    assert (len(world.kubelet.starts), counts) == (21, [3 * 18, 6]), counts
    assert not any(node.snapshots for node in world.database.nodes)
    assert {"Approved", "PointOfNoReturn", "RunEnded"} <= {it["reason"] for it in box.call("GET", "events")["items"]}
    expect(box.plane.run("kubectl", "get", "g0u", "-n", box.name), "Complete 3/3", ROUTE[-1])
    commit(world, release=RELEASE)
    expect(world.blocked_by("RolloutRefused")["status"]["message"], "too late")
    assert len(world.kubelet.starts) == 21


def run_printed(world, text):
    [command] = re.findall(r"kubectl patch [^`]+'", text)
    world.shell(command)


def test_rollout_of_the_shortest_object(box):
    """The person only runs the commands that the status prints."""
    world = World(box, {})
    world.servers.clients.switch(is_on=False)
    status = world.until("the gap", lambda it: "not protected" in it.get("message", ""))["status"]
    assert condition(status, "Ready") == "True"
    await_yes(world, "db-0", DRY_RUN)

    run_printed(world, status["message"])
    world.git.strategy = "OnDelete"
    complete(world)
    assert not world.kubelet.starts

    commit(world, settings=f"{SHARES_KEY}: 100\n")
    status = world.until("the wait for clients", lambda it: "no client has tested" in it.get("message", ""), 240)["status"]
    expect(world.plugin("status"), f"unwatched@{status['runID']}")
    assert len(world.kubelet.starts) == 1
    run_printed(world, status["message"])
    complete(world)
    assert len(world.kubelet.starts) == 3


def test_rollout_after_a_recovery(box):
    world = guarded(box, 0)
    complete(world)
    recover(lose_majority(world))
    expect_whole_cluster(world)
    world.kubelet.starts.clear()
    commit(world, release=ROUTE[-1])
    approve(world, "last pod")
    complete(world, ROUTE[-1])
    assert len(world.kubelet.starts) == 3


def test_rollout_of_bad_changes(box):
    world = guarded(box, 2)
    complete(world)
    for change, reason, words, starts in [
        ({"settings": "cluster_name: other\n"}, "RolloutRefused", "cluster_name", 0),
        ({"settings": f"{TIMEOUT_KEY}: 2s\n"}, "RolloutRefused", "as integer", 0),
        ({"release": ABSENT}, "RolloutHalted", "ErrImagePull", 1),
        ({"settings": f"{TIMEOUT_KEY}: 0\n"}, "RolloutHalted", "more errors", 3),
    ]:
        commit(world, **change)
        found = world.blocked_by(reason, 240)
        world.expect_verdicts(found, "Failed", "Degraded")
        expect(found["status"]["message"], words)
        expect_no(world, "db-0", "before its turn")
        commit(world, settings="", release=RELEASE)
        complete(world)
        assert len(world.kubelet.starts) == starts and not any(TIMEOUT_KEY in it.settings for it in world.database.nodes)
    await_yes(world, "db-0")

    # In a dry run, the gate judges the pending image and file.
    commit(world, spec={"dryRun": True})
    for change, words in [({"release": "6.2.3"}, "image of 6.2.3"), ({"release": RELEASE, "settings": "cluster_name: other\n"}, "cluster_name other")]:
        commit(world, **change)
        expect_no(world, "db-0", words, DRY_RUN)
        for command in ["check"], ["ok-to-stop", "db-0"]:
            expect(world.plugin(*command, code=1), words)


def test_rollout_of_a_failing_probe(box):
    world = World(box, {"rollout": {"enabled": True, "watchSeconds": 0}, "deadlines": {"podReady": "10s"}})
    complete(world)
    commit(world, container={"readinessProbe": {"tcpSocket": {"port": 1}}})
    expect(world.blocked_by("RolloutHalted", 240)["status"]["message"], "the container scylla does not pass its readiness probe")
    assert len(world.kubelet.starts) == 1
    commit(world, container={})
    complete(world)
    assert len(world.kubelet.starts) == 2


def test_rollout_without_room_for_the_snapshot(box):
    """This release does not report its free space, and each PVC has 1 GiB."""
    world = guarded(box, 0, release="6.2.3")
    complete(world, "6.2.3")
    world.database.data_bytes = 600 << 20
    commit(world, release="2025.1.14")
    expect(world.blocked_by("RolloutRefused")["status"]["message"], "0.4 GB of free space, by the capacity of its PVC", "little-space@")
    assert not any(node.snapshots for node in world.database.nodes)

    world.database.data_bytes = 100 << 20
    box.until("the first new pod", lambda: world.kubelet.starts)


def test_rollout_with_a_slow_snapshot(box):
    """The port-forward stays silent for longer than any request to the API server may."""
    world = guarded(box, 0)
    complete(world)
    world.servers.after_write = lambda _: time.sleep(18 * (len(world.servers.writes) == 2))
    commit(world, release="2026.1.12")
    box.until("the first new pod", lambda: world.kubelet.starts)
    assert world.servers.count_writes("snapshots") == 2, world.servers.writes


def test_rollout_without_an_operator(box):
    """A new object finds the pod that a deleted one has left behind, and `health` names the others meanwhile."""
    world = guarded(box, 2)
    complete(world)
    commit(world, settings=f"{TIMEOUT_KEY}: 0\n", container={"args": ["--smp=1"]})
    world.blocked_by("RolloutHalted", 240)
    expect(world.plugin("status"), f"another pod template, and {TIMEOUT_KEY} in scylla.yaml", "POD RELEASE READY STEP", f"{RELEASE} yes")

    box.call("DELETE", "group0upgrades/db")
    expect(world.plugin("health"), "OutdatedPod", "has OnDelete, and no Group0Upgrade rolls its changes out")

    # The template is the former one again, so only system.config shows the difference.
    commit(world, container={}, settings="")
    complete(world)
    assert not any(TIMEOUT_KEY in it.settings for it in world.database.nodes) and len(world.kubelet.starts) == 2


def test_rollout_of_scylla_operator_is_held(box):
    """The test deletes the pods in scylla-operator's place."""
    world, gate = World(box, {"rollout": {}, "pacing": {"bakeSeconds": 1}}), "group0.dev/rollout"
    world.add_budget(1)

    def is_admitted(pod):
        return gate in str(box.call("GET", f"pods/{pod}")["status"])

    def replace(pod):
        count = len(world.kubelet.starts)
        box.until("the new template", lambda: (it := box.call("GET", "statefulsets/db"))["status"]["observedGeneration"] == it["metadata"]["generation"])
        box.call("DELETE", f"pods/{pod}")
        box.until("a new pod", lambda: world.kubelet.starts[count:])

    world.orphan_pods()
    commit(world, policy="OrderedReady")
    owner = {"apiVersion": "scylla.scylladb.com/v1", "kind": "ScyllaCluster", "name": "db", "uid": "1"}
    box.call("PATCH", "statefulsets/db", {"metadata": {"ownerReferences": [owner]}})
    world.until("the gap", lambda it: it.get("phase") == "Complete" and gate in it["message"])
    commit(world, spec=world.git.spec | {"rollout": {"enabled": True}})
    expect(world.blocked_by("RolloutUnguarded")["status"]["message"], gate)
    commit(world, spec=world.git.spec | {"rollout": {}})
    for release in RELEASE, ROUTE[-1]:
        commit(world, gates=[{"conditionType": gate}], release=release)
        replace("db-2")
        box.until("an open gate", lambda: is_admitted("db-2"))
    replace("db-1")
    world.blocked_by("AwaitingApproval")
    time.sleep(5)
    assert not is_admitted("db-1")

    # Kubernetes creates no pod behind the held one.
    box.call("DELETE", "pods/db-2")
    stalled = world.until("a stall", lambda it: condition(it, "Stalled") == "True")
    expect(stalled["status"]["message"], "db-2 is missing", "kubectl group0 approve")
    world.plugin("approve", "--yes")
    box.until("the approved gate", lambda: is_admitted("db-1"))
    box.until("the pod behind it", lambda: len(world.kubelet.starts) == 4 and is_admitted("db-2"))
    replace("db-0")
    complete(world, ROUTE[-1])
    assert is_admitted("db-0") and len(world.kubelet.starts) == 5


def test_unready_pod_passes_the_hold_as_the_plan_says(box):
    """From 1.37 on, Kubernetes itself replaces an unready pod of a parallel StatefulSet. The readiness gate still holds all others."""
    gate = "group0.dev/rollout"
    world = World(box, {"rollout": {"enabled": True}, "pacing": {"bakeSeconds": 3600}})
    world.add_budget(1)

    def release_of(pod):
        return box.call("GET", f"pods/{pod}")["spec"]["containers"][0]["image"].partition(":")[2]

    owner = {"apiVersion": "scylla.scylladb.com/v1", "kind": "ScyllaCluster", "name": "db", "uid": "1"}
    box.call("PATCH", "statefulsets/db", {"metadata": {"ownerReferences": [owner]}})
    commit(world, gates=[{"conditionType": gate}], strategy="RollingUpdate")
    box.until("three pods with open gates", lambda: sum(gate in str(pod["status"]) for pod in box.call("GET", "pods")["items"]) == 3)
    complete(world)

    starts = len(world.kubelet.starts)
    commit(world, release=ROUTE[-1])
    world.until("the warning", lambda status: "from Kubernetes 1.37 on" in str(status))
    world.until("the hold of the first pod", lambda status: "must stay so" in status["message"])
    assert world.kubelet.starts[starts:] == ["db-2"]

    box.call("PATCH", "pods/db-0/status", {"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
    box.until("the pod that Kubernetes replaces", lambda: len(world.kubelet.starts) == starts + 2)
    time.sleep(5)
    assert [release_of(f"db-{ordinal}") for ordinal in range(3)] == [ROUTE[-1], RELEASE, ROUTE[-1]]
