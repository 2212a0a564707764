"""The rows in which a node describes its cluster. with_rows in query.py completes them from the recording."""
from uuid import UUID

from support.fake_scylla import node_tables
from support.fake_scylla.cluster import DISK_BYTES, Cluster
from support.fake_scylla.node import CLUSTER_NAME, Node
from support.fake_scylla.query import Row

ADDRESS_COLUMNS = "peer", "ip", "preferred_ip", "rpc_address", "listen_address", "broadcast_address"


def rows(cluster: Cluster, node: Node, table: str, recorded: list[Row]) -> list[Row]:
    members = cluster.members()
    match table:
        case "system.local":
            return [identity(node)]
        case "system.peers":
            return [identity(peer) for peer in members if peer.state == "normal" and peer is not node]
        case "system.cluster_status" | "system.load_per_node":
            return [status(cluster, node, member) for member in members]
        case "system.topology":
            return topology(cluster)
        case "system.topology_requests":
            return [{"id": request.id, "request_type": "replace", "done": True, "end_time": int(request.end_time * 1000), "error": request.error}
                    for request in cluster.replace_requests]

        case "system.group0_history":
            return [{"state_id": cluster.history}]
        case "system.raft":
            return [{"group_id": group} for group in node.logs]
        case "system.raft_state":
            return [{"group_id": node.group, "server_id": member.host, "can_vote": member.state == "normal"} for member in cluster.in_group(node.group)]
        case "system.discovery":
            return []

        case "system_schema.keyspaces":
            return keyspaces(cluster, recorded)
        case "system_schema.tables":
            return [{"keyspace_name": name, "table_name": table} for name, keyspace in cluster.keyspaces.items() for table in keyspace.tables]
        case "system.tablets":
            return tablets(cluster)

        case "system.config":
            return [with_address(row, node) for row in node_tables.rows(node, table, recorded)]
    return node_tables.rows(node, table, recorded)


def identity(node: Node) -> Row:
    number = int(node.address.rpartition(".")[2])
    return dict.fromkeys(ADDRESS_COLUMNS, node.address) | {
        "cluster_name": CLUSTER_NAME, "schema_version": str(UUID(int=1)), "host_id": node.host, "node": node.host,
        "rack": node.rack, "tokens": [str(number * 10**17)], "gossip_generation": node.generation}


def with_address(setting: Row, node: Node) -> Row:
    """All nodes share one recorded node, whose addresses are not theirs."""
    if setting["name"].endswith("_address") and setting["value"] != '""':
        return setting | {"value": f'"{node.address}"'}
    return setting


def gossip_status(node: Node) -> str:
    if node.state == "bootstrapping":
        return "BOOT"
    # A lost node has announced no shutdown.
    return "NORMAL" if node.runs or node.is_lost else "shutdown"


def status(cluster: Cluster, observer: Node, member: Node) -> Row:
    is_up = observer.sees(member)
    disk = {"storage_capacity": DISK_BYTES, "effective_capacity": DISK_BYTES, "storage_load": cluster.data_bytes}
    return identity(member) | {"tokens": 1, "up": is_up, "status": gossip_status(member)} | (disk if is_up else dict.fromkeys(disk))


def topology(cluster: Cluster) -> list[Row]:
    members = cluster.members()
    is_changing = any(member.state != "normal" for member in members)
    static = {"ignore_nodes": [member.host for member in members if member.host in cluster.excluded],
              "transition_state": "write both read old" if is_changing else None}
    return [identity(node) | static | {"node_state": node.state} for node in cluster.nodes]


def keyspaces(cluster: Cluster, recorded: list[Row]) -> list[Row]:
    strategy = {"class": "org.apache.cassandra.locator.NetworkTopologyStrategy"}
    modelled = [{"keyspace_name": name, "replication": strategy | {"dc1": str(keyspace.replication_factor)}} for name, keyspace in cluster.keyspaces.items()]
    if not cluster.has_system_keyspaces:
        return modelled
    return modelled + [row for row in recorded if row["keyspace_name"] not in cluster.keyspaces]


def tablets(cluster: Cluster) -> list[Row]:
    rows: list[Row] = []
    for name, keyspace in cluster.keyspaces.items():
        for table, replicas in keyspace.tablets.items():
            rows.append({"table_id": str(UUID(int=len(rows))), "keyspace_name": name, "table_name": table, "tablet_count": 1,
                         "last_token": 2**63 - 1, "replicas": [[host, 0] for host in replicas]})
    return rows
