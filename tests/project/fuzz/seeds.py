"""The inputs from which each target starts."""
import gzip
import json
import re
import struct
from collections.abc import Callable, Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
STATEMENT = re.compile(r'"((?:CREATE|ALTER|DROP|SELECT|INSERT|UPDATE|DELETE|DESC|BEGIN|USE)(?:[^"\\]|\\.)*)"', re.DOTALL)


def statements() -> Iterator[bytes]:
    """Yields the statements in the node's unit tests."""
    for file in sorted(ROOT.glob("node/core/src/**/*.rs")):
        for literal in STATEMENT.findall(file.read_text()):
            yield re.sub(r"\\\n\s*", "", literal).replace('\\"', '"').encode()


def framed(first: int, stream: int, opcode: int, body: bytes) -> bytes:
    return struct.pack(">BBhB", first, 0, stream, opcode) + sized(body)


def sized(value: bytes) -> bytes:
    return struct.pack(">i", len(value)) + value


def frames() -> Iterator[bytes]:
    for opcode in range(16):
        yield framed(4, 0, opcode, b"\0\1\0\1a\0\1b")
    for statement in statements():
        yield framed(4, 0, 7, sized(statement) + b"\0\1\1\0\1" + sized(b"\0\0\0\1"))


def answers() -> Iterator[bytes]:
    head = struct.pack(">iii", 2, 1, 1) + b"\0\1k\0\1t\0\1v"
    pair = struct.pack(">i", 1) + sized(b"a") + sized(b"b")
    for kind, value in (b"\0\x0d", b"x"), (b"\0\x0c", bytes(16)), (b"\0\x21\0\x0d\0\x0d", pair):
        yield framed(0x84, 2, 8, head + kind + struct.pack(">i", 1) + sized(value))
    for code in 0x1000, 0x1100, 0x1200, 0x1300, 0x2400:
        yield framed(0x84, 2, 0, struct.pack(">i", code) + b"\0\1x\0\1" + bytes(8) + b"\0\6SIMPLE")


def files() -> Iterator[bytes]:
    yield b"# note\n---\nk: 'x #y' # why\nm:\n  k: [1,\n    2]\n  a: |\n    text\n"
    yield b"x: &x {a: 1e3, k: 0x10}\r\nm: *x\r\nk:\r\n- 1\r\n"
    yield b'seed_provider:\n- parameters:\n  - seeds: "127.0.0.1, 10.0.0.2"\nstorage_port: 7000\n'


def journals_in(value: object) -> Iterator[bytes]:
    if isinstance(value, dict) and ("group0Roll" in value or value.get("kind") == "Group0Upgrade"):
        yield json.dumps(value, separators=(",", ":")).encode()
    elif isinstance(value, dict | list):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from journals_in(inner)


def journals() -> Iterator[bytes]:
    """Yields the journals that former releases have stored."""
    for file in sorted(ROOT.glob("tests/project/released/*/*/*.json.gz")):
        yield from list(journals_in(json.loads(gzip.decompress(file.read_bytes()))))[::10]


OF_TARGET: dict[str, Callable[[], Iterator[bytes]]] = {
    "statements": statements, "frame": frames, "answers": answers, "scylla_yaml": files, "journal": journals}
