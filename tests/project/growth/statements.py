"""Measures each kind of CQL statement on one node, whose schema grows."""
import random
import re
import socket
import struct
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from project.growth import table
from project.growth.clusters import processor_seconds
from support.subnet import reserve_subnet

TABLES = 90
REPEATS = 20
ERROR, STARTUP, QUERY, PREPARE = 0, 1, 7, 9
TYPES = ["int", "text", "uuid", "timestamp", "list<int>", "map<text, text>", "frozen<address>"]
REPLICATION = "replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"

# Each runs for all values of N before the next one does.
KINDS = {
    "CREATE KEYSPACE": f"CREATE KEYSPACE otherN WITH {REPLICATION}",
    "ALTER KEYSPACE": "ALTER KEYSPACE otherN WITH durable_writes = false",
    "DROP KEYSPACE": "DROP KEYSPACE otherN",
    "CREATE TYPE": "CREATE TYPE shop.typeN (a int)",
    "CREATE TABLE": "CREATE TABLE shop.newN (k int PRIMARY KEY, a int, b text)",
    "ALTER TABLE": "ALTER TABLE shop.newN ADD c int",
    "ALTER TYPE": "ALTER TYPE shop.typeN ADD b int",
    "CREATE INDEX": "CREATE INDEX indexN ON shop.newN (a)",
    "CREATE MATERIALIZED VIEW": "CREATE MATERIALIZED VIEW shop.viewN AS SELECT k, b FROM shop.newN WHERE b IS NOT NULL AND k IS NOT NULL PRIMARY KEY (b, k)",
    "ALTER MATERIALIZED VIEW": "ALTER MATERIALIZED VIEW shop.viewN WITH comment = 'c'",
    "SELECT of a table": "SELECT * FROM shop.newN WHERE k = 1",
    "PREPARE of a SELECT": "SELECT * FROM shop.tN WHERE k = ?",
    "SELECT of system.local": "SELECT * FROM system.local",
    "SELECT of one table's columns": "SELECT * FROM system_schema.columns WHERE keyspace_name = 'shop' AND table_name = 'newN'",
    "DESCRIBE TABLE": "DESCRIBE TABLE shop.newN",
    "DROP MATERIALIZED VIEW": "DROP MATERIALIZED VIEW shop.viewN",
    "DROP INDEX": "DROP INDEX shop.indexN",
    "DROP TABLE": "DROP TABLE shop.newN",
    "DROP TYPE": "DROP TYPE shop.typeN",
    "SELECT of all tables": "SELECT * FROM system_schema.tables",
    "DESCRIBE SCHEMA": "DESCRIBE SCHEMA",
}


class Node:
    def __init__(self, pid: int, address: str) -> None:
        self.process = Path(f"/proc/{pid}")
        self.socket = connect(address)
        self.answers = self.socket.makefile("rb")
        self.request(STARTUP, b"\0\x01\0\x0bCQL_VERSION\0\x053.0.0")

    def request(self, opcode: int, body: bytes) -> None:
        self.socket.sendall(struct.pack(">BBhBI", 4, 0, 1, opcode, len(body)) + body)
        *_, answered, length = struct.unpack(">BBhBI", self.answers.read(9))
        answer = self.answers.read(length)
        if answered == ERROR:
            raise SystemExit(f"the node refuses {body[4:100]!r}: {answer[6:]!r}")

    def run(self, statement: str) -> None:
        text = struct.pack(">I", len(statement)) + statement.encode()
        if "?" in statement:
            self.request(PREPARE, text)
        else:
            self.request(QUERY, text + b"\0\x01\0")

    def seconds(self) -> float:
        return processor_seconds(int(self.process.name))

    def peak_megabytes(self) -> float:
        line = next(line for line in (self.process / "status").read_text().splitlines() if line.startswith("VmHWM:"))
        return int(line.split()[1]) / 1024


def connect(address: str) -> socket.socket:
    for _ in range(600):
        try:
            return socket.create_connection((address, 9042), timeout=120)
        except ConnectionRefusedError:
            time.sleep(0.1)
    raise SystemExit("the node does not listen after a minute")


@contextmanager
def started(program: Path, folder: Path) -> Iterator[Node]:
    with reserve_subnet() as net, (folder / "node.log").open("w") as log:
        address, config = f"{net}.1", folder / "node.yaml"
        listeners = "".join(f"{key}: {address}\n" for key in ("listen_address", "rpc_address", "api_address", "prometheus_address", "admin_address", "seeds"))
        config.write_text(f"{listeners}workdir: {folder / 'node'}\nconsistent_cluster_management: true\n")

        with subprocess.Popen([program, "--config", config], stdout=log, stderr=log) as process:
            try:
                yield Node(process.pid, address)
            finally:
                process.kill()


def run(program: Path, folder: Path, seed: int) -> None:
    dice = random.Random(seed)
    costs: dict[str, list[table.Cost]] = {kind: [] for kind in KINDS}

    with started(program, folder) as node:
        node.run(f"CREATE KEYSPACE shop WITH {REPLICATION}")
        node.run("CREATE TYPE shop.address (street text)")

        created = 0
        for factor in table.FACTORS:
            for number in range(created, TABLES * factor):
                columns = ", ".join(f"c{position} {dice.choice(TYPES)}" for position in range(dice.randint(2, 12)))
                node.run(f"CREATE TABLE shop.t{number} (k int PRIMARY KEY, {columns})")
            created = TABLES * factor

            for kind, statement in KINDS.items():
                before = node.seconds()
                for number in range(REPEATS):
                    node.run(numbered(statement, number))
                costs[kind].append(table.Cost((node.seconds() - before) / REPEATS, node.peak_megabytes(), factor))

    table.heading("more tables on a node")
    for kind, row in costs.items():
        table.row(kind, row)


def numbered(statement: str, number: int) -> str:
    return re.sub(r"(?<=[a-z])N\b", str(number), statement)
