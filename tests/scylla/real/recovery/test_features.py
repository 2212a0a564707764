"""Nodes are lost in a cluster that migrates to tablets, or that has a strongly consistent table."""
from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness import new_cluster
from scylla.real.harness.cluster import until
from scylla.real.harness.health import health, healthy
from scylla.real.harness.loss import ROWS, fill, lose, read, start
from scylla.real.harness.recover import replace_one, starts

MIGRATIONS = "/storage_service/vnode_tablet_migrations"
GROUP = "SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'"
STRONG_KEYS = range(20)


def finding(user, code):
    return next(finding for finding in health(user)["findings"] if finding["code"] == code)


def reshard(node, program):
    node.rest("PUT", f"{MIGRATIONS}/node/storage_mode?intended_mode=tablets")
    node.restart(program)


@qualifies(Job.RECOVERY, "2026.4")
def test_replacement_during_migration(user, program):
    """One node has resharded, and another is lost. The migration then ends as the plan says."""
    converted, lost, other = start(user, program, ["dc1"] * 3)
    fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})
    converted.rest("POST", f"{MIGRATIONS}/keyspaces/ring")
    reshard(converted, program)
    healthy(user)

    migration = finding(user, "MigratingToTablets")
    assert "can be replaced" in migration["message"] and not migration["hosts"], migration

    plan = replace_one(user, lose(user, program, [], [lost]))
    assert "the same number of shards, which is 1" in plan and "leave out ring" in plan
    assert not list(converted.folder.glob("data/data/*/*/snapshots/group0-*"))

    new = user.cluster.nodes[-1]
    for node in new, other:
        reshard(node, program)
        healthy(user)
    converted.rest("POST", f"{MIGRATIONS}/keyspaces/ring/finalization")
    assert len(read(new, "ring.rows")) == len(read(new, "shop.rows")) == ROWS


def start_with_strong_table(user, program):
    nodes = start(user, program, ["dc1"] * 3, experimental_features=["strongly-consistent-tables"])
    nodes[0].cql("CREATE KEYSPACE strong WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3} "
                 "AND tablets = {'initial': 4} AND consistency = 'global'")
    nodes[0].cql("CREATE TABLE strong.rows (id int PRIMARY KEY, item text)")

    for key in STRONG_KEYS:
        through_leader(nodes, f"INSERT INTO strong.rows (id, item) VALUES ({key}, 'tea')")
    healthy(user)
    return nodes


def through_leader(nodes, statement):
    return until("the tablet's leader", lambda: next((it for node in nodes if "rows" in (it := node.try_cql(statement, "QUORUM"))), None))["rows"]


def expect_strong_rows(nodes):
    for key in STRONG_KEYS:
        assert through_leader(nodes, f"SELECT item FROM strong.rows WHERE id = {key}") == [["tea"]], key


@qualifies(Job.RECOVERY, "2026.4")
def test_replacement_beside_strongly_consistent_table(user, program):
    first, second, third = start_with_strong_table(user, program)

    assert "strongly consistent: strong" in finding(user, "NoRecovery")["message"]
    assert user.run("ok-to-stop", first.address).returncode == 0
    assert "QUORUM would fail" in user.run("ok-to-stop", first.address, second.address, "--consistency", "ONE").stdout

    replace_one(user, lose(user, program, [], [first]))
    expect_strong_rows([second, third, user.cluster.nodes[-1]])


@qualifies(Job.RECOVERY, "2026.4")
def test_no_new_group_beside_strongly_consistent_table(user, program):
    """The survivor is untouched, and the printed steps carry its rows into a new cluster."""
    *lost, survivor = start_with_strong_table(user, program)
    loss = lose(user, program, [], lost)

    before = survivor.cql(GROUP), starts(loss)
    for options in [], ["--accept", "untested-features"]:
        result = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(user.cluster.folder / "journal.json"), "--yes", *options)
        user.say(result.stdout)
        assert result.returncode == 2 and "These keyspaces are strongly consistent: strong" in " ".join(result.stdout.split())
    assert (survivor.cql(GROUP), starts(loss)) == before
    assert "recovery_leader" not in (survivor.folder / "scylla.yaml").read_text()

    expect_strong_rows(new_cluster.follow(user, result.stdout, program))
