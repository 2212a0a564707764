"""Runs the commands of the manual, as it prints them."""
import re
import time

from scylla.gitops.evicting import expect_no
from scylla.gitops.release import EXAMPLES
from scylla.gitops.rolling import commit, complete, guarded
from scylla.gitops.world import World, expect
from support.fake_scylla.node import GOSSIP_KEY, SHARES_KEY, TIMEOUT_KEY
from support.paths import ROOT

PAGES = ROOT / "docs"


def run_block(world, page, words):
    blocks = re.findall(r"```sh\n(.*?)```", (PAGES / page).read_text(), re.S)
    [block] = [it for it in blocks if words in it]
    world.shell(f"cd {world.box.plane.folder}\n" + block.replace("-n scylla", f"-n {world.box.name}"))


def test_manual_guards_a_cluster(box):
    page, folder = "tasks/install.md", box.plane.folder
    example = (EXAMPLES / "group0upgrade.yaml").read_text()
    shown = re.findall(r"```yaml\n(.*?)```", (PAGES / page).read_text(), re.S)
    assert shown == [example.partition("\n")[2].lstrip()]

    world = World(box, {"dryRun": True}, settings=f"{GOSSIP_KEY}: true\n")
    box.plane.run("kubectl", "delete", "-n", box.name, "g0u/db")
    (folder / "password").write_text("secret")
    (folder / "examples/scylla").mkdir(parents=True)
    (folder / "examples/scylla/group0upgrade.yaml").write_text(example.replace("namespace: scylla", f"namespace: {box.name}"))

    for words in "OnDelete", "create secret", "kubectl apply":
        run_block(world, page, words)
    world.blocked_by("AwaitingApproval")
    run_block(world, "tasks/upgrade-to-raft.md", "group0 plan")
    assert not world.kubelet.starts

    world.plugin("approve", "--yes")
    complete(world)
    run_block(world, "tasks/upgrade-to-raft.md", "ReadyForNextRelease")
    assert len(world.kubelet.starts) == 3 and GOSSIP_KEY not in world.file()

    box.call("PATCH", "configmaps/settings", {"data": {"scylla.yaml": f"{world.file()}{TIMEOUT_KEY}: 0\n"}})
    nodes = world.blocked_by("RolloutHalted", 300)["status"]["nodes"]
    expect_no(world, next(it["podName"] for it in nodes if it["step"] == "awaiting restart"), "before its turn")
    assert len(world.kubelet.starts) == 4


def test_manual_makes_a_run_urgent(box):
    world = World(box, {"rollout": {"enabled": True, "watchSeconds": 2}, "pacing": {"bakeSeconds": 3600}})
    complete(world)
    commit(world, settings=f"{SHARES_KEY}: 100\n")
    world.until("the pause of the first pod", lambda it: "must stay so" in it.get("message", ""), 240)
    assert len(world.kubelet.starts) == 1

    run_block(world, "scylladb/rollout.md", "urgent@")
    complete(world)
    assert len(world.kubelet.starts) == 3
    expect(world.object["status"]["message"], "the run is urgent")


def test_manual_gives_the_pods_back(box):
    world = guarded(box, 0)
    complete(world)
    commit(world, settings=f"{SHARES_KEY}: 100\n")
    box.until("the first new pod", lambda: world.kubelet.starts)

    run_block(world, "operator/uninstall.md", "kubectl wait")
    assert len(world.kubelet.starts) == 3
    run_block(world, "operator/uninstall.md", "RollingUpdate")
    time.sleep(5)
    assert len(world.kubelet.starts) == 3 and "OutdatedPod" not in world.plugin("health")

    # Kubernetes rolls the pods again, without any object of ours.
    box.call("DELETE", "group0upgrades/db")
    box.plane.run("kubectl", "rollout", "restart", "-n", box.name, "statefulset/db")
    box.until("Kubernetes' own rollout", lambda: len(world.kubelet.starts) == 6, 240)
