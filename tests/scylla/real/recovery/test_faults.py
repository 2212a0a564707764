"""A seed draws the lost nodes of a jump, one fault, and the moment of that fault."""
import os
import random
import signal
import threading
import time

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness.rejoin import Recovery, found, lose_with_unequal_logs

# The fault follows one of the first lines of progress, which cover the restarts and the first replacement.
LINES = 14


def kill_command(recovery, _dice):
    os.killpg(recovery.process.pid, signal.SIGKILL)


def crash_survivor(recovery, dice):
    dice.choice(recovery.loss.survivors).run("systemctl kill -s KILL scylla-server || true")


def partition(recovery, dice):
    one, other = recovery.loss.survivors
    rules = f"ip saddr {other.address} drop"
    one.run(f"nft 'table ip cut {{ chain input {{ type filter hook input priority 0; {rules}; }}; }}'")
    time.sleep(dice.uniform(10, 45))
    one.run("nft delete table ip cut")


def break_ssh(recovery, dice):
    node = dice.choice(recovery.loss.survivors)
    rule = "tcp dport 22 reject with tcp reset"
    node.run(f"nft 'table ip cut {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}'")
    time.sleep(dice.uniform(10, 45))
    node.run("nft delete table ip cut")


def return_lost_node(recovery, dice):
    node = dice.choice(list(recovery.loss.lost.values()))
    node.run("systemctl start --no-block scylla-server")
    time.sleep(dice.uniform(15, 45))
    node.switch_off()


FAULTS = [kill_command, crash_survivor, partition, break_ssh, return_lost_node]


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES, seeds=range(3))
@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.seeds(range(10))
def test_drawn_fault(user, seed):
    """Without --new, the survivors keep the release of --old, which must have recovery_leader. Needs cqlsh."""
    dice = random.Random(seed)
    lagging, other, *lost = dice.sample(found(user), 5)
    fault, line, delay = dice.choice(FAULTS), dice.randrange(LINES), dice.uniform(0, 3)

    # The machines stay on, so that a node can return.
    loss = lose_with_unequal_logs(user, lagging, other, lost, end=lambda node: node.stop(signal.SIGKILL))
    recovery, lines = Recovery(user, loss), []
    recovery.choose_release()

    def happen():
        time.sleep(delay)
        user.say(f"FAULT: {fault.__name__}")
        fault(recovery, dice)

    thread = threading.Thread(target=happen)

    def count(event):
        if "text" in event and event["event"] != "plan":
            lines.append(event)
            if len(lines) == line + 1:
                thread.start()

    recovery.finish(count)
    thread.join()
    user.say(f"{fault.__name__} after line {line}: {recovery.runs} runs of `recover`")
    recovery.verify()
