#!/usr/bin/env python3
"""Serves a scene of record.py on loopback, as if its cluster were running.

    replay.py SCENE.json.gz NET [--switch SECONDS] [--sample 1|2] [--by-connection] [--as-recorded]

The node recorded at x.y.z.N listens on NET.N (NET is 127.a.b): CQL on 9042, REST on 10000, metrics on 9180.
A node that was down does not listen; one that hung accepts connections and stays silent. Prints "ready" when it
listens, and then each request that it gets.

The first sample is served until --switch seconds after the first connection, then the second one for ever.
Times (timestamps, time UUIDs apart from group ids, gossip generations) are moved so that the first sample is now,
and heartbeats that rose between the samples go on rising. Nothing else changes after the switch:
an operation that was under way in the second sample stays there.

CQL: version 4, no paging, no prepared statements. A scene with "login" asks for a password, accepts any, and prints its sender.
SELECT [DISTINCT] columns FROM keyspace.table [WHERE column = value AND column IN (...)] [LIMIT n] [ALLOW FILTERING].
Any column can be filtered by, which the real server would refuse. Everything else is refused and reported on stderr.
"""
import argparse
import datetime
import gzip
import ipaddress
import json
import re
import socket
import struct
import sys
import threading
import time
import uuid

CODES = {"ascii": 1, "bigint": 2, "blob": 3, "boolean": 4, "double": 7, "float": 8, "int": 9, "timestamp": 11,
         "uuid": 12, "text": 13, "timeuuid": 15, "inet": 16, "smallint": 19, "tinyint": 20,
         "list": 0x20, "map": 0x21, "set": 0x22, "udt": 0x30, "tuple": 0x31}
NUMBERS = {"bigint": ">q", "timestamp": ">q", "int": ">i", "smallint": ">h", "tinyint": ">b", "boolean": ">?",
           "double": ">d", "float": ">f"}
ERROR, STARTUP, READY, OPTIONS, SUPPORTED, QUERY, RESULT, REGISTER = 0, 1, 2, 5, 6, 7, 8, 11
AUTHENTICATE, AUTH_RESPONSE, AUTH_SUCCESS = 3, 15, 16
PROTOCOL_ERROR, SYNTAX_ERROR, UNAUTHORIZED, INVALID = 0x000A, 0x2000, 0x2100, 0x2200
# What follows the message of a read time-out and of a read failure: at ONE, 0 of 1 answers, (1 failure,) no data.
ERROR_DETAILS = {0x1200: struct.pack(">Hii?", 1, 0, 1, False), 0x1300: struct.pack(">Hiii?", 1, 0, 1, 1, False)}
SELECT = re.compile(r"""\s*select\s+(?P<distinct>distinct\s+)?(?P<columns>.+?)\s+from\s+(?P<table>[\w."]+)
                        (?:\s+where\s+(?P<where>.+?))?(?:\s+limit\s+(?P<limit>\d+))?
                        (?:\s+allow\s+filtering)?(?:\s+bypass\s+cache)?(?:\s+using\s+timeout\s+\w+)?\s*;?\s*""",
                    re.I | re.S | re.X)
CONDITION = re.compile(r"""\s*([\w"]+)\s*(?:=\s*('[^']*'|[\w.-]+)|in\s*\(([^)]*)\))\s*""", re.I)
TIME_UUID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-1[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}")
ISO_TIME = re.compile(r"20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ")
GOSSIP = "GET /failure_detector/endpoints/"


# The scene

def samples_of(answers):
    """All real answers to one question."""
    return [answer for pair in answers.values() for answer in pair if isinstance(answer, dict)]


