"""Begins an operation of the topology, and holds it at a stage with an error injection."""
import contextlib
import json
import threading

KEPT, DELETED, TRUNCATED = range(20, 200), range(20), range(1000, 1020)

QUEUED = ("topology_coordinator_pause_before_processing_backlog", None)
OLD_RING = ("topology_coordinator/write_both_read_old/before_version_increment", "write both read old")
NEW_RING = ("topology_coordinator_pause_after_streaming", "write both read new")
STREAMING = ("stream_tablet_wait", "streaming")
CLEANUP = ("cleanup_tablet_wait", "cleanup")


def replication(copies):
    return f"replication = {{'class': 'NetworkTopologyStrategy', 'dc1': {copies}}}"


def in_background(work):
    def run():
        # The node that has the request may be lost.
        with contextlib.suppress(OSError, AssertionError, EOFError):
            work()

    threading.Thread(target=run, daemon=True).start()


def migrate(leader, source, target=None):
    """Moves a tablet away from this node, to the host `target` or to any other."""
    own, hosts = source.host_id(), {it.host_id() for it in leader.cluster.nodes}
    for [row] in leader.cql("SELECT JSON last_token, replicas FROM system.tablets WHERE keyspace_name = 'shop' ALLOW FILTERING"):
        tablet = json.loads(row)
        shards = dict(tablet["replicas"])
        if own in shards:
            path = (f"/storage_service/tablets/move?ks=shop&table=rows&token={tablet['last_token']}&src_host={own}&src_shard={shards[own]}"
                    f"&dst_host={target or min(hosts - shards.keys())}&dst_shard=0")
            in_background(lambda path=path: leader.rest("POST", path))
            return source
    raise AssertionError("the node has no tablet")


def is_held(leader, stage):
    injection, name = stage
    if stage == QUEUED:
        return [False] in leader.cql("SELECT done FROM system.topology_requests")

    shown = leader.cql("SELECT transition_state FROM system.topology LIMIT 1") + leader.cql("SELECT stage FROM system.tablets")
    return [name] in shown if name else f"{injection}: wait" in leader.log()


def local_keys(node, table):
    """Returns the keys on the disk of this node, whatever the topology says about them."""
    rows = node.cql(f"SELECT id, mutation_fragment_kind FROM MUTATION_FRAGMENTS({table})")
    return {key for key, kind in rows if kind == "clustering row"} & set(KEPT)
