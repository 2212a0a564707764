"""The steps of tests that roll a commit out."""
from scylla.gitops.world import World
from support.fake_scylla.node import RELEASE


def guarded(box, watch, **more):
    world = World(box, {"rollout": {"enabled": True, "watchSeconds": watch}, "pacing": {"bakeSeconds": 1}}, **more)
    world.add_budget(1)
    return world


def commit(world, **fields):
    vars(world.git).update(fields)
    world.git.sync()


def complete(world, release=RELEASE):
    world.until(f"the end on {release}", lambda it: it.get("completedRelease") == release and not it.get("blockedBy"), 300)
    assert all(it.serves and it.release == release for it in world.database.members())
