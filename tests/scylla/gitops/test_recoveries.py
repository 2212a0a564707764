"""Stories of `kubectl group0 recover` after the loss of two of three nodes, with the manual's watching object in Git."""
import re
import threading

from database import LEADER_KEY, REPLACE_KEY
from sandbox import Sandbox
from scenes import replay
from world import World, condition, expect, printed_annotation

# The fence and the suspension of Flux each end one run.
RUNS_MAX = 3
FAILED, WAITS = 1, 3
READ_TIMEOUT = 0x1200


def without_majority(box: Sandbox) -> World:
    world = World(box, {"dryRun": True})
    world.add_budget(1)
    return lose_majority(world)


def lose_majority(world: World) -> World:
    world.expect_verdicts(world.healthy(), "Current", "Healthy")
    with world.servers.changing() as database:
        for node in database.nodes[:2]:
            node.runs, node.is_lost = False, True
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
    assert len(database.members()) == 3 and database.group != database.former
    for node in database.members():
        assert node.serves and node.stored_group == database.group and node.logs == {database.group} and LEADER_KEY not in node.settings, node
    assert world.file() == world.git.file(), world.file()
    world.git.sync("the recovery")
    # With spec.rollout, the operator first compares each new pod with its file.
    found = world.until("a ready object", lambda it: condition(it, "Healthy") == condition(it, "Ready") == "True")
    world.expect_verdicts(found, "Current", "Healthy")


def resume_flux(world: World, screen: str) -> None:
    [suspended] = world.object["status"]["otherWriters"]
    expect(screen.partition("The recovery is complete")[2], "Flux", suspended["command"])
    world.shell(suspended["command"])
    world.until("nothing left to resume", lambda it: not it.get("otherWriters"))


def recovery_whose_last_read_fails(box: Sandbox) -> None:
    """A listing that times out is no empty one, and a keyspace without a quorum is not recovered."""
    world = without_majority(box)
    serve, timeouts = world.servers.query, []

    def query(node, statement):
        is_over = all(it.logs == {world.database.group} != {world.database.former} for it in world.database.members())
        if is_over and "table_name FROM system_schema.tables" in statement and len(timeouts) < 3:
            timeouts.append(statement)
            return replay.error(READ_TIMEOUT, "timed out")
        if 'FROM "shop".' in statement:
            return replay.error(READ_TIMEOUT, "1 of 2 replicas have answered")
        return serve(node, statement)

    world.servers.query = query
    expect(recover(world, last_code=FAILED)[-1], "NOT complete", "QUORUM fail in shop", "1 of 2 replicas")
    assert len(timeouts) == 3


def recovery_names_the_next_user(box: Sandbox) -> None:
    world = lose_majority(World(box, {"dryRun": True}, release="2025.1.14"))
    expect(run_once(world, 0, "--dry-run", "--to", "2026.1")[1], "Commit the image of 2026.1", "also needs an init container")

    world.git.release, world.git.strategy = "2026.1.11", "OnDelete"
    world.git.sync()
    expect(run_once(world, 1, "--dry-run", "--to", "2026.1")[1], "data-owner")


def expect_dry_run(world: World) -> None:
    def written() -> tuple[int, dict[str, str]]:
        metadata = world.box.call("GET", "group0upgrades/db")["metadata"]
        return metadata["generation"], metadata.get("annotations", {})

    before = written()
    code, screen = run_once(world, RUNS_MAX, "--dry-run")
    assert code == 0 and written() == before, screen
    expect(screen, "declared lost", "has changed nothing")


def recovery_with_each_sync(box: Sandbox) -> None:
    world = without_majority(box)
    expect_dry_run(world)
    progress = "50 of 100 percent of the vnodes are copied to db-0"

    def hold_the_replacement() -> None:
        box.until("the progress of vnodes", lambda: progress in world.line, 900)
        world.servers.may_replace.set()

    world.git.follows_writes = True
    world.servers.may_replace.clear()
    box.background(hold_the_replacement)
    _, approval, end = recover(world)
    expect(end, progress)
    expect(approval.partition("The survivors restart several times")[0], "Flux", "kubectl annotate")
    expect_whole_cluster(world)
    resume_flux(world, end)
    assert not world.database.failed_starts, world.database.failed_starts


