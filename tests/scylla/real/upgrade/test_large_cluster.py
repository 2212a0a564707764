"""Three nodes with 5 GB each and 1,000 tables make a jump, lose one node, and then lose their majority."""
import contextlib
import os
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness.application import Application
from scylla.real.harness.cluster import Node
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import lose
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import Agent
from scylla.real.harness.upgrade import installing, release
from scylla.real.harness.user import User

TABLES, WITH_TABLETS = 1000, 50
BYTES, ROW_BYTES = 5 * 10**9, 100_000
# The first has tablets, and the second vnodes.
LOADED = ["shop.files", "ring.files"]
ROWS = BYTES // ROW_BYTES // len(LOADED)
WRITERS = 4
REPLICATION = "replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}"


@dataclass(frozen=True)
class Cost:
    """What one command has printed and used."""

    lines: list[str]
    seconds: float
    longest_silence: float
    mebibytes: int


def peak_memory(process: subprocess.Popen[str]) -> int:
    """Returns mebibytes once the process has ended. Its own resource usage would include the memory of this script."""
    kibibytes = 0
    while process.poll() is None:
        with contextlib.suppress(OSError):
            if found := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()):
                kibibytes = int(found[1])
        time.sleep(0.05)
    return kibibytes // 1024


def measured(user: User, name: str, *arguments: str, is_shown: bool = True) -> Cost:
    """Runs a command that must succeed."""
    lines: list[str] = []
    began = last = time.monotonic()
    silence = 0.0

    process = subprocess.Popen(user.command(name, *arguments), cwd=user.cluster.folder, text=True,
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    with process, ThreadPoolExecutor() as pool:
        memory = pool.submit(peak_memory, process)
        for line in process.stdout or ():
            now = time.monotonic()
            silence, last = max(silence, now - last), now
            lines.append(line.rstrip())
            if is_shown:
                user.say(lines[-1])

    assert process.returncode == 0, "\n".join(lines[-30:])
    cost = Cost(lines, time.monotonic() - began, silence, memory.result())
    user.say(f"{name}: {cost.seconds:.0f} s, {cost.mebibytes} MiB, silent for at most {silence:.0f} s")
    return cost


def create(node: Node, tables: list[str]) -> None:
    link = node.connect()
    with link.link, link.file:
        for table in tables:
            answer = link.select(f"CREATE TABLE IF NOT EXISTS {table} (id int PRIMARY KEY, body blob)", "ONE")
            assert "rows" in answer, answer


def found(user: User) -> None:
    """Most tables are created before the others join, which saves two thirds of that work."""
    cluster = user.cluster
    cluster.shard_mebibytes, cluster.start_seconds = 2000, 3600
    # A new node copies each range of each table on its own.
    cluster.settings["num_tokens"] = 2
    # On two cores, a new node needs over a minute for this schema, and would give up its join.
    cluster.settings["group0_raft_op_timeout_in_ms"] = 600_000

    first = cluster.add()
    first.start(user.programs.old)
    first.cql(f"CREATE KEYSPACE ring WITH {REPLICATION} AND tablets = {{'enabled': false}}")
    create(first, ["ring.files", *(f"ring.tenant_{number}" for number in range(1, TABLES - WITH_TABLETS))])
    user.say("the tables on vnodes exist")

    for _ in range(2):
        cluster.add().start(user.programs.old)

    first.cql(f"CREATE KEYSPACE shop WITH {REPLICATION} AND tablets = {{'initial': 1}}")
    first.cql("CREATE TABLE shop.files (id int PRIMARY KEY, body blob) WITH tablets = {'min_tablet_count': 16}")
    create(first, ["shop.rows", *(f"shop.tenant_{number}" for number in range(2, WITH_TABLETS))])
    healthy(user)


def load(user: User) -> None:
    """The rows are random, so that no compression shrinks them."""
    def write(keys: range) -> None:
        for key in keys:
            for insert in inserts:
                session.execute(insert, (key, os.urandom(ROW_BYTES)), timeout=120)

    from cassandra import ConsistencyLevel
    application = Application(user.cluster)
    application.ended.set()
    session = application.session
    inserts = [session.prepare(f"INSERT INTO {table} (id, body) VALUES (?, ?) USING TIMEOUT 2m") for table in LOADED]
    for insert in inserts:
        insert.consistency_level = ConsistencyLevel.ALL

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, (range(first, ROWS, WRITERS) for first in range(WRITERS))))
    session.cluster.shutdown()

    for node in user.cluster.nodes:
        for table in LOADED:
            node.rest("POST", "/storage_service/keyspace_flush/{}?cf={}".format(*table.split(".")))
    has_all_data(user)


def has_all_data(user: User) -> None:
    for node in filter(Node.runs, user.cluster.nodes):
        stored = node.rest("GET", "/storage_service/load")
        user.say(f"{node.address} stores {stored / 1e9:.2f} GB")
        assert stored >= BYTES


def cost_of_gate(user: User) -> Cost:
    """Of the commands that only read, the gate reads most. --verbose prints one line for each request."""
    cost = measured(user, "ok-to-stop", user.cluster.nodes[0].address, "--verbose", is_shown=False)
    user.say(f"ok-to-stop has logged {len(cost.lines)} lines")
    return cost


def jump(user: User) -> None:
    application = Application(user.cluster)
    measured(user, "upgrade", "--yes", "--to", release(user), "--install", installing(user.programs.new), "--pause", "10s")
    application.verify(user)
    healthy(user)

    for node in user.cluster.nodes:
        assert node.rest("GET", "/storage_service/scylla_release_version").startswith(release(user))
        user.shell("nodetool clearsnapshot", node)


def lose_and_replace(user: User, nodes: list[Node]) -> None:
    assert user.programs.new
    loss = lose(user, user.programs.new, [], nodes)
    for node in nodes:
        shutil.rmtree(node.folder / "data")

    agent = Agent(user, loss)
    cost = measured(user, "recover", "--yes", "--lost", ",".join(loss.lost), *agent.options())
    agent.shutdown()

    assert any(re.search(r"\d+ of \d+ .*; .* left$", line) for line in cost.lines), "no step has shown its expected end"
    healthy(user)
    has_all_data(user)


@pytest.mark.heavy
@qualifies(Job.RECOVERY, "2026.1", further=Next.SERIES)
@needs_new
def test_large_cluster(user: User) -> None:
    """Needs the driver, and 40 GB of disk."""
    found(user)
    before = cost_of_gate(user)
    load(user)
    healthy(user)
    after = cost_of_gate(user)
    # The gate takes a second sample if a tablet has just moved.
    assert len(after.lines) <= 2 * len(before.lines), "the requests grow with the data"
    assert after.mebibytes <= 1.2 * before.mebibytes, "the memory grows with the data"

    jump(user)
    lose_and_replace(user, user.cluster.nodes[1:2])
    lose_and_replace(user, user.cluster.nodes[2:])

    newest = user.cluster.nodes[-1]
    for table in LOADED:
        assert newest.cql(f"SELECT count(*) FROM {table} USING TIMEOUT 10m", "LOCAL_ONE") == [[ROWS]]
