"""Times `roll` on nine nodes in three racks, beside a loop that restarts one node and waits for its port."""
import socket
import subprocess
import time
from collections.abc import Callable
from itertools import pairwise

from scylla.real.harness.cluster import Node
from scylla.real.harness.health import healthy
from scylla.real.harness.user import User

# Each start waits so long first, so that the cores of this machine do not decide.
DELAY = 60


def await_port(node: Node) -> None:
    for _ in range(3000):
        with socket.socket() as link:
            if link.connect_ex((node.address, 9042)) == 0:
                return
        time.sleep(0.1)
    raise TimeoutError(f"{node.address} does not listen")


def loop(user: User) -> None:
    for node in user.cluster.nodes:
        subprocess.run(["ssh", "-F", user.cluster.ssh_config, node.address, "sudo systemctl restart scylla-server"], check=True)
        await_port(node)


def outage(node: Node) -> tuple[float, float]:
    """Returns when its last stop began, and when it served CQL again. All machines share this clock."""
    stop = int(node.run("systemctl show -P ActiveExitTimestampMonotonic scylla-server")) / 1e6
    line = node.run("journalctl --sync; journalctl -o short-monotonic | grep 'Starting listening for CQL' | tail -n 1")
    return stop, float(line.partition("]")[0].strip("[ "))


def test_roll(user: User, program: str) -> None:
    """Takes half an hour."""
    cluster = user.cluster
    for number in range(9):
        cluster.add(rack=f"r{number % 3}").start(program)
    cluster.nodes[0].cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    cluster.nodes[0].cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    for node in cluster.nodes:
        node.run(f"echo 'ExecStartPre=sleep {DELAY}' >>/run/units/scylla-server.service; systemctl daemon-reload")
    line = user.command("roll", "--yes", "--wait", "5m", "--journal", str(cluster.folder / "roll.json"), hosts=cluster.nodes[:1])
    ways: dict[str, Callable[[], object]] = {
        "roll --parallel": lambda: subprocess.run([*line, "--parallel"], check=True),
        "loop": lambda: loop(user),
        "roll": lambda: subprocess.run(line, check=True)}
    times = {}
    for name, way in ways.items():
        healthy(user)
        # Each way begins with balanced tablets. Beside migrations, the gate takes a second sample after 5 s.
        cluster.nodes[0].rest("POST", "/storage_service/quiesce_topology")
        began = time.monotonic()
        way()
        times[name] = time.monotonic() - began
        gaps = [round(later[0] - earlier[1], 1) for earlier, later in pairwise(sorted(map(outage, cluster.nodes))) if later[0] > earlier[1]]
        user.say(f"{name}: {times[name]:.0f} s; seconds from an open port to the next stop: {gaps}")
    user.say("; ".join(f"{name}: {it / times['loop']:.2f} x the loop" for name, it in times.items()))