def move_in_time(scene, seconds):
    def later_uuid(found):
        if found[0] in groups:
            return found[0]
        old = uuid.UUID(found[0])
        ticks = old.time + seconds * 10**7
        return str(uuid.UUID(fields=(ticks & 0xFFFFFFFF, ticks >> 32 & 0xFFFF, ticks >> 48 | 0x1000, *old.fields[3:])))

    def later_iso(found):
        form = "%Y-%m-%dT%H:%M:%SZ"
        return (datetime.datetime.strptime(found[0], form) + datetime.timedelta(seconds=seconds)).strftime(form)

    def later(kind, value):
        if not value or isinstance(kind, str):
            return value + seconds * 1000 if value and kind == "timestamp" else value
        if kind[0] == "udt":
            return {field: later(part, value[field]) for field, part in kind[3]}
        if kind[0] == "tuple":
            return list(map(later, kind[1:], value))
        return value if kind[0] == "map" else [later(kind[1], item) for item in value]

    groups = {row[1] for table in samples_of(scene["tables"]["system.scylla_local"])
              for row in table.get("rows", []) if row[0] == "raft_group0_id"}
    scene = json.loads(ISO_TIME.sub(later_iso, TIME_UUID.sub(later_uuid, json.dumps(scene))))
    for table in (table for answers in scene["tables"].values() for table in samples_of(answers)):
        for place, (name, kind) in enumerate(table.get("columns", [])):
            for row in table["rows"]:
                row[place] = row[place] + seconds if name == "gossip_generation" and row[place] else later(kind, row[place])
    for answer in samples_of(scene["rest"][GOSSIP]):
        for endpoint in answer["body"] if answer["status"] == 200 else []:
            endpoint["generation"] += seconds if endpoint["generation"] > 0 else 0
            endpoint["update_time"] += seconds * 10**9
    return scene


def load(path, net, as_recorded):
    with gzip.open(path, "rt") as file:
        text = file.read()
    recorded_net = json.loads(text)["nodes"][0].rpartition(".")[0]
    scene = json.loads(re.sub(rf"(?<![\d.]){re.escape(recorded_net)}(?=\.\d)", net, text))
    return scene if as_recorded else move_in_time(scene, int(time.time() - scene["times"][0] / 1000))


class Replay:
    def __init__(self, scene, sample):
        self.scene, self.shown, self.since = scene, sample, time.time()
        self.by_connection, self.connected, self.own = False, set(), threading.local()
        self.visited = threading.Event()
        self.listeners = {}

    @property
    def sample(self):
        return getattr(self.own, "sample", self.shown)

    def show(self, sample):
        """Switches to a sample, and opens and closes the ports to match."""
        self.shown, self.since = sample, time.time()
        for name, (port, serve) in SERVERS.items():
            for node, states in self.scene["ports"][name].items():
                if states[sample] == "refused" and (name, node) in self.listeners:
                    listener = self.listeners.pop((name, node))
                    listener.shutdown(socket.SHUT_RDWR)
                    listener.close()
                elif states[sample] != "refused" and (name, node) not in self.listeners:
                    listener = self.listeners[name, node] = socket.create_server((node, port))
                    background(self.accept, listener, name, node, serve)

    def accept(self, listener, name, node, serve):
        while True:
            try:
                link = listener.accept()[0]
            except OSError:
                return
            self.visited.set()
            background(self.talk, link, name, node, serve, (name, node) in self.connected)
            self.connected.add((name, node))

    def talk(self, link, name, node, serve, is_again):
        if self.by_connection:
            self.own.sample = int(is_again)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with link, link.makefile("rb") as file:
            try:
                self.own.peer = link.getpeername()[0]
                for reply in serve(self, node, file):
                    state = self.scene["ports"][name][node][self.sample]
                    if state == "refused":
                        return
                    if state == "open" and reply is not None:
                        link.sendall(reply)
            except OSError:
                pass

    def gossip(self, node, endpoints):
        """Lets the heartbeats go on that rose between the samples."""
        first, second = ({(one["addrs"], one["generation"]): one["version"] for one in answer["body"]}
                         if isinstance(answer, dict) and answer["status"] == 200 else {}
                         for answer in self.scene["rest"][GOSSIP][node])
        passed = time.time() - self.since
        if self.sample == 0:  # never overtake the second sample
            passed = min(passed, (self.scene["times"][1] - self.scene["times"][0]) / 2000)
        for one in endpoints:
            key = one["addrs"], one["generation"]
            if second[key] > first[key] if key in first and key in second else one["is_alive"]:
                one = one | {"version": one["version"] + int(passed), "update_time": time.time_ns()}
            yield one


