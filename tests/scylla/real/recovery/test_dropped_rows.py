"""ScyllaDB deletes the last surviving replica of some rows during a recovery, which loads them from its snapshot."""
import re
import signal
import subprocess
import sys
import time

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.administrator import Administrator, hosts_of, one_line
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import health, healthy
from scylla.real.harness.loss import ROWS, fill, lose, read, start
from scylla.real.harness.operations import CLEANUP, in_background, is_held, local_keys, migrate, replication

DELETED = range(0, ROWS, 10)
LOADING = "load the dropped rows"
AFTER_SNAPSHOTS = "(Audit writes|exclude)"


def lose_during_lowerings(user, program):
    """Without an injection, one lowering has begun, and another waits on the survivor. Both drop replicas."""
    nodes = start(user, program, ["dc1"] * 3)
    tables, hosts = fill(user, {"shop": "'dc1': 3", "queued": "'dc1': 3"}), hosts_of(nodes)
    survivor, second, third = nodes
    survivor.cql("CREATE TABLE queued.empty (id int PRIMARY KEY)")
    survivor.cql("ALTER TABLE shop.rows WITH tombstone_gc = {'mode': 'repair', 'propagation_delay_in_seconds': 1}")

    first_loss = lose(user, program, tables, [third])
    in_background(lambda: survivor.try_cql(f"ALTER KEYSPACE shop WITH {replication(2)}"))
    until("the transitions", lambda: any(stage for [stage] in survivor.cql("SELECT stage FROM system.tablets")))
    in_background(lambda: survivor.try_cql(f"ALTER KEYSPACE queued WITH {replication(2)}"))
    until("the request", lambda: [False] in survivor.cql("SELECT done FROM system.topology_requests"))

    loss = lose(user, program, [], [second])
    loss.lost.update(first_loss.lost)
    loss.tokens.update(first_loss.tokens)
    return loss, hosts


def compact(user):
    """Purges each tombstone that may go."""
    time.sleep(3)
    for node in user.cluster.nodes:
        if node.runs():
            node.rest("POST", "/storage_service/keyspace_compaction/shop")


def codes(user):
    return {it["code"] for it in health(user)["findings"]}


@qualifies(Job.RECOVERY, "2026.1")
def test_waiting_alter(user, program):
    """The recovery is killed before its load, and a client deletes rows. The waiting request also holds the stop."""
    loss, hosts = lose_during_lowerings(user, program)
    [survivor], administrator = loss.survivors, Administrator(user, loss)

    _, text = administrator.recover(kills_at=LOADING)
    assert "still stopping" in text and "will DELETE" in one_line(text), text
    assert "are missing until the plan has loaded them" in one_line(text)
    missing = loss.tokens["shop.rows"].keys() - read(survivor, "shop.rows").keys()
    user.say(f"before the load, {len(missing)} of {ROWS} rows are missing")
    assert missing & set(DELETED) and "RowsOnlyInSnapshot" in codes(user)

    survivor.cql(f"DELETE FROM shop.rows WHERE id IN {tuple(DELETED)}", "ALL")
    compact(user)
    ending = administrator.finish(hosts, clears=False)
    compact(user)
    assert read(survivor, "queued.rows") == loss.tokens["queued.rows"]
    assert read(survivor, "shop.rows").keys() == set(range(ROWS)) - set(DELETED)
    healthy(user)

    # The same load after the repair brings the deleted rows back.
    late = ["load", "--name", re.search(r"snapshot delete --name (\S+-loaded)", ending)[1], "--table", "shop.rows", "--yes"]
    refused = user.run("snapshot", *late)
    assert refused.returncode == 2 and "has released tombstones" in one_line(refused.stderr), refused
    assert not read(survivor, "shop.rows").keys() & set(DELETED)
    assert user.run("snapshot", *late, "--accept", "deleted-rows").returncode == 0
    returned = read(survivor, "shop.rows").keys() & set(DELETED)
    user.say(f"a load after the repair brings {len(returned)} of {len(DELETED)} deleted rows back")
    assert returned


@qualifies(Job.RECOVERY, "2026.1")
def test_rows_left_in_snapshot(user, program):
    """The recovery ends without its load. `health` says so until its command has loaded the rows."""
    loss, _ = lose_during_lowerings(user, program)
    [survivor], administrator = loss.survivors, Administrator(user, loss)
    administrator.recover(kills_at=LOADING)

    administrator.options = "--accept", "no-snapshot", "--skip-repair"
    code, text = administrator.recover()
    administrator.agent.shutdown()
    assert code == 2 and "NOT complete" in text and "snapshot load --name" in text, text[-3000:]

    report = health(user, "--save", str(user.cluster.folder / "facts.json"))
    [finding] = [it for it in report["findings"] if it["code"] == "RowsOnlyInSnapshot"]
    assert report["exit"] == 1 and read(survivor, "shop.rows") != loss.tokens["shop.rows"]

    for each in finding["commands"]:
        user.say(user.shell_here(each["command"].replace("snapshot load", "snapshot load --yes")))
    assert {table: read(survivor, table) for table in loss.tokens} == loss.tokens
    healthy(user)


