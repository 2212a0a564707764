"""Tests the rolling restart and the upgrade to Raft topology, with a sync after each write."""
import time

from scylla.gitops.git import FLUX
from scylla.gitops.world import World, condition, expect, findings, printed_annotation
from support.fake_scylla.node import GOSSIP_KEY
from support.kube.plane import Json
from support.kube.sandbox import Sandbox

FORCED = f"{GOSSIP_KEY}: true\n"
LOGIN = "authenticator: PasswordAuthenticator\n"
WAITING = "InProgress", "Suspended"


def awaiting_approval(box: Sandbox, settings: str = FORCED, tool: list[str] = FLUX) -> World:
    world = World(box, {"roll": {"enabled": True}}, settings, tool)
    world.add_budget(1)
    world.git.follows_writes = True
    world.expect_verdicts(world.blocked_by("AwaitingApproval"), *WAITING)
    return world


def expect_progress(world: World, phase: str) -> None:
    running = world.until(phase, lambda it: it["phase"] == phase and it.get("blockedBy") != "ChangeReverted", 180)
    world.expect_verdicts(running, "InProgress", "Progressing")


def complete(world: World) -> Json:
    expect_progress(world, "Rolling")
    expect_progress(world, "Synchronizing")
    found = world.until("Complete", lambda it: it["phase"] == "Complete", 240)
    world.expect_verdicts(found, "Current", "Healthy")
    assert not world.database.on_gossip and not world.database.failed_starts and GOSSIP_KEY not in world.file()
    return found


def test_move_with_flux_suspended(box):
    world = awaiting_approval(box)
    [owner] = [it for it in world.object["status"]["otherWriters"] if "settings" in it["object"]]
    expect(owner["writer"], "Flux")
    expect(owner["advice"], GOSSIP_KEY)
    expect(world.plugin("plan"), "Flux", owner["advice"])
    expect(world.plugin("approve", "--yes"), "Flux", owner["advice"])

    stalled = world.blocked_by("ChangeReverted")
    world.expect_verdicts(stalled, "Failed", "Degraded")
    expect(stalled["status"]["message"], "Flux")
    with world.git.lock:
        assert world.git.reverts == 1, f"{world.git.reverts} reverts"
    assert "fluxcd" not in str(box.call("GET", "configmaps/settings")["metadata"].get("annotations")), "Flux was suspended unasked"
    world.shell(printed_annotation(stalled["status"]["message"]))

    [suspended] = complete(world)["status"]["otherWriters"]
    expect(world.plugin("status"), "Flux", suspended["command"])
    world.shell(suspended["command"])
    return_of_the_key(world)


def return_of_the_key(world: World) -> None:
    world.git.sync("the resumption")
    assert GOSSIP_KEY in world.file(), "the printed command has not resumed Flux"
    stalled = world.until("GossipKeyInFile", lambda it: "GossipKeyInFile" in findings(it) and condition(it, "Stalled") == "True")
    world.expect_verdicts(stalled, "Failed", "Degraded")
    expect(world.plugin("health"), "risk GossipKeyInFile", GOSSIP_KEY)
    for command in ["check"], ["ok-to-stop", "db-1"]:
        expect(world.plugin(*command, code=1), GOSSIP_KEY)
    status, message = world.release.evict("db-1")
    assert status == 429 and GOSSIP_KEY in message, message

    world.git.settings = ""
    world.git.sync()
    world.expect_verdicts(world.healthy(), "Current", "Healthy")
    world.plugin("ok-to-stop", "db-1")


def test_move_by_a_commit(box):
    world = awaiting_approval(box, FORCED + LOGIN)
    world.git.settings = LOGIN
    world.git.sync()
    version = box.call("GET", "configmaps/settings")["metadata"]["resourceVersion"]
    world.until("no advice for Git", lambda it: it.get("blockedBy") == "AwaitingApproval" and not it.get("otherWriters"))
    assert not world.servers.writes and not world.kubelet.starts, "the operator has acted before the approval"

    world.kubelet.delays_stops = True
    expect(world.plugin("approve", "--yes"), "system_auth")
    box.until("an eviction", lambda: any("deletionTimestamp" in it["metadata"] for it in world.kubelet.pods.values()))
    assert world.database.keyspaces["system_auth"].replication_factor == 3 and world.servers.count_writes("repair_async/system_auth") >= 3
    world.plugin("pause")
    world.git.sync("the pause")
    world.kubelet.delays_stops = False
    box.until("a restart", lambda: world.kubelet.starts)
    time.sleep(15)
    paused = world.until("a current status", bool)
    assert paused["spec"]["paused"] and paused["spec"]["approvedRunID"] and len(world.kubelet.starts) == 1, paused["spec"]
    world.expect_verdicts(paused, *WAITING)
    world.plugin("resume")

    assert not complete(world)["status"].get("otherWriters"), "the status names a writer, although nothing is left to resume"
    assert sorted(world.kubelet.starts) == ["db-0", "db-1", "db-2"]
    assert box.call("GET", "configmaps/settings")["metadata"]["resourceVersion"] == version, "the operator has written the ConfigMap"


def test_move_after_a_retry(box):
    """The sync comes after the eviction, as a periodic one does."""
    world = awaiting_approval(box, tool=["kubectl", "apply", "--server-side", "--force-conflicts", "--validate=false", "--field-manager=pipeline", "-f", "-"])
    world.git.follows_writes = False

    def before_start(pod: str) -> None:
        world.kubelet.before_start = lambda _: None
        world.git.sync(f"the scheduling of {pod}")

    world.kubelet.before_start = before_start
    world.plugin("approve", "--yes")
    expect(world.blocked_by("ChangeReverted")["status"]["message"], "pipeline", "kubectl group0 retry")
    assert len(world.kubelet.starts) <= 1, "a further pod has restarted in vain"
    world.plugin("retry")
    complete(world)


def test_move_checks_the_new_owner_of_orphans(box):
    world = World(box, {}, f"{GOSSIP_KEY}: false\n")
    world.blocked_by("AwaitingApproval")
    # An owner that the operator may not read counts as one that replaces nodes.
    role = f"roles/{world.release.namespace}-{box.name}"
    rules = box.call("GET", role)["rules"]
    box.call("PATCH", role, {"rules": [it for it in rules if "scyllaclusters" not in it["resources"]]})

    # After a change of the spec, the operator reads the owners at once, and finds none.
    world.orphan_pods()
    box.call("PATCH", "group0upgrades/db", {"spec": {"deadlines": {"noProgress": "1h"}}})
    world.until("the missing StatefulSet", lambda it: it.get("blockedBy") != "AwaitingApproval")

    [manifest] = [it for it in world.git.manifests() if it["kind"] == "StatefulSet"]
    manifest["metadata"]["ownerReferences"] = [{"apiVersion": "scylla.scylladb.com/v1", "kind": "ScyllaCluster", "name": "db", "uid": "1"}]
    box.call("POST", "statefulsets", manifest)
    found = world.until("a verdict", lambda it: it.get("blockedBy") in ("AwaitingApproval", "NodesReplaced"))
    expect(found["status"]["blockedBy"], "NodesReplaced")
