"""One server loses its power while clients log in, and is replaced. The administrator does only what the program prints."""
import shlex
import threading
import time

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import lose
from scylla.real.harness.recover import Agent, starts
from scylla.real.harness.replacement import REPORTED_WITHIN, AdministratorAtTerminal, build, kill_during_join, pending_writes, throttle, with_filling


@pytest.mark.parametrize(("count", "copies", "has_logins", "is_patient"), [
    pytest.param(3, 3, True, False, id="three", marks=qualifies(Job.RECOVERY, "2026.1")),
    pytest.param(3, 3, False, False, id="three_without_logins", marks=qualifies(Job.RECOVERY, "2026.1")),
    pytest.param(3, 3, True, True, id="three_without_restarts"),
    pytest.param(5, 3, True, False, id="five", marks=qualifies(Job.RECOVERY, "2026.1")),
    pytest.param(5, 3, False, False, id="five_without_logins"),
    pytest.param(5, 3, True, True, id="five_without_restarts"),
    pytest.param(5, 5, True, False, id="five_replicas", marks=qualifies(Job.RECOVERY, "2026.1")),
])
def test_replacement(user, program, count, copies, has_logins, is_patient):
    """The seed is lost. Without other logins, `health` runs two seconds later, as monitoring would.
    Without restarts, the test takes an hour. With five replicas, `recover` may restart the nodes itself."""
    tables = build(user, program, count, copies, has_logins)
    lost_at = time.monotonic()
    monitoring = (lambda: None) if has_logins else (lambda: (time.sleep(2), user.say(user.run("health").stdout)))
    loss = lose(user, program, tables, user.cluster.nodes[:1], monitoring)

    holders, before = [it for it in loss.survivors if pending_writes(it)], starts(loss)
    user.say(f"{len(holders)} of {len(loss.survivors)} survivors have audit writes")
    assert has_logins or not holders, "our own login has become an audit write"

    administrator = AdministratorAtTerminal(user, loss, Agent(user, loss), is_patient)
    assert administrator.run() == 0
    user.say(f"complete {time.monotonic() - lost_at:.0f} s after the loss, with {starts(loss) - before} restarts")

    may_restart = copies == 5
    assert administrator.said("Only waiting is safe") == (bool(holders) and not may_restart)
    assert starts(loss) == before if is_patient or not holders else starts(loss) - before >= len(holders)
    administrator.verify()


class SlowServers(Agent):
    """The first new server has a slow network."""

    def replace(self, given):
        super().replace(given)
        if len(self.replaced) == 1:
            throttle(self.user.cluster.nodes[-1])


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.seeds([1])
def test_new_node_killed(user, program, seed):
    """The first replacement ends at a drawn moment."""
    tables = build(user, program, 3)
    with_filling(user)
    loss = lose(user, program, [*tables, "shop.large", "ring.large"], user.cluster.nodes[:1], end=Node.stop)
    agent, killed_at = SlowServers(user, loss), []
    administrator = AdministratorAtTerminal(user, loss, agent)

    def kill():
        until("the new server", lambda: agent.replaced)
        killed_at.append(kill_during_join(user, loss.survivors[0], user.cluster.nodes[-1], seed))

    threading.Thread(target=kill, daemon=True).start()
    assert administrator.run() == 2
    seconds = time.monotonic() - killed_at[0]
    user.say(f"reported {seconds:.0f} s after the kill")
    assert seconds < REPORTED_WITHIN

    # A node that had become a member must be declared lost. For any other, the same command offers the retry.
    [printed] = administrator.events[-1]["commands"]
    if "--retry" not in printed:
        administrator.line = shlex.split(printed)
    assert administrator.run() == 0
    assert administrator.said("Begin the replacement again?") or administrator.said("is now declared lost, too")
    administrator.verify()
    healthy(user)
