"""A cluster of 6.0 to 2025.1 loses one of its two data centres. The administrator does only what `recover` prints."""
import json
import re
import subprocess

from loss import ROWS, lose, start, verify, write
from recover import PATIENCE
from user import User


def story(user: User, program: str, rebuilds: bool) -> None:
    nodes = start(user, program, ["us", "us", "eu", "eu"])
    first, journal = nodes[0], user.cluster.folder / "recovery.json"
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'us': 2, 'eu': 2} AND tablets = {'enabled': false}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    write(first, "shop.rows", range(ROWS), "ALL")
    loss = lose(user, program, ["shop.rows"], nodes[2:])
    arguments = ["--lost", ",".join(loss.lost), "--journal", str(journal), *["--add-nodes"] * rebuilds]
    plan = user.run("recover", *arguments, "--dry-run")
    assert plan.returncode == 0 and "back to Raft" in plan.stdout and "Repair the data" in plan.stdout, plan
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
        assert process.wait() == 0 and len(asked) == 2 * rebuilds
    finally:
        process.terminate()

    if not rebuilds:
        health = user.run("health")
        assert health.returncode == 1 and "TooFewNodes" in health.stdout, health.stdout
        assert "rows" not in first.try_cql("SELECT id FROM shop.rows", "QUORUM")
    for statement in re.findall(r"ALTER KEYSPACE .*?;", screen.partition("The recovery is complete")[2]):
        first.cql(statement)
    for node in filter(lambda it: it.runs(), user.cluster.nodes):
        assert node.cql("SELECT upgrade_state FROM system.topology LIMIT 1") == [["done"]]
        # A read across both data centres would repair what the recovery has left out.
        assert len(node.cql("SELECT id FROM shop.rows", "LOCAL_ONE")) == ROWS
    assert len(first.cql("SELECT id FROM shop.rows", "QUORUM")) == ROWS
    verify(user, loss, json.loads(journal.read_text())["status"]["journal"]["databaseRecovery"].get("loss", []))
