"""Runs `upgrade`, and founds the clusters on which it begins."""
import json
import subprocess

from scylla.real.harness import settings
from scylla.real.harness.health import healthy
from scylla.real.harness.settings import ON_GOSSIP


def start(user, count):
    """system_auth keeps its one replica."""
    cluster = user.cluster
    cluster.secure()
    cluster.settings |= ON_GOSSIP
    for number in range(count):
        cluster.add(rack=f"r{number % 3}").start(user.programs.old)


def installing(program):
    return f"""sed -i "s|^PROGRAM=.*|PROGRAM='{program}'|" /etc/scylla/service"""


def release(user):
    return subprocess.check_output([user.programs.new, "--version"], text=True).partition("-")[0]


def run(user, *more, on_event=lambda _: False):
    """Returns the exit code and the events. The command is killed if `on_event` says so."""
    events = []
    line = user.command("upgrade", "--yes", "-o", "json", *more, hosts=user.cluster.nodes[:1])
    with subprocess.Popen(line, cwd=user.cluster.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        for event in map(json.loads, process.stdout):
            events.append(event)
            user.say(" ".join(str(event[it]) for it in ("event", "node", "state", "text", "commands") if it in event))
            if on_event(event):
                process.kill()
    return process.returncode, events


def to_new(user, program=None, pause="2s"):
    """A shorter pause than the guide's two minutes is harder on the application. None leaves that default."""
    pacing = ("--pause", pause) if pause else ()
    return "--to", release(user), "--install", installing(program or user.programs.new), *pacing


def starts(user):
    return [it.whole_log().count("initialization completed") for it in user.cluster.nodes]


def found_without_raft(user, count, has_tls=True):
    cluster = user.cluster
    if has_tls:
        cluster.secure()
    cluster.settings |= settings.WITHOUT_RAFT
    for _ in range(count):
        cluster.add(rack="r1").start(user.programs.old)
    first = cluster.nodes[0]
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    user.expect(1, "SchemaNotOnRaft")
    healthy(user)
    return first
