"""The steps of tests that lose two of three nodes, and run `kubectl group0 recover`."""
import re

from scylla.gitops.world import World, condition, printed_annotation
from support.fake_scylla.node import LEADER_KEY

# The fence and the suspension of Flux each end one run.
RUNS_MAX = 3
FAILED, WAITS = 1, 3


class WorldWithoutOperator(World):
    has_operator = False


def lose_majority(world: World) -> World:
    world.expect_verdicts(world.healthy(), "Current", "Healthy")
    world.lose_two_nodes()
    world.until("the loss of the majority", lambda it: condition(it, "QuorumHealthy") == "False")
    return world


def run_once(world: World, number: int, *options: str, **variables: str) -> tuple[int, str]:
    box = world.box
    output = box.plane.folder / f"{box.name}-{number}.txt"
    process = box.spawn(["kubectl-group0", "-n", box.name, "recover", "--yes", "--lost", "db-0,db-1", *options], output, **variables)
    try:
        box.until("the end of recover", lambda: process.poll() is not None, 400)
    finally:
        box.say(f"$ kubectl group0 recover\n{output.read_text()}")
    return process.returncode, output.read_text()


def recover(world: World, codes: tuple[int, ...] = (WAITS,), last_code: int = 0, **variables: str) -> list[str]:
    """Follows only the printed commands. Returns the output of each run."""
    screens = []
    for number in range(RUNS_MAX):
        code, screen = run_once(world, number, **variables)
        screens.append(screen)
        if code == last_code:
            return screens
        assert code in codes, f"recover has exit code {code}: {screen}"
        last = [it for it in re.split(r"(?m)^\d\d:\d\d:\d\d  ", screen) if "kubectl" in it][-1]
        if "kubectl annotate" in last:
            world.expect_verdicts(world.blocked_by("ChangeReverted"), "Failed", "Degraded")
        for command in re.findall(r"(?m)^    (kubectl .*)", last) or [printed_annotation(last)]:
            world.shell(command)
    raise AssertionError(f"{RUNS_MAX} runs of recover have not completed the recovery")


def expect_whole_cluster(world: World) -> None:
    database = world.database
    assert len(database.members()) == 3 and database.group != database.first_group
    for node in database.members():
        assert node.serves and node.stored_group == database.group and node.logs == {database.group} and LEADER_KEY not in node.settings, node
    assert world.file() == world.git.file(), world.file()
    world.git.sync("the recovery")
    # With spec.rollout, the operator first compares each new pod with its file.
    found = world.until("a ready object", lambda it: condition(it, "Healthy") == condition(it, "Ready") == "True")
    world.expect_verdicts(found, "Current", "Healthy")
