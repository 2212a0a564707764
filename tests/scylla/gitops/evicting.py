"""The steps of tests that evict pods."""
import re

from scylla.gitops.world import World
from support.kube.sandbox import Sandbox

DRY_RUN = "?dryRun=All"


def watched(box: Sandbox, **spec: object) -> World:
    world = World(box, {"dryRun": True} | spec)
    world.healthy()
    await_yes(world, "db-0")
    return world


def await_yes(world: World, pod: str, query: str = DRY_RUN, seconds: float = 60) -> None:
    """Retries as a drain does. The default limit ends before a reservation would."""
    world.box.until(f"a yes for {pod}", lambda: world.release.evict(pod, query)[0] == 201, seconds, every=2)


def refusal(world: World, pod: str, query: str = "") -> str:
    status, message = world.release.evict(pod, query)
    assert status == 429, f"the eviction of {pod} got {status} {message}"
    return message


def expect_no(world: World, pod: str, reason: str, query: str = "") -> None:
    """Each answer must be a no. On a slow machine, the first ones may have a time-out as their reason."""
    world.box.until(f"a no for {pod} with {reason!r}", lambda: re.search(reason, refusal(world, pod, query), re.S), 60, every=2)
