"""Five simulated nodes of ScyllaDB 2026.1, of which the last three are lost.

Each answer is a recorded one, with the rows of the present state. `harm` lists what a real cluster would not forgive.
"""
import json
import re
import struct
import sys
import threading
import time
import uuid
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import parse_qsl, urlsplit

SCENES = Path(__file__).resolve().parent.parent / "scenes"
sys.path.insert(0, str(SCENES))
import replay  # noqa: E402

NIL, GB, TABLES = str(uuid.UUID(int=0)), 10**9, ["a", "b", "c"]
select = replay.select


def time_id():
    return str(uuid.uuid1(node=1))


class Cluster:
    def __init__(self, net):
        self.net, self.recorded = net, replay.load(SCENES / "2026.1.11/healthy-3-a.json.gz", net, False)["tables"]
        columns = [[it, "text"] for it in ("snapshot_name", "keyspace_name", "table_name")] + [["live", "bigint"]]
        self.recorded["system.snapshots"] = {f"{net}.1": [None, {"columns": columns, "rows": [["", "shop", "a", 0]]}]}
        self.player = replay.Replay({"ports": {"cql": {}, "rest": {f"{net}.250": ["open"]}, "metrics": {}}}, 0)
        self.lock, self.nodes, self.former, self.founded, self.history = threading.RLock(), {}, time_id(), None, time_id()
        self.excluded, self.requests, self.harm, self.writes, self.repairs = [], [], [], [], {}
        self.version, self.used, self.on_write = "2026.1.11", 100, lambda _: None
        # What becomes of the next replacements: "hook fails", "rolled back" or "ends". Later ones work.
        self.fates = []
        self.after_exclusion = lambda: None
        self.before_query = lambda _: None
        # The tables with tablets whose repair runs until somebody asks for it. So it outlasts a kill, however slow the next start is.
        self.unseen_repairs = set()
        self.hosts = [self.add(self.former, number < 2).host for number in range(5)]
        self.tablets = [[self.hosts[it] for it in pair] for pair in ((0, 2), (3, 4), (1, 4))]
        replay.report, replay.select = lambda *_: None, lambda _, address, query: self.cql(self.nodes[address], query)
        replay.SERVERS["rest"] = 10000, self.serve_rest
        self.open_ports()

    def add(self, group, serves):
        address = f"{self.net}.{len(self.nodes) + 1}"
        self.nodes[address] = SimpleNamespace(address=address, host=str(uuid.uuid4()), serves=serves, lives=serves, state="normal",
                                              stored=group, group=group, logs={group}, file={}, snapshots=set(), key=NIL, started=int(time.time()) - 900)
        return self.nodes[address]

    def open_ports(self):
        for kind in ("cql", "rest"):
            self.player.scene["ports"][kind] |= {it.address: ["open" if it.serves else "refused"] for it in self.nodes.values()}
        self.player.show(0)

    def members(self):
        return [it for it in self.nodes.values() if it.state != "left"]

    def demand(self, holds, harm):
        self.harm += [] if holds else [harm]

    def later(self, seconds, change):
        def run():
            time.sleep(seconds)
            with self.lock:
                change()
                self.open_ports()
        replay.background(run)

    def wrote(self, *what):
        self.writes.append(what)
        self.history = time_id() if self.founded else self.history
        self.on_write(what)

    def rows(self, name, node, recorded):
        def place(it):
            return {"host_id": it.host, "peer": it.address, "rpc_address": it.address, "broadcast_address": it.address, "rack": "r1",
                    "tokens": [str(int(it.host[:15].replace("-", ""), 16))], "gossip_generation": it.started}

        in_group = self.hosts if node.group == self.former else [it.host for it in self.members() if it.group == node.group]
        return {
            "versions": [{"version": self.version}], "local": [place(node)], "peers": [place(it) for it in self.members() if it is not node],
            "scylla_local": [it | {"value": node.stored} if it.get("key") == "raft_group0_id" else it for it in recorded],
            "config": [{"name": "recovery_leader", "value": node.key}], "group0_history": [{"state_id": self.history}],
            "topology": [place(it) | {"node_state": it.state, "ignore_nodes": self.excluded} for it in self.nodes.values()],
            "topology_requests": self.requests, "raft": [{"group_id": it} for it in node.logs],
            "raft_state": [{"group_id": node.group, "server_id": it} for it in in_group],
            "keyspaces": [{"keyspace_name": it, "replication": {"dc1": "2"}, "replication_v2": None} for it in ("shop", "ring")],
            "tables": [{"keyspace_name": keyspace, "table_name": it} for keyspace in ("ring", "shop") for it in TABLES],
            "snapshots": [{"snapshot_name": it} for it in node.snapshots],
            "tablets": [{"table_id": str(uuid.UUID(int=number)), "keyspace_name": "shop", "table_name": table, "last_token": 2**63 - 1,
                         "replicas": [[it, 0] for it in self.tablets[number]]} for number, table in enumerate(TABLES)],
            "load_per_node": [{"node": it.host, "storage_capacity": 1000 * GB, "effective_capacity": 1000 * GB, "storage_load": self.used * GB}
                              for it in self.members() if it.lives and self.used],
        }.get(name.partition(".")[2], recorded)

    def cql(self, node, query):
        self.before_query(node)
        with self.lock:
            if query.startswith("DESCRIBE"):
                return replay.error(replay.INVALID, "this stand-in has no schema")
            if not query.startswith("SELECT"):
                self.execute(node, query)
                return replay.RESULT, struct.pack(">i", 1)
            name = re.search(r"FROM (\S+)", query)[1]
            if name not in self.recorded:
                return replay.error(replay.INVALID, "unconfigured table")
            table = self.recorded[name][f"{self.net}.1"][1]
            columns = [column for column, _ in table["columns"]]
            recorded = [dict(zip(columns, row, strict=True)) for row in table["rows"]]
            rows = [[(recorded[0] | row)[it] for it in columns] for row in self.rows(name, node, recorded)]
            return select(SimpleNamespace(sample=0, scene={"tables": {name: {0: [table | {"rows": rows}]}}}), 0, query)

    def execute(self, node, statement):
        if "raft_group0_id" in statement and (str(node.stored) in statement or " IF " not in statement):
            self.demand(node.stored == self.former, "a node has forgotten the new group")
            self.demand(node.snapshots, "a node without a snapshot forgets its group")
            node.stored = None
        elif "system.config" in statement:
            node.key = NIL
        elif statement.startswith("DELETE FROM system.raft "):
            node.logs.discard(statement[-36:])
        if "rehearsal" not in statement:
            self.wrote(node.address, statement)

    def serve_rest(self, _, address, file):
        while words := file.readline().decode().split():
            while file.readline().strip():
                pass
            url = urlsplit(words[1])
            given = dict(parse_qsl(url.query))
            with self.lock:
                node = self.nodes.get(given.get("NODE", address))
                status, body = {"POST": self.post, "GET": self.get, "DELETE": self.delete}[words[0]](node, url.path, given)
            yield replay.response(status, json.dumps(body))

    def get(self, node, path, given):
        def endpoint(it):
            return {"addrs": it.address, "generation": it.started, "version": int(time.time()) * it.lives, "is_alive": it.lives,
                    "application_state": [{"application_state": 0, "value": "NORMAL"}, {"application_state": 12, "value": it.host}]}

        is_repairing = time.monotonic() < self.repairs.get(given.get("table", node.address), 0)
        if given.get("table") in self.unseen_repairs:
            self.unseen_repairs.remove(given["table"])
            is_repairing = True

        body = {
            "endpoints": [endpoint(it) for it in self.members()], "local": node.host, "operation_mode": "NORMAL",
            "leader_host": NIL if node.group == self.former else self.hosts[0], "active_repair": [1] * is_repairing,
            "ring": "RUNNING" if is_repairing else "SUCCESSFUL", "tablets": [{"type": "user_repair", "state": "running"}] * is_repairing,
        }.get(path.rstrip("/").rpartition("/")[2])
        return 404 if body is None else 200, body

    def delete(self, node, path, given):
        is_untouched = node.stored == self.former if self.former else not self.excluded
        self.demand(path.endswith("/snapshots") and given.get("tag") and is_untouched, "a needed snapshot is deleted")
        node.snapshots.discard(given.get("tag"))
        return 200, None

    def post(self, node, path, given):
        """Carries out a request of the REST API, or of one of the user's commands."""
        what, status = "repair" if "repair" in path else path.rpartition("/")[2], 200
        if what == "read_barrier":
            return 200, None
        if what == "snapshots":
            node.snapshots.add(given["tag"])
            return 200, None
        if what == "configure":
            node.file[given["KEY"]] = given.get("VALUE")
        elif what == "restart":
            self.restart(node)
        elif what == "replace":
            status = self.replace(node, given)
        elif what == "exclude_node":
            self.excluded += given["hosts"].split(",")
            self.after_exclusion()
        elif what == "remove_node":
            self.demand(0 < self.used < 600, "a removal has filled the survivors")
            self.leave(given["host_id"])
            self.rebuild(self.hosts[0])
        elif what == "repair":
            key = given.get("table", node.address)
            self.demand(time.monotonic() >= self.repairs.get(key, 0) and key not in self.unseen_repairs, "two repairs run at once")
            if "table" in given:
                self.unseen_repairs.add(key)
            self.repairs[key] = time.monotonic() + (3 if "b" in given.values() and node.host == self.hosts[0] else 0.05)
        self.wrote(node.address, what, *(value for key, value in given.items() if key != "SEEDS"))
        return status, 1

    def restart(self, node):
        node.key, node.serves = node.file.get("recovery_leader") or NIL, False
        self.demand(node.stored is None and node.key != NIL and (node.key == node.host) != bool(self.founded), "a restart is out of order")
        self.founded = self.founded or time_id()
        self.open_ports()
        self.later(0.5, lambda: vars(node).update(serves=True, stored=self.founded, group=self.founded, started=int(time.time()),
                                                  logs=node.logs | {self.founded}))

    def leave(self, host):
        next(it for it in self.nodes.values() if it.host == host).state = "left"

    def rebuild(self, successor):
        members = {it.host for it in self.members()}
        self.tablets, self.history = [[it if it in members else successor for it in hosts] for hosts in self.tablets], time_id()

    def replace(self, lost, given):
        self.demand(lost.host == given["HOST_ID"] and lost.host in self.excluded and lost.state == "normal", "a wrong host is replaced")
        self.demand(all(self.nodes[it].serves for it in given["SEEDS"].split(",")), "a seed is dead")
        self.demand(all(it.key == NIL and it.serves == it.lives for it in self.members()), "a replacement begins too early")
        fate = self.fates.pop(0) if self.fates else "works"
        if fate == "hook fails":
            return 500
        if fate == "starts late":
            self.later(8, lambda: self.replace(lost, given))
            return 200
        error = "Rolled back: Failed stream ranges" if fate == "rolled back" else None
        self.requests.append({"id": time_id(), "done": True, "end_time": int(time.time() * 1000), "request_type": "replace", "error": error})

        def join():
            self.leave(lost.host)
            new = self.add(self.founded, False)
            new.lives = fate == "works"
            if new.lives:
                self.later(1, lambda: (self.rebuild(new.host), vars(new).update(serves=True)))

        if not error:
            self.later(2, join)
        return 200
