"""Stories for a further release: its health and its gates, and the way by snapshot where it has no recovery."""
import json
import signal

import new_cluster
from cluster import Node, until
from health import follow, health, healthy, named
from loss import ROWS, fill, lose, read, start
from user import User


def gates(user: User, program: str) -> list[str]:
    """Real stops judge `ok-to-stop`. `health` names a dead node, and its remedy works. Returns the tables."""
    first, second, third = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    user.record("three", "Three nodes with tablets and vnodes.")

    def grounds(command: str, node: Node) -> set[str]:
        return {it["code"] for it in json.loads(user.run(command, node.address, "-o", "json").stdout)["reasons"]}

    def serving() -> list[bool]:
        return ["rows" in first.try_cql(f"SELECT id FROM {table}", "QUORUM") for table in tables]

    assert not (found := grounds("ok-to-stop", third)), found
    assert grounds("ok-to-remove", third), "three replicas need three nodes"
    host = third.host_id()
    third.stop(signal.SIGKILL)
    finding = named(user, "NodeDown", host)
    user.record("two-of-three", "As three; .3 was killed.")
    assert all(serving())
    assert {"Voters", "Replicas"} <= (found := grounds("ok-to-stop", second)), found
    second.stop()
    assert not any(serving())
    second.start(program)
    follow(user, finding)
    healthy(user)
    return tables


def snapshot(user: User, program: str) -> None:
    """Before 2025.2, the printed commands bring the rows of the only survivor into a new cluster."""
    tables, cluster = gates(user, program), user.cluster
    survivor, *others = cluster.nodes
    survivor.cql("CREATE MATERIALIZED VIEW ring.by_id AS SELECT * FROM ring.rows WHERE id IS NOT NULL PRIMARY KEY (id)")
    survivor.cql('CREATE TABLE shop."Empty" (id int PRIMARY KEY)')
    assert "NoRecovery" in {it["code"] for it in health(user)["findings"]}
    loss = lose(user, program, tables, others)
    user.record("one-of-three", "As three; .2 and .3 are switched off.")
    refused = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(cluster.folder / "journal.json"), "--yes")
    user.say(refused.stdout)
    assert refused.returncode == 2
    new = new_cluster.follow(user, refused.stdout, program)
    assert all(read(new[-1], table) == loss.tokens[table] for table in tables)
    until("the view", lambda: len(read(new[-1], "ring.by_id")) == ROWS, 120)
    healthy(user)
