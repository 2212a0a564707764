"""After each drawn fault, all screens agree, and a person who does only what the first `to do` says heals the cluster."""
import json
import random
import re

import pytest

from scylla.gitops.evicting import DRY_RUN
from scylla.gitops.git import KUBECTL
from scylla.gitops.kubelet import ABSENT
from scylla.gitops.local_disks import LocalDiskKubelet, WorldOnLocalDisks
from scylla.gitops.rolling import commit
from scylla.gitops.world import condition, expect, findings
from support.fake_scylla.node import RELEASE
from support.kube.kubelet_api import now

SPEC = {"rollout": {"enabled": True, "watchSeconds": 0}, "pacing": {"bakeSeconds": 1}, "deadlines": {"noProgress": "20s", "podReady": "15s"}}
REFUSED_JOIN = "ERROR init - Startup failed: std::runtime_error (A node with address {} already exists, cancelling join.)"
EXITED = "2026-01-01 00:00:07,499 WARN exited: scylla (exit status 1; not expected)"
STEPS_MAX = 4


class WipingKubelet(LocalDiskKubelet):
    """A volume can lose its data without any change in Kubernetes."""

    def __init__(self, box, servers):
        self.wiped = set()
        super().__init__(box, servers)

    def disk(self, claim):
        uid = super().disk(claim)
        return f"{uid}-wiped" if uid in self.wiped else uid

    def log(self, pod):
        address = self.address(pod)
        is_refused = not self.servers.is_ready(address) and any(address in error for error in self.servers.cluster.failed_starts[-1:])
        lines = [REFUSED_JOIN.format(address), EXITED] if is_refused and self.wiped else []
        return "".join(f"{now()} {line}\n" for line in lines)


class Site(WorldOnLocalDisks):
    kubelet_type = WipingKubelet

    def await_calm(self, members):
        def is_calm(status):
            is_whole = [bool(it["answers"] and it.get("volumes")) for it in status.get("members", [])] == [True] * members
            return is_whole and (status.get("verdict"), status.get("activity"), status.get("nextSteps")) == ("Healthy", "Idle", None)

        self.until("a calm cluster", is_calm, 300)


def commit_a_typo(world, _):
    commit(world, release=ABSENT.replace("2026.2", "2026.1"))
    return "Change", "revert"


def lose_a_kubernetes_node(world, pod):
    world.destroy_kubernetes_node(pod)
    return "Irreversible", f"recover --lost {pod}"


def wipe_a_disk(world, pod):
    uid = world.claim(pod)["metadata"]["uid"]
    world.kubelet.wiped.add(uid)
    with world.servers.changing():
        world.database.lose(uid)
    world.box.call("DELETE", f"pods/{pod}", {"gracePeriodSeconds": 0})
    return "Irreversible", "empty disk"


def decommission_a_node(world, _):
    world.shell(f"kubectl scale -n {world.box.name} statefulset/db --replicas=4")
    world.box.until("a joining node", lambda: world.database.nodes[-1].state == "bootstrapping")
    with world.servers.changing():
        world.database.finish_join(world.database.nodes[-1])
    world.await_calm(4)

    world.plugin("decommission", "db-3", "--yes")
    status = world.blocked_by("ScaleDownDue")["status"]
    assert condition(status, "Stalled") == "False" and "deadlineAt" not in status
    expect(world.plugin("health"), "NodeLeft")
    return "Change", "--replicas=3"


FAULTS = [commit_a_typo, lose_a_kubernetes_node, wipe_a_disk, decommission_a_node]


def expect_agreement(world):
    """The status, `health`, `get` and the webhook have one opinion on whether a member is down."""
    box, down = world.box, [node for node in world.database.members() if not node.serves]
    status = world.until("the verdict", lambda it: (it["verdict"] == "Healthy") != bool(down) and ("NodeDown" in findings(it)) == bool(down), 180)["status"]

    assert box.plane.run("kubectl", "get", "g0u", "-n", box.name, "--no-headers").split()[1] == status["verdict"]
    report = json.loads(world.plugin("health", "-o", "json", code=int(bool(down))))
    assert ("NodeDown" in [it["code"] for it in report["findings"]]) == bool(down)

    if down:
        serving = next(pod for pod in ("db-0", "db-1", "db-2") if world.servers.is_ready(world.kubelet.address(pod)))
        assert world.release.evict(serving, DRY_RUN)[0] == 429


def follow(world, step):
    """The person knows how to revert a change, and otherwise only runs commands."""
    if step["text"].startswith("revert"):
        commit(world, release=RELEASE)
    elif " recover " in step["command"]:
        assert any(node.is_lost for node in world.database.members()), f"no node is lost, but: {step}"
        # The command may first ask to isolate the lost pod.
        first = world.box.plane.attempt("bash", "-c", f"{step['command']} --yes")
        if first.returncode:
            [fence] = re.findall(r"(?m)^    (kubectl .*)", first.stdout)
            world.shell(f"{fence}\n{step['command']} --yes")
    else:
        world.shell(step["command"])


def first_step(world):
    """Returns the first line `to do` of the plugin, once that asks for more than a look at a pod."""
    def is_action(step):
        return step["kind"] in ("Change", "Irreversible") and not (step["command"] or "").startswith("kubectl describe")

    world.until("a step", lambda it: any(map(is_action, it.get("nextSteps", [])[:1])), 180)
    return json.loads(world.plugin("status", "-o", "json"))["advice"][0]


def play(box, faults, draw):
    world = Site(box, SPEC, tool=KUBECTL)
    world.add_budget(1)
    world.await_calm(3)

    for fault in faults:
        box.say(f"the fault: {fault.__name__}")
        kind, words = fault(world, draw.choice(["db-1", "db-2"]))
        first_step(world)
        expect_agreement(world)

        step = first_step(world)
        assert step["kind"] == kind and words in f"{step['text']} {step['command']}", step
        screen = world.plugin("status")
        assert kind == "Irreversible" or not re.search("confirm-dead|recover --lost", screen.partition("to do")[2]), screen

        follow(world, step)
        world.await_calm(3)
        if fault is decommission_a_node:
            world.shell(f"kubectl delete -n {box.name} pvc/data-db-3")
        expect_agreement(world)

    assert world.database.group == world.database.first_group and len(world.database.members()) == 3


@pytest.mark.parametrize("faults", [FAULTS[::2], FAULTS[1::2]], ids=["typo-and-wipe", "loss-and-decommission"])
def test_first_step(box, faults):
    play(box, faults, random.Random(0))


@pytest.mark.on_request
@pytest.mark.parametrize("seed", range(100))
def test_drawn_faults(box, seed):
    draw = random.Random(seed)
    play(box, draw.choices(FAULTS, k=STEPS_MAX), draw)
