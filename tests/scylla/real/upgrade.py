"""Six nodes in three racks, founded on gossip with a login, go to the next release under an application."""
import json
import re
import shlex
import signal
import subprocess

from cluster import until
from driver import Application
from health import healthy
from settings import ON_GOSSIP


def start(user, count):
    """system_auth keeps its one replica."""
    cluster = user.cluster
    cluster.secure()
    cluster.settings |= ON_GOSSIP
    for number in range(count):
        cluster.add(rack=f"r{number % 3}").start(user.programs.old)


def found(user, count=6):
    start(user, count)
    cluster, first = user.cluster, user.cluster.nodes[0]
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    first.cql("CREATE INDEX ON shop.rows (item)")
    user.expect(1, "GossipForced", "TopologyNotOnRaft")
    return Application(cluster)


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


def to_new(user, program=None):
    """A shorter pause than the guide's two minutes is harder on the application."""
    return "--to", release(user), "--install", installing(program or user.programs.new), "--pause", "2s"


def starts(user):
    return [it.whole_log().count("initialization completed") for it in user.cluster.nodes]


def verify(user, application):
    healthy(user)
    user.expect(0)
    application.verify(user)
    assert "CREATE TABLE shop.rows" in next(user.cluster.folder.glob("*.schema-*.cql")).read_text()
    for node in filter(lambda it: it.runs(), user.cluster.nodes):
        assert node.rest("GET", "/storage_service/scylla_release_version").startswith(release(user))
        assert len(list(node.folder.glob("data/data/shop/rows-*/snapshots/group0-*"))) == 1


def plain(user):
    application = found(user)
    assert run(user, "--to", "2027.1", "--dry-run")[0] == 1
    user.ssh = []
    refused, plan = user.run("roll", "--dry-run"), user.run("upgrade", "--dry-run", *to_new(user))
    user.say(refused.stdout + plan.stdout)
    assert (refused.returncode, plan.returncode) == (1, 0) and "system_auth" in refused.stdout
    user.ssh = user.cluster.ssh
    assert run(user, *to_new(user))[0] == 0
    assert starts(user) == [3] * 6, starts(user)
    verify(user, application)
    assert run(user, *to_new(user))[0] == 0 and starts(user) == [3] * 6


def patch(user):
    """--new is a later patch level of --old. The first run postpones the move, and stops early. The second does the rest."""
    application = found(user, 3)
    assert run(user, *to_new(user), "--postpone-move", "--stop-after", "1")[0] == 0
    user.expect(1, "MixedReleases", "GossipForced", "TopologyNotOnRaft")
    assert run(user, *to_new(user))[0] == 0
    verify(user, application)


def troubles(user):
    """Another node is killed during the roll, an install breaks the first node, and the command is killed at each step."""
    application, seen, killed = found(user), set(), []
    nodes = {it.address: it for it in user.cluster.nodes}

    def is_new(event):
        step = event.get("text", event.get("node", "") + event.get("state", ""))
        if event.get("state") == "prepared" and event["done"] == 2 and not killed:
            # It shares the rack of the next node, whose stop may come before any reading shows the kill.
            killed.append(user.cluster.nodes[(nodes[event["node"]].number + 2) % 6])
            killed[0].stop(signal.SIGKILL)
            return False
        if step.startswith("waiting: ") and killed and killed[0].address in step and not killed[0].runs():
            assert all(it.runs() for it in nodes.values() if it not in killed)
            killed[0].run("systemctl start scylla-server")
        is_step = event["event"] in ("node", "message") and not re.match("waiting:|An earlier|The nodes|.*failed$|.* requests ", step)
        return is_step and step not in seen and not seen.add(step)

    def until_it_ends(*more):
        seen.clear()
        while (result := run(user, *more, on_event=is_new))[0] == -signal.SIGKILL:
            pass
        user.say(f"killed at {len(seen)} steps")
        return result

    assert until_it_ends()[0] == 0
    assert starts(user) == [2 + (it in killed) for it in nodes.values()], starts(user)
    code, events = run(user, *to_new(user, "/bin/false"))
    [broken] = [it for it in nodes.values() if not it.runs()]
    assert code == 2 and f"{broken.address} has failed" in events[-1]["text"]
    user.shell("set -e\n" + "\n".join([installing(user.programs.old), "systemctl start scylla-server"]), broken)
    healthy(user)
    assert until_it_ends(*to_new(user))[0] == 0
    assert starts(user) == [3 + (it in killed) + (it is broken) for it in nodes.values()], starts(user)
    verify(user, application)


def loss(user):
    """A machine is lost as the move begins. The printed `recover` runs, and `upgrade` goes on."""
    application, more = found(user), ("--parallel", *to_new(user)) if user.programs.new else ("--parallel",)
    lost = user.cluster.nodes[-1]
    code, events = run(user, *more, on_event=lambda it: "to move the topology" in it.get("text", "") and lost.switch_off())
    assert code == 2 and lost.address in events[-1]["text"]
    # The restarts of a recovery beside a lost node cannot keep QUORUM.
    application.verify(user)
    result = subprocess.run(shlex.split(events[-1]["commands"][0]), input="yes\n", cwd=user.cluster.folder, text=True, timeout=3600)
    assert result.returncode == 0
    assert run(user, *more)[0] == 0
    user.expect(0)
    rows = until("the rows", lambda: user.cluster.nodes[0].cql("SELECT id FROM shop.rows", "QUORUM"))
    assert application.written <= {it[0] for it in rows}
