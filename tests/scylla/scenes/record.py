#!/usr/bin/env python3
"""Records what the nodes of a ScyllaDB cluster say about group 0, twice, into one scene file.

    record.py SCENE.json.gz ADDRESS... [--note TEXT] [--user ROLE --password-file FILE] [--ca FILE]

Name every node, the dead and the joining ones too. Record test clusters only: to capture their errors, this
program also sends the requests that group0-operator avoids, and these can abort a node. So it refuses a cluster
with abort_on_internal_error. It changes no metadata.

The scene is gzip'd JSON. Wherever it says [first, second], these are the two samples:

    note      what was done to the cluster
    nodes     the addresses
    times     [first, second]: when each sample began, in milliseconds since 1970
    ports     {"cql" | "rest" | "metrics": {address: [first, second]}}: "open", "refused" or "hangs"
    tables    {name: {address: [first, second]}}: {"columns": [[name, type]], "rows": [[value]]},
              {"code": number, "error": text}, "hangs", or null if the port was not open
    rest      {"METHOD path": {address: [first, second]}}: {"status": number, "body": JSON}, "hangs" or null
    metrics   {address: [first, second]}: a list of lines, or null

A type is a name, ["list" | "set", type], ["map", type, type], ["tuple", type...] or ["udt", keyspace, name, [[field, type]]].
Shortened: tokens (the first two), supported features (those about Raft and topology), long descriptions,
and the rows of config, group0_history, raft and token_ring. Left out: blobs and the payloads of the Raft log.
"""
import argparse
import gzip
import http.client
import io
import ipaddress
import json
import pathlib
import re
import socket
import ssl
import struct
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

WHOLE = """local peers versions scylla_local topology topology_requests raft_state raft_snapshots cluster_status
           tablets config discovery""".split()
TABLES = {f"system.{name}": f"SELECT * FROM system.{name}" for name in WHOLE} | {
    "system.group0_history": "SELECT * FROM system.group0_history LIMIT 12",
    "system.raft": 'SELECT group_id, "index", term, commit_idx, snapshot_id, vote, vote_term FROM system.raft',
    "system.token_ring": "SELECT * FROM system.token_ring WHERE keyspace_name = 'system_distributed' LIMIT 6",
    "system_schema.keyspaces": "SELECT * FROM system_schema.keyspaces",
    "system_schema.scylla_keyspaces": "SELECT * FROM system_schema.scylla_keyspaces",
    "system_schema.tables": "SELECT keyspace_name, table_name, id FROM system_schema.tables",
}
ROUTES = ["GET " + path for path in """
    /failure_detector/endpoints/ /gossiper/endpoint/live/ /gossiper/endpoint/down/ /raft/leader_host
    /storage_service/operation_mode /storage_service/hostid/local /storage_service/host_id
    /storage_service/raft_topology/upgrade /storage_service/raft_topology/cmd_rpc_status
    /storage_service/nodes/joining /storage_service/nodes/leaving /storage_service/nodes/moving
    /storage_service/nodes/excluded /storage_service/active_repair/ /stream_manager/
    /task_manager/list_module_tasks/node_ops /task_manager/list_module_tasks/tablets""".split()]
ROUTES.append("POST /raft/read_barrier?timeout=3")
CONFIG = re.compile(r"raft|group0|^consistent_cluster_management$|topology|gossip|^auth(enticator|orizer)$|tablets|abort_on_internal_error|recovery_leader"
                    r"|^(listen|rpc|api|broadcast|broadcast_rpc|prometheus)_address$|(transport|storage|api|prometheus)_port"
                    r"|^join_ring$|^replace_|^ignore_dead|^seed_provider$|^cluster_name$|^ring_delay_ms$")
FEATURES = re.compile(r"RAFT|TOPOLOGY_CHANGES|GROUP0|^TABLETS$|ZERO_TOKEN")
METRICS = re.compile(r"scylla_(raft_(group0_status|state|\w+_index|log_last_term)|gossip_\w+|node_operation_mode|node_ops_\w+){")
SOURCE_FOLDER = re.compile(r"(?<= at )/\S*?/src/")  # where the server was compiled, in its error messages
GOSSIP_TOKENS, GOSSIP_FEATURES, GOSSIP_CACHE_HITS = 13, 14, 15

LEVELS = {"ONE": 1, "QUORUM": 4, "ALL": 5, "LOCAL_QUORUM": 6, "LOCAL_ONE": 10}
NAMES = {1: "ascii", 2: "bigint", 3: "blob", 4: "boolean", 7: "double", 8: "float", 9: "int", 11: "timestamp",
         12: "uuid", 13: "text", 15: "timeuuid", 16: "inet", 19: "smallint", 20: "tinyint"}
