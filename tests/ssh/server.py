#!/usr/bin/python3 -B
"""Stands in for the program scylla on a test machine, by replaying recorded answers.

    server.py ADDRESS SCENE     one node of a scene, with its REST API on 127.0.0.1
    server.py ADDRESS COUNT     so many generated nodes, from this address on
    server.py nodetool ...      prints /etc/scylla/nodetool

Every write is accepted. Only the deletion of the group id has an effect, until the next start.
Each start has a new generation. The file /etc/scylla/release can name another release.
"""
import functools
import os
import socket
import struct
import sys
import threading
import time
from pathlib import Path

SCENES = Path(__file__).resolve().parent.parent / "scenes"
sys.path.insert(0, str(SCENES))
import replay  # noqa: E402
import scale  # noqa: E402

VOID = replay.RESULT, struct.pack(">i", 1)
RELEASE = Path("/etc/scylla/release")
select = replay.select


def execute(served, node, query):
    if query.startswith("SELECT"):
        return select(served, node, query)
    if query.startswith("DESCRIBE"):
        return select(served, node, "SELECT key, rack, data_center, cluster_name FROM system.local")
    if "rehearsal" not in query:
        print(f"write: {query}", flush=True)
    if "raft_group0_id" in query:
        table = served.scene["tables"]["system.scylla_local"][node][1]
        table["rows"] = [row for row in table["rows"] if row[0] != "raft_group0_id"]
    return VOID


def change(served, address, name, column, value):
    table = served.scene["tables"][name][address][1]
    table["rows"][0][[name for name, _ in table["columns"]].index(column)] = value


def serve_one(address, net, name):
    served = replay.Replay(replay.load(SCENES / f"2026.1.11/{name}.json.gz", net, True), 1)
    settings = served.scene["tables"]["system.config"][address][1]
    row = next(row for row in settings["rows"] if row[0] == "abort_on_internal_error")
    row[[name for name, _ in settings["columns"]].index("value")] = "true"
    served.scene["rest"]["GET /v2/config/rpc_address"] = {address: [{"status": 200, "body": address}] * 2}
    if b"broken" in Path("/etc/scylla/scylla.yaml").read_bytes():
        sys.exit("Scylla version 0\nStartup failed: a broken value")
    change(served, address, "system.local", "gossip_generation", int(time.monotonic() * 10))
    if RELEASE.exists():
        change(served, address, "system.versions", "version", RELEASE.read_text().strip())
    for method in "POST", "DELETE":
        served.scene["rest"][f"{method} /storage_service/snapshots"] = {address: [{"status": 200, "body": None}] * 2}
    replay.select = execute
    for kind, host in [("cql", address), ("rest", "127.0.0.1")]:
        port, serve = replay.SERVERS[kind]
        replay.background(served.accept, socket.create_server((host, port)), kind, address, serve)


def main(address, what, *_):
    if address == "nodetool":
        print(Path("/etc/scylla/nodetool").read_text())
        return
    net = address.rpartition(".")[0]
    replay.report = lambda node, request: ("upgrade" in request or "snapshots" in request) and "POST" in request and print(request, flush=True)
    if what.isdigit():
        replay.select = functools.cache(select)
        replay.Replay(scale.generated(net, int(what), 100, is_healthy=True), 1).show(1)
    else:
        serve_one(address, net, what)
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    threading.Event().wait()


main(*sys.argv[1:])