@qualifies(Job.RECOVERY, "2026.1")
def test_dropped_in_minority_loss(user, program):
    """The target of a migration is lost while the source still has the only replica. Needs error injection."""
    nodes = start(user, program, ["dc1"] * 3)
    tables, hosts = fill(user, {"shop": "'dc1': 1"}), hosts_of(nodes)
    leader = next(node for node, host in hosts.items() if host == nodes[0].rest("GET", "/raft/leader_host"))

    leader.inject(CLEANUP[0])
    target = next(it for it in nodes if it is not leader)
    migrate(leader, leader, hosts[target])
    until("the migration to be held", lambda: is_held(leader, CLEANUP), 180)
    had = set().union(*(local_keys(it, "shop.rows") for it in nodes if it is not target))
    loss = lose(user, program, tables, [target], end=lambda node: node.stop(signal.SIGKILL))
    target.switch_off()

    administrator = Administrator(user, loss)
    _, text = administrator.recover(kills_at=AFTER_SNAPSHOTS)
    assert "will DELETE" in one_line(text) and "THESE ROWS ARE LOST" not in text, text
    leader.inject(CLEANUP[0], is_on=False)
    administrator.finish(hosts)

    assert LOADING in (user.cluster.folder / "recover.txt").read_text()
    assert had <= read(leader, "shop.rows").keys()
    healthy(user)


@qualifies(Job.RECOVERY, "2026.1")
def test_object_storage(user, program):
    """A keyspace in object storage fails a snapshot of all keyspaces. The recovery leaves it out, and says so. Needs the package moto."""
    cluster, address = user.cluster, f"{user.cluster.net}.250"
    endpoint = f"http://{address}:9000"
    line = [sys.executable, "-m", "moto.server", "-H", address, "-p", "9000"]

    with subprocess.Popen(line, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as store:
        try:
            bucket = ["curl", "-fsS", "--noproxy", "*", "-X", "PUT", "-H", "x-amz-acl: public-read-write", f"{endpoint}/rows"]
            until("the bucket", lambda: subprocess.run(bucket, capture_output=True, check=False).returncode == 0, 120)
            cluster.settings |= {"experimental_features": ["keyspace-storage-options"],
                                 "object_storage_endpoints": [{"name": endpoint, "aws_region": "us-east-1"}]}
            nodes = [with_keys(cluster.add("dc1", "r1"), program) for _ in range(3)]
            recover_beside_bucket(user, program, nodes, endpoint)
        finally:
            store.terminate()


def with_keys(node: Node, program: str) -> Node:
    """Without keys, the server would ask a cloud for them."""
    node.run("systemctl set-environment AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test")
    node.start(program)
    return node


def recover_beside_bucket(user, program, nodes, endpoint):
    first = nodes[0]
    tables = fill(user, {"shop": "'dc1': 2"})
    first.cql(f"CREATE KEYSPACE cold WITH {replication(1)} AND STORAGE = {{'type': 'S3', 'endpoint': '{endpoint}', 'bucket': 'rows'}}")
    first.cql("CREATE TABLE cold.rows (id int PRIMARY KEY)")
    try:
        first.rest("POST", "/storage_service/snapshots?tag=whole")
        raise AssertionError("this release takes snapshots of object storage")
    except OSError as error:
        user.say(f"a snapshot of all keyspaces: {error}")

    refused = user.run("snapshot", "save", str(user.cluster.folder / "rows"))
    assert refused.returncode == 2 and "cold, which are in object storage" in one_line(refused.stderr), refused

    loss = lose(user, program, tables, nodes[2:], end=Node.stop)
    _, text = Administrator(user, loss).recover(kills_at=AFTER_SNAPSHOTS)
    assert "The snapshot leaves out cold" in one_line(text), text

    for node in loss.survivors:
        kept = [it for it in node.rest("GET", "/storage_service/snapshots") if it["key"].startswith("group0-before-replacement")]
        assert len(kept) == ("snapshot delete" in one_line(text))
        assert all({"shop", "system"} <= {it["ks"] for it in taken["value"]} for taken in kept)
