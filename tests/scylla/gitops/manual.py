"""Stories that run the commands of the manual, as it prints them."""
import re
import time
from pathlib import Path

from database import SHARES_KEY
from rollouts import commit, complete, guarded
from world import World, expect

PAGES = Path(__file__).parents[3] / "docs" / "scylladb"


def run_block(world, page, words):
    blocks = re.findall(r"```sh\n(.*?)```", (PAGES / page).read_text(), re.S)
    [block] = [it for it in blocks if words in it]
    world.shell(block.replace("-n scylla ", f"-n {world.box.name} "))


def manual_makes_a_run_urgent(box):
    world = World(box, {"rollout": {"enabled": True, "watchSeconds": 2}, "pacing": {"bakeSeconds": 3600}})
    complete(world)
    commit(world, settings=f"{SHARES_KEY}: 100\n")
    world.until("the pause of the first pod", lambda it: "must stay so" in it.get("message", ""), 240)
    assert len(world.kubelet.starts) == 1

    run_block(world, "rollout.md", "urgent@")
    complete(world)
    assert len(world.kubelet.starts) == 3
    expect(world.object["status"]["message"], "the run is urgent")


def manual_gives_the_pods_back(box):
    world = guarded(box, 0)
    complete(world)
    commit(world, settings=f"{SHARES_KEY}: 100\n")
    box.until("the first new pod", lambda: world.kubelet.starts)

    run_block(world, "leave.md", "kubectl wait")
    assert len(world.kubelet.starts) == 3
    run_block(world, "leave.md", "RollingUpdate")
    time.sleep(5)
    assert len(world.kubelet.starts) == 3 and "RunHalted" not in world.plugin("health")

    # Kubernetes rolls the pods again, without any object of ours.
    box.call("DELETE", "group0upgrades/db")
    box.plane.run("kubectl", "rollout", "restart", "-n", box.name, "statefulset/db")
    box.until("Kubernetes' own rollout", lambda: len(world.kubelet.starts) == 6, 240)


STORIES = [manual_makes_a_run_urgent, manual_gives_the_pods_back]
