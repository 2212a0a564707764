"""Bad and harmless changes under an application, and the rollbacks that are printed. All tests need the driver."""
import itertools
import json
import shlex
import subprocess

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import settings
from scylla.real.harness.application import Application
from scylla.real.harness.health import healthy
from scylla.real.harness.marks import needs_new
from scylla.real.harness.upgrade import installing, release
from support.hosts.packages import publish_deb, set_apt_up, trust

PROGRAM = "var/opt/scylla-server"
# Five seconds after CQL has opened, the server gets a segmentation fault.
CRASH = "(until grep -q ':2352 00000000:0000 0A' /proc/net/tcp; do sleep 1; done; sleep 5; kill -s SEGV $$) >/dev/null &"


def found(user, count, places=("dc1",)):
    cluster = user.cluster
    cluster.secure()
    for place, number in itertools.product(places, range(count)):
        cluster.add(place, f"r{number % 3}").start(user.programs.old)
    replication = {"class": "NetworkTopologyStrategy"} | dict.fromkeys(places, 3)
    cluster.nodes[0].cql(f"CREATE KEYSPACE shop WITH replication = {replication}")
    cluster.nodes[0].cql("CREATE TABLE shop.rows (id int PRIMARY KEY, item text)")
    healthy(user)
    return Batches(cluster)


class Batches(Application):
    """Uses prepared statements, and writes batches of 3 KB. One request of 50 always fails."""
    statements = None

    def step(self, key):
        from cassandra.query import BatchStatement
        self.statements = self.statements or [self.session.prepare(it) for it in ("INSERT INTO rows (id, item) VALUES (?, ?)", "SELECT id FROM rows WHERE id = ?")]
        (insert, select), batch = self.statements, BatchStatement()
        batch.add_all([insert] * 2, [(key, ""), (-1, "x" * 3000)])
        self.session.execute(batch)
        self.written.add(key)
        row = self.session.execute(*((insert, (None, "")) if key % 25 == 24 else (select, [key]))).one()
        self.errors["stale read"] += not row


