"""Clusters with rows that lose their majority, and the comparison of the missing rows with the plan."""
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from scylla.real.harness import founding
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import healthy
from scylla.real.harness.settings import WITHOUT_HINTS
from scylla.real.harness.user import User

ROWS = 400
# Rows from this key on are written at QUORUM, while a later survivor is down.
LATE = 1000
# The balancer begins its next migration within this time.
REST_SECONDS = 10


@dataclass(frozen=True)
class Loss:
    program: str
    survivors: list[Node]
    lost: dict[str, Node]
    # The token of each row, by its table and its key.
    tokens: dict[str, dict[int, int]]


def write(node: Node, table: str, keys: range, level: str) -> None:
    for first in keys[::20]:
        rows = "".join(f"INSERT INTO {table} (id) VALUES ({key}); " for key in range(first, first + 20))
        node.cql(f"BEGIN UNLOGGED BATCH {rows} APPLY BATCH", level)


def read(node: Node, table: str) -> dict[int, int]:
    return {key: token for key, token in node.cql(f"SELECT id, token(id) FROM {table}", "ALL")}


def await_table(user: User, table: str) -> None:
    """A replica refuses writes until it has applied a new table."""
    nodes = [node for node in user.cluster.nodes if node.runs() and node.has_served]
    until(table, lambda: all("rows" in node.try_cql(f"SELECT id FROM {table} LIMIT 1") for node in nodes), 60)


def await_rest(node: Node) -> None:
    """Waits until no tablet moves. A loss during a migration has its own tests, and another ending."""
    def rests() -> bool:
        for _ in range(REST_SECONDS):
            if any(stage for stage, in node.cql("SELECT stage FROM system.tablets")):
                return False
            time.sleep(1)
        return True

    until("the tablets to rest", rests)


def fill(user: User, keyspaces: dict[str, str]) -> list[str]:
    """Creates a table in each keyspace, whose replication is given, and writes rows at ALL. `ring` has no tablets."""
    first = user.cluster.nodes[0]
    for name, copies in keyspaces.items():
        tablets = "{'enabled': false}" if name == "ring" else "{'initial': 8}"
        first.cql(f"CREATE KEYSPACE {name} WITH replication = {{'class': 'NetworkTopologyStrategy', {copies}}} AND tablets = {tablets}")
        first.cql(f"CREATE TABLE {name}.rows (id int PRIMARY KEY)")
        await_table(user, f"{name}.rows")
        write(first, f"{name}.rows", range(ROWS), "ALL")
    await_rest(first)
    healthy(user)
    return [f"{name}.rows" for name in keyspaces]


def voters(user: User) -> list[Node]:
    rows = next(it for it in user.cluster.nodes if it.runs()).cql("SELECT server_id, can_vote FROM system.raft_state")
    return [node for node in user.cluster.nodes if node.runs() and [node.host_id(), True] in rows]


def lose(user: User, program: str, tables: list[str], nodes: list[Node], then: Callable[[], object] = lambda: None,
         end: Callable[[Node], None] = Node.switch_off) -> Loss:
    tokens = {table: until("all rows", lambda table=table: read_or_none(nodes[0], table)) for table in tables}
    lost = {node.host_id(): node for node in nodes}
    for node in nodes:
        end(node)
    then()
    survivors = [node for node in user.cluster.nodes if node.runs()]
    until("the nodes to be seen down", lambda: all({node.address for node in nodes} <= set(it.rest("GET", "/gossiper/endpoint/down/")) for it in survivors))
    user.say(f"lost {len(nodes)} of {len(user.cluster.nodes)} nodes")
    return Loss(program, survivors, lost, tokens)


def read_or_none(node: Node, table: str) -> dict[int, int] | None:
    rows = node.try_cql(f"SELECT id, token(id) FROM {table}", "QUORUM").get("rows")
    return rows and {key: token for key, token in rows}


def start(user: User, program: str, data_centers: list[str], **settings: object) -> list[Node]:
    cluster = user.cluster
    cluster.settings |= settings
    if cluster.nodes or cluster.sites:
        return [started(cluster.add(name, "r1"), program) for name in data_centers]

    nodes = [cluster.add(name, "r1") for name in data_centers]
    is_reused = founding.start_all(cluster, program, user.programs.founded)
    user.say(f"{len(nodes)} nodes run{', on the disks of an earlier test' if is_reused else ''}")
    return nodes


def started(node: Node, program: str) -> Node:
    node.start(program)
    return node


def one_of_three(user: User, program: str, watch: Callable[[], object] = lambda: None) -> Loss:
    nodes = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "single": "'dc1': 1", "ring": "'dc1': 2"})
    watch()
    return lose(user, program, tables, nodes[:2])


def two_of_five(user: User, program: str, watch: Callable[[], object] = lambda: None, end: Callable[[Node], None] = Node.switch_off) -> Loss:
    """The first survivor lacks a change of the schema, and rows that were written at QUORUM."""
    lagging, other, *rest = start(user, program, ["dc1"] * 5, **WITHOUT_HINTS)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    watch()
    lagging.stop()
    other.cql("ALTER TABLE shop.rows ADD late int")
    for table in tables:
        write(other, table, range(LATE, LATE + ROWS), "QUORUM")
    return lose(user, program, tables, rest, lambda: lagging.start(program), end)


def four_of_seven(user: User, program: str) -> Loss:
    """Most nodes live, but only two of the five voters. The cluster can do without the others."""
    start(user, program, ["dc1"] * 7)
    tables = fill(user, {"shop": "'dc1': 3", "single": "'dc1': 1"})
    return lose(user, program, tables, voters(user)[-3:])


def one_of_two_dcs(user: User, program: str) -> Loss:
    nodes = start(user, program, ["dc1", "dc1", "dc2", "dc2"])
    tables = fill(user, {"shop": "'dc1': 2, 'dc2': 2", "single": "'dc1': 1", "other": "'dc2': 1"})
    voting = voters(user)
    return lose(user, program, tables, max(nodes[:2], nodes[2:], key=lambda half: sum(it in voting for it in half)))


def exposure(predicted: list[dict[str, Any]], table: str, token: int) -> str | None:
    names = {table, table.split(".")[0] + ".*"}
    ranges = (it for each in predicted if names & set(each["tables"]) for it in each["ranges"])
    inside = (it for it in ranges if (it["after"] < token <= it["last"] if it["after"] < it["last"]
                                      else token > it["after"] or token <= it["last"]))
    return min((it["exposure"] for it in inside), key=["LOST", "QUORUM", "LOCAL_QUORUM", "ONE"].index, default=None)


def verify(user: User, loss: Loss, predicted: list[dict[str, Any]]) -> None:
    """Of the rows written at ALL, exactly the predicted ones are missing. Later ones are missing only where named."""
    healthy(user)
    node = [it for it in user.cluster.nodes if it.runs()][-1]
    for table, before in loss.tokens.items():
        missing = before.keys() - read(node, table).keys()
        doomed = {key for key, token in before.items() if exposure(predicted, table, token) == "LOST"}
        assert doomed <= missing, f"{table}: {doomed - missing} were predicted to be lost"
        assert all(key >= LATE and exposure(predicted, table, before[key]) == "QUORUM" for key in missing - doomed), f"{table}: {missing - doomed}"
        user.say(f"{table}: of {len(before)} rows, the {len(doomed)} predicted are missing, and {len(missing - doomed)} in doubt")
    node.cql(f"ALTER TABLE shop.rows ADD price{len(user.cluster.nodes)} int")
    assert len({it.cql("SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'")[0][0] for it in user.cluster.nodes if it.runs()}) == 1