NUMBERS = {"bigint": ">q", "timestamp": ">q", "int": ">i", "smallint": ">h", "tinyint": ">b", "boolean": ">?",
           "double": ">d", "float": ">f"}


class Reader(io.BytesIO):
    """The notations of the CQL protocol, version 4."""

    def short(self):
        return struct.unpack(">H", self.read(2))[0]

    def int(self):
        return struct.unpack(">i", self.read(4))[0]

    def string(self):
        return self.read(self.short()).decode()

    def type(self):
        code = self.short()
        if code in (0x20, 0x22):
            return ["list" if code == 0x20 else "set", self.type()]
        if code == 0x21:
            return ["map", self.type(), self.type()]
        if code == 0x30:
            return ["udt", self.string(), self.string(), [[self.string(), self.type()] for _ in range(self.short())]]
        if code == 0x31:
            return ["tuple"] + [self.type() for _ in range(self.short())]
        return NAMES[code]

    def value(self, kind):
        size = self.int() if self.tell() < len(self.getvalue()) else -1  # a UDT may lack its last fields
        return None if size < 0 else decode(kind, self.read(size))


def decode(kind, data):
    if isinstance(kind, list):
        inner = Reader(data)
        if kind[0] == "map":
            return {str(inner.value(kind[1])): inner.value(kind[2]) for _ in range(inner.int())}
        if kind[0] == "tuple":
            return [inner.value(part) for part in kind[1:]]
        if kind[0] == "udt":
            return {field: inner.value(part) for field, part in kind[3]}
        return [inner.value(kind[1]) for _ in range(inner.int())]
    if kind in ("text", "ascii"):
        return data.decode()
    if kind == "blob" or not data:
        return ""
    if kind in NUMBERS:
        return struct.unpack(NUMBERS[kind], data)[0]
    return str(ipaddress.ip_address(data) if kind == "inet" else uuid.UUID(bytes=data))


class LoginRefused(Exception):
    pass


class Cql:
    """A connection. `login` is a role and its password, and `tls` an SSLContext."""

    def __init__(self, address, limit, login=None, tls=None, port=9042):
        self.link = socket.create_connection((address, port), limit)
        self.link = tls.wrap_socket(self.link) if tls else self.link
        self.file = self.link.makefile("rb")
        if self.request(1, b"\0\1\0\x0bCQL_VERSION\0\x053.0.0")[0] != 2:
            token = "\0".join(["", *(login or ())]).encode()
            if self.request(15, struct.pack(">i", len(token)) + token)[0] != 16:
                raise LoginRefused(f"{address} refuses the login: give --user and --password-file")

    def request(self, opcode, body):
        self.link.sendall(struct.pack(">BBhBi", 4, 0, 0, opcode, len(body)) + body)
        head = self.file.read(9)
        if len(head) < 9:
            raise ConnectionResetError
        _, flags, _, opcode, size = struct.unpack(">BBhBi", head)
        reply = Reader(self.file.read(size))
        for _ in range(reply.short() if flags & 8 else 0):  # warnings
            reply.string()
        return opcode, reply

    def select(self, query, level="ONE"):
        text = query.encode()
        opcode, reply = self.request(7, struct.pack(">i", len(text)) + text + struct.pack(">HB", LEVELS[level], 0))  # unpaged
        if opcode == 0:
            return {"code": reply.int(), "error": reply.string()}
        if reply.int() != 2:  # the result of a write
            return {"columns": [], "rows": []}
        flags, count = reply.int(), reply.int()
        assert flags in (0, 1), "no further page"
        columns = []
        for _ in range(count):
            if not (flags and columns):  # 2025.1 names the table before each column.
                reply.string(), reply.string()
            columns.append([reply.string(), reply.type()])
        return {"columns": columns, "rows": [[reply.value(kind) for _, kind in columns] for _ in range(reply.int())]}


def context(ca, cert=None, key=None):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.load_verify_locations(ca)
    if cert:
        tls.load_cert_chain(cert, key)
    return tls


def few_features(features):
    if isinstance(features, str):
        return ",".join(few_features(features.split(",")))
    return [name for name in features if FEATURES.search(name)]


def shorten(name, table):
    rows = table.get("rows", [])
    for place, (column, kind) in enumerate(table.get("columns", [])):
        for row in rows:
            if row[place] and column == "tokens" and kind != "int":
                row[place] = row[place][:2]
            elif row[place] and column == "supported_features":
                row[place] = few_features(row[place])
            elif row[place] and column == "description":
                row[place] = row[place][:300]
    if name == "system.config":
        rows[:] = [row for row in rows if CONFIG.search(row[0])]
    elif name == "system.raft":  # the last three entries of each group
        rows[:] = [row for n, row in enumerate(rows) if n + 3 >= len(rows) or rows[n + 3][0] != row[0]]
    elif name == "system_schema.tables":  # the id of a built-in table follows from its name
        rows[:] = [row[:2] + [None if row[0].startswith("system") else row[2]] for row in rows]
    return table