def run(user, line, code, words, restarts, folder=""):
    """Demands the exit code, some words, and the number of restarted nodes. Returns the last printed command."""
    events, folder = [], user.cluster.folder / folder
    folder.mkdir(exist_ok=True)
    with subprocess.Popen([*line, "--yes", "-o", "json"], cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        for event in map(json.loads, process.stdout):
            events.append(event)
            user.say(" ".join(str(event[it]) for it in ("event", "node", "state", "text", "commands") if it in event))
    said = " ".join(" ".join(it.get("text", "") for it in events).split())
    result = process.returncode, words in said, len({it["node"] for it in events if it.get("state") == "restarting"})
    assert result == (code, True, restarts), (line, result)
    return shlex.split("".join(events[-1].get("commands", [])[:1]))


def expect(user, code, words, restarts, *arguments):
    return run(user, user.command(*arguments, "--wait", "10m", hosts=user.cluster.nodes[:1]), code, words, restarts)


def files(user):
    return [(it.folder / "scylla.yaml").read_text() for it in user.cluster.nodes]


def undo(user, printed, restarts=1):
    run(user, [*printed, "--wait", "10m"], 0, "rollback is complete", restarts)
    healthy(user)


@pytest.mark.smoke
@qualifies(Job.ROLL, "2026.1")
def test_bad_settings(user):
    """Ten bad settings are refused or reach one node, and the printed rollback undoes them."""
    application, before = found(user, 3), files(user)
    for setting, words in [("read_request_timeout_in_ms=10s", "as integer"), ("auto_snapshot=0", "as bool"), ("developer_mode=false", "an argument"),
                           ("client_encryption_options={truststore: /a}", "drops"), ("client_encryption_options.enabled=false", "its TLS"),
                           ("force_gossip_topology_changes=true", "does not start"), ("listen_address=198.18.0.9", "its own")]:
        expect(user, 1, words, 0, "roll", "--set", setting)
    undo(user, expect(user, 2, "get more errors", 1, "roll", *(f"--set=batch_size_{it}_threshold_in_kb=1" for it in ("fail", "warn"))))
    no_start = "roll", "--set", "commitlog_sync=batch", "--set", "endpoint_snitch=NoSuchSnitch"
    expect(user, 1, "would not start again", 0, *no_start)
    undo(user, expect(user, 2, "Startup failed", 1, *no_start, "--accept", "risky-setting"))
    assert [it.replace('"', "") for it in files(user)] == [it.replace('"', "") for it in before]
    undo(user, expect(user, 2, "is not back", 1, "roll", "--set", "client_encryption_options.enabled=false", "--accept", "risky-setting", "--return-within", "1m"))
    application.verify(user)
    first = user.cluster.nodes[0]
    ranges = ",".join(f"{it}:{it + 1}" for it in range(0, 2000, 2))
    first.rest("POST", f"/storage_service/repair_async/system_distributed?ranges_parallelism=1&ranges={ranges}")
    assert "A repair is running" in user.run("ok-to-stop", first.address).stdout
    expect(user, 0, "waiting: A repair is running", 1, "roll", first.address)


@qualifies(Job.ROLL, "2026.1")
def test_takeover_without_journal(user):
    """The data centre without clients sorts first. Each command runs in an empty folder."""
    application, before = found(user, 3, ["dc1", "backup"]), files(user)
    line = user.command("roll", "--wait", "10m", "--watch", "5s", *(f"--set=batch_size_{it}_threshold_in_kb=1" for it in ("fail", "warn")))
    for folder in "first", "retry":
        run(user, line, 2, "get more errors", 1, folder)
        changed = [old != new for old, new in zip(before, files(user), strict=True)]
        assert (sum(changed[:3]), sum(changed[3:])) == (1, 0), changed
    user.say(user.run("health").stdout)
    [halted] = json.loads(user.run("health", "-o", "json").stdout)["clusters"][0]["runs"]
    run(user, shlex.split(halted["rollbackCommand"]), 0, "rollback is complete", 1, "third")
    assert files(user) == before and "Run" not in user.run("health").stdout
    assert all(it.rest("GET", "/v2/config/batch_size_fail_threshold_in_kb") != 1 for it in user.cluster.nodes)
    application.verify(user)


@qualifies(Job.ROLL, "2026.1")
def test_harmless_settings(user):
    """No alarm in 21 restarts."""
    application = found(user, 3)
    for setting in ("compaction_static_shares=100", "read_request_timeout_in_ms=9000", "auto_snapshot=off", "logger_log_level.compaction=warn",
                    f"client_encryption_options.truststore={user.cluster.folder}/ca.crt", "batch_size_warn_threshold_in_kb=64", "max_hint_window_in_ms=7200000"):
        expect(user, 0, "before the change", 3, "roll", "--set", setting)
    application.verify(user)


@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
@needs_new
def test_bad_releases(user):
    """Bad installs with apt are refused or reach one node. A rollback returns five nodes of six."""
    application, before, root = found(user, 6), files(user), user.cluster.folder / "apt"
    old, new = subprocess.check_output([user.programs.old, "--version"], text=True).partition("-")[0], release(user)
    series = new.rpartition(".")[0]

    def publish(name, program, more=""):
        script = f'#!/bin/sh\n[ "$1" != --smp ] || {{ :; {more}\n}}\nexec {program} "$@"\n'
        publish_deb(root, name, settings.shipped(program).read_text(), {PROGRAM: script})

    publish(old, user.programs.old)
    publish(f"{series}.0", user.programs.new, CRASH)
    for node in user.cluster.nodes:
        node.run(f"{set_apt_up(root, old)}; {trust('apt', root, new)}; {installing('/' + PROGRAM)}")
    upgrade = "upgrade", "--to", series, "--snapshot", "system", "--install"
    expect(user, 1, "is missing", 0, *upgrade, "/opt/missing.sh")
    usual = f"sed -i 's/scylladb-[0-9.]*/scylladb-{series}/' /etc/apt/sources.list.d/scylla.list; apt-get update; apt-get install -y scylla"
    expect(user, 2, "the install has ended", 1, *upgrade, usual)
    # The corrected install runs on the stopped node, and brings the release that crashes.
    undo(user, expect(user, 2, "has crashed", 1, *upgrade, "apt"))
    publish(new, user.programs.new)
    undo(user, expect(user, 0, "change on 5 nodes", 5, *upgrade, "apt", "--pause", "2s", "--stop-before-last"), 5)
    assert files(user) == before
    assert all(it.rest("GET", "/storage_service/scylla_release_version").startswith(old) for it in user.cluster.nodes)
    keyspaces = {it.parts[-4] for it in user.cluster.folder.glob("node*/data/data/*/*/snapshots/group0-*")}
    assert "system_schema" in keyspaces and "shop" not in keyspaces, keyspaces
    application.verify(user)
