"""A jump and a recovery in two data centres 150 ms apart, with 300 tables and half an hour of writes."""
import itertools
import json
import os
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import apt
from scylla.real.harness.application import Application
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import fill, lose, start, voters
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import recover
from scylla.real.harness.upgrade import run
from support.hosts.sites import Site

TABLES, LOAD_SECONDS, ROW_BYTES = 300, 1800, 100_000
BOTH = "'dc1': 2, 'dc2': 2"
# Most tables stay in one data centre. A small node repairs one range at a time, which takes hours across this distance.
REGIONS = ["dc1", "dc2"]
LOADED = ["shop.files", "ring.files"]


def load(session):
    """Returns how many rows each table has got."""
    inserts = [session.prepare(f"INSERT INTO {it} (id, body) VALUES (?, ?) USING TIMEOUT 2m") for it in LOADED]
    end = time.monotonic() + LOAD_SECONDS
    for key in itertools.count():
        if time.monotonic() > end:
            return key
        for insert in inserts:
            session.execute(insert, (key, os.urandom(ROW_BYTES)), timeout=120)


def found(user):
    cluster = user.cluster
    cluster.secure()
    cluster.sites["dc2"] = Site(cluster, 0.15)
    first, *_, last = start(user, user.programs.old, sorted(REGIONS * 2), num_tokens=4)
    began = time.monotonic()
    socket.create_connection((last.address, 22)).close()
    round_trip = time.monotonic() - began
    assert round_trip >= 0.15
    user.say(f"a round trip takes {round_trip * 1000:.0f} ms")
    fill(user, dict.fromkeys(["shop", "ring"], BOTH))
    for table in LOADED:
        first.cql(f"CREATE TABLE {table} (id int PRIMARY KEY, body blob)")
    for name in REGIONS:
        first.cql(f"CREATE KEYSPACE {name} WITH replication = {{'class': 'NetworkTopologyStrategy', '{name}': 2}} AND tablets = {{'enabled': false}}")


def grow(user):
    first, application = user.cluster.nodes[0], Application(user.cluster)
    application.ended.set()
    application.session.cluster.schema_metadata_enabled = False
    link = first.connect()
    with ThreadPoolExecutor() as pool, link.link, link.file:
        loading = pool.submit(load, application.session)
        for number in range(2 * len(LOADED), TABLES):
            table = f"{REGIONS[number % 2]}.events_of_one_tenant_by_user_and_by_day_{number:06}"
            for statement in f"CREATE TABLE IF NOT EXISTS {table} (id int PRIMARY KEY)", f"INSERT INTO {table} (id) VALUES (1) USING TIMEOUT 1m":
                answer = link.select(statement, "ALL")
                assert "rows" in answer, answer
        user.say(f"{TABLES} tables")
        rows = loading.result()
    application.session.cluster.shutdown()
    gossip = len(json.dumps(first.rest("GET", "/failure_detector/endpoints/")))
    user.say(f"{rows} rows a table, {rows * len(LOADED) * ROW_BYTES / 1e9:.2f} GB a node; the list of gossip has {gossip} bytes")
    return rows


def jump(user):
    apt.use_apt(user)
    release, application = apt.publish(user, user.programs.new), Application(user.cluster)
    line = "--to", release, "--install", "apt", "--pause", "10s", "--ignore-keyspace", ",".join(REGIONS), "--consistency", "QUORUM"
    user.say(user.run("upgrade", *line, "--dry-run").stdout)
    assert run(user, *line)[0] == 0
    application.verify(user)
    healthy(user)
    assert all(it.rest("GET", "/storage_service/scylla_release_version").startswith(release) for it in user.cluster.nodes)


def lose_a_voter_in_each(user):
    victims = list({node.data_center: node for node in voters(user)}.values())
    assert len(victims) == 2
    return lose(user, user.programs.new, ["shop.rows", "ring.rows"], victims)


def count(user, rows):
    for table in LOADED:
        assert user.cluster.nodes[-1].cql(f"SELECT count(*) FROM {table} USING TIMEOUT 2m", "LOCAL_ONE") == [[rows]]


@pytest.mark.heavy
@qualifies(Job.ROLL, "2026.1", further=Next.SERIES)
@needs_new
def test_distant_data_center(user):
    """Needs the driver."""
    found(user)
    rows = grow(user)
    jump(user)
    recover(user, lose_a_voter_in_each(user))
    count(user, rows)
