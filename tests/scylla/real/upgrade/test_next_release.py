"""Clusters with authentication go to the next release under an application. All tests need the driver."""
import re
import shlex
import signal
import subprocess

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import apt
from scylla.real.harness.application import Application
from scylla.real.harness.cluster import until
from scylla.real.harness.health import healthy
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import release_of
from scylla.real.harness.upgrade import installing, release, run, start, starts, to_new
from support.hosts.packages import set_apt_up


def found(user, count=6):
    start(user, count)
    cluster, first = user.cluster, user.cluster.nodes[0]
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    first.cql("CREATE INDEX ON shop.rows (item)")
    user.expect(1, "GossipForced", "TopologyNotOnRaft")
    return Application(cluster)


def verify(user, application):
    healthy(user)
    user.expect(0)
    application.verify(user)
    assert "CREATE TABLE shop.rows" in next(user.cluster.folder.glob("*.schema-*.cql")).read_text()
    for node in filter(lambda it: it.runs(), user.cluster.nodes):
        assert node.rest("GET", "/storage_service/scylla_release_version").startswith(release(user))
        assert not list(node.folder.glob("data/data/shop/rows-*/snapshots/group0-*"))


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
@needs_new
def test_from_gossip(user):
    """Six nodes in three racks begin with their topology on gossip. The upgrade has the default values."""
    application = found(user)
    assert run(user, "--to", "2027.1", "--dry-run")[0] == 1
    user.ssh = []
    refused, plan = user.run("roll", "--dry-run"), user.run("upgrade", "--dry-run", *to_new(user))
    user.say(refused.stdout + plan.stdout)
    assert (refused.returncode, plan.returncode) == (1, 0) and "system_auth" in refused.stdout
    user.ssh = user.cluster.ssh
    assert run(user, *to_new(user, pause=None))[0] == 0
    assert starts(user) == [3] * 6, starts(user)
    verify(user, application)
    assert run(user, *to_new(user))[0] == 0 and starts(user) == [3] * 6


@qualifies(Job.ROLL, "2026.1", further=Next.PATCH)
@needs_new
def test_patch_level_on_gossip(user):
    """--new is a later patch level of --old. The first run postpones the move, and stops early. The second does the rest."""
    application = found(user, 3)
    assert run(user, *to_new(user), "--postpone-move", "--stop-after", "1")[0] == 0
    user.expect(1, "MixedReleases", "GossipForced", "TopologyNotOnRaft")
    assert run(user, *to_new(user))[0] == 0
    verify(user, application)


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
@needs_new
def test_with_faults(user):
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


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
def test_node_lost_in_topology_upgrade(user):
    """A machine is lost as the move begins. The printed `recover` runs, and `upgrade` goes on."""
    application, more = found(user), ("--parallel", *to_new(user)) if user.programs.new else ("--parallel",)
    lost = user.cluster.nodes[-1]
    code, events = run(user, *more, on_event=lambda it: "to upgrade the topology" in it.get("text", "") and lost.switch_off())
    assert code == 2 and lost.address in events[-1]["text"]
    # The restarts of a recovery beside a lost node cannot keep QUORUM.
    application.verify(user)
    result = subprocess.run(shlex.split(events[-1]["commands"][0]), input="yes\n", cwd=user.cluster.folder, text=True, timeout=3600)
    assert result.returncode == 0
    assert run(user, *more)[0] == 0
    user.expect(0)
    rows = until("the rows", lambda: user.cluster.nodes[0].cql("SELECT id FROM shop.rows", "QUORUM"))
    assert application.written <= {it[0] for it in rows}


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
@needs_new
def test_server_lost_between_releases(user):
    """A server is lost when one node has --new. The printed replacement lets `upgrade` go on."""
    cluster, old = user.cluster, user.programs.old
    cluster.secure()
    cluster.found(old, ["dc1"] * 3, {})
    cluster.nodes[0].cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    apt.use_apt(user)
    release, application = apt.publish(user, user.programs.new), Application(cluster)
    line = "--to", release.rpartition(".")[0], "--install", "apt", "--pause", "2s", "--watch", "2s"
    healthy(user)
    assert run(user, *line, "--stop-after", "1", "--first", cluster.nodes[0].address)[0] == 0
    application.verify(user)
    lost = cluster.nodes.pop()
    lost.switch_off()
    # The audit row of an earlier login would hold the replacement up for an hour.
    until("the peers to notice", lambda: all(it.rest("GET", "/gossiper/endpoint/down/") for it in cluster.nodes))
    way = r"replace it with release (\S+)\. .*`(\w+): (\S+)`"
    until("the advice", lambda: re.search(way, " ".join(user.run("health").stdout.split())))
    wanted, key, host = re.search(way, " ".join(user.run("upgrade", *line, "--yes", "--wait", "0", "--journal", str(cluster.folder / "group0-roll.json")).stdout.split())).groups()
    assert wanted == release_of(old)
    new = lost.successor()
    new.settings[key] = host
    new.start(old)
    new.run(f"{set_apt_up(cluster.folder / 'apt', wanted)}; {installing('/' + apt.PROGRAM)}")
    assert {it for it, in new.cql("SELECT id FROM shop.rows", "QUORUM")} >= application.written
    application = Application(cluster)
    assert run(user, *line)[0] == 0
    healthy(user)
    assert all(it.rest("GET", "/storage_service/scylla_release_version").startswith(release) for it in cluster.nodes)
    application.verify(user)
