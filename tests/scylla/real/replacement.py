"""One server loses its power while clients log in, and is replaced. The administrator does only what the program prints."""
import json
import os
import pty
import random
import re
import shlex
import signal
import subprocess
import threading
import time

from cluster import Node, until
from health import health, healthy
from loss import fill, lose, verify
from recover import Agent, starts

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


class Administrator:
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


def story(user, program, count, copies=3, has_logins=True, is_patient=False):
    """The seed is lost. Without other logins, `health` runs two seconds later, as monitoring would."""
    tables = build(user, program, count, copies, has_logins)
    lost_at = time.monotonic()
    monitoring = (lambda: None) if has_logins else (lambda: (time.sleep(2), user.say(user.run("health").stdout)))
    loss = lose(user, program, tables, user.cluster.nodes[:1], monitoring)

    holders, before = [it for it in loss.survivors if pending_writes(it)], starts(loss)
    user.say(f"{len(holders)} of {len(loss.survivors)} survivors have audit writes")
    assert has_logins or not holders, "our own login has become an audit write"

    administrator = Administrator(user, loss, Agent(user, loss), is_patient)
    assert administrator.run() == 0
    user.say(f"complete {time.monotonic() - lost_at:.0f} s after the loss, with {starts(loss) - before} restarts")

    may_restart = copies == 5
    assert administrator.said("Only waiting is safe") == (bool(holders) and not may_restart)
    assert starts(loss) == before if is_patient or not holders else starts(loss) - before >= len(holders)
    administrator.verify()


class SlowServers(Agent):
    """The first new server has a slow network."""

    def replace(self, given):
        super().replace(given)
        if len(self.replaced) == 1:
            throttle(self.user.cluster.nodes[-1])


def killed(user, program, seed):
    """The first replacement ends at a drawn moment."""
    tables = build(user, program, 3)
    with_filling(user)
    loss = lose(user, program, [*tables, "shop.large", "ring.large"], user.cluster.nodes[:1], end=Node.stop)
    agent, killed_at = SlowServers(user, loss), []
    administrator = Administrator(user, loss, agent)

    def kill():
        until("the new server", lambda: agent.replaced)
        killed_at.append(kill_during_join(user, loss.survivors[0], user.cluster.nodes[-1], seed))

    threading.Thread(target=kill, daemon=True).start()
    assert administrator.run() == 2
    seconds = time.monotonic() - killed_at[0]
    user.say(f"reported {seconds:.0f} s after the kill")
    assert seconds < REPORTED_WITHIN

    # A node that had become a member must be declared lost. For any other, the same command offers the retry.
    [printed] = administrator.events[-1]["commands"]
    if "--retry" not in printed:
        administrator.line = shlex.split(printed)
    assert administrator.run() == 0
    assert administrator.said("Begin the replacement again?") or administrator.said("is now declared lost, too")
    administrator.verify()
    healthy(user)
