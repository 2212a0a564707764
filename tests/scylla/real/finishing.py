"""Recoveries whose plan or whose end depends on more than the lost nodes."""
import json
import time

from cluster import until
from health import in_background
from in_flight import OLD_RING, is_held
from loss import fill, lose, read, voters
from recover import Agent
from replacement import Administrator
from settings import ON_GOSSIP


def leaving_survivor(user, program):
    """The majority is lost while a survivor is being decommissioned. Its rows count, so one plan is enough."""
    cluster = user.cluster
    for rack in "r1", "r2", "r3", "r1", "r1":
        cluster.add("dc1", rack).start(program)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 2"})

    leader = next(it for it in cluster.nodes if it.host_id() == it.rest("GET", "/raft/leader_host"))
    leaving, staying = [it for it in cluster.nodes[3:] + cluster.nodes[:1] if it is not leader][:2]
    leader.inject(OLD_RING[0])
    in_background(lambda: leaving.rest("POST", "/storage_service/decommission"))
    until("the decommission to be held", lambda: is_held(leader, OLD_RING), 300)
    time.sleep(2)
    assert len(voters(user)) >= 3

    loss = lose(user, program, tables, [it for it in cluster.nodes if it not in (leaving, staying)])
    copies = {key for node in loss.survivors for key, in node.cql("SELECT id FROM MUTATION_FRAGMENTS(ring.rows)")}
    administrator = Administrator(user, loss, Agent(user, loss))
    administrator.run()
    assert sum(event["event"] == "question" for event in administrator.events) == 1

    predicted = json.loads(administrator.journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"]
    ranges = [it for each in predicted if "ring.*" in each["tables"] for it in each["ranges"] if it["exposure"] == "LOST"]
    doomed = {key for key, token in loss.tokens["ring.rows"].items()
              if any((it["after"] < token) + (token <= it["last"]) + (it["after"] >= it["last"]) >= 2 for it in ranges)}
    user.say(f"{len(doomed)} rows are predicted to be lost, and the survivors had {len(copies)} of {len(loss.tokens['ring.rows'])}")
    assert doomed == loss.tokens["ring.rows"].keys() - copies
    assert copies <= read(staying, "ring.rows").keys()


def lost_roles(user, program):
    """On gossip topology, `system_auth` has the one replica with which ScyllaDB creates it."""
    cluster = user.cluster
    cluster.settings |= ON_GOSSIP
    for _ in range(4):
        cluster.add("dc1", "r1").start(program)
    first = cluster.nodes[0]
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    for number in range(20):
        first.cql(f"CREATE ROLE r{number}")

    [own] = first.rest("GET", "/storage_service/natural_endpoints/system_auth?cf=roles&key=admin")
    loss = lose(user, program, [], [next(it for it in cluster.nodes[1:] if it.address != own)])
    administrator = Administrator(user, loss, Agent(user, loss))

    assert administrator.run() == 2
    assert administrator.said("system_auth loses") and administrator.said("Roles and grants may be missing")
    assert administrator.said("check that no default superuser")
    user.say(f"{len(first.cql('SELECT role FROM system_auth.roles'))} of 21 roles are left")
