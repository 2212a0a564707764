"""Runs `recover` as a process with the user's own commands, against a fake ScyllaDB 2026.1 on loopback."""
import json
import time

import pytest

from scylla.recover.outage import KILLED, TABLES
from support.fake_scylla.cluster import GB
from support.fake_scylla.cluster_server import NEWER_RELEASE
from support.fake_scylla.node import LEADER_KEY


def expect_whole_cluster(outage, run, nodes=5):
    cluster = outage.cluster
    assert run.code == 0
    assert len(cluster.members()) == nodes
    assert cluster.group != cluster.first_group
    for node in cluster.members():
        assert node.serves and node.logs == {cluster.group} and LEADER_KEY not in node.settings
        assert not any(outage.files.get(node.address, {}).values())

    assert [line[:14] for line in run.events[-1]["lines"] if line.startswith("Restore shop")] == ["Restore shop.b"]
    assert outage.count("restart").total() == 2


def backdate_last_task(outage, seconds):
    """Spares the 30 s before a task is repeated. A restart keeps its time."""
    file = outage.folder / "group0-recovery.json"
    journal = json.loads(file.read_text())

    last = journal["status"]["journal"]["databaseRecovery"]["last"]
    if "restartPod" not in last["task"]:
        last["at"] = time.strftime("%FT%TZ", time.gmtime(time.time() - seconds))
    file.write_text(json.dumps(journal))


def test_a_kill_after_each_write_repeats_no_replacement_and_no_finished_repair(outage, pytestconfig):
    """A former release may begin the recovery, and then gets the first twelve kills."""
    program, *arguments = outage.command()
    former = pytestconfig.getoption("--former-operator", None) or program

    def is_new(action):
        # The later nodes repair as the first one does.
        return outage.actions.count(action) == 1 and (action.kind != "repair" or action.address == f"{outage.net}.1")

    kills = 0
    while (run := outage.run([former if kills < 12 else program, *arguments], is_new)).code == KILLED:
        kills += 1
        backdate_last_task(outage, 365 * 24 * 3600)

    expect_whole_cluster(outage, run)
    assert kills >= 25
    assert list(outage.count("replace").values()) == [1, 1, 1]
    assert len(outage.count("repair")) == 6 * len(TABLES)
    assert max(outage.count("repair").values()) == 2


def test_a_replacement_whose_node_starts_late_is_not_repeated(outage):
    """After the kill, only the journal knows of the first replacement, because its node has not started yet."""
    outage.setbacks = ["starts late"]
    assert outage.recover("--skip-repair", kill_at=lambda action: action.kind == "replace").code == KILLED
    backdate_last_task(outage, 30)

    expect_whole_cluster(outage, outage.recover("--skip-repair"))
    assert list(outage.count("replace").values()) == [1, 1, 1]


def test_each_failed_replacement_ends_with_the_command_that_goes_on(outage):
    outage.setbacks = ["hook fails", "rolled back", "crashes"]
    first_retry = outage.expect_stop(outage.command("--skip-repair"), "your command ended")
    outage.expect_stop(first_retry, "Failed stream ranges")
    second_retry = outage.expect_stop(first_retry, "Failed stream ranges")
    assert outage.count("replace").total() == 2, "a retry works once"

    run = outage.run(outage.expect_stop(second_retry, "never starts again"))
    expect_whole_cluster(outage, run)
    assert any(event["event"] == "progress" for event in run.events)
    assert not outage.count("repair") and "Repair all data" in str(run.events[-1])


def test_the_replace_hook_never_runs_without_the_rack_of_the_lost_node(outage):
    lost = [node for node in outage.cluster.nodes if node.is_lost]
    for node in lost:
        node.rack = None
    retry = outage.expect_stop(outage.command("--skip-repair"), "your --replace has not run")
    assert not outage.count("replace")

    with outage.server.changing():
        for node in lost:
            node.rack = "r1"
    assert outage.run(retry, kill_at=lambda action: action.kind == "replace").code == KILLED


