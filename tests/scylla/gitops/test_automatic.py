"""Tests which losses `recovery.mode: Automatic` repairs without a person."""
import time

from scylla.gitops.git import FLUX, KUBECTL
from scylla.gitops.local_disks import WorldOnLocalDisks
from scylla.gitops.world import condition, expect
from support.kube.status import journal_of

DEAD_AFTER = 4
SPEC = {"recovery": {"mode": "Automatic", "deadAfter": f"{DEAD_AFTER}s"}}


def with_volumes(box, tool=KUBECTL):
    world = WorldOnLocalDisks(box, SPEC, tool=tool)
    world.healthy()
    world.until("the volumes of the members", lambda it: [len(member.get("volumes", [])) for member in it["members"]] == [1, 1, 1])
    return world


def hosts(status):
    return {member["hostID"] for member in status["members"] if member["answers"]}


def await_down(world, count):
    world.until(f"{count} hosts that are down", lambda it: sum("since" in host for host in it.get("silent", [])) == count)


def expect_no_recovery(world):
    def claims():
        items = world.box.call("GET", "persistentvolumeclaims")["items"]
        return {it["metadata"]["uid"] for it in items if "deletionTimestamp" not in it["metadata"]}

    before = claims()
    time.sleep(4 * DEAD_AFTER)
    assert "databaseRecovery" not in journal_of(world.object["status"]), world.line
    assert claims() == before and len(before) == 3 and world.file() == world.git.file()


def test_automatic_replacement(box):
    world = with_volumes(box)
    before = hosts(world.object["status"])
    world.kubelet.starts.clear()

    world.destroy_kubernetes_node("db-1")
    found = world.until("a whole cluster", lambda it: len(hosts(it) - before) == 1 and condition(it, "Ready") == "True", 400)

    assert len(hosts(found["status"])) == 3 and found["metadata"]["generation"] == 1
    assert world.database.group == world.database.first_group and world.kubelet.starts == ["db-1"]
    assert world.file() == world.git.file()
    box.until("the end of the snapshot", lambda: not any(node.snapshots for node in world.database.members()))


def test_automatic_waits_for_a_person_if_flux_would_undo_its_writes(box):
    world = with_volumes(box, FLUX)
    world.until("the limit", lambda it: any(each["type"] == "RecoveryPossible" and "Flux" in each["message"] for each in it["conditions"]))

    world.destroy_kubernetes_node("db-1")
    expect(world.blocked_by("AwaitingApproval")["status"]["message"], "Flux")
    assert "deletionTimestamp" not in world.claim("db-1")["metadata"] and world.file() == world.git.file()


def test_automatic_creates_no_group(box):
    world = with_volumes(box)

    for pod in "db-1", "db-2":
        world.destroy_kubernetes_node(pod)
    await_down(world, 2)

    expect_no_recovery(world)
    expect(world.plugin("status"), "kubectl group0 recover")


def test_automatic_needs_proof_and_silence(box):
    world = with_volumes(box)

    box.say("db-0 is slow, and its Node object is gone")
    slow = world.kubelet.address("db-0")
    world.servers.before_query = lambda node, _: time.sleep(3 * DEAD_AFTER) if node.address == slow else None
    world.delete_kubernetes_node("db-0")
    expect_no_recovery(world)
    world.servers.before_query = lambda *_: None
    world.register_kubernetes_node("db-0")

    box.say("db-1 is cut off")
    world.cut_off("db-1")
    await_down(world, 1)
    expect_no_recovery(world)

    box.say("the clock of the operator is a day ahead")
    epoch = world.object["status"]["epoch"]
    world.release.restart_with_clock("+1d")
    world.until("the new operator", lambda it: it["epoch"] > epoch)
    expect_no_recovery(world)

    box.say("the Kubernetes node of db-1 is gone, but its volume is retained")
    world.retain_volume("db-1")
    world.destroy_kubernetes_node("db-1")
    expect_no_recovery(world)
