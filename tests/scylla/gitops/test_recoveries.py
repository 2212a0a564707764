"""Tests `kubectl group0 recover` after the loss of two of three nodes, with the manual's watching object in Git."""
import threading

from scylla.gitops.recovering import FAILED, RUNS_MAX, WAITS, WorldWithoutOperator, expect_whole_cluster, lose_majority, recover, run_once
from scylla.gitops.world import World, expect
from support.fake_scylla import cql
from support.fake_scylla.node import LEADER_KEY, REPLACE_KEY
from support.kube.sandbox import Sandbox


def without_majority(box: Sandbox) -> World:
    world = World(box, {"dryRun": True})
    world.add_budget(1)
    return lose_majority(world)


def resume_flux(world: World, screen: str) -> None:
    [suspended] = world.object["status"]["otherWriters"]
    expect(screen.partition("The recovery is complete")[2], "Flux", suspended["command"])
    world.shell(suspended["command"])
    world.until("nothing left to resume", lambda it: not it.get("otherWriters"))


def test_recovery_whose_last_read_fails(box):
    """A listing that times out is no empty one, and a keyspace without a quorum is not recovered."""
    world = without_majority(box)
    timeouts = []

    def before_query(node, statement):
        is_over = all(it.logs == {world.database.group} != {world.database.first_group} for it in world.database.members())
        if is_over and "table_name FROM system_schema.tables" in statement and len(timeouts) < 3:
            timeouts.append(statement)
            return cql.error(cql.READ_TIMEOUT, "timed out")
        if 'FROM "shop".' in statement:
            return cql.error(cql.READ_TIMEOUT, "1 of 2 replicas have answered")
        return None

    world.servers.before_query = before_query
    expect(recover(world, last_code=FAILED)[-1], "NOT complete", "QUORUM fail in shop", "1 of 2 replicas")
    assert len(timeouts) == 3


def test_recovery_names_the_next_user(box):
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


def test_recovery_with_each_sync(box):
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


def test_recovery_with_late_syncs(box):
    """The syncs begin when the leader forgets its group. Earlier ones would get Flux suspended before that step."""
    world = without_majority(box)
    reverted_in_time = threading.Event()

    def after_write(write):
        request = write.text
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


def test_recovery_of_a_failed_leader(box):
    recover_after_failed_start(box, LEADER_KEY, "persistent group 0 ID is not present", WAITS)


def test_recovery_of_a_failed_replacement(box):
    recover_after_failed_start(box, REPLACE_KEY, "already exists", WAITS, FAILED)


def test_recovery_without_an_operator(box):
    """No operator has seen the lost pods alive. One that starts during the recovery stands by."""
    world = WorldWithoutOperator(box, {"dryRun": True})
    world.lose_two_nodes()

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
