"""Five servers lose one after the other under a client, and keep their majority."""
import json
import os
import pty
import re
import shlex
import subprocess

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.application import Application
from scylla.real.harness.cluster import until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import lose
from scylla.real.harness.recover import Agent, starts
from scylla.real.harness.runbooks import commands
from scylla.real.harness.settings import ON_GOSSIP

GROUP = "SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'"
REPLICATION = "replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}"


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.parametrize("is_on_gossip", [False, True], ids=["raft", "gossip"])
def test_replace_then_remove(user, program, is_on_gossip):
    """Needs the driver."""
    cluster = user.cluster
    cluster.settings |= ON_GOSSIP if is_on_gossip else {}
    for _ in range(5):
        cluster.add("dc1", "r1").start(program)
    cluster.replicate_roles()

    witness = cluster.nodes[1]
    witness.cql(f"CREATE KEYSPACE shop WITH {REPLICATION}")
    witness.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    group, application = witness.cql(GROUP), Application(cluster)
    until("some rows", lambda: len(application.written) > 50)

    for cure, node, members in (replace_by_runbook, cluster.nodes[0], 5), (remove_by_script, cluster.nodes[2], 4):
        loss = lose(user, program, [], [node])
        before = starts(loss)
        cure(user, loss)

        healthy(user)
        assert starts(loss) == before and witness.cql(GROUP) == group
        assert len(witness.cql("SELECT server_id FROM system.raft_state")) == members

    application.verify(user)


def replace_by_runbook(user, loss):
    """A person at a terminal answers once, and starts the node for which the command asks."""
    [(host, node)] = loss.lost.items()
    [line] = [it for it in commands("../tasks/replace-node") if it.startswith("group0-operator recover --context prod ")]
    keyboard, terminal = pty.openpty()
    os.write(keyboard, b"yes\n")
    agent = Agent(user, loss)

    line = ["timeout", "1800", *user.command("recover", *shlex.split(line.replace("HOST_ID", host))[4:])]
    with subprocess.Popen(line, cwd=user.cluster.folder, stdin=terminal, stdout=subprocess.PIPE, text=True) as process:
        for text in process.stdout:
            user.say(text.rstrip())
            if f"replace_node_first_boot: {host}" in text and not agent.replaced:
                agent.replace({"NODE": node.address, "HOST_ID": host})

    agent.shutdown()
    os.close(keyboard)
    os.close(terminal)
    assert process.returncode == 0 and agent.replaced


def remove_by_script(user, loss):
    journal = user.cluster.folder / "group0-recovery.json"
    before = journal.read_text()
    refusal = user.run("recover", "--journal", str(journal), "--yes")
    user.say(refusal.stdout)
    assert refusal.returncode == 1 and journal.read_text() == before

    advice = re.search(r"--lost [-0-9a-f,]+", refusal.stdout)[0]
    result = user.run("recover", "--journal", str(journal), "--yes", "--shrink", *advice.split())
    user.say(result.stdout + result.stderr)
    assert result.returncode == 0
    assert json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"]["lost"] == list(loss.lost)
