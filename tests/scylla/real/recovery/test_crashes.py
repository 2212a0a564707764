"""A survivor is killed after each write of the start in which it gets the new release, and joins the new group 0."""
import json
import os
import re
import signal
import threading
import time

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import until
from scylla.real.harness.loss import lose, voters
from scylla.real.harness.rejoin import TABLES, Recovery, found
from scylla.real.harness.restarts import HELD, remove_key, set_key

INJECTIONS = "error_injections_at_startup:"
FOUND = "found group 0 with group id"
# The injection that holds the start after a write, and the last line that it logs before.
HOLDS = {
    "discovered": ("stop_after_sending_join_node_request", FOUND),
    "bootstrapped": ("stop_after_bootstrapping_initial_raft_configuration", FOUND),
    "started": ("join_group0_pause_before_config_check", FOUND),
    "joined": ("stop_after_joining_group0", "successfully joined group 0"),
    "synchronizing": ("sleep_in_synchronize", HELD),
}
POINTS = [f"{role}-{point}" for role in ("leader", "follower") for point in ["forgotten", *HOLDS]] + ["follower-log"]


def kill_at(node, point, seconds=3):
    sign = HOLDS[point][1]
    count = node.log().count(sign)
    until(point, lambda: node.log().count(sign) > count)
    time.sleep(seconds)
    remove_key(node, INJECTIONS)
    node.run("systemctl kill -s KILL scylla-server || true")


def kill_before_restart(node, command):
    """The command has seen the deletion of the group id, and has announced the restart."""
    os.killpg(command.pid, signal.SIGSTOP)
    node.run("systemctl kill -s KILL scylla-server")
    os.killpg(command.pid, signal.SIGCONT)


def kill_with_log(node):
    """The follower has entries of the new group, but not its id. No injection holds that moment, so the id is deleted."""
    until("the join", lambda: len(node.cql("SELECT DISTINCT group_id FROM system.raft")) == 2)
    node.cql("DELETE value FROM system.scylla_local WHERE key = 'raft_group0_id'")
    node.run("systemctl kill -s KILL scylla-server")


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.parametrize("point", POINTS)
def test_survivor_crashes(user, point):
    """Without --new, the survivors keep the release of --old, which must have recovery_leader. Needs error injection and cqlsh."""
    role, moment = point.split("-")
    found(user, 4)
    recovery = Recovery(user, lose(user, user.programs.old, TABLES, voters(user)[-2:]))
    recovery.choose_release()

    plan = user.run("recover", *recovery.options, "--dry-run")
    leader = re.search(r"The leader is host ([\w-]+)", " ".join(plan.stdout.split()))
    assert leader, plan
    [victim] = [it for it in recovery.loss.survivors if (it.host_id() == leader[1]) == (role == "leader")]
    if moment in HOLDS:
        set_key(victim, f"{INJECTIONS} [{HOLDS[moment][0]}]")
        threading.Thread(target=kill_at, args=(victim, moment), daemon=True).start()

    kills = []

    def act(event):
        text = json.dumps(event)
        if kills or event["event"] == "plan" or f"{victim.address}, and keep its data" not in text:
            return

        if moment == "forgotten":
            kill_before_restart(victim, recovery.process)
        elif moment == "log":
            until("the stop", lambda: "Stopping scylla-server" in victim.whole_log())
            recovery.process.terminate()
            kill_with_log(victim)
        kills.append(text)

    recovery.finish(act)
    # On 2026.1, the injection after the join ends the start by itself, sometimes before the kill.
    assert re.search(r"status=9/KILL|Startup failed: .*injection: stop_after", victim.whole_log())
    user.say(f"{point}: {recovery.runs} runs of `recover`")
    recovery.verify()
