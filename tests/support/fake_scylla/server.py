"""Listens on the ports of nodes, and speaks their protocols. A subclass provides the answers."""
from __future__ import annotations

import socket
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from enum import IntEnum
from functools import partial
from typing import BinaryIO, NamedTuple

from support.fake_scylla import cql, rest
from support.listener import Listener, in_thread


class Port(IntEnum):
    CQL = 9042
    METRICS = 9180
    REST = 10000


class Connection(NamedTuple):
    address: str
    port: Port
    peer: str
    # Whether this port has had no earlier connection.
    is_first: bool


class Server(ABC):
    def __init__(self, background: Callable[..., None] = in_thread) -> None:
        self.background = background
        self.lock = threading.RLock()
        self.listeners: dict[tuple[str, Port], Listener] = {}
        self.visited: set[tuple[str, Port]] = set()
        # Any password is accepted.
        self.asks_for_password = False
        # Gets the node's address, and each statement, route of the REST API, or sender of a password.
        self.on_request: Callable[[str, str], object] = lambda address, request: None

    @abstractmethod
    def wanted_ports(self) -> set[tuple[str, Port]]: ...

    @abstractmethod
    def query(self, connection: Connection, statement: str) -> cql.Answer | None:
        """Returns None to stay silent."""

    @abstractmethod
    def request(self, connection: Connection, request: rest.Request) -> rest.Response | None:
        """Returns None to stay silent."""

    @abstractmethod
    def metrics(self, connection: Connection) -> list[str]: ...

    def update_ports(self) -> None:
        with self.lock:
            wanted = self.wanted_ports()
            for key in self.listeners.keys() - wanted:
                self.listeners.pop(key).close()
            for address, port in wanted - self.listeners.keys():
                self.listeners[address, port] = Listener((address, port), partial(self.serve, address, port), self.background)

    def serve(self, address: str, port: Port, link: socket.socket) -> None:
        with self.lock:
            connection = Connection(address, port, link.getpeername()[0], (address, port) not in self.visited)
            self.visited.add((address, port))

        with link.makefile("rb") as file:
            for reply in self.replies(connection, file):
                link.sendall(reply)

    def replies(self, connection: Connection, file: BinaryIO) -> Iterator[bytes]:
        if connection.port == Port.CQL:
            for frame in cql.frames(file):
                if answer := self.answer(connection, frame):
                    yield answer.encode(frame.stream)
        else:
            for request in rest.requests(file):
                if response := self.respond(connection, request):
                    yield response.encode()

    def answer(self, connection: Connection, frame: cql.Frame) -> cql.Answer | None:
        if frame.version != cql.VERSION:
            return cql.error(cql.PROTOCOL_ERROR, "Invalid or unsupported protocol version")
        if frame.opcode == cql.OPTIONS:
            return cql.supported()
        if frame.opcode == cql.STARTUP and self.asks_for_password:
            return cql.Answer(cql.AUTHENTICATE, cql.string("org.apache.cassandra.auth.PasswordAuthenticator"))
        if frame.opcode in (cql.STARTUP, cql.REGISTER):
            return cql.Answer(cql.READY)

        if frame.opcode == cql.AUTH_RESPONSE:
            self.on_request(connection.address, f"password from {connection.peer}")
            return cql.Answer(cql.AUTH_SUCCESS, cql.NULL)
        if frame.opcode == cql.QUERY:
            self.on_request(connection.address, frame.statement())
            return self.query(connection, frame.statement())
        return cql.unsupported(cql.PROTOCOL_ERROR, f"the opcode {frame.opcode}")

    def respond(self, connection: Connection, request: rest.Request) -> rest.Response | None:
        if connection.port == Port.METRICS:
            return rest.Response(200, "".join(f"{line}\n" for line in self.metrics(connection)), "text/plain")

        self.on_request(connection.address, f"{request.method} {request.path}")
        return self.request(connection, request)
