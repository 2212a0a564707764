"""In each layout, a bad setting, a new release and a lost majority are handled, or were named as a gap beforehand."""
import json
import re
import shlex
import time

import pytest

from scylla.gitops.evicting import expect_no
from scylla.gitops.layouts import LAYOUTS, OLD, SEEDS, Layout, LayoutWorld
from scylla.gitops.recovering import WAITS, run_once
from scylla.gitops.rolling import complete
from scylla.gitops.world import condition, expect
from support.fake_scylla.cluster_server import NEWER_RELEASE
from support.fake_scylla.node import GOSSIP_KEY, RELEASE, TIMEOUT_KEY

# The refusals of a recovery, its fence and the recovery itself each take one run.
RUNS_MAX = 3


def gaps(protection):
    return {(it["subject"], it["message"], it["cure"]) for it in protection if not it["guarded"]}


def read_gaps(world):
    """The status, the plugin and `check` agree. Returns the subjects with a gap."""
    def is_settled(status):
        # The first dry run can come before the webhook listens.
        is_reached = status.get("protection") and "does not reach the webhook" not in str(status["protection"])
        return is_reached and condition(status, "RecoveryPossible") in ("True", "False")

    status = world.until("what is guarded", is_settled)["status"]
    checked = world.box.plane.attempt("group0-operator", "check", "--namespace", world.box.name, "-o", "json")
    [cluster] = json.loads(checked.stdout)["clusters"]
    assert gaps(cluster["protection"]) == gaps(status["protection"]), (cluster["protection"], status["protection"])

    screen = world.plugin("status")
    for subject, message, cure in gaps(status["protection"]):
        expect(screen, f"{subject} NOT PROTECTED: {message}", cure)
        assert any(line.startswith(f"not protected: {subject}") for line in status["plan"]), status["plan"]

    subjects = {subject for subject, _, _ in gaps(status["protection"])}
    assert (condition(status, "RecoveryPossible") == "False") == ("recovery" in subjects), status["conditions"]
    return subjects


def obstacle(world, *reasons):
    return world.until(" or ".join(reasons), lambda it: it.get("blockedBy") in reasons, 240)["status"]


def try_bad_setting(world):
    world.commit(values={"cluster_name": "other"})
    if obstacle(world, "RolloutRefused", "RolloutHalted")["blockedBy"] == "RolloutHalted":
        world.until("the end of the log", lambda it: "RuntimeError: Saved cluster name" in it["message"])
        assert len(world.kubelet.starts) == 1
    else:
        expect(world.object["status"]["message"], "cluster_name")
        assert not world.kubelet.starts

    world.commit(values={"cluster_name": "test"})
    complete(world, OLD)


def try_new_release(world):
    layout = world.git.layout
    world.latest = RELEASE
    world.commit(release=RELEASE, restarts=1)

    if not layout.pod:
        message = obstacle(world, "RolloutRefused")["message"]
        expect(message, "from root to scylla")
        assert world.releases() == [OLD] * 3
        world.shell(re.search("`(kubectl patch .*)`", message)[1])

    # A release that no commit names waits before the second pod.
    message = obstacle(world, "AwaitingApproval")["message"]
    upgraded = 2 if "RELEASE" in layout.image else 1
    assert world.releases().count(RELEASE) == upgraded and ("no commit names" in message) == (upgraded == 1), message
    expect_no(world, world_pod(world, OLD), "before its turn")

    world.plugin("approve", "--yes")
    complete(world)
    assert world.servers.count_writes("snapshots") == 3 * (upgraded + 1)
    assert not any(node.snapshots for node in world.database.nodes)


def world_pod(world, release):
    return next(f"db-{number}" for number, node in enumerate(world.database.nodes) if node.release == release)


def lose_majority(world):
    world.lose_two_nodes()
    world.until("the loss of the majority", lambda it: condition(it, "QuorumHealthy") == "False")


def recover_by_printed_commands(world):
    for number in range(RUNS_MAX):
        code, screen = run_once(world, number)
        if code == 0:
            database = world.database
            assert all(it.serves and it.group == database.group != database.first_group for it in database.members())
            return

        assert code == WAITS, screen
        refusals = world.refusals if "Remove that cause" in screen else []
        for command in [it.partition(": kubectl ")[2] for it in refusals] or re.findall(r"(?m)^    kubectl (.*)", screen):
            # The simulated kubelet runs no command, so this stands in for the file of the image.
            world.shell(re.sub(r"^kubectl exec .*? >(\S+)", lambda it: f"cd $HOME; echo {shlex.quote(SEEDS)} >{it[1]}", f"kubectl {command}"))
    raise AssertionError(f"{RUNS_MAX} runs of recover have not completed the recovery")


