"""The majority goes while an operation is in flight. No row that a surviving disk had may be missing at the end."""
import contextlib
import json
import random
import re
import subprocess
import threading
import time

from cluster import until
from health import healthy
from loss import Loss, start, voters, write
from recover import PATIENCE, Agent
from replacement import Restarts

TABLES = ["shop.rows", "ring.rows"]
KEPT, DELETED, TRUNCATED = range(20, 200), range(20), range(1000, 1020)
RUNS_MAX = 4

QUEUED = ("topology_coordinator_pause_before_processing_backlog", None)
OLD_RING = ("topology_coordinator/write_both_read_old/before_version_increment", "write both read old")
NEW_RING = ("topology_coordinator_pause_after_streaming", "write both read new")
STREAMING = ("stream_tablet_wait", "streaming")
CLEANUP = ("cleanup_tablet_wait", "cleanup")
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


def replication(copies):
    return f"replication = {{'class': 'NetworkTopologyStrategy', 'dc1': {copies}}}"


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


def in_background(work):
    def run():
        # The node that has the request may be lost.
        with contextlib.suppress(OSError, AssertionError, EOFError):
            work()

    threading.Thread(target=run, daemon=True).start()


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


def commands_in(text):
    return re.findall(r"^    (.*)", text, re.MULTILINE)


class Administrator:
    """Runs `recover`, and does only what it prints."""

    def __init__(self, user, loss, *options):
        self.options = options
        self.user, self.loss, self.agent = user, loss, Agent(user, loss)
        self.folder = user.cluster.folder
        self.later, self.restarts = [], Restarts(user)

    def node(self, text):
        return next(it for it in self.user.cluster.nodes if re.search(rf"{it.address}\b", text))

    def recover(self, kills_at=None):
        options = ["--lost", ",".join(self.loss.lost), "--journal", str(self.folder / "recovery.json"), "--yes", *self.agent.options(), *self.options]
        line = ["timeout", str(PATIENCE), *self.user.command("recover", *options, hosts=self.loss.survivors)]
        text = ""

        with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True) as process:
            for printed in process.stdout:
                text += printed
                with open(self.folder / "recover.txt", "a") as log:
                    log.write(printed)
                if kills_at and re.match(rf"[\d:]+ .*{kills_at}", printed):
                    process.terminate()
                if not kills_at and printed.endswith("restart scylla-server\n"):
                    self.restarts.follow(" ".join(text[text.rfind("waiting: "):].split()))
                elif "systemctl kill" in printed:
                    node, advice = re.findall(r"(\S+) still stops(.*?)A\s+large", text, re.DOTALL)[-1]
                    if "native transport server." in " ".join(advice.split()):
                        self.user.shell(printed, self.node(node))

        return process.returncode, text

    def give_up(self, text, hosts):
        """Saves the rows of the node that the refusal names, if it asks for that, and declares it lost."""
        node = self.node(re.search(r"^- .*", text, re.MULTILINE)[0])
        if "These steps keep the rows" in text:
            save, load = commands_in(text.partition("These steps keep the rows")[2])
            self.user.say(self.user.shell_here(save))
            self.later.append(load)
            self.options += ("--skip-repair",)
        else:
            assert "stop it, and then declare it lost" in " ".join(text.split()), text

        self.user.say(f"gave up {node.address}")
        node.switch_off()
        self.loss.lost[hosts[node]] = node
        if node in self.loss.survivors:
            self.loss.survivors.remove(node)
        until("it to be seen down", lambda: all(node.address not in it.rest("GET", "/gossiper/endpoint/live/") for it in self.loss.survivors))

    def finish(self, hosts, clears=True):
        """Returns the ending."""
        for _ in range(RUNS_MAX):
            code, text = self.recover()
            if "Left to do" in text:
                break
            assert code == 2 and "There is no plan" in text, text[-3000:]
            self.give_up(text, hosts)
        else:
            raise AssertionError(f"{RUNS_MAX} runs have not ended the recovery")
        self.agent.shutdown()

        assert code == 0, text[-3000:]
        self.user.say(f"the plan has {'' if 'will DELETE' in text else 'not '}foreseen dropped rows")

        for line in self.later:
            self.user.say(self.user.shell_here(line, NODE=self.loss.survivors[0].address))

        ending = " ".join(text.partition("Left to do")[2].split())
        for node in self.loss.survivors if clears else []:
            for line in re.findall(r"`(nodetool clearsnapshot[^`]*)`", ending):
                self.user.shell(line, node)
            assert not [it for it in node.rest("GET", "/storage_service/snapshots") if it["key"].startswith("group0-before")]
        return ending


def story(user, program, seed):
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

    # The coordinator always goes, because its injection would outlast the story.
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