def report(node, request):
    sys.stdout.write(f"{node} {request}\n")
    sys.stdout.flush()


def background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


# CQL

def string(text):
    return struct.pack(">H", len(text.encode())) + text.encode()


def cell(kind, value):
    if value is None:
        return struct.pack(">i", -1)
    data = encode(kind, value)
    return struct.pack(">i", len(data)) + data


def encode(kind, value):
    if isinstance(kind, list):
        if kind[0] == "tuple":
            return b"".join(map(cell, kind[1:], value))
        if kind[0] == "udt":
            return b"".join(cell(part, value[field]) for field, part in kind[3])
        if kind[0] == "map":
            return struct.pack(">i", len(value)) + b"".join(cell(kind[1], k) + cell(kind[2], v) for k, v in value.items())
        return struct.pack(">i", len(value)) + b"".join(cell(kind[1], item) for item in value)
    if kind in ("text", "ascii") or value == "":
        return value.encode()
    if kind in NUMBERS:
        return struct.pack(NUMBERS[kind], value)
    return ipaddress.ip_address(value).packed if kind == "inet" else uuid.UUID(value).bytes


def type_on_wire(kind):
    if isinstance(kind, str):
        return struct.pack(">H", CODES[kind])
    head = struct.pack(">H", CODES[kind[0]])
    if kind[0] == "udt":
        fields = b"".join(string(field) + type_on_wire(part) for field, part in kind[3])
        return head + string(kind[1]) + string(kind[2]) + struct.pack(">H", len(kind[3])) + fields
    if kind[0] == "tuple":
        head += struct.pack(">H", len(kind) - 1)
    return head + b"".join(map(type_on_wire, kind[1:]))


def error(code, text):
    return ERROR, struct.pack(">i", code) + string(text) + ERROR_DETAILS.get(code, b"")


def refuse(code, text, query):
    print(f"refused: {query}: {text}", file=sys.stderr, flush=True)
    return error(code, text)


def identifier(text):
    return text.strip().replace('"', "") if '"' in text else text.strip().lower()


