"""One CQL connection, without a driver's retries and metadata: every answer is the server's own."""

import socket
import struct
from typing import Any, NamedTuple

from cassandra import ConsistencyLevel, protocol
from cassandra.protocol_features import ProtocolFeatures

VERSION = 4
FEATURES = ProtocolFeatures()
PORT = 9042
# An unoptimised ScyllaDB takes many seconds to drop a keyspace.
TIMEOUT_SECONDS = 120
ERROR = 0x00
WARNING_FLAG = 0x08


class Answer(NamedTuple):
    """`outcome` is compared. `text` is the message of an error, which may differ."""

    outcome: str
    text: str = ""

    @property
    def is_refusal(self) -> bool:
        return self.outcome.startswith("0x")


class Server:
    def __init__(self, address: str) -> None:
        self.socket = socket.create_connection((address, PORT), TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = self.socket.makefile("rb")
        self._request(protocol.StartupMessage("3.0.0", {}))

    def ask(self, statement: str) -> Answer:
        """The error code, the schema change, or `void`."""
        result = self._query(statement)
        if isinstance(result, Answer):
            return result
        event = getattr(result, "schema_change_event", None)
        if not event:
            return Answer("void")
        name = event.get("table") or event.get("type") or ""
        return Answer(f"{event['change_type']} {event['target_type']} {name}".strip())

    def execute(self, statement: str) -> Any:
        """The result of a statement that must not fail."""
        result = self._query(statement)
        if isinstance(result, Answer):
            raise RuntimeError(f"{statement} failed with {result.outcome}: {result.text}")
        return result

    def rows(self, statement: str) -> list[dict[str, Any]]:
        result = self.execute(statement)
        return [dict(zip(result.column_names, row)) for row in result.parsed_rows]

    def _query(self, statement: str) -> Any:
        return self._request(protocol.QueryMessage(statement, ConsistencyLevel.ONE))

    def _request(self, message: Any) -> Any:
        handler = protocol._ProtocolHandler
        self.socket.sendall(handler.encode_message(message, 1, VERSION, None, False, FEATURES))
        header = self.reader.read(9)
        if len(header) < 9:
            raise ConnectionError("the server closed the connection")
        _, flags, stream, opcode, length = struct.unpack(">BBhBI", header)
        body = self.reader.read(length)
        if opcode == ERROR:
            return _error(body, flags)
        return handler.decode_message(
            VERSION, FEATURES, {}, stream, flags, opcode, body, None, None
        )


def _error(body: bytes, flags: int) -> Answer:
    at = 0
    if flags & WARNING_FLAG:
        (count,), at = struct.unpack_from(">H", body), 2
        for _ in range(count):
            at += 2 + struct.unpack_from(">H", body, at)[0]
    code, length = struct.unpack_from(">iH", body, at)
    return Answer(f"{code:#06x}", body[at + 6 : at + 6 + length].decode(errors="replace"))
