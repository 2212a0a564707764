#!/usr/bin/python3 -B
"""Stands in for the program scylla on a test machine, by replaying recorded answers.

    server.py ADDRESS SCENE     one node of a scene, with its REST API on 127.0.0.1
    server.py ADDRESS COUNT     so many generated nodes, from this address on
    server.py nodetool ...      prints /etc/scylla/nodetool

Every write is accepted. Only the deletion of the group id has an effect: the next start needs recovery_leader.
Each start has a new generation, and takes plain keys from scylla.yaml. /etc/scylla/release can name another release.
Each start runs /etc/scylla/hook.py, by which a test adds a fault or clients.
Of the generated nodes, each restarts on `POST /restart`, and answers `GET /load` with the counts of all.
"""
import functools
import os
import re
import signal
import socket
import struct
import sys
import threading
import time
from collections import Counter
from pathlib import Path

SCENES = Path(__file__).resolve().parent.parent / "scenes"
sys.path.insert(0, str(SCENES))
import replay  # noqa: E402
import scale  # noqa: E402

VOID = replay.RESULT, struct.pack(">i", 1)
RELEASE = Path("/etc/scylla/release")
HOOK = Path("/etc/scylla/hook.py")
FORGOTTEN = Path("/var/tmp/forgotten")
LISTENERS = {}
select = replay.select


def execute(served, node, query):
    if query.startswith("SELECT"):
        return select(served, node, query)
    if query.startswith("DESCRIBE"):
        return select(served, node, "SELECT key, rack, data_center, cluster_name FROM system.local")
    if "rehearsal" not in query:
        print(f"write: {query}", flush=True)
    if "raft_group0_id" in query:
        FORGOTTEN.touch()
        table = served.scene["tables"]["system.scylla_local"][node][1]
        table["rows"] = [row for row in table["rows"] if row[0] != "raft_group0_id"]
    return VOID


def change(served, address, name, column, value):
    table = served.scene["tables"][name][address][1]
    table["rows"][0][[name for name, _ in table["columns"]].index(column)] = value


def crash():
    print("Segmentation fault on shard 0.", flush=True)
    signal.raise_signal(signal.SIGSEGV)


def crash_at(words):
    """Crashes at a request with these words, once the file `armed` exists, and a run has inspected the machine."""
    signs = Path("/etc/scylla/armed"), Path("/run/group0-roll.lock")
    replay.report = lambda _, request: words in request and all(it.exists() for it in signs) and crash()


def drain(served, address, *_):
    print("drained", flush=True)
    served.scene["rest"]["GET /storage_service/operation_mode"][address][1]["body"] = "DRAINED"
    served.scene["ports"]["cql"][address] = ["refused"] * 2
    LISTENERS["cql"].shutdown(socket.SHUT_RDWR)


def ask_for_passwords(served):
    """Logs the sender of each."""
    served.scene["login"] = True
    replay.report = lambda _, request: request.startswith("password") and print(request, flush=True)


def serve_clients(served, address, percent):
    """Reports 500 requests a second, of which so many fail."""
    def serve(_, __, file):
        for _ in replay.requests(file):
            count = int(time.monotonic() * 5)
            yield replay.response(200, f'scylla_transport_requests_served{{shard="0"}} {count * 100}\n'
                                       f'scylla_transport_cql_errors_total{{shard="0",type="invalid"}} {count * percent}\n', "text/plain")

    replay.background(served.accept, socket.create_server((address, 9180)), "rest", address, serve)


def serve_one(address, net, name):
    print("Scylla version 0\n" * 3, flush=True)
    served = replay.Replay(replay.load(SCENES / f"2026.1.11/{name}.json.gz", net, True), 1)
    given = dict(re.findall(r"^(\w+): (\S+)", Path("/etc/scylla/scylla.yaml").read_text("latin-1"), re.M))
    rows = served.scene["tables"]["system.config"][address][1]["rows"]
    rows += [["num_tokens", "default", "integer", "1"], ["compaction_static_shares", "default", "float", "0"],
             ["ldap_bind_passwd", "default", "string", '""'], ["client_encryption_options", "config", "string map", "{}"]]
    for row in rows:
        if value := ({"abort_on_internal_error": "true"} | given).get(row[0]):
            row[1], row[3] = "config", value
        # The recording has the name of the cluster, whatever a test writes into the file.
        if row[0] == "cluster_name":
            row[1], row[3] = "cli", '"test"'
    if FORGOTTEN.exists() and "recovery_leader" not in given:
        sys.exit("Startup failed: persistent group 0 ID is not present")
    served.scene["rest"]["GET /v2/config/rpc_address"] = {address: [{"status": 200, "body": address}] * 2}
    if b"broken" in Path("/etc/scylla/scylla.yaml").read_bytes():
        sys.exit("Startup failed: a broken value")
    change(served, address, "system.local", "gossip_generation", int(time.monotonic() * 10))
    if RELEASE.exists():
        change(served, address, "system.versions", "version", RELEASE.read_text().strip())
    for method in "POST", "DELETE":
        served.scene["rest"][f"{method} /storage_service/snapshots"] = {address: [{"status": 200, "body": None}] * 2}
    replay.select = execute
    if HOOK.exists():
        exec(HOOK.read_text())
    for kind, host in [("cql", address), ("rest", given.get("api_address", "127.0.0.1"))]:
        port, serve = replay.SERVERS[kind]
        LISTENERS[kind] = socket.create_server((host, port))
        replay.background(served.accept, LISTENERS[kind], kind, address, serve)


def serve_many(net, count):
    served, cached = replay.Replay(scale.generated(net, count, 100, is_healthy=True), 1), functools.cache(select)
    load = {"requests": Counter(), "logins": Counter()}
    for route, body in ("POST /restart", None), ("GET /load", load):
        served.scene["rest"][route] = {it: [{"status": 200, "body": body}] * 2 for it in served.scene["nodes"]}

    def answer(it, node, query):
        load["requests"][node] += 1
        return select(it, node, query) if "gossip_generation" in query else cached(it, node if "system.local" in query else f"{net}.1", query)

    def report(node, request):
        load["requests"][node] += not request.startswith("SELECT")
        if "/restart" in request:
            change(served, node, "system.local", "gossip_generation", int(time.monotonic() * 10))

    def log_in(it, node, file):
        load["logins"][node] += bool(file.peek(1))
        yield from replay.serve_cql(it, node, file)

    replay.select, replay.report, replay.SERVERS["cql"] = answer, report, (9042, log_in)
    served.show(1)


def main(address, what="", *_):
    if address == "--version":
        print(RELEASE.read_text() if RELEASE.exists() else "2026.1.11")
        return
    if address == "nodetool":
        print(Path("/etc/scylla/nodetool").read_text())
        return
    net = address.rpartition(".")[0]
    replay.report = lambda node, request: ("upgrade" in request or "snapshots" in request) and "POST" in request and print(request, flush=True)
    if what.isdigit():
        serve_many(net, int(what))
    else:
        serve_one(address, net, what)
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    threading.Event().wait()


main(*sys.argv[1:])