def recovery_with_late_syncs(box: Sandbox) -> None:
    """The syncs begin when the leader forgets its group. Earlier ones would get Flux suspended before that step."""
    world = without_majority(box)
    reverted_in_time = threading.Event()

    def after_write(request: str) -> None:
        world.git.follows_writes |= "raft_group0_id" in request
        world.git.after_write(request)
        if "raft_group0_id" in request and "forget group 0" in box.call("GET", "group0upgrades/db")["status"]["message"]:
            box.say("the revert precedes the operator's next action")
            reverted_in_time.set()

    world.servers.after_write = after_write
    screens = recover(world)
    expect_whole_cluster(world)
    resume_flux(world, screens[-1])
    # After a time-out of its statement, the operator may have restarted the leader before the revert.
    assert not (reverted_in_time.is_set() and world.database.failed_starts), "the leader was restarted despite a known revert"


def recover_after_failed_start(box: Sandbox, key: str, error: str, *codes: int) -> None:
    """One sync removes the key after the operator's last read, just before the start that needs it."""
    world = without_majority(box)

    def before_start(pod: str) -> None:
        is_needed = key == REPLACE_KEY or not world.database.nodes[2].stored_group
        if is_needed and key in world.file() and not world.git.reverts:
            world.git.sync(f"the scheduling of {pod}")

    def expect_no_refusal() -> None:
        box.until("a failed start", lambda: world.database.failed_starts, 400)
        box.ended.wait(20)
        assert world.object["status"].get("blockedBy") != "RecoveryRefused", world.line

    world.kubelet.before_start = before_start
    box.background(expect_no_refusal)
    recover(world, codes)
    expect(" ".join(world.database.failed_starts), error)
    expect_whole_cluster(world)


def recovery_of_a_failed_leader(box: Sandbox) -> None:
    recover_after_failed_start(box, LEADER_KEY, "persistent group 0 ID is not present", WAITS)


def recovery_of_a_failed_replacement(box: Sandbox) -> None:
    recover_after_failed_start(box, REPLACE_KEY, "already exists", WAITS, FAILED)


class WorldWithoutOperator(World):
    has_operator = False


def recovery_without_an_operator(box: Sandbox) -> None:
    """No operator has seen the lost pods alive. One that starts during the recovery stands by."""
    world = WorldWithoutOperator(box, {"dryRun": True})
    with world.servers.changing() as database:
        for node in database.nodes[:2]:
            node.runs, node.is_lost = False, True

    expect_dry_run(world)
    assert "journal" not in box.call("GET", "group0upgrades/db").get("status", {})
    epochs = []

    def start_operator() -> None:
        box.until("the first replacement", lambda: "copied to db-" in world.line, 900)
        epochs.append(world.object["status"]["epoch"])
        world.release.start()
        box.until("the operator to stand by", lambda: "stands by" in box.log.read_text())
        world.servers.may_replace.set()
        # The operator's process ends with the thread that has started it.
        box.ended.wait()

    world.servers.may_replace.clear()
    box.background(start_operator)
    screens = recover(world)
    expect(screens[0], "this command does its work")
    assert epochs == [world.object["status"]["epoch"]]

    world.until("the operator's turn", lambda it: it["operatorLease"].startswith(world.release.namespace))
    expect_whole_cluster(world)


STORIES = [recovery_without_an_operator, recovery_whose_last_read_fails, recovery_names_the_next_user,
           recovery_with_each_sync, recovery_with_late_syncs, recovery_of_a_failed_leader, recovery_of_a_failed_replacement]