def shorten_gossip(endpoints):
    for endpoint in endpoints:
        for state in endpoint.get("application_state", []):
            if state["application_state"] in (GOSSIP_TOKENS, GOSSIP_CACHE_HITS):
                state["value"] = ";".join(state["value"].split(";")[:2])
            elif state["application_state"] == GOSSIP_FEATURES:
                state["value"] = few_features(state["value"])


def ask_cql(address, limit, login, tls):
    tables, link = {}, None
    for name, query in TABLES.items():
        try:
            link = link or Cql(address, limit, login, tls)
            tables[name] = shorten(name, link.select(query))
        except socket.timeout:
            if link is None:
                return "hangs", {}
            tables[name], link = "hangs", None
        except OSError:
            return "refused", {}
    return "open", tables


def aborts(address, limit, login, tls):
    try:
        answer = Cql(address, limit, login, tls).select("SELECT value FROM system.config WHERE name = 'abort_on_internal_error'")
    except OSError:
        return False
    return answer.get("rows") == [["true"]]


def http_request(address, port, route, limit):
    link = http.client.HTTPConnection(address, port, timeout=limit)
    try:
        link.request(*route.split())
        reply = link.getresponse()
        return reply.status, reply.read().decode()
    finally:
        link.close()


def ask_rest(address, limit):
    answers = {}
    for route in ROUTES:
        key = route.split("?")[0]
        try:
            status, text = http_request(address, 10000, route, limit)
        except socket.timeout:
            answers[key] = "hangs"
            if list(answers.values()) == ["hangs", "hangs"]:
                return "hangs", {}
            continue
        except (OSError, http.client.HTTPException):
            return "refused", {}
        text = SOURCE_FOLDER.sub("", text)
        answers[key] = {"status": status, "body": json.loads(text) if text else None}
        if status == 200 and "failure_detector" in route:
            shorten_gossip(answers[key]["body"])
    return "open", answers


def ask_metrics(address, limit):
    try:
        text = "".join(http_request(address, 9180, f"GET /metrics?__name__={family}*", limit)[1]
                       for family in ("raft", "gossip", "node_op"))
    except socket.timeout:
        return "hangs", None
    except (OSError, http.client.HTTPException):
        return "refused", None
    return "open", [line for line in text.splitlines() if METRICS.match(line)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scene")
    parser.add_argument("nodes", nargs="+", type=lambda text: str(ipaddress.ip_address(text)))
    parser.add_argument("--gap", type=float, default=10, help="seconds from the start of one sample to the next")
    parser.add_argument("--limit", type=float, default=5, help="seconds after which a question counts as hanging")
    parser.add_argument("--note", default="")
    parser.add_argument("--user")
    parser.add_argument("--password-file", type=pathlib.Path)
    parser.add_argument("--ca", help="the authority of the nodes; names in certificates are not checked")
    parser.add_argument("--cert")
    parser.add_argument("--key")
    args = parser.parse_args()
    login = args.password_file and (args.user, args.password_file.read_text().rstrip("\r\n"))
    tls = args.ca and context(args.ca, args.cert, args.key)
    if risky := [node for node in args.nodes if aborts(node, args.limit, login, tls)]:
        parser.error(f"a recording could abort {', '.join(risky)}: turn abort_on_internal_error off first")

    askers = {"cql": lambda node, limit: ask_cql(node, limit, login, tls), "rest": ask_rest, "metrics": ask_metrics}
    times, samples = [], []
    for number in range(2):
        time.sleep(max(0, times[0] / 1000 + args.gap - time.time()) if number else 0)
        times.append(int(time.time() * 1000))
        with ThreadPoolExecutor(3 * len(args.nodes)) as pool:
            jobs = {(port, node): pool.submit(ask, node, args.limit) for port, ask in askers.items() for node in args.nodes}
        samples.append({key: job.result() for key, job in jobs.items()})

    def by_node(port, pick):
        return {node: [pick(*sample[port, node]) for sample in samples] for node in args.nodes}

    # Answers to the same question lie side by side, which lets gzip find what they share.
    scene = {
        "note": args.note, "nodes": args.nodes, "times": times,
        "ports": {port: by_node(port, lambda state, _: state) for port in askers},
        "tables": {name: by_node("cql", lambda _, got: got.get(name)) for name in TABLES},
        "rest": {key: by_node("rest", lambda _, got: got.get(key)) for key in (route.split("?")[0] for route in ROUTES)},
        "metrics": by_node("metrics", lambda _, got: got),
    }
    with open(args.scene, "wb") as file:
        file.write(gzip.compress(json.dumps(scene, separators=(",", ":")).encode(), mtime=0))


if __name__ == "__main__":
    main()
