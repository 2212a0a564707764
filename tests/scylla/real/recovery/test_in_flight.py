"""The majority goes while an operation is in flight. No row that a surviving disk had may be missing at the end."""
import random
import time

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.administrator import Administrator
from scylla.real.harness.cluster import until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import Loss, start, voters, write
from scylla.real.harness.operations import (
    CLEANUP,
    DELETED,
    KEPT,
    NEW_RING,
    OLD_RING,
    QUEUED,
    STREAMING,
    TRUNCATED,
    in_background,
    is_held,
    local_keys,
    migrate,
    replication,
)

TABLES = ["shop.rows", "ring.rows"]
# Each stage has the injection that holds the coordinator there, and its name in the topology or in a tablet.
STAGES = {
    "lowering": [QUEUED, STREAMING, CLEANUP],
    "decommission": [QUEUED, STREAMING, OLD_RING, NEW_RING],
    "truncation": [QUEUED, ("truncate_table_wait", "truncate table")],
    "join": [("topology_coordinator_pause_after_updating_cdc_generation", None), OLD_RING, NEW_RING],
    "migration": [STREAMING, CLEANUP],
    "raise": [QUEUED, STREAMING],
    "removal": [STREAMING, OLD_RING, NEW_RING],
    "split": [("handle_tablet_resize_finalization_wait", "tablet resize finalization")],
    "repair": [("delay_end_repair_update", "repair")],
}


def found(user, program, count):
    """Each table has had rows that were truncated after an earlier snapshot, and rows that were deleted."""
    nodes = start(user, program, ["dc1"] * count, tablet_load_stats_refresh_interval_in_seconds=2, ring_delay_ms=3000,
                  write_request_timeout_in_ms=20_000, read_request_timeout_in_ms=20_000, range_request_timeout_in_ms=20_000)
    first = nodes[0]

    for name, tablets in ("shop", "{'initial': 4}"), ("ring", "{'enabled': false}"):
        first.cql(f"CREATE KEYSPACE {name} WITH {replication(2)} AND tablets = {tablets}")
        first.cql(f"CREATE TABLE {name}.rows (id int PRIMARY KEY)")
        write(first, f"{name}.rows", TRUNCATED, "ALL")
    for node in nodes:
        node.rest("POST", "/storage_service/snapshots?tag=group0-earlier&kn=shop,ring")

    for table in TABLES:
        first.cql(f"TRUNCATE {table}", "ALL")
        write(first, table, range(KEPT.stop), "ALL")
        first.cql(f"DELETE FROM {table} WHERE id IN {tuple(DELETED)}", "ALL")
    healthy(user)
    return nodes


def begin(operation, leader, subject, program):
    """Returns the node that the operation is about, if it has one."""
    if operation == "join":
        subject = leader.cluster.add("dc1", "r1")
        subject.spawn(program)
    elif operation == "decommission":
        in_background(lambda: subject.rest("POST", "/storage_service/decommission"))
    elif operation == "removal":
        host = subject.host_id()
        subject.switch_off()
        until("the node to be seen down", lambda: leader.rest("GET", "/gossiper/endpoint/down/"))
        in_background(lambda: leader.rest("POST", f"/storage_service/remove_node?host_id={host}"))
    elif operation == "migration":
        return migrate(leader, subject)
    elif operation == "repair":
        in_background(lambda: leader.rest("POST", "/storage_service/tablets/repair?ks=shop&table=rows&tokens=all"))
    else:
        statement = {"lowering": f"ALTER KEYSPACE shop WITH {replication(1)}", "raise": f"ALTER KEYSPACE shop WITH {replication(3)}",
                     "truncation": "TRUNCATE shop.rows", "split": "ALTER TABLE shop.rows WITH tablets = {'min_tablet_count': 8}"}[operation]
        in_background(lambda: leader.try_cql(statement, "ALL"))

    return subject if operation in ("join", "decommission", "removal") else None


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.seeds(range(20))
def test_operation_in_flight(user, program, seed):
    """The seed draws the operation and its stage. Needs error injection and cqlsh."""
    draw = random.Random(seed)
    operation = list(STAGES)[seed % len(STAGES)]
    stage = draw.choice(STAGES[operation])
    nodes = found(user, program, 4 if operation in ("decommission", "removal") else 3)

    hosts = {node: node.host_id() for node in nodes}
    leader = next(node for node, host in hosts.items() if host == nodes[0].rest("GET", "/raft/leader_host"))
    leader.inject(stage[0])
    if stage == QUEUED:
        # The coordinator stops only at the top of its next pass.
        leader.rest("POST", "/storage_service/tablets/balancing?enabled=true")
    subject = begin(operation, leader, draw.choice([it for it in nodes if it is not leader]), program)
    until(f"the {operation} to be held", lambda: is_held(leader, stage), 180)
    time.sleep(2)
    if operation == "join":
        hosts[subject] = subject.host_id()

    # The coordinator always goes, because its injection would outlast the test.
    voting = voters(user)
    others = sorted((it for it in voting if it is not leader), key=lambda it: (it is subject, draw.random()))
    victims = [leader, *others[:(len(voting) - 1) // 2]]
    survivors = [it for it in nodes if it.runs() and it not in victims]
    had = {table: set().union(*(local_keys(it, table) for it in survivors)) for table in TABLES}
    for node in victims:
        node.switch_off()
    user.say(f"{operation} at {stage[1] or stage[0]}; the survivors have {[len(it) for it in had.values()]} rows")

    until("the nodes to be seen down", lambda: all({it.address for it in victims} <= set(node.rest("GET", "/gossiper/endpoint/down/")) for node in survivors))
    lost = {host: node for node, host in hosts.items() if not node.is_on()}
    Administrator(user, Loss(program, survivors, lost, {})).finish(hosts)

    for table in TABLES:
        keys = {key for [key] in survivors[0].cql(f"SELECT id FROM {table}", "ALL")}
        assert keys <= set(KEPT), f"{table}: {keys - set(KEPT)} have returned"
        if (operation, table) == ("truncation", "shop.rows"):
            assert not keys, f"{len(keys)} truncated rows have returned"
        else:
            assert had[table] <= keys, f"{table}: {len(had[table] - keys)} of {len(had[table])} rows are missing"
    survivors[0].cql("ALTER TABLE shop.rows ADD price int")
