"""Recoveries in which something goes wrong. The administrator does only what the program prints."""
import json
import os
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import follow, health
from scylla.real.harness.loss import ROWS, Loss, fill, lose, start, two_of_five, verify, voters, write
from scylla.real.harness.recover import PATIENCE, Agent
from scylla.real.harness.user import User

Event = dict[str, Any]


class Administrator:
    was_stuck = False

    def __init__(self, user: User, loss: Loss, agent: Agent) -> None:
        self.user, self.loss, self.journal = user, loss, user.cluster.folder / "recovery.json"
        self.line = user.command("recover", "--lost", ",".join(loss.lost), "--journal", str(self.journal), "--yes", "-o", "json",
                                 *agent.options(), hosts=loss.survivors)

    def run(self, *troubles: tuple[str, Callable[[], object]]) -> tuple[int, Event]:
        """Causes each trouble in turn, at the first event that fits its pattern. Returns the exit code and the last event."""
        left, event = list(troubles), {}
        with subprocess.Popen(self.line, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True) as self.process:
            limit = threading.Timer(PATIENCE, self.process.terminate)
            limit.daemon = True
            limit.start()
            for event in map(json.loads, self.process.stdout):
                text = event.get("text") or "\n".join(event.get("lines", [])) or f"{event['done']} of {event['total']} {event['unit']}"
                self.user.say(text)
                if text.startswith("stuck:") and "kill and start" in text:
                    self.was_stuck = True
                    follow(self.user, next(it for it in health(self.user)["findings"] if it["code"] == "BarrierStuck"))
                if left and event["event"] != "plan" and re.search(left[0][0], text):
                    left.pop(0)[1]()
        assert not left, left
        return self.process.returncode, event

    def stops(self, words: str, *troubles: tuple[str, Callable[[], object]]) -> None:
        code, event = self.run(*troubles)
        assert code == 2 and words in event["text"], event
        self.line = shlex.split(event["commands"][0]) if "commands" in event else self.line

    def finishes(self, *troubles: tuple[str, Callable[[], object]]) -> str:
        code, event = self.run(*troubles)
        if self.was_stuck and "Rolled back" in event.get("text", ""):
            # The remedy has announced that.
            self.line = shlex.split(event["commands"][0])
            code, event = self.run()
        assert code == 0, event
        verify(self.user, self.loss, json.loads(self.journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"])
        return "\n".join(event["lines"])


class SameMachine(Agent):
    """Wipes the lost node's machine, whose network is slow. Keeps its list of seeds unless `sets_seeds`."""
    sets_seeds = False

    def replace(self, given: dict[str, str]) -> None:
        self.node = node = next(it for it in self.user.cluster.nodes if it.address == given["NODE"])
        node.run("systemctl stop scylla-server; rm -rf /etc/scylla/data")
        node.settings = {"replace_node_first_boot": given["HOST_ID"]} | ({"seeds": given["SEEDS"]} if self.sets_seeds else {})
        subprocess.run(["tc", "qdisc", "replace", "dev", f"{node.cluster.bridge}-{node.number}", "root", "tbf", "rate", "2mbit",
                        "burst", "64k", "latency", "50ms"], check=True)
        node.spawn(self.loss.program)


def kill(node: Node) -> None:
    node.stop(signal.SIGKILL)


def break_ssh(node: Node) -> None:
    node.run("pkill -KILL -f '^sshd.*: dba' || true")


@qualifies(Job.RECOVERY, "2026.1")
def test_setbacks(user: User, program: str) -> None:
    """The only seed is lost, a replacement is killed, ssh breaks twice, and the command is killed in the repair."""
    user.cluster.secure()
    seed, other, survivor = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "single": "'dc1': 1", "ring": "'dc1': 2"})
    seed.cql("CREATE KEYSPACE many WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1} AND tablets = {'initial': 2}")
    for number in range(26):
        tables.append(f"many.t{number}")
        seed.cql(f"CREATE TABLE {tables[-1]} (id int PRIMARY KEY)")
        write(seed, tables[-1], range(20), "ALL")
    seed.cql("CREATE MATERIALIZED VIEW ring.by_id AS SELECT * FROM ring.rows WHERE id IS NOT NULL PRIMARY KEY (id)")
    seed.cql("CREATE TABLE shop.large (id int PRIMARY KEY, filling blob)")
    for key in range(150):
        seed.cql(f"INSERT INTO shop.large (id, filling) VALUES ({key}, 0x{os.urandom(100_000).hex()})", "ALL")
    loss = lose(user, program, [*tables, "shop.large"], [seed, other], end=kill)
    agent = SameMachine(user, loss)
    administrator = Administrator(user, loss, agent)
    administrator.stops("not allowed for seed nodes", ("^restart", lambda: (time.sleep(1), break_ssh(survivor))))
    agent.sets_seeds = True
    administrator.stops("never starts again", (r"^[1-9]\d* of .* rebuilt", lambda: kill(agent.node)))
    repairs = r"^\d+ of .* repair"
    administrator.run((repairs, lambda: break_ssh(survivor)), (repairs, lambda: administrator.process.kill()))
    left = administrator.finishes()
    assert "ring.by_id" in left and "seeds" in left, left


@qualifies(Job.RECOVERY, "2026.1")
def test_two_recoveries(user: User, program: str) -> None:
    """A lost node returns, and a further survivor is lost. Then the recovered cluster loses its majority again."""
    user.cluster.secure()
    loss = two_of_five(user, program, end=kill)
    administrator, returning, lagging = Administrator(user, loss, Agent(user, loss)), user.cluster.nodes[-1], loss.survivors[0]
    host = lagging.host_id()

    def come_back() -> None:
        administrator.process.send_signal(signal.SIGSTOP)
        returning.start(program)
        administrator.process.send_signal(signal.SIGCONT)

    administrator.stops("has stopped", ("^restart", lambda: (time.sleep(1), come_back())))
    returning.switch_off()
    until("the others to notice", lambda: all(returning.address in it.rest("GET", "/gossiper/endpoint/down/") for it in loss.survivors))
    administrator.run(("^exclude", lagging.switch_off), ("declare that", lambda: administrator.process.kill()))
    time.sleep(25)
    administrator.line += ["--lost", host]
    administrator.finishes()
    loss = lose(user, program, list(loss.tokens), voters(user)[:3])
    Administrator(user, loss, Agent(user, loss)).finishes()


@qualifies(Job.RECOVERY, "2026.1")
def test_empty_replacement(user: User, program: str) -> None:
    """Beside an arbiter, a replacement comes up without its vnodes. It is repaired before the next one begins."""
    nodes = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    arbiter = user.cluster.add("arbiter")
    arbiter.settings["join_ring"] = False
    arbiter.start(program)
    loss = lose(user, program, tables, [it for it in voters(user) if it in nodes][:2])
    agent, counts = Agent(user, loss), []
    administrator = Administrator(user, loss, agent)

    def count() -> None:
        until("the replacement", lambda: agent.replaced)
        administrator.process.send_signal(signal.SIGSTOP)
        rows = until("it to serve", lambda: user.cluster.nodes[4].try_cql("SELECT id FROM MUTATION_FRAGMENTS(ring.rows)"))["rows"]
        counts.append(len({key for key, in rows}))
        administrator.process.send_signal(signal.SIGCONT)

    administrator.finishes(("^replace", count), ("^replace", count))
    assert counts == [0, ROWS], counts
