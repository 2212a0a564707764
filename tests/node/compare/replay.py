"""Records what ScyllaDB does with a case, and replays the case on a node."""

from collections import Counter
from typing import Any, NamedTuple

from cases import Case
from server import Answer, Server

KEYSPACE = (
    "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
)
# The columns of `system_schema` that are compared, after the keyspace. The first ones are the key.
COMPARED = {
    "keyspaces": (0, "durable_writes, replication"),
    "types": (1, "type_name, field_names, field_types"),
    "columns": (2, "table_name, column_name, kind, position, type, clustering_order"),
    "dropped_columns": (2, "table_name, column_name, type"),
    "indexes": (2, "table_name, index_name, kind, options"),
    "views": (1, "view_name, base_table_name, include_all_columns, where_clause"),
    "tables": (
        1,
        "table_name, flags, bloom_filter_fp_chance, caching, comment, compaction, compression, "
        "crc_check_chance, default_time_to_live, gc_grace_seconds, max_index_interval, "
        "memtable_flush_period_in_ms, min_index_interval, speculative_retry",
    ),
}

Rows = dict[str, dict[str, str]]


class Recording(NamedTuple):
    """ScyllaDB's answers to the statements of a case, and its schema after them."""

    case: Case
    answers: list[Answer]
    rows: Rows
    dump: list[str]

    @staticmethod
    def from_json(stored: list[Any]) -> "Recording":
        case, answers, rows, dump = stored
        return Recording(Case(*case), [Answer(*answer) for answer in answers], rows, dump)


class Difference(NamedTuple):
    what: str
    subject: str
    scylla: str
    node: str


def user_keyspaces(server: Server) -> list[str]:
    rows = server.rows("SELECT keyspace_name FROM system_schema.keyspaces")
    return [row["keyspace_name"] for row in rows if not row["keyspace_name"].startswith("system")]


def clear(server: Server) -> None:
    for name in user_keyspaces(server):
        server.execute(f'DROP KEYSPACE "{name}"')


def begin(server: Server, statements: list[str]) -> None:
    clear(server)
    for statement in [KEYSPACE, *statements]:
        server.execute(statement)


def schema_rows(server: Server) -> Rows:
    found: Rows = {}
    for keyspace in user_keyspaces(server):
        for table, (key_length, columns) in COMPARED.items():
            query = (
                f"SELECT {columns} FROM system_schema.{table} WHERE keyspace_name = '{keyspace}'"
            )
            for row in server.rows(query):
                texts = {column: text_of(value) for column, value in row.items()}
                found[" ".join([table, keyspace, *list(texts.values())[:key_length]])] = texts
    return found


def text_of(value: Any) -> str:
    return str(dict(sorted(value.items()))) if hasattr(value, "items") else str(value)


def dump_of(server: Server) -> list[str]:
    """Empty if the server cannot describe its schema, as ScyllaDB with some indexes."""
    if server.ask("DESCRIBE SCHEMA").is_refusal:
        return []
    return [row["create_statement"] for row in server.rows("DESCRIBE SCHEMA")]


def record(scylla: Server, case: Case) -> Recording:
    begin(scylla, case.setup)
    answers = [scylla.ask(statement) for statement in case.statements]
    rows, dump = schema_rows(scylla), dump_of(scylla)
    clear(scylla)
    # ScyllaDB cannot read every statement of its own dump, and the node need not either.
    dump = [statement for statement in dump if not scylla.ask(statement).is_refusal]
    clear(scylla)
    return Recording(case, answers, rows, dump)


def compare(
    node: Server, recorded: Recording, counts: Counter[str]
) -> tuple[list[Difference], list[str]]:
    """Returns the differences and the node's dump. If only the node takes a statement, its effect is
    undone. If only ScyllaDB takes one, the schemas differ, and the rest of the case is not compared."""
    taken, differences = list(recorded.case.setup), []
    begin(node, taken)
    for statement, expected in zip(recorded.case.statements, recorded.answers):
        answer = node.ask(statement)
        counts["statements"] += 1
        if answer.outcome != expected.outcome:
            differences.append(
                Difference("statements", statement, " ".join(expected), " ".join(answer))
            )
        if answer.is_refusal and not expected.is_refusal:
            break
        if not expected.is_refusal:
            taken.append(statement)
        elif not answer.is_refusal:
            begin(node, taken)
    else:
        differences += compare_rows(recorded.rows, schema_rows(node), counts)
    dump = dump_of(node)
    clear(node)
    return differences, dump


def compare_rows(scylla: Rows, node: Rows, counts: Counter[str]) -> list[Difference]:
    def is_index_view(key: str) -> bool:
        """ScyllaDB keeps a view for each index."""
        table, _, name, *_ = [*key.split(" "), ""]
        return table in ("views", "columns", "dropped_columns") and name.endswith("_index")

    differences = []
    for key in sorted(key for key in scylla.keys() | node.keys() if not is_index_view(key)):
        counts["schema rows"] += 1
        theirs, ours = (without_spelling(rows.get(key, {})).items() for rows in (scylla, node))
        if theirs != ours:
            differences.append(
                Difference("schema rows", key, str(dict(theirs - ours)), str(dict(ours - theirs)))
            )
    return differences


def without_spelling(row: dict[str, str]) -> dict[str, str]:
    """The node spells these columns as Cassandra does. Drivers read both spellings."""
    return {
        column: text.lower() if column in ("clustering_order", "where_clause") else text
        for column, text in row.items()
    }


def load_dump(server: Server, dump: list[str], what: str, counts: Counter[str]) -> list[Difference]:
    """Each statement of the other server's dump should be taken."""
    differences = []
    for statement in dump:
        counts[what] += 1
        answer = server.ask(statement)
        if answer.is_refusal:
            texts = ["described it", " ".join(answer)]
            scylla, node = texts if what.startswith("ScyllaDB") else texts[::-1]
            differences.append(Difference(what, " ".join(statement.split()), scylla, node))
    clear(server)
    return differences
