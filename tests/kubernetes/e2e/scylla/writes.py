"""An application that writes at QUORUM through each pod, and later looks for every acknowledged row."""
import collections
import contextlib
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla.database import Client
from scylla.scenes import record


def connect(database, pod, limit):
    status = database.get(f"pod/{pod}")["status"]
    # This route is in the network namespace of kind's engine.
    run("ip", "route", "replace", status["podIP"], "via", status["hostIP"])
    return Client(9042, limit, status["podIP"])


@contextlib.contextmanager
def application(database):
    keys, written, errors, ended = itertools.count(), set(), collections.Counter(), threading.Event()

    def write(pod):
        while not ended.wait(4):
            with contextlib.suppress(OSError, KeyError, record.LoginRefused):
                client = connect(database, pod, 20)
                while not ended.wait(0.2):
                    if "rows" in client.select(f"INSERT INTO shop.rows (id) VALUES ({(key := next(keys))})", "QUORUM"):
                        written.add(key)
                    else:
                        errors[pod] += 1

    first = connect(database, database.pods[0], 120)
    first.cql(f"CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {{'class': 'NetworkTopologyStrategy', '{database.dc}': 3}}")
    first.cql("DROP TABLE IF EXISTS shop.rows")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    with ThreadPoolExecutor() as pool:
        writers = pool.map(write, database.pods)
        try:
            yield errors
        finally:
            ended.set()
        list(writers)
    stored = connect(database, database.pods[0], 600).cql("SELECT id FROM shop.rows USING TIMEOUT 10m", "QUORUM")
    lost = written - {key for key, in stored}
    say(f"{len(written)} writes, {len(lost)} lost; errors: {dict(errors)}")
    assert written and not lost


def forget(database):
    """Drops the rows of the application, so that a later test can count its own."""
    connect(database, database.pods[0], 120).cql("DROP KEYSPACE IF EXISTS shop")
