"""Serves all nodes of a cluster from one process, so that each sees the changes of the others."""
import functools
import re
import threading
import traceback
from collections.abc import Callable
from typing import Any

from support.fake_scylla import cluster_api, cluster_tables, rest
from support.fake_scylla.cluster import Cluster
from support.fake_scylla.node import RELEASE, Node
from support.fake_scylla.node_server import NodeServer
from support.fake_scylla.query import Row
from support.fake_scylla.recording import RecordedNode, Recording, load, path_of
from support.fake_scylla.server import Port
from support.listener import in_thread

# The table of version upgrades does not have this feature release.
NEWER_RELEASE = "2027.1.0"
REPLACEMENT_SECONDS = 5


@functools.cache
def first_node(recording: str) -> RecordedNode:
    return RecordedNode(Recording(load(path_of(recording), "127.0.0")), "127.0.0.1")


class ClusterServer(NodeServer):
    def __init__(self, cluster: Cluster, recording: str | None = None) -> None:
        """Without a recording, each node has one that fits its release."""
        super().__init__(cluster.nodes, self.in_background)
        self.cluster = cluster
        self.recording = recording
        self.ended = threading.Event()
        # A replacement has half of its vnodes for as long as this is cleared.
        self.may_replace = threading.Event()
        self.may_replace.set()

    def close(self) -> None:
        self.ended.set()
        self.update_ports()

    def wanted_ports(self) -> set[tuple[str, Port]]:
        return set() if self.ended.is_set() else super().wanted_ports()

    def in_background(self, function: Callable[..., object], *arguments: Any) -> None:
        def run() -> None:
            try:
                function(*arguments)
            except Exception:
                self.cluster.failures.append(traceback.format_exc())

        in_thread(run)

    def later(self, seconds: float, change: Callable[[], object]) -> None:
        def run() -> None:
            if not self.ended.wait(seconds):
                with self.changing():
                    change()

        self.background(run)

    def start(self, address: str, disk: str, yaml: str, release: str) -> None:
        """A replacement finishes by itself. The test finishes any other join."""
        with self.changing():
            node = self.cluster.start(address, disk, yaml, release)

        if node and node.state == "replacing":
            self.background(self.finish_replacement, node)

    def finish_replacement(self, node: Node) -> None:
        self.may_replace.wait()
        self.later(REPLACEMENT_SECONDS, lambda: self.cluster.finish_join(node))

    def stop(self, address: str) -> None:
        with self.changing():
            self.cluster.stop(address)

    def is_ready(self, address: str) -> bool:
        with self.lock:
            return any(node.address == address and node.serves for node in self.nodes)

    def recorded(self, node: Node) -> RecordedNode:
        return first_node(self.recording or self.recording_for(node.release))

    def recording_for(self, release: str) -> str:
        if release.startswith("2026.1."):
            return f"{RELEASE}/healthy-gossip-a" if self.cluster.on_gossip else f"{RELEASE}/healthy-3-a"
        if release == "5.4.9":
            return "5.4.9/majority-lost" if self.cluster.has_group else "5.4.9/without-raft"
        if release == NEWER_RELEASE:
            return "2026.2.5/founded-without-raft"
        return "6.2.3/never-moved" if self.cluster.on_gossip else f"{release}/founded-without-raft"

    def rows(self, node: Node, table: str, recorded: list[Row]) -> list[Row]:
        return cluster_tables.rows(self.cluster, node, table, recorded)

    def execute(self, node: Node, statement: str) -> None:
        if node.is_group_deletion(statement):
            self.cluster.check_group_deletion(node)

        if altered := re.match(r"ALTER KEYSPACE \W?(\w+).*'dc1': '?(\d+)", statement):
            self.cluster.set_replication(altered[1], int(altered[2]))
        else:
            is_known = node.execute(statement)
            self.cluster.demand(is_known, f"an unexpected statement: {statement}")

    def read(self, node: Node, request: rest.Request) -> rest.Response | None:
        return cluster_api.read(self.cluster, node, request) or super().read(node, request)

    def write(self, node: Node, request: rest.Request) -> rest.Response | None:
        if request.route == "DELETE /storage_service/snapshots":
            self.cluster.check_snapshot_deletion(node, request.parameters.get("tag"))

        response = cluster_api.write(self.cluster, node, request) or super().write(node, request)
        self.cluster.demand(response and response.status == 200, f"an unexpected request: {request.route}")
        return response

    def wrote(self, node: Node, text: str) -> None:
        self.cluster.say(f"{node.address} gets {text}")
        super().wrote(node, text)
