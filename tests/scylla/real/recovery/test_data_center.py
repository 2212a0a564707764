"""A cluster loses one of its two data centres. The administrator does only what `recover` prints."""
import json
import re
import subprocess

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.loss import ROWS, fill, lose, start, verify, voters, write
from scylla.real.harness.recover import PATIENCE
from scylla.real.harness.user import User


@qualifies(Job.RECOVERY, "6.0", "2025.1")
@pytest.mark.parametrize("rebuilds", [False, True], ids=["given_up", "rebuilt"])
def test_lost_data_center(user: User, program: str, rebuilds: bool) -> None:
    if rebuilds:
        user.cluster.secure()
    nodes = start(user, program, ["us", "us", "eu", "eu"])
    first, journal = nodes[0], user.cluster.folder / "recovery.json"
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'us': 2, 'eu': 2} AND tablets = {'enabled': false}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    write(first, "shop.rows", range(ROWS), "ALL")
    loss = lose(user, program, ["shop.rows"], nodes[2:])
    arguments = ["--lost", ",".join(loss.lost), "--journal", str(journal), *["--shrink"] * (not rebuilds)]
    plan = user.run("recover", *arguments, "--dry-run")
    assert plan.returncode == 0 and "to Raft again" in plan.stdout and "Repair the data" in plan.stdout, plan
    assert ("ALTER" in plan.stdout) != rebuilds

    screen, asked = "", set()
    command = ["timeout", str(PATIENCE), *user.command("recover", *arguments, "--yes")]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True)
    try:
        for line in process.stdout or ():
            user.say(line.rstrip())
            screen += " " + line.strip()
            for place, advice, seeds in set(re.findall(r"(\w+) lacks (\d nodes?\. .*?) seeds (\S+)\. ", screen)) - asked:
                asked.add((place, advice, seeds))
                new = user.cluster.add(place, "r1")
                new.settings = {"seeds": seeds} | dict.fromkeys(re.findall(r"(\w+): false", advice), False)
                new.start(program)
        assert process.wait() == (0 if rebuilds else 2) and len(asked) == 2 * rebuilds
    finally:
        process.terminate()

    if not rebuilds:
        health = user.run("health")
        assert health.returncode == 1 and "TooFewNodes" in health.stdout, health.stdout
        assert "rows" not in first.try_cql("SELECT id FROM shop.rows", "QUORUM")
    for statement in re.findall(r"ALTER KEYSPACE .*?;", screen.partition("Left to do")[2]):
        first.cql(statement)
    for node in filter(lambda it: it.runs(), user.cluster.nodes):
        assert node.cql("SELECT upgrade_state FROM system.topology LIMIT 1") == [["done"]]
        # A read across both data centres would repair what the recovery has left out.
        assert len(node.cql("SELECT id FROM shop.rows", "LOCAL_ONE")) == ROWS
    assert len(first.cql("SELECT id FROM shop.rows", "QUORUM")) == ROWS
    verify(user, loss, json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"].get("loss", []))


@qualifies(Job.RECOVERY, "2026.1")
def test_removed_with_tablets(user: User, program: str) -> None:
    """With `recovery_leader`, the keyspaces change before the lost nodes can go."""
    nodes = start(user, program, ["us", "us", "eu", "eu"])
    tables, voting = fill(user, dict.fromkeys(["shop", "ring"], "'us': 2, 'eu': 2")), voters(user)
    loss = lose(user, program, tables, max(nodes[:2], nodes[2:], key=lambda half: sum(it in voting for it in half)))
    line = ["timeout", str(PATIENCE), *user.command("recover", "--lost", ",".join(loss.lost), "--shrink", "-o", "json")]
    statements: list[str] = []
    with subprocess.Popen(line, cwd=user.cluster.folder, stdout=subprocess.PIPE, stdin=subprocess.PIPE, text=True) as process:
        try:
            for event in map(json.loads, process.stdout or ()):
                user.say(text := event.get("text") or "\n".join(event.get("lines", [])))
                statements += re.findall(r"ALTER KEYSPACE .*?;", text)
                if event["event"] == "question":
                    print("yes", file=process.stdin, flush=True)
                while event["event"] == "todo" and statements:
                    loss.survivors[0].cql(statements.pop(0))
            assert process.wait() == 0
        finally:
            process.terminate()
    assert all(len(node.cql(f"SELECT id FROM {table}", "QUORUM")) == ROWS for node in loss.survivors for table in tables)
    verify(user, loss, [])
