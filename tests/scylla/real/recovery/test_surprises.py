"""Recoveries in which ScyllaDB does something that the plain procedure does not expect. The administrator does only what is printed."""
import json
import re
import time

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.administrator import Administrator, hosts_of, one_line
from scylla.real.harness.cluster import until
from scylla.real.harness.health import health, in_background
from scylla.real.harness.loss import Loss, fill, lose, read, start, voters
from scylla.real.harness.operations import OLD_RING, is_held
from scylla.real.harness.recover import Agent, own_hooks
from scylla.real.harness.replacement import AdministratorAtTerminal
from scylla.real.harness.restarts import set_key
from scylla.real.harness.settings import ABORTING, ON_GOSSIP
from scylla.real.harness.user import User

GENERATIONS = "SELECT time FROM system_distributed.cdc_generation_timestamps WHERE key = 'timestamps'"


@qualifies(Job.RECOVERY, "2026.1")
def test_failed_start(user, program):
    """The leader refuses its start for a reason that no check can know."""
    nodes = start(user, program, ["dc1"] * 3)
    tables, hosts = fill(user, {"shop": "'dc1': 3"}), hosts_of(nodes)
    loss = lose(user, program, tables, nodes[1:])
    survivor, administrator = nodes[0], Administrator(user, loss)

    place = survivor.folder / "cassandra-rackdc.properties"
    former = place.read_text()
    place.write_text(former.replace("r1", "other"))

    runs = [administrator.recover() for _ in range(2)]
    for code, text in runs:
        assert code == 2 and "Saved rack name" in one_line(text) and "into a new cluster" in text, text

    place.write_text(former)
    user.shell(re.search(r"start it: (.*?)\.(?: |$)", one_line(runs[0][1]))[1], survivor)
    until("the survivor", lambda: "rows" in survivor.try_cql("SELECT key FROM system.local"))

    administrator.finish(hosts)
    assert read(survivor, "shop.rows") == loss.tokens["shop.rows"]


@qualifies(Job.RECOVERY, "2026.1")
def test_arbiter(user, program):
    """Two nodes in maintenance mode are not lost. Then one of them, an arbiter, is replaced."""
    survivor, other = start(user, program, ["dc1"] * 2)
    voter = user.cluster.add("dc1", "r1")
    voter.settings = {"join_ring": False}
    voter.start(program)
    tables, hosts = fill(user, {"shop": "'dc1': 2"}), hosts_of([survivor, other, voter])

    def maintain(node):
        starts = node.log().count("initialization completed")
        for line in "maintenance_mode: true", "maintenance_socket: workdir":
            set_key(node, line)
        node.run("systemctl restart --no-block scylla-server")
        until("the maintenance mode", lambda: node.log().count("initialization completed") > starts)

    loss = Loss(program, [survivor], {hosts[it]: it for it in (other, voter)}, {table: read(survivor, table) for table in tables})
    maintain(other)
    maintain(voter)
    assert "maintenance" in str(health(user)["findings"])
    refused = user.run("recover", "--lost", ",".join(loss.lost), "--dry-run")
    assert refused.returncode == 1 and "maintenance" in refused.stdout, refused

    other.switch_off()
    voter.switch_off()
    Administrator(user, loss, "--replace-host", hosts[voter]).finish(hosts)

    assert "`join_ring: false`" in one_line((user.cluster.folder / "recover.txt").read_text())
    assert read(survivor, "shop.rows") == loss.tokens["shop.rows"]
    assert [it.settings.get("join_ring") for it in user.cluster.nodes if it.runs()].count(False) == 1


@qualifies(Job.RECOVERY, "2026.1")
def test_lost_cdc_streams(user, program):
    """All three replicas of CDC's list of streams are lost."""
    nodes = start(user, program, ["dc1"] * 4)
    tables = fill(user, {"ring": "'dc1': 1"})
    nodes[0].cql("ALTER TABLE ring.rows WITH cdc = {'enabled': true}")

    path = "/storage_service/natural_endpoints/system_distributed?cf=cdc_generation_timestamps&key=timestamps"
    replicas = nodes[0].rest("GET", path)
    loss = lose(user, program, tables, [it for it in nodes if it.address in replicas])
    [survivor] = loss.survivors

    code, text = Administrator(user, loss).recover()
    plan, _, ending = one_line(text).partition("Left to do")
    assert "list of streams is certainly lost" in plan, plan
    assert code == 2 and "list of streams is lost" in ending and not survivor.cql(GENERATIONS, "QUORUM"), ending

    survivor.successor().start(program)
    until("a new list", lambda: survivor.cql(GENERATIONS, "QUORUM"), 120)


@qualifies(Job.RECOVERY, "2026.1")
def test_leaving_survivor(user, program):
    """The majority is lost while a survivor is being decommissioned. Its rows count, so one plan is enough. Needs error injection."""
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
    administrator = AdministratorAtTerminal(user, loss, Agent(user, loss))
    administrator.run()
    assert sum(event["event"] == "question" for event in administrator.events) == 1

    predicted = json.loads(administrator.journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"]
    ranges = [it for each in predicted if "ring.*" in each["tables"] for it in each["ranges"] if it["exposure"] == "LOST"]
    doomed = {key for key, token in loss.tokens["ring.rows"].items()
              if any((it["after"] < token) + (token <= it["last"]) + (it["after"] >= it["last"]) >= 2 for it in ranges)}
    user.say(f"{len(doomed)} rows are predicted to be lost, and the survivors had {len(copies)} of {len(loss.tokens['ring.rows'])}")
    assert doomed == loss.tokens["ring.rows"].keys() - copies
    assert copies <= read(staying, "ring.rows").keys()


@qualifies(Job.RECOVERY, "2026.1")
def test_lost_roles(user, program):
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
    administrator = AdministratorAtTerminal(user, loss, Agent(user, loss))

    assert administrator.run() == 2
    assert administrator.said("system_auth loses") and administrator.said("Roles and grants may be missing")
    assert administrator.said("check that no default superuser")
    user.say(f"{len(first.cql('SELECT role FROM system_auth.roles'))} of 21 roles are left")


@qualifies(Job.RECOVERY, "2026.1")
def test_false_assume_down(user: User, program: str) -> None:
    """The user vouches for two living nodes. ScyllaDB refuses to exclude them, and `recover` stops there."""
    cluster, user.timeout, user.ssh = user.cluster, "5s", []
    cluster.found(program, ["dc1"] * 3, ABORTING)
    *hidden, last = cluster.nodes
    for node in hidden:
        node.drop("9042")
    # This `nodetool status` shows only the survivor, so it is no view.
    nodetool = (f'test "$ARGUMENTS" = status && echo UN {last.host_id()} '
                f'|| {{ sleep 10; ssh -F {cluster.ssh_config} "$NODE" nodetool $ARGUMENTS; }}')
    hooks = own_hooks(user)
    hooks[hooks.index("--nodetool") + 1] = nodetool
    result = user.run("recover", "--yes", "--assume-down", "--lost", ",".join(it.host_id() for it in hidden),
                      "--journal", str(cluster.folder / "journal.json"), *hooks)
    user.say(result.stdout[-900:])
    assert result.returncode == 2 and "may now be split" in " ".join(result.stdout.split()), result
    assert result.stdout.count("exclude the lost hosts") == 1
