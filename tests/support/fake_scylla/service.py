"""Stands in for the programs scylla and nodetool on a test server, as the service of systemd.

    service ADDRESS RECORDING   one node, which sees its peers as they were recorded
    service ADDRESS COUNT       so many nodes of a scaled recording
    service --version
    service nodetool ...        prints /etc/scylla/nodetool

A node starts with /etc/scylla/scylla.yaml, and with the release in /etc/scylla/release. It logs each write and each sender of a password.
Before it listens, it runs /etc/scylla/hook.py, in which a test adds a fault or clients. That file has `server` and the names of this module.
"""
import json
import os
import signal
import socket
import sys
import threading
import time
from pathlib import Path

from support.fake_scylla import scaled
from support.fake_scylla.clients import Clients
from support.fake_scylla.node import CLUSTER_NAME, RELEASE, Node, settings_in
from support.fake_scylla.node_server import NodeServer, Write
from support.fake_scylla.query import Row, rows_of
from support.fake_scylla.recording import RecordedNode, Recording, load, path_of
from support.fake_scylla.rest import failure, ok

FOLDER = Path("/etc/scylla")
DISK = Path("/var/tmp/scylla-disk.json")
FEATURES_OF_6 = "SUPPORTS_CONSISTENT_TOPOLOGY_CHANGES,SUPPORTS_RAFT_CLUSTER_MANAGEMENT"


class Service(NodeServer):
    def __init__(self, recorded: RecordedNode) -> None:
        self.recorded_node = recorded
        self.node = Node(recorded.address, recorded_group(recorded))
        # The recording has the name of the cluster, whatever a test writes into the file.
        self.node.options = {"cluster_name": CLUSTER_NAME}
        if DISK.exists():
            stored_group, snapshots = json.loads(DISK.read_text())
            self.node.stored_group = stored_group
            self.node.snapshots = set(snapshots)

        super().__init__([self.node])
        self.clients = Clients()
        self.clients.switch(False)
        self.after_write = self.store
        self.on_request = log_password

    def recorded(self, node: Node) -> RecordedNode:
        return self.recorded_node

    def rows(self, node: Node, table: str, recorded: list[Row]) -> list[Row]:
        rows = super().rows(node, table, recorded)
        if table != "system.scylla_local" or not node.release.startswith("6."):
            return rows

        # The recording is of a later release, and no cluster of 6.x has enabled its features.
        return [row | {"value": FEATURES_OF_6} if row["key"] == "enabled_features" else row for row in rows]

    def api_address(self, node: Node) -> str:
        return node.settings.get("api_address", "127.0.0.1")

    def start(self) -> None:
        settings = {"abort_on_internal_error": "true"} | settings_in((FOLDER / "scylla.yaml").read_text("latin-1"))
        if error := self.node.refusal(settings):
            sys.exit(f"Startup failed: {error}")

        # The recorded peers know no other group. They do know a later generation, so each start seems known to them.
        self.node.stored_group = self.node.group
        self.node.start(settings, installed_release(), int(time.monotonic() * 10))

        if (hook := FOLDER / "hook.py").exists():
            exec(hook.read_text(), globals() | {"server": self, "settings": settings})
        self.update_ports()

    def store(self, write: Write) -> None:
        print(f"write: {write.text}", flush=True)
        draft = DISK.with_suffix(f".{threading.get_ident()}")
        draft.write_text(json.dumps([self.node.stored_group, sorted(self.node.snapshots)]))
        draft.replace(DISK)

    # The following methods are for hooks.

    def add_clients(self, invalid_percent: int) -> None:
        self.clients = Clients(invalid_percent)

    def answer_with(self, route: str, body: object) -> None:
        self.overrides[route] = ok(body)

    def fail_with(self, route: str, message: str) -> None:
        self.overrides[route] = failure(500, message)

    def drain(self) -> None:
        print("drained", flush=True)
        with self.changing():
            self.node.mode = "DRAINED"

    def crash_at(self, words: str) -> None:
        """Crashes at a request with these words, once the file `armed` exists, and a run has inspected the server."""
        def on_request(address: str, request: str) -> None:
            if words in request and (FOLDER / "armed").exists() and Path("/run/group0-roll.lock").exists():
                crash()

        self.on_request = on_request


def crash() -> None:
    print("Segmentation fault on shard 0.", flush=True)
    signal.raise_signal(signal.SIGSEGV)


def log_password(address: str, request: str) -> None:
    if request.startswith("password"):
        print(request, flush=True)


def recorded_group(recorded: RecordedNode) -> str:
    table = recorded.table("system.scylla_local")
    assert table, "the recorded node was down"
    return next(str(row["value"]) for row in rows_of(table) if row["key"] == "raft_group0_id")


def installed_release() -> str:
    file = FOLDER / "release"
    return file.read_text().strip() if file.exists() else RELEASE


def serve(address: str, what: str) -> None:
    net = address.rpartition(".")[0]
    if what.isdigit():
        scaled.ScaledReplay(scaled.healthy(net, int(what), 100))
    else:
        print("Scylla version 0\n" * 3, flush=True)
        Service(RecordedNode(Recording(load(path_of(what), net)), address)).start()

    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    threading.Event().wait()


def main() -> None:
    match sys.argv[1:]:
        case ["--version"]:
            print(installed_release())
        case ["nodetool", *_]:
            print((FOLDER / "nodetool").read_text())
        case [address, what, *_]:
            serve(address, what)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