def test_after_an_unforeseen_loss_of_a_last_replica_the_repair_waits_for_the_load(outage):
    """Nothing announces that the new group drops the survivor from the tablet of shop.a. Without ssh, a person loads it."""
    cluster = outage.cluster
    early_repairs = []

    def load():
        early_repairs.extend(outage.count("repair"))
        for node in cluster.members():
            node.snapshots = {f"{tag}-loaded" for tag in node.snapshots}

    def on_action(action):
        if action.kind == "exclude_node":
            with outage.server.changing():
                cluster.keyspaces["shop"].tablets["a"].remove(outage.hosts[0])
        if action.kind == "replace" and outage.count("replace").total() == 3:
            outage.server.later(25, load)

    code, events = outage.recover(kill_at=on_action)
    [loaded] = cluster.nodes[0].snapshots
    assert code == 0
    assert outage.count("repair") and not early_repairs
    assert f"snapshot load --name {loaded.removesuffix('-loaded')} --table shop.a --hosts" in str(events)
    assert f"snapshot delete --name {loaded}`" in str(events[-1]) and "snapshot load" not in str(events[-1])


def test_a_declared_host_that_answers_late_stops_the_recovery(outage):
    """The host misses the first reading, and then answers slowly. The survivors see it down."""
    slow = outage.cluster.nodes[2]
    delays = iter([60, 4])

    def delay(node, statement):
        if node is slow:
            outage.server.ended.wait(next(delays, 0))

    outage.server.before_query = delay
    with outage.server.changing():
        slow.runs = slow.is_seen_down = True

    code, events = outage.run(outage.command(timeout=6))
    assert code == 2 and "declared lost, but it answers" in str(events)
    assert not outage.actions

    # The answer can arrive before the plan is shown, or after it. Either text proves that the first reading missed it.
    assert "Plan for" in str(events) or "read which nodes have the replicas" in str(events), "a later guard stops the recovery"


def test_a_removal_fills_no_survivor(outage):
    with outage.server.changing():
        outage.cluster.data_bytes = 850 * GB
    command = outage.expect_stop(outage.command("--remove-host", ",".join(outage.hosts[3:])), "850.0 GB")

    with outage.server.changing():
        outage.cluster.data_bytes = 100 * GB
    expect_whole_cluster(outage, outage.run(command), nodes=4)


def test_a_newer_release_needs_its_option(outage):
    with outage.server.changing():
        for node in outage.cluster.nodes:
            node.release = NEWER_RELEASE
    assert outage.recover("--dry-run").code == 2

    code, events = outage.recover("--dry-run", "--accept", "newer-release")
    assert code == 0 and "can never return" in str(events[-1])
    assert not any(outage.folder.iterdir())

    assert outage.recover().code == 2 and not outage.actions
    expect_whole_cluster(outage, outage.recover("--accept", "newer-release", "--skip-repair"))


def test_a_run_without_journal_and_ssh_names_the_loss_and_the_repair(outage):
    assert outage.recover(kill_at=lambda action: action.kind == "repair").code == KILLED

    code, events = outage.recover("--journal", "other.json")
    assert code == 2 and "the loss is not known" in str(events) and "repair" in events[-1]["text"]


@pytest.mark.parametrize("survivors", [3])
def test_a_lost_minority_is_replaced_unless_the_user_shrinks(outage):
    """One lost host is replaced, and the other one is removed."""
    code, events = outage.recover("--dry-run")
    assert code == 0 and "Group 0 has its majority, and stays" in str(events) and "is removed" not in str(events)
    assert not outage.actions

    code, events = outage.recover("--shrink", "--dry-run")
    assert code == 0 and "is removed" in str(events) and not outage.actions

    # The choice in the journal needs no option again.
    assert outage.recover("--remove-host", outage.hosts[4], kill_at=lambda action: action.kind == "replace").code == KILLED
    code, events = outage.recover()
    assert code == 0 and len(outage.cluster.members()) == 4 and "Restore shop.b" in str(events[-1])
    assert {action.kind for action in outage.actions} == {"exclude_node", "replace", "remove_node", "repair"}
    assert outage.count("replace").total() == 1

    assert outage.recover().code == 1
    assert [len(node.snapshots) for node in outage.cluster.members()] == [1, 1, 1, 0]


def test_a_user_without_servers_can_still_shrink_after_the_approval(outage):
    assert outage.recover("--skip-repair", kill_at=lambda action: action.kind == "exclude_node").code == KILLED

    run = outage.recover("--skip-repair", "--shrink")
    expect_whole_cluster(outage, run, nodes=2)
    assert "is removed" in str(run.events), "the changed plan is shown"
