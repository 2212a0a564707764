"""Times `recover` after the loss of two nodes of three, beside a script that sends the same commands without any check."""
import contextlib
import subprocess
import threading
import time
from collections.abc import Callable

from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import ROWS, Loss, fill, lose, read, start
from scylla.real.harness.recover import Agent
from scylla.real.harness.user import User
from scylla.scenes import record

SCHEMA, QUORUM, END = "the first schema change", "QUORUM in every keyspace", "the end"
NO_LEADER = "00000000-0000-0000-0000-000000000000"
# For about a minute after a loss, a connection to a lost machine hangs. That holds the server's stop up by chance, for as much as 40 s.
SETTLING_SECONDS = 75
DEFAULT_TIMEOUT = "5s"


class Client:
    """Notes when each service is back, in seconds from its creation."""

    def __init__(self, survivor: Node, tables: list[str]) -> None:
        self.survivor, self.tables = survivor, tables
        self.began = time.monotonic()
        self.seconds: dict[str, float] = {}
        self.former_group = group_of(survivor)

        probes = {SCHEMA: self.changes_schema, QUORUM: self.reads_everything}
        self.threads = [threading.Thread(target=self.await_service, args=probe, daemon=True) for probe in probes.items()]
        for thread in self.threads:
            thread.start()

    def await_service(self, name: str, probe: Callable[[], bool]) -> None:
        while name not in self.seconds:
            with contextlib.suppress(OSError, AssertionError, IndexError, record.LoginRefused):
                if probe():
                    self.note(name)
            time.sleep(0.2)

    def note(self, name: str) -> None:
        self.seconds[name] = time.monotonic() - self.began

    def changes_schema(self) -> bool:
        # A statement that waits for the former group would hold the survivor's stop up.
        if group_of(self.survivor) in (None, self.former_group):
            return False
        return "rows" in self.survivor.try_cql(f"ALTER TABLE {self.tables[0]} WITH comment = '{self.began}'")

    def reads_everything(self) -> bool:
        return all("rows" in self.survivor.try_cql(f"SELECT id FROM {table}", "QUORUM") for table in self.tables)

    def end(self) -> dict[str, float]:
        self.note(END)
        for thread in self.threads:
            thread.join(60)
        return self.seconds


def group_of(node: Node) -> str | None:
    group: str | None = node.cql("SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'")[0][0]
    return group


def forget(node: Node) -> None:
    node.cql("TRUNCATE system.discovery")
    node.cql("DELETE value FROM system.scylla_local WHERE key = 'raft_group0_id'")


def exclude(node: Node, loss: Loss) -> None:
    node.rest("POST", f"/storage_service/exclude_node?hosts={','.join(loss.lost)}")


def delete_log(node: Node, group: str | None) -> None:
    for table in "raft_snapshots", "raft_snapshot_config", "raft":
        node.cql(f"DELETE FROM system.{table} WHERE group_id = {group}")


def by_script(user: User, loss: Loss, agent: Agent) -> None:
    [survivor] = loss.survivors
    group = group_of(survivor)

    def on_machine(node: Node, command: str) -> None:
        subprocess.run(["ssh", "-F", user.cluster.ssh_config, node.address, command], check=True, stdout=subprocess.DEVNULL)

    def await_cql(node: Node) -> None:
        until("CQL", lambda: "rows" in node.try_cql("SELECT key FROM system.local"))

    on_machine(survivor, f"nodetool snapshot -t floor && sudo sed -i '1i recovery_leader: {survivor.host_id()}' /etc/scylla/scylla.yaml")
    forget(survivor)
    on_machine(survivor, "sudo systemctl restart scylla-server")
    await_cql(survivor)

    exclude(survivor, loss)
    on_machine(survivor, "sudo sed -i '/^recovery_leader:/d' /etc/scylla/scylla.yaml")
    survivor.cql(f"UPDATE system.config SET value = '{NO_LEADER}' WHERE name = 'recovery_leader'")

    for host, node in loss.lost.items():
        agent.replace({"NODE": node.address, "HOST_ID": host})
        await_cql(user.cluster.nodes[-1])
        survivor.rest("POST", "/storage_service/quiesce_topology")

    on_machine(survivor, "nodetool cluster repair")
    for node in [survivor, *user.cluster.nodes[-len(loss.lost):]]:
        on_machine(node, "nodetool repair -pr")
    delete_log(survivor, group)


def by_recover(user: User, loss: Loss, agent: Agent) -> None:
    journal = user.cluster.folder / "journal.json"
    line = user.command("recover", "--lost", ",".join(loss.lost), "--journal", str(journal), "--yes", *agent.options())
    subprocess.run(line, check=True, stdin=subprocess.DEVNULL)


def test_recover(user: User, program: str) -> None:
    """One cluster loses its two other nodes twice. Needs 2026.1 or later."""
    survivor, *_ = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})

    user.timeout = DEFAULT_TIMEOUT

    times = []
    for way in by_script, by_recover:
        loss = lose(user, program, tables, user.cluster.nodes[-2:])
        time.sleep(SETTLING_SECONDS)

        agent, client = Agent(user, loss), Client(survivor, tables)
        way(user, loss, agent)
        times.append(client.end())

        agent.shutdown()
        healthy(user)
        assert all(len(read(survivor, table)) == ROWS for table in tables)

    compare(user, *times)


def compare(user: User, floor: dict[str, float], ours: dict[str, float]) -> None:
    for name in SCHEMA, QUORUM, END:
        user.say(f"to {name}: script {floor[name]:.1f} s, group0 {ours[name]:.1f} s, "
                 f"of which {ours[name] - floor[name]:.1f} s are ours; {ours[name] / floor[name]:.2f} x")