def literal(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


def select(replay, node, query):
    """Returns the opcode and the body of the answer, or None if the recorded node gave none."""
    report(node, query)
    if replay.scene.get("superuser") and "'group0_operator_rehearsal' IF value = 'never'" in query:
        return 0x08, (1).to_bytes(4, "big")  # RESULT, Void
    if not query.lstrip().lower().startswith("select"):
        return refuse(UNAUTHORIZED, "a replay is read-only", query)
    parts = SELECT.fullmatch(query)
    terms = re.split(r"(?i)\s+and\s+", parts["where"]) if parts and parts["where"] else []
    conditions = [CONDITION.fullmatch(term) for term in terms]
    if not parts or not all(conditions):
        return refuse(SYNTAX_ERROR, "the replay does not understand this SELECT", query)
    name = identifier(parts["table"])
    if name not in replay.scene["tables"]:
        return refuse(INVALID, "unconfigured table " + name.rpartition(".")[2], query)
    table = replay.scene["tables"][name][node][replay.sample]
    if not isinstance(table, dict):
        return None
    if "error" in table:
        return error(table["code"], table["error"])

    types = dict(table["columns"])
    wanted = list(types) if parts["columns"] == "*" else [identifier(one) for one in parts["columns"].split(",")]
    for column in wanted + [identifier(condition[1]) for condition in conditions]:
        if column not in types:
            return refuse(INVALID, "Unrecognized name " + column, query)
    rows = [dict(zip(types, row)) for row in table["rows"]]
    for condition in conditions:
        values = [one.strip("'") for one in re.findall(r"'[^']*'|[\w.-]+", condition[2] or condition[3])]
        rows = [row for row in rows if literal(row[identifier(condition[1])]) in values]
    rows = [b"".join(cell(types[column], row[column]) for column in wanted) for row in rows]
    rows = list(dict.fromkeys(rows)) if parts["distinct"] else rows
    rows = rows[:int(parts["limit"])] if parts["limit"] else rows
    head = struct.pack(">iii", 2, 1, len(wanted)) + b"".join(map(string, name.split(".")))
    columns = b"".join(string(column) + type_on_wire(types[column]) for column in wanted)
    return RESULT, head + columns + struct.pack(">i", len(rows)) + b"".join(rows)


def serve_cql(replay, node, file):
    while len(head := file.read(9)) == 9:
        version, _, stream, opcode, size = struct.unpack(">BBhBi", head)
        body = file.read(size)
        if version != 4:
            answer = error(PROTOCOL_ERROR, "Invalid or unsupported protocol version")
        elif opcode == STARTUP and getattr(replay, "scene", {}).get("login"):
            answer = AUTHENTICATE, string("org.apache.cassandra.auth.PasswordAuthenticator")
        elif opcode == AUTH_RESPONSE:
            report(node, f"password from {replay.own.peer}")
            answer = AUTH_SUCCESS, struct.pack(">i", -1)
        elif opcode in (STARTUP, REGISTER):
            answer = READY, b""
        elif opcode == OPTIONS:
            answer = SUPPORTED, b"\0\2" + string("CQL_VERSION") + b"\0\1" + string("3.3.1") + string("COMPRESSION") + b"\0\0"
        elif opcode == QUERY:
            answer = select(replay, node, body[4:4 + struct.unpack(">i", body[:4])[0]].decode())
        else:
            answer = refuse(PROTOCOL_ERROR, "the replay answers plain queries only", f"opcode {opcode}")
        yield answer and struct.pack(">BBhBi", 0x84, 0, stream, answer[0], len(answer[1])) + answer[1]


# HTTP

def requests(file):
    """Yields "METHOD path" of each request, without the query string."""
    while len(words := file.readline().decode().split()) == 3:
        headers = dict(line.decode().lower().partition(":")[::2] for line in iter(lambda: file.readline().strip(), b""))
        file.read(int(headers.get("content-length", 0)))
        yield f"{words[0]} {words[1].partition('?')[0]}"


def response(status, text, kind="application/json"):
    return f"HTTP/1.1 {status} -\r\nContent-Type: {kind}\r\nContent-Length: {len(text.encode())}\r\n\r\n{text}".encode()


def serve_rest(replay, node, file):
    routes = {route.rstrip("/"): answers for route, answers in replay.scene["rest"].items()}
    for route in requests(file):
        report(node, route)
        if route.rstrip("/") not in routes:
            status, text = (404, "Not found") if route.startswith("GET") else (403, "a replay is read-only")
            print(f"refused: {route}: {text}", file=sys.stderr, flush=True)
            yield response(status, json.dumps({"message": text, "code": status}))
            continue
        answer = routes[route.rstrip("/")][node][replay.sample]
        if not isinstance(answer, dict):
            yield None
            continue
        status, body = answer["status"], answer["body"]
        if status == 200 and route.rstrip("/") == GOSSIP.rstrip("/"):
            body = list(replay.gossip(node, body))
        yield response(status, "" if body is None else json.dumps(body))


def serve_metrics(replay, node, file):
    for _ in requests(file):
        yield response(200, "".join(line + "\n" for line in replay.scene["metrics"][node][replay.sample] or []), "text/plain")


SERVERS = {"cql": (9042, serve_cql), "rest": (10000, serve_rest), "metrics": (9180, serve_metrics)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scene")
    parser.add_argument("net")
    parser.add_argument("--switch", type=float, default=3, help="seconds from the first connection to the second sample")
    parser.add_argument("--sample", type=int, choices=(1, 2), help="serve this sample only")
    parser.add_argument("--by-connection", action="store_true", help="only the first connection to a port gets the first sample")
    parser.add_argument("--as-recorded", action="store_true", help="do not move the times")
    args = parser.parse_args()
    if not re.fullmatch(r"127\.\d+\.\d+", args.net):
        parser.error("NET must be 127.a.b")

    replay = Replay(load(args.scene, args.net, args.as_recorded), 0)
    replay.by_connection = args.by_connection
    replay.show(1 if args.sample == 2 else 0)
    print("ready", flush=True)
    if args.sample is None and not args.by_connection:
        replay.visited.wait()
        time.sleep(args.switch)
        replay.show(1)
    threading.Event().wait()


if __name__ == "__main__":
    main()
