"""The steps of the tests that replace one node while clients log in."""
import json
import os
import pty
import random
import re
import signal
import subprocess
import threading
import time

from scylla.real.harness.cluster import until
from scylla.real.harness.health import health
from scylla.real.harness.loss import fill, verify

REPORTED_WITHIN = 60
# ScyllaDB's timeout for an audit write, and time for the replacement.
PATIENCE = 4500


def build(user, program, count, copies=3, has_logins=True, watch=lambda: None):
    cluster = user.cluster
    cluster.keeps_logging_in = has_logins
    for number in range(count):
        cluster.add("dc1", f"r{number % copies + 1}").start(program)

    tables = fill(user, {"shop": f"'dc1': {copies}", "ring": f"'dc1': {copies}"})
    risks = [it for it in health(user)["findings"] if it["code"] == "LoginsAudited"]
    assert risks and "audit_categories" in risks[0]["remedy"], "health names the risk while all is well"
    watch()
    return tables


def pending_writes(node):
    text = node.run(f"curl -s 'http://{node.address}:9180/metrics?__name__=storage_proxy_coordinator_*'")
    return sum(float(it) for it in re.findall(r'ground_writes{.*"sl:driver".*} (\S+)', text))


def with_filling(user):
    """Gives a replacement enough to copy for a kill at any stage."""
    first = user.cluster.nodes[0]
    for keyspace in "shop", "ring":
        first.cql(f"CREATE TABLE {keyspace}.large (id int PRIMARY KEY, filling blob)")
        for key in range(40):
            statement = f"INSERT INTO {keyspace}.large (id, filling) VALUES ({key}, 0x{os.urandom(100_000).hex()})"
            until("the write", lambda statement=statement: "rows" in first.try_cql(statement, "ALL"))


def throttle(node):
    subprocess.run(["tc", "qdisc", "replace", "dev", node.cable, "root", "tbf", "rate", "2mbit", "burst", "64k", "latency", "50ms"], check=True)


def kill_during_join(user, witness, new, seed):
    """Ends the new node at a drawn moment after its request, at the latest shortly before it would serve. Returns the time."""
    draw = random.Random(seed)
    delay, cuts_power = draw.uniform(0, 35), draw.random() < 0.6
    until("the request", lambda: any(kind == "replace" for kind, in witness.cql("SELECT request_type FROM system.topology_requests")))
    end = time.monotonic() + delay
    while time.monotonic() < end and sum(bool(stage) for stage, in witness.cql("SELECT stage FROM system.tablets")) != 1:
        time.sleep(0.2)

    [[stage]] = witness.cql("SELECT transition_state FROM system.topology LIMIT 1")
    new.switch_off() if cuts_power else new.stop(signal.SIGKILL)
    user.say(f"the new node has {'lost its power' if cuts_power else 'crashed'} in the stage {stage}")
    return time.monotonic()


class Restarts:
    """Follows the advice of a recovery that waits for audit writes, and accepts the cost of those restarts."""

    def __init__(self, user):
        self.user, self.thread = user, None

    def follow(self, text):
        advice = re.search(r"waiting: Audit writes of logins on (.*?) wait.*that is: (.* restart scylla-server)$", text)
        if advice and not (self.thread and self.thread.is_alive()):
            self.thread = threading.Thread(target=self.restart, args=(advice[1].split(", "), advice[2]), daemon=True)
            self.thread.start()

    def restart(self, addresses, command):
        for node in (it for it in self.user.cluster.nodes if it.address in addresses and it.is_on()):
            self.user.say(f"person: {command}  # on {node.address}")
            self.user.shell(command, node)
            until("the node to serve", node.serves)


class AdministratorAtTerminal:
    """Sits at a terminal, and accepts the cost of the printed restarts unless `is_patient`."""

    def __init__(self, user, loss, agent, is_patient=False):
        self.user, self.loss, self.is_patient = user, loss, is_patient
        self.journal = user.cluster.folder / "recovery.json"
        self.line = user.command("recover", "--lost", ",".join(loss.lost), "--journal", str(self.journal), "-o", "json",
                                 *agent.options(), hosts=loss.survivors)
        self.events, self.restarts = [], Restarts(user)

    def run(self):
        keyboard, terminal = pty.openpty()
        with subprocess.Popen(["timeout", str(PATIENCE), *self.line], stdin=terminal, stdout=subprocess.PIPE, text=True) as process:
            for event in map(json.loads, process.stdout):
                self.events.append(event)
                text = event.get("text") or "\n".join(event.get("lines", []))
                if text and event["event"] != "result":
                    self.user.say(text)
                if event["event"] == "question":
                    os.write(keyboard, b"yes\n")
                if not self.is_patient:
                    self.restarts.follow(text)

        os.close(keyboard)
        os.close(terminal)
        return process.returncode

    def said(self, words):
        return any(words in json.dumps(event) for event in self.events)

    def verify(self):
        verify(self.user, self.loss, json.loads(self.journal.read_text())["status"]["journal"]["databaseRecovery"]["loss"])
        for node in (it for it in self.user.cluster.nodes if it.runs()):
            file = (node.folder / "scylla.yaml").read_text()
            seeds = re.search("^ *- seeds: (.*)", file, re.MULTILINE)[1]
            assert not re.search("^replace_node_first_boot", file, re.MULTILINE), node.address
            assert not {it.address for it in self.loss.lost.values()} & set(re.findall(r"[\d.]+", seeds)), seeds
