"""Encodes the frames and values of CQL, protocol version 4. record.py describes the types."""
from __future__ import annotations

import ipaddress
import struct
import sys
import uuid
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, BinaryIO, NamedTuple

VERSION = 4
ERROR, STARTUP, READY, AUTHENTICATE, OPTIONS, SUPPORTED, QUERY, RESULT, REGISTER, AUTH_RESPONSE, AUTH_SUCCESS = 0, 1, 2, 3, 5, 6, 7, 8, 11, 15, 16
PROTOCOL_ERROR, READ_TIMEOUT, READ_FAILURE, SYNTAX_ERROR, UNAUTHORIZED, INVALID = 0x000A, 0x1200, 0x1300, 0x2000, 0x2100, 0x2200
# These follow the message: at ONE, 0 of 1 answers, (1 failure,) no data.
ERROR_DETAILS = {READ_TIMEOUT: struct.pack(">Hii?", 1, 0, 1, False), READ_FAILURE: struct.pack(">Hiii?", 1, 0, 1, 1, False)}

TYPE_CODES = {"ascii": 1, "bigint": 2, "blob": 3, "boolean": 4, "double": 7, "float": 8, "int": 9, "timestamp": 11,
              "uuid": 12, "text": 13, "timeuuid": 15, "inet": 16, "smallint": 19, "tinyint": 20,
              "list": 0x20, "map": 0x21, "set": 0x22, "udt": 0x30, "tuple": 0x31}
NUMBER_FORMATS = {"bigint": ">q", "timestamp": ">q", "int": ">i", "smallint": ">h", "tinyint": ">b", "boolean": ">?", "double": ">d", "float": ">f"}
HEADER = struct.Struct(">BBhBi")
NULL = struct.pack(">i", -1)


class Frame(NamedTuple):
    version: int
    stream: int
    opcode: int
    body: bytes

    def statement(self) -> str:
        [size] = struct.unpack_from(">i", self.body)
        return self.body[4:4 + size].decode()


class Answer(NamedTuple):
    opcode: int
    body: bytes = b""

    def encode(self, stream: int) -> bytes:
        return HEADER.pack(0x80 | VERSION, 0, stream, self.opcode, len(self.body)) + self.body


VOID = Answer(RESULT, struct.pack(">i", 1))


def frames(file: BinaryIO) -> Iterator[Frame]:
    while len(header := file.read(HEADER.size)) == HEADER.size:
        version, _, stream, opcode, size = HEADER.unpack(header)
        yield Frame(version, stream, opcode, file.read(size))


def error(code: int, text: str) -> Answer:
    return Answer(ERROR, struct.pack(">i", code) + string(text) + ERROR_DETAILS.get(code, b""))


def unsupported(code: int, request: str) -> Answer:
    """Refuses a request that a real server might accept. The test's author must hear of that."""
    text = f"the fake ScyllaDB does not support {request}"
    print(text, file=sys.stderr, flush=True)
    return error(code, text)


def supported() -> Answer:
    return Answer(SUPPORTED, b"\0\2" + string("CQL_VERSION") + b"\0\1" + string("3.3.1") + string("COMPRESSION") + b"\0\0")


def result(table: str, columns: Sequence[str], types: Mapping[str, Any], encoded_rows: Sequence[bytes]) -> Answer:
    head = struct.pack(">iii", 2, 1, len(columns)) + b"".join(map(string, table.split(".")))
    metadata = b"".join(string(column) + encode_type(types[column]) for column in columns)
    return Answer(RESULT, head + metadata + struct.pack(">i", len(encoded_rows)) + b"".join(encoded_rows))


def string(text: str) -> bytes:
    data = text.encode()
    return struct.pack(">H", len(data)) + data


def cell(kind: Any, value: Any) -> bytes:
    if value is None:
        return NULL

    data = encode_collection(kind, value) if isinstance(kind, list) else encode_scalar(kind, value)
    return struct.pack(">i", len(data)) + data


def encode_collection(kind: list[Any], value: Any) -> bytes:
    if kind[0] == "tuple":
        return b"".join(map(cell, kind[1:], value))
    if kind[0] == "udt":
        return b"".join(cell(part, value[field]) for field, part in kind[3])

    count = struct.pack(">i", len(value))
    if kind[0] == "map":
        return count + b"".join(cell(kind[1], key) + cell(kind[2], item) for key, item in value.items())
    return count + b"".join(cell(kind[1], item) for item in value)


def encode_scalar(kind: str, value: Any) -> bytes:
    if kind in ("text", "ascii") or value == "":
        return str.encode(value)
    if kind in NUMBER_FORMATS:
        return struct.pack(NUMBER_FORMATS[kind], value)
    if kind == "inet":
        return ipaddress.ip_address(value).packed
    return uuid.UUID(value).bytes


def encode_type(kind: Any) -> bytes:
    if isinstance(kind, str):
        return struct.pack(">H", TYPE_CODES[kind])

    head = struct.pack(">H", TYPE_CODES[kind[0]])
    if kind[0] == "udt":
        _, keyspace, name, fields = kind
        encoded = b"".join(string(field) + encode_type(part) for field, part in fields)
        return head + string(keyspace) + string(name) + struct.pack(">H", len(fields)) + encoded
    if kind[0] == "tuple":
        head += struct.pack(">H", len(kind) - 1)
    return head + b"".join(map(encode_type, kind[1:]))
