"""Answers reads as a simulated node: with a recorded answer, in which the rows show the present state."""
import functools
import json
import re
import time
from types import SimpleNamespace
from typing import Any
from uuid import UUID

from database import GOSSIP_KEY, LEADER_KEY, NEWER_RELEASE, RAFT_KEY, RELEASE, REPLACE_KEY, SHARES_KEY, TIMEOUT_KEY, Database, Node
from plane import Json
from scenes import SCENES, replay

RECORDED_NET = "127.0.0"
RECORDED_NODE = f"{RECORDED_NET}.1"
select_recorded = replay.select


@functools.cache
def load(name: str) -> Any:
    return replay.load(SCENES / f"{name}.json.gz", RECORDED_NET, True)


def scene(database: Database, node: Node) -> Any:
    if node.release.startswith("2026.1."):
        return load(f"{RELEASE}/{'healthy-gossip-a' if database.on_gossip else 'healthy-3-a'}")
    if node.release == "5.4.9":
        return load(f"5.4.9/{'majority-lost' if database.has_group else 'without-raft'}")
    if node.release == NEWER_RELEASE:
        return load("2026.2.5/founded-without-raft")
    return load("6.2.3/never-moved" if database.on_gossip else f"{node.release}/founded-without-raft")


def identity(node: Node) -> Json:
    number = int(node.address.rpartition(".")[2])
    addresses = dict.fromkeys(["peer", "ip", "preferred_ip", "rpc_address", "listen_address", "broadcast_address"], node.address)
    return addresses | {"cluster_name": "test", "schema_version": str(UUID(int=1)), "host_id": node.host, "node": node.host, "rack": "r1", "tokens": [str(number * 10**18)], "gossip_generation": node.generation}


def gossip_status(node: Node) -> str:
    return "BOOT" if node.state == "bootstrapping" else "NORMAL" if node.runs or node.is_lost else "shutdown"


def setting(node: Node, row: Json) -> Json:
    defaults = {GOSSIP_KEY: "false", RAFT_KEY: "true", LEADER_KEY: str(UUID(int=0)), REPLACE_KEY: "", "authenticator": "AllowAllAuthenticator"}
    if (name := row["name"]) in (TIMEOUT_KEY, SHARES_KEY, "cluster_name") and name in node.settings:
        value = node.settings[name]
        return row | {"source": "config", "value": json.dumps(value) if name == "cluster_name" else value}
    if name not in defaults:
        # The recorded node has had another file.
        source = "default" if row["source"] == "config" and name not in node.settings else row["source"]
        return row | {"source": source, "value": row["value"].replace(RECORDED_NODE, node.address)}
    value = node.settings.get(name, defaults[name])
    return row | {"source": "config" if name in node.settings else "default", "value": value if row["type"] == "bool" else json.dumps(value)}


def rows(database: Database, node: Node, table: str, recorded: list[Json]) -> list[Json]:
    members = database.members()
    normal = [it for it in members if it.state == "normal"]
    match table.partition(".")[2]:
        case "local":
            return [identity(node)]
        case "versions":
            return [{"version": node.release}]
        case "peers":
            return [identity(it) for it in normal if it is not node]
        case "scylla_local":
            return [it | {"value": node.stored_group} if it["key"] == "raft_group0_id" else it for it in recorded]
        case "config":
            known = {it["name"]: it for it in recorded} | {
                TIMEOUT_KEY: {"name": TIMEOUT_KEY, "source": "default", "type": "integer", "value": "2000"},
                SHARES_KEY: {"name": SHARES_KEY, "source": "default", "type": "float", "value": "0"},
                "cluster_name": {"name": "cluster_name", "source": "default", "type": "string", "value": '""'}}
            return [setting(node, it) for it in known.values()]
        case "group0_history":
            return [{"state_id": database.history}]
        case "topology":
            shared = {"ignore_nodes": [it.host for it in members if it.host in database.excluded],
                      "transition_state": None if normal == members else "write both read old"}
            return [identity(it) | shared | {"node_state": it.state} for it in database.nodes]
        case "raft":
            return [{"group_id": it} for it in node.logs]
        case "raft_state":
            return [{"group_id": node.group, "server_id": it.host, "can_vote": it in normal} for it in database.in_group(node.group)]
        case "cluster_status" | "load_per_node":
            return [identity(it) | {"tokens": 1, "up": node.sees(it), "status": gossip_status(it)} for it in members]
        case "keyspaces":
            strategy = {"class": "org.apache.cassandra.locator.NetworkTopologyStrategy"}
            own = [{"keyspace_name": name, "replication": strategy | {"dc1": str(count)}} for name, count in database.replicas.items()]
            return own + [it for it in recorded if it["keyspace_name"] not in database.replicas]
        case "tables":
            return [{"keyspace_name": it, "table_name": "roles" if it == "system_auth" else "orders"} for it in database.replicas]
        case "tablets":
            return [it | {"replicas": [[replica.host, 0] for replica in normal[:3]]} for it in recorded]
        case "topology_requests" | "discovery":
            return []
    return recorded


def select(database: Database, node: Node, query: str) -> Any:
    [name] = re.findall(r"FROM (\S+)", query)
    table = scene(database, node)["tables"].get(name, {}).get(RECORDED_NODE, [None])[-1]
    if not isinstance(table, dict):
        return replay.error(replay.INVALID, "unconfigured table")
    if table.get("rows"):
        columns = [column for column, _ in table["columns"]]
        recorded = [dict(zip(columns, row, strict=True)) for row in table["rows"]]
        table = table | {"rows": [[row.get(it, recorded[0][it]) for it in columns] for row in rows(database, node, name, recorded)]}
    return select_recorded(SimpleNamespace(sample=0, scene={"tables": {name: {0: [table]}}}), 0, query)


def endpoint(node: Node, other: Node) -> Json:
    states = {0: gossip_status(other), 12: other.host}
    return {"addrs": other.address, "generation": other.generation, "is_alive": node.sees(other),
            "version": (int(time.time()) - other.generation + 2) * node.sees(other),
            "application_state": [{"application_state": key, "value": value} for key, value in states.items()]}


def get(database: Database, node: Node, path: str) -> tuple[int, Any]:
    members, leader = database.members(), database.leader(node)
    bodies = {
        "/commitlog/metrics/total_commit_log_size": 32 << 20,
        "/failure_detector/endpoints/": [endpoint(node, it) for it in members],
        "/gossiper/endpoint/live/": [it.address for it in members if node.sees(it)],
        "/gossiper/endpoint/down/": [it.address for it in members if not node.sees(it)],
        "/hinted_handoff/sync_point": "DONE",
        "/raft/leader_host": leader.host if leader else str(UUID(int=0)),
        "/storage_proxy/schema_versions": [{}],
        "/storage_service/host_id": [{"key": it.address, "value": it.host} for it in members],
        "/storage_service/hostid/local": node.host,
        "/storage_service/load": float(database.data_bytes),
        "/storage_service/native_transport": node.serves,
        "/storage_service/nodes/joining": [it.address for it in members if it.state == "bootstrapping"],
        "/storage_service/operation_mode": "NORMAL" if node.serves else "JOINING",
        "/system/uptime_ms": int((time.time() - node.generation) * 1000),
    }
    if path in bodies and (path, node.release) != ("/raft/leader_host", "5.4.9"):
        return 200, bodies[path]
    if "/repair_async/" in path:
        return 200, "SUCCESSFUL"
    recorded = scene(database, node)["rest"].get(f"GET {path}")
    return (200, recorded[RECORDED_NODE][1]["body"]) if recorded else (404, {"message": "Not found", "code": 404})