@pytest.mark.parametrize("layout", LAYOUTS, ids=lambda layout: layout.name)
def test_layout(box, layout):
    world = LayoutWorld(box, layout)
    assert read_gaps(world) == layout.gaps

    if "updateStrategy" in layout.set:
        obstacle(world, "RolloutUnguarded")
    elif "drains" in layout.gaps:
        world.commit(restarts=1)
        expect(obstacle(world, "RolloutRefused")["message"], "decommissions")
        expect(world.plugin("ok-to-stop", "db-1", code=1), "decommissions")
        assert not world.kubelet.starts
    else:
        complete(world, OLD)
        if "settings" not in layout.gaps:
            try_bad_setting(world)
        try_new_release(world)

    later_gaps = layout.gaps | layout.new_gaps
    assert read_gaps(world) == later_gaps
    if "recovery" not in later_gaps or layout.source == "arguments":
        try_recovery(world)


def try_recovery(world):
    """One layout of each way to change scylla.yaml is recovered. The others get their plan."""
    world.refusals = []
    world.box.watch("group0upgrades", lambda _, it: remember_refusals(world, it))
    lose_majority(world)
    world.until("no promise in the outage", lambda it: "the majority is lost already" in json.dumps(it.get("protection")), 30)

    if world.git.layout.name in ("arguments", "copied"):
        recover_by_printed_commands(world)
    else:
        code, screen = run_once(world, 0, "--dry-run")
        assert code == 0, screen


def remember_refusals(world, found):
    world.refusals = found["status"].get("recovery", {}).get("blockedBy") or world.refusals


def test_layout_with_two_candidates(box):
    world = LayoutWorld(box, Layout("", image="acme/db:RELEASE", server={"name": "db"}, sidecars=(
        {"name": "backup", "image": "acme/backup", "volumeMounts": [{"name": "data", "mountPath": "/data"}]},)), RELEASE)
    status = obstacle(world, "RolloutUnguarded")
    expect(status["message"], "backup, db", "spec.clusterRef.container")
    world.until("no promise of a recovery", lambda it: condition(it, "RecoveryPossible") == "False")

    world.commit(cluster={"container": "db"})
    complete(world)
    assert not gaps(world.until("a possible recovery", lambda it: condition(it, "RecoveryPossible") == "True")["status"]["protection"])
    expect(world.plugin("check"), "recovery protected")


def test_layout_whose_server_ignores_the_file(box):
    world = LayoutWorld(box, Layout("", source="nowhere"), RELEASE, watch=0)
    complete(world)
    world.commit(values={TIMEOUT_KEY: 5000, "cluster_name": "test"})
    expect(obstacle(world, "RolloutHalted")["message"], f"it runs with {TIMEOUT_KEY}: 2000, not 5000")
    time.sleep(10)
    assert len(world.kubelet.starts) == 1 and world.object["status"]["blockedBy"] == "RolloutHalted"


def test_layout_whose_variable_ends_gossip(box):
    """No manifest shows what this variable does. The first restarted node does."""
    world = LayoutWorld(box, Layout("", source="variables", mounts=(), volumes=()), RELEASE, f"{GOSSIP_KEY}: true\n", watch=0)
    expect(obstacle(world, "StopNeedsChange")["message"], "no ConfigMap")
    world.commit(values={"cluster_name": "test"})
    expect(obstacle(world, "AwaitingApproval")["message"], f"restart without {GOSSIP_KEY}")
    assert len(world.kubelet.starts) == 1

    world.plugin("approve", "--yes")
    complete(world)
    assert len(world.kubelet.starts) == 3 and not world.database.on_gossip


def test_layout_that_swallows_the_signal(box):
    world = LayoutWorld(box, Layout(""), RELEASE, watch=0)
    complete(world)
    world.kubelet.delays_stops = True
    world.commit(restarts=1)

    def grace():
        return [it["metadata"]["deletionGracePeriodSeconds"] for it in world.kubelet.pods.values() if "deletionTimestamp" in it["metadata"]]

    assert box.until("an eviction", grace) == [900]
    box.until("a drain", lambda: world.servers.count_writes("/storage_service/drain"), 180)
    world.kubelet.delays_stops = False
    complete(world)


def test_rollout_of_a_newer_series(box):
    world = LayoutWorld(box, Layout(""), "2026.2.5", watch=0)
    complete(world, "2026.2.5")
    world.commit(release=NEWER_RELEASE)
    message = obstacle(world, "RolloutRefused")["message"]
    assert message.index("newer group0") < message.index("newer-release@") and not world.kubelet.starts

    world.git.spec["rollout"]["accept"] = re.findall(r"newer-release@\S+", message)
    world.commit()
    obstacle(world, "AwaitingApproval")
    world.plugin("approve", "--yes")
    complete(world, NEWER_RELEASE)
