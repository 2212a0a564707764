"""Opens the CQL, REST and metrics ports of each simulated node while it runs."""
import json
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import answers
from database import TIMEOUT_KEY, Database, Node
from listener import Listener
from scenes import replay

CQL_PORT, REST_PORT, METRICS_PORT = 9042, 10000, 9180
REPLACEMENT_SECONDS = 5
replay.select = lambda servers, node, query: servers.query(node, query)


class Clients:
    """Counts the seconds in which clients have run."""

    def __init__(self) -> None:
        self.earlier, self.since = 9.0, time.monotonic()

    def seconds(self) -> float:
        return self.earlier + (time.monotonic() - self.since if self.since else 0)

    def switch(self, is_on: bool) -> None:
        self.earlier, self.since = self.seconds(), time.monotonic() if is_on else 0


def serve_metrics(node: Node, clients: Clients, link: socket.socket) -> None:
    """Each node has 2,000 requests a second. Half of them fail with a timeout of 0."""
    with link.makefile("rb") as file:
        for _ in replay.requests(file):
            writes = int(clients.seconds() * 1000)
            values = {'node_ops_finished_percentage{ops="replace",shard="0"}': 0.5 if node.state == "replacing" else 1, "transport_requests_served": 2 * writes,
                      'transport_cql_errors_total{type="write_timeout"}': writes * (node.settings.get(TIMEOUT_KEY) == "0")}
            link.sendall(replay.response(200, "".join(f"scylla_{name} {it}\n" for name, it in values.items())))


class SimulatedServers:
    def __init__(self, database: Database) -> None:
        self.box, self.database, self.lock = database.box, database, threading.RLock()
        self.listeners: dict[tuple[str, int], Listener] = {}
        self.cached: dict[tuple[str, str], Any] = {}
        self.writes: list[str] = []
        self.snapshots: set[tuple[str, str]] = set()
        self.clients = Clients()
        # Runs before the writer gets its answer, and so before that writer's next action.
        self.after_write: Callable[[str], None] = lambda _: None
        # A replacement has half of its vnodes for as long as this is cleared.
        self.may_replace = threading.Event()
        self.may_replace.set()

    @contextmanager
    def changing(self) -> Iterator[Database]:
        with self.lock:
            yield self.database
            self.cached.clear()
            wanted = {(it.address, REST_PORT): partial(self.serve_rest, it) for it in self.database.nodes if it.runs}
            wanted |= {(it.address, CQL_PORT): partial(self.serve_cql, it) for it in self.database.nodes if it.serves}
            wanted |= {(it.address, METRICS_PORT): partial(serve_metrics, it, self.clients) for it in self.database.nodes if it.runs}
            for address in self.listeners.keys() - wanted.keys():
                self.listeners.pop(address).close()
            for address in wanted.keys() - self.listeners.keys():
                self.listeners[address] = Listener(self.box, address, wanted[address])

    def start(self, address: str, disk: str, settings: str, release: str) -> None:
        with self.changing() as database:
            node = database.start(address, disk, settings, release)
        if node and node.state == "replacing":
            self.box.background(self.finish_replacement, node)

    def finish_replacement(self, node: Node) -> None:
        if self.may_replace.wait() and not self.box.ended.wait(REPLACEMENT_SECONDS):
            with self.changing() as database:
                database.finish_join(node)

    def stop(self, address: str) -> None:
        with self.changing() as database:
            database.stop(address)

    def is_ready(self, address: str) -> bool:
        return (address, CQL_PORT) in self.listeners

    def wrote(self, node: Node, request: str) -> None:
        self.box.say(f"{node.address} gets {request}")
        self.writes.append(request)
        self.after_write(request)

    def query(self, node: Node, query: str) -> Any:
        if query.startswith("SELECT"):
            with self.lock:
                if (node.host, query) not in self.cached:
                    self.cached[node.host, query] = answers.select(self.database, node, query)
                return self.cached[node.host, query]
        if "rehearsal" not in query:
            with self.changing() as database:
                database.execute(node, query)
            self.wrote(node, query)
        return replay.RESULT, struct.pack(">i", 1)

    def request(self, node: Node, method: str, target: str) -> tuple[int, Any]:
        url = urlsplit(target)
        with self.lock:
            if method == "GET":
                return answers.get(self.database, node, url.path)
            if url.path == "/raft/read_barrier":
                return (200, None) if self.database.leader(node) else (500, {"message": "raft operation [read_barrier] timed out", "code": 500})
        with self.changing() as database:
            database.post(url.path, given := dict(parse_qsl(url.query)))
            if url.path == "/storage_service/snapshots":
                change = self.snapshots.discard if method == "DELETE" else self.snapshots.add
                change((node.host, given["tag"]))
        self.wrote(node, target)
        return 200, 1

    def serve_cql(self, node: Node, link: socket.socket) -> None:
        with link.makefile("rb") as file:
            for reply in replay.serve_cql(self, node, file):
                link.sendall(reply)

    def serve_rest(self, node: Node, link: socket.socket) -> None:
        with link.makefile("rb") as file:
            while words := file.readline().decode().split():
                while file.readline().strip():
                    pass
                status, body = self.request(node, words[0], words[1])
                link.sendall(replay.response(status, json.dumps(body)))
