"""The routes of the REST API that show or change the cluster. Both functions return None for any other route."""
import time

from support.fake_scylla import rest
from support.fake_scylla.cluster import Cluster
from support.fake_scylla.cluster_tables import gossip_status
from support.fake_scylla.node import NIL, Node
from support.fake_scylla.recording import Json

VNODE_REPAIR = "/storage_service/repair_async/"


def read(cluster: Cluster, node: Node, request: rest.Request) -> rest.Response | None:
    members = cluster.members()
    leader = cluster.leader(node.group)
    if request.path.startswith(VNODE_REPAIR):
        return rest.ok("RUNNING" if cluster.repairs.runs_on(node.address) else "SUCCESSFUL")

    match request.path.rstrip("/"):
        case "/failure_detector/endpoints":
            return rest.ok([endpoint(node, member) for member in members])
        case "/gossiper/endpoint/live":
            return rest.ok([member.address for member in members if node.sees(member)])
        case "/gossiper/endpoint/down":
            return rest.ok([member.address for member in members if not node.sees(member)])
        case "/storage_service/host_id":
            return rest.ok([{"key": member.address, "value": member.host} for member in members])
        case "/storage_service/nodes/joining":
            return rest.ok([member.address for member in members if member.state == "bootstrapping"])
        case "/storage_proxy/schema_versions":
            return rest.ok([{}])

        case "/raft/leader_host" if node.release != "5.4.9":
            return rest.ok(leader.host if leader else NIL)
        case "/raft/read_barrier":
            return rest.ok() if leader else rest.failure(500, "raft operation [read_barrier] timed out")

        case "/storage_service/hostid/local":
            return rest.ok(node.host)
        case "/storage_service/native_transport":
            return rest.ok(node.serves)
        case "/system/uptime_ms":
            return rest.ok(int((time.time() - node.generation) * 1000))

        case "/storage_service/load":
            return rest.ok(float(cluster.data_bytes))
        case "/commitlog/metrics/total_commit_log_size":
            return rest.ok(32 << 20)
        case "/hinted_handoff/sync_point":
            return rest.ok("DONE")
        case "/storage_service/active_repair":
            return rest.ok([1] if cluster.repairs.runs_on(node.address) else [])
        case "/task_manager/list_module_tasks/tablets" if "table" in request.parameters:
            runs = cluster.repairs.poll(request.parameters["table"])
            return rest.ok([{"type": "user_repair", "state": "running"}] if runs else [])
    return None


def endpoint(observer: Node, member: Node) -> Json:
    is_alive = observer.sees(member)
    heartbeat = int(time.time()) - member.generation + 2 if is_alive else 0
    states = {0: gossip_status(member), 12: member.host}
    return {"addrs": member.address, "generation": member.generation, "is_alive": is_alive, "version": heartbeat,
            "application_state": [{"application_state": key, "value": value} for key, value in states.items()]}


def write(cluster: Cluster, node: Node, request: rest.Request) -> rest.Response | None:
    parameters = request.parameters
    match request.route:
        case "POST /storage_service/raft_topology/upgrade":
            cluster.move_topology_to_raft()
        case "POST /storage_service/exclude_node":
            cluster.exclude(parameters["hosts"].split(","))
        case "POST /storage_service/decommission":
            cluster.decommission(node.address)
        case "POST /storage_service/remove_node":
            cluster.remove(parameters["host_id"])
        case "POST /storage_service/tablets/repair":
            cluster.repair(node, parameters["table"], has_tablets=True)
        case route if route.startswith(f"POST {VNODE_REPAIR}"):
            cluster.repair(node, parameters.get("columnFamilies"), has_tablets=False)
        case "POST /hinted_handoff/sync_point":
            pass
        case _:
            return None

    # The id of the repair, or of the sync point.
    return rest.ok(1)
