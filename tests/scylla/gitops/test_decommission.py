"""Tests `kubectl group0 decommission`, and the commands that it prints."""
import re

from scylla.gitops.local_disks import WorldOnLocalDisks
from scylla.gitops.world import expect

REFUSED = 3


def await_members(world, count):
    world.until(f"{count} members", lambda it: [bool(member["answers"] and member.get("volumes")) for member in it.get("members", [])] == [True] * count)


def start_fourth_pod(box):
    world = WorldOnLocalDisks(box, {})
    await_members(world, 3)

    world.shell(f"kubectl scale -n {box.name} statefulset/db --replicas=4")
    box.until("a joining node", lambda: len(world.database.nodes) == 4)
    return world


def finish_join(world):
    with world.servers.changing():
        world.database.finish_join(world.database.nodes[3])
    await_members(world, 4)


def test_decommission(box):
    world = start_fourth_pod(box)
    assert "kubectl scale" not in world.plugin("decommission", "db-3", "--yes", code=REFUSED)
    finish_join(world)
    world.until("the end of the first run", lambda it: it["phase"] == "Complete")

    expect(world.plugin("decommission", "db-2", "--yes", code=REFUSED), "begin with db-3")
    expect(world.plugin("decommission", "db-3", code=REFUSED), "--confirm db-3")
    expect(world.plugin("decommission", "db-3", "--dry-run"), "Nothing was changed")
    assert len(world.database.members()) == 4

    settings = {"scylla.yaml": world.file().replace(f'"{box.net}.1"', '"db-0.db,db-3.db"')}
    box.call("PATCH", "configmaps/settings", {"data": settings})
    expect(world.plugin("decommission", "db-3", "--dry-run"), "db-3 is a seed")

    expect(world.plugin("decommission", "db-3", "--confirm", "db-3"), "has left the cluster")
    scale, delete = re.findall(r"(?m)^    (kubectl .*)", world.plugin("decommission", "db-3"))
    world.shell(f"{scale} && {delete}")
    await_members(world, 3)


def test_decommission_advises_no_scale_down_past_a_member(box):
    world = start_fourth_pod(box)
    finish_join(world)

    with world.servers.changing():
        world.database.decommission(world.kubelet.address("db-2"))
    await_members(world, 3)

    screen = world.plugin("decommission", "db-2")
    expect(screen, "Do not lower replicas", "pvc/data-db-2 pod/db-2")
    assert "kubectl scale" not in screen
