"""Serves what nodes know about themselves from the model, and all else from a recording."""
from abc import abstractmethod
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import NamedTuple

from support.fake_scylla import cql, node_tables, query, rest
from support.fake_scylla.clients import Clients
from support.fake_scylla.node import Node
from support.fake_scylla.query import Row, Table
from support.fake_scylla.recording import RecordedNode
from support.fake_scylla.replay import REHEARSAL
from support.fake_scylla.server import Connection, Port, Server
from support.listener import in_thread

SCHEMA: Table = {
    "columns": [["keyspace_name", "text"], ["type", "text"], ["name", "text"], ["create_statement", "text"]],
    "rows": [["shop", "table", "orders", "CREATE TABLE shop.orders (id int PRIMARY KEY);"]],
}


class Write(NamedTuple):
    address: str
    # The statement, or the method and the target of the request.
    text: str


class NodeServer(Server):
    def __init__(self, nodes: list[Node], background: Callable[..., None] = in_thread) -> None:
        super().__init__(background)
        self.nodes = nodes
        # Without clients, the port of the metrics is closed.
        self.clients: Clients | None = None
        self.cached: dict[tuple[Node, str], cql.Answer | None] = {}
        self.writes: list[Write] = []

        # Runs before the writer gets its answer, and so before that writer's next action.
        self.after_write: Callable[[Write], object] = lambda write: None
        # Runs before each statement, and may give another answer.
        self.before_query: Callable[[Node, str], cql.Answer | None] = lambda node, statement: None
        # Fixed responses, by their route.
        self.overrides: dict[str, rest.Response] = {}

    @abstractmethod
    def recorded(self, node: Node) -> RecordedNode: ...

    @contextmanager
    def changing(self) -> Iterator[None]:
        with self.lock:
            yield
            self.cached.clear()
            self.update_ports()

    def count_writes(self, words: str) -> int:
        return sum(words in write.text for write in self.writes)

    def api_address(self, node: Node) -> str:
        return node.address

    def wanted_ports(self) -> set[tuple[str, Port]]:
        ports = set()
        for node in self.nodes:
            if node.runs:
                ports.add((self.api_address(node), Port.REST))
            if node.runs and self.clients:
                ports.add((node.address, Port.METRICS))
            if node.serves:
                ports.add((node.address, Port.CQL))
        return ports

    def node_at(self, connection: Connection) -> Node:
        for node in self.nodes:
            if node.runs and connection.address in (node.address, self.api_address(node)):
                return node
        raise ConnectionResetError("the node has stopped")

    def wrote(self, node: Node, text: str) -> None:
        write = Write(node.address, text)
        self.writes.append(write)
        self.after_write(write)

    # CQL

    def query(self, connection: Connection, statement: str) -> cql.Answer | None:
        node = self.node_at(connection)
        if answer := self.before_query(node, statement):
            return answer

        if query.is_select(statement):
            with self.lock:
                if (node, statement) not in self.cached:
                    self.cached[node, statement] = query.select(statement, partial(self.table, node))
                return self.cached[node, statement]
        if statement.startswith("DESCRIBE"):
            return query.select("SELECT * FROM system.describe", lambda _: SCHEMA)

        if REHEARSAL not in statement:
            with self.changing():
                self.execute(node, statement)
            self.wrote(node, statement)
        return cql.VOID

    def table(self, node: Node, name: str) -> Table | None:
        """A table stays empty if the recorded one is, because that release or mode does not use it."""
        table = node_tables.SNAPSHOTS if name == "system.snapshots" else self.recorded(node).table(name)
        if not table or not table.get("rows"):
            return table
        return query.with_rows(table, self.rows(node, name, query.rows_of(table)))

    def rows(self, node: Node, table: str, recorded: list[Row]) -> list[Row]:
        return node_tables.rows(node, table, recorded)

    def execute(self, node: Node, statement: str) -> None:
        node.execute(statement)

    # HTTP

    def request(self, connection: Connection, request: rest.Request) -> rest.Response | None:
        node = self.node_at(connection)
        if request.route in self.overrides:
            return self.overrides[request.route]

        if request.method == "GET" or request.path == "/raft/read_barrier":
            with self.lock:
                return self.read(node, request)

        with self.changing():
            response = self.write(node, request)
        self.wrote(node, f"{request.method} {request.target}")
        return response

    def read(self, node: Node, request: rest.Request) -> rest.Response | None:
        match request.route:
            case "GET /storage_service/operation_mode":
                return rest.ok(node.mode if node.state == "normal" else "JOINING")
            case "GET /v2/config/rpc_address":
                return rest.ok(node.address)
        return self.recorded(node).response(request)

    def write(self, node: Node, request: rest.Request) -> rest.Response | None:
        match request.route:
            case "POST /storage_service/snapshots":
                node.snapshots.add(request.parameters["tag"])
            case "DELETE /storage_service/snapshots":
                node.snapshots.discard(request.parameters.get("tag", ""))
            case "POST /storage_service/drain":
                node.mode = "DRAINED"
            case _:
                return self.recorded(node).response(request)
        return rest.ok()

    def metrics(self, connection: Connection) -> list[str]:
        node = self.node_at(connection)
        replaced = 0.5 if node.state == "replacing" else 1
        requests = self.clients.metrics(node) if self.clients else []
        return [f'scylla_node_ops_finished_percentage{{ops="replace",shard="0"}} {replaced}', *requests]
