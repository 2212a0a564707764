"""A cluster loses its majority, and the command, the printed plan or the operator recovers it."""
import json
import re
import signal
from pathlib import Path

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import until
from scylla.real.harness.former import Former
from scylla.real.harness.kubernetes import Kubernetes
from scylla.real.harness.loss import four_of_seven, lose, one_of_three, one_of_two_dcs, two_of_five, verify
from scylla.real.harness.marks import needs_former
from scylla.real.harness.pods import OperatedCluster
from scylla.real.harness.recover import Agent, own_hooks, recover, starts
from scylla.real.harness.runbooks import carry_out
from scylla.real.harness.settings import ABORTING, ON_GOSSIP
from scylla.real.harness.user import User


@pytest.mark.smoke
@qualifies(Job.RECOVERY, "2025.2", "2026.4")
def test_one_of_three(user: User, program: str) -> None:
    """`recover --ssh` brings one survivor back to three nodes."""
    recover(user, one_of_three(user, program))


@qualifies(Job.RECOVERY, "2025.2", "2026.4")
def test_two_of_five(user: User, program: str) -> None:
    """One of the two survivors lags behind."""
    recover(user, two_of_five(user, program))


@qualifies(Job.RECOVERY, "2026.1")
def test_four_of_seven(user: User, program: str) -> None:
    """Three of five voters are lost, and removed."""
    recover(user, four_of_seven(user, program))


@qualifies(Job.RECOVERY, "2026.1")
def test_one_of_two_data_centers(user: User, program: str) -> None:
    """The data centre with most voters is lost."""
    recover(user, one_of_two_dcs(user, program))


@qualifies(Job.RECOVERY, "2026.1")
def test_command_killed_at_each_step(user: User, program: str) -> None:
    recover(user, one_of_three(user, program), kills="command")


@qualifies(Job.RECOVERY, "2026.1")
def test_survivor_killed_at_each_step(user: User, program: str) -> None:
    recover(user, two_of_five(user, program), kills="survivor")


@qualifies(Job.RECOVERY, "2026.1")
def test_by_operator(user: User, kubernetes: Kubernetes, program: str) -> None:
    """The operator recovers two of five in a plain StatefulSet, and is killed at each step."""
    operated = OperatedCluster(user, kubernetes)
    operated.recover(two_of_five(user, program, operated.watch))


@qualifies(Job.RECOVERY, "2026.1")
def test_with_hooks(user: User, program: str) -> None:
    """Without --ssh, and with abort_on_internal_error, only --nodetool gives the survivors' views."""
    user.cluster.settings |= ABORTING
    recover(user, two_of_five(user, program), hooks=own_hooks(user))


@qualifies(Job.RECOVERY, "2026.1")
def test_run_on_survivor(user: User, program: str) -> None:
    """With more tokens, a replacement lasts long enough to be measured."""
    user.cluster.settings |= {"num_tokens": 48}
    recover(user, one_of_three(user, program), is_on_survivor=True)
    shown = re.findall(r"\d+ of 100 percent of the vnodes are copied to .*", (user.cluster.folder / "recover.txt").read_text())
    user.say("\n".join(shown))
    assert shown


@pytest.mark.smoke
@qualifies(Job.RECOVERY, "6.0", "2026.1")
def test_on_gossip(user: User) -> None:
    """`recover` runs the procedure with the state `recovery`, and `upgrade --only-topology` then moves the cluster."""
    cluster, old = user.cluster, user.programs.old
    cluster.found(old, ["dc1"] * 4, ON_GOSSIP)
    first = cluster.nodes[0]
    loss = lose(user, old, [], cluster.nodes[2:])
    started, journal = starts(loss), str(cluster.folder / "journal.json")
    result = user.run("recover", "--lost", ",".join(loss.lost), "--journal", journal, "--yes", "--shrink")
    assert result.returncode == 2 and "QUORUM fail in shop" in " ".join(result.stdout.split()), result.stdout + result.stderr
    user.say(f"recovered with {starts(loss) - started} restarts")
    first.cql("ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}")
    cluster.allow_the_move(old)
    user.expect(1, "TopologyNotOnRaft")
    journal = str(cluster.folder / "move.json")
    assert user.run("upgrade", "--only-topology", "--journal", journal).returncode == 3
    result = user.run("upgrade", "--only-topology", "--journal", journal, "--yes")
    assert result.returncode == 0, result.stdout + result.stderr
    user.say(result.stdout)
    user.expect(0)
    assert first.cql("SELECT item FROM shop.orders") == [["tea"]]


@qualifies(Job.RECOVERY, "2026.1")
def test_printed_plan(user: User, program: str) -> None:
    """A cluster with tablets loses three of five nodes. Checks harm no node, and the printed plan recovers it. Needs cqlsh."""
    user.cluster.secure()
    cluster = user.cluster
    cluster.found(program, ["dc1"] * 5, ABORTING)
    survivors, lost = cluster.nodes[:2], cluster.nodes[2:]
    hosts = [node.host_id() for node in lost]

    def lose(count: int) -> None:
        for node in lost[:count]:
            node.stop(signal.SIGKILL)
        until("the nodes to be seen down",
              lambda: all(len(node.rest("GET", "/gossiper/endpoint/down/")) == count for node in survivors))

    user.expect(0)
    user.record("healthy", "Five nodes with tablets.")
    lose(1)
    user.expect(2, "NoAnswer")
    user.record("one-dead", "Five nodes with tablets; .3 was killed.")
    lose(3)
    user.expect(1, "NoAnswer", "QuorumLost")
    user.record("majority-lost", "Five nodes with tablets; .3 to .5 were killed.")

    joiner = cluster.add()
    joiner.spawn(program)
    user.expect(1, "NoAnswer", "QuorumLost", "WouldBeJoiner")
    user.record("joiner", "As majority-lost; the new node .6, which was not recorded, tries to join.")
    assert all(node.runs() for node in survivors), "with abort_on_internal_error, a harmful read ends a node"
    joiner.stop(signal.SIGKILL)

    carry_out(user, hosts, program)
    assert user.expect(0)["quorum"] == {"up": 5, "voters": 5}
    cluster.nodes[-1].cql("ALTER TABLE shop.orders ADD price int")
    assert cluster.nodes[-1].cql("SELECT item FROM shop.orders") == [["tea"]]


@needs_former
def test_handover_from_former_release(former: Former, user: User) -> None:
    """The former release is killed past the point of no return. This one finishes with only --ssh and --replace."""
    loss, journal = one_of_three(user, user.programs.old), former.journal("recover")
    former.kill_at("exclude", [*former.recovery(loss), *journal])
    loss.survivors[0].reset_firewall()
    user.cluster.offers_rest = False
    result = user.run("recover", *journal, *Agent(user, loss).options())
    assert result.returncode == 0, result.stdout + result.stderr
    verify(user, loss, json.loads(Path(journal[-1]).read_text())["status"]["journal"]["databaseRecovery"]["loss"])
