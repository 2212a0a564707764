"""The rows in which a node describes itself. with_rows in query.py completes them from the recording."""
import json

from support.fake_scylla.node import GOSSIP_KEY, LEADER_KEY, NIL, RAFT_KEY, REPLACE_KEY, SHARES_KEY, TIMEOUT_KEY, Node
from support.fake_scylla.query import Row, Table

# No recording has this table.
SNAPSHOTS: Table = {
    "columns": [["snapshot_name", "text"], ["keyspace_name", "text"], ["table_name", "text"], ["live", "bigint"]],
    "rows": [["", "shop", "a", 0]],
}
# The types and defaults of keys that recordings leave out, and that every release has.
UNRECORDED_KEYS = {
    "cluster_name": ("string", '""'),
    "client_encryption_options": ("string map", "{}"),
    "ldap_bind_passwd": ("string", '""'),
    "num_tokens": ("integer", "1"),
    SHARES_KEY: ("float", "0"),
    TIMEOUT_KEY: ("integer", "2000"),
}
# A recording may have other values for these keys, but has them only if its release knows them.
DEFAULTS = {GOSSIP_KEY: "false", RAFT_KEY: "true", LEADER_KEY: NIL, REPLACE_KEY: "", "authenticator": "AllowAllAuthenticator"}
UNQUOTED_TYPES = "bool", "integer", "float", "double"


def rows(node: Node, table: str, recorded: list[Row]) -> list[Row]:
    match table:
        case "system.local":
            return [{"gossip_generation": node.generation}]
        case "system.versions":
            return [{"version": node.release}]
        case "system.scylla_local":
            return [row | {"value": node.stored_group} if row["key"] == "raft_group0_id" else row for row in recorded]
        case "system.snapshots":
            return [{"snapshot_name": tag} for tag in node.snapshots]
        case "system.config":
            return config(node, recorded)
    return recorded


def config(node: Node, recorded: list[Row]) -> list[Row]:
    known = {row["name"]: row for row in recorded}
    for name, (kind, default) in UNRECORDED_KEYS.items():
        known[name] = {"name": name, "source": "default", "type": kind, "value": default}

    return [setting(node, row) for row in known.values()]


def setting(node: Node, row: Row) -> Row:
    name = row["name"]
    for source, values in ("cli", node.options), ("config", node.settings), ("default", DEFAULTS):
        if name in values:
            value = values[name] if row["type"] in UNQUOTED_TYPES else json.dumps(values[name])
            return row | {"source": source, "value": value}

    # The recorded node has had another file.
    if row["source"] == "config":
        return row | {"source": "default"}
    return row
