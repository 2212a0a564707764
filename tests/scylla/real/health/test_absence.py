"""A node stays away for longer than the hint window, and then for longer than a table's grace period."""
import time

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import until
from scylla.real.harness.health import follow, health, healthy, named
from scylla.real.harness.loss import start

GRACE = 150
ROWS = 20


def finding(user, code):
    return next((it for it in health(user)["findings"] if it["code"] == code), None)


def stored(node, table):
    """Counts the rows on this node's own disk. A SELECT could ask another replica."""
    rows = (node.cql(f"SELECT mutation_source FROM MUTATION_FRAGMENTS({table}) WHERE id = {it}") for it in range(ROWS))
    return sum(map(bool, rows))


@qualifies(Job.HEALTH, "2026.1")
def test_long_absence(user, program):
    """The printed repairs work, and a deleted row returns."""
    first, second, node = start(user, program, ["dc1"] * 3, max_hint_window_in_ms=20_000)
    replication = "replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}"
    first.cql(f"CREATE KEYSPACE shop WITH {replication}")
    first.cql(f"CREATE KEYSPACE ring WITH {replication} AND tablets = {{'enabled': false}}")
    # Tablets have tombstone_gc in the mode repair, so their grace period does not count.
    for table, grace in ("shop.rows", GRACE), ("ring.rows", 864_000), ("ring.brief", GRACE):
        first.cql(f"CREATE TABLE {table} (id int PRIMARY KEY) WITH gc_grace_seconds = {grace}")
    first.cql("INSERT INTO ring.brief (id) VALUES (1)", "ALL")
    healthy(user)

    # systemd forgets a stopped unit unless it is enabled, which scylla_setup does.
    node.run("mkdir /run/units/machine.target.wants; ln -s ../scylla-server.service /run/units/machine.target.wants; systemctl daemon-reload")
    node.run("systemctl start dbus")

    host = node.host_id()
    node.stop()
    hints = until("HintsExpired", lambda: finding(user, "HintsExpired") or time.sleep(10))
    user.say(f"HintsExpired: {hints['evidence']}")
    assert "covers 20 s" in hints["evidence"] and not finding(user, "TombstonesExpired")

    first.cql("DELETE FROM ring.brief WHERE id = 1", "QUORUM")
    deleted_at = time.monotonic()
    for table in "shop.rows", "ring.rows":
        for number in range(ROWS):
            first.cql(f"INSERT INTO {table} (id) VALUES ({number})", "QUORUM")

    time.sleep(GRACE + 2 - (time.monotonic() - deleted_at))
    purged = named(user, "TombstonesExpired", host)
    assert "gc_grace_seconds of ring.brief, so" in purged["message"] and "recover --lost" in purged["remedy"], purged
    assert "systemctl start" not in user.run("health").stdout

    # Against that advice, the node starts after its peers have purged the tombstone.
    for peer in first, second:
        peer.rest("POST", "/storage_service/flush")
        peer.rest("POST", "/storage_service/keyspace_compaction/ring")
    node.start(program)
    healthy(user)

    hints, purged = finding(user, "HintsExpired"), finding(user, "TombstonesExpired")
    assert hints["hosts"] == purged["hosts"] == [host] and "may have brought deleted rows back" in purged["message"]
    user.say(f"after the start: {purged['evidence']}")
    assert stored(node, "shop.rows") == stored(node, "ring.rows") == 0

    follow(user, hints)
    assert stored(node, "shop.rows") == stored(node, "ring.rows") == ROWS
    assert first.cql("SELECT id FROM ring.brief", "QUORUM") == [[1]], "the warning was needless"
    user.say(f"the printed repairs have delivered {2 * ROWS} rows, and the deleted row is back")
