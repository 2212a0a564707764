"""A cluster that was founded without Raft goes from release to release, by the commands that are printed."""
import json
import re
import shlex
import subprocess

import pytest

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import checkpoint
from scylla.real.harness.application import Application
from scylla.real.harness.apt import publish, use_apt
from scylla.real.harness.cluster import until
from scylla.real.harness.health import give_up_replicas, healthy
from scylla.real.harness.marks import needs_new
from scylla.real.harness.recover import release_of
from scylla.real.harness.upgrade import found_without_raft, run
from scylla.scenes import record
from support.hosts.packages import trust

ROLES = 200


def fill(node, session):
    for statement in ["TABLE shop.stock (shelf int, id int, PRIMARY KEY (shelf, id))", "TABLE shop.hits (id int PRIMARY KEY, n counter)",
                      "TABLE shop.orders (id int PRIMARY KEY, item text) WITH cdc = {'enabled': true}", "INDEX ON shop.orders (item)",
                      "MATERIALIZED VIEW shop.by_item AS SELECT * FROM shop.orders WHERE item IS NOT NULL AND id IS NOT NULL PRIMARY KEY (item, id)",
                      "TABLE shop.visits (id text PRIMARY KEY, item text) WITH cdc = {'enabled': true}", "INDEX ON shop.visits (item)",
                      "SERVICE LEVEL reports WITH timeout = 20s"]:
        node.cql("CREATE " + statement)
    for number in range(ROLES):
        session.execute(f"CREATE ROLE r{number} WITH PASSWORD = 'p{number}' AND LOGIN = true", timeout=120)
        session.execute(f"GRANT {('SELECT', 'MODIFY')[number % 2]} ON shop.orders TO r{number}", timeout=120)
    for statement in ["GRANT r1 TO r2", "ATTACH SERVICE LEVEL reports TO r2", "UPDATE shop.hits SET n = n + 7 WHERE id = 1",
                      "INSERT INTO shop.orders (id, item) VALUES (1, 'tea')"]:
        node.cql(statement, "ALL")
    from cassandra.query import BatchStatement, BatchType
    insert = session.prepare("INSERT INTO stock (shelf, id) VALUES (?, ?)")
    for shelf in range(500):
        batch = BatchStatement(BatchType.UNLOGGED)
        batch.add_all([insert] * 200, [(shelf, it) for it in range(200)])
        session.execute(batch, timeout=120)


def contents(session):
    statements = ["SELECT count(*) FROM stock USING TIMEOUT 5m", "LIST ROLES", "LIST ALL PERMISSIONS", "LIST ALL ATTACHED SERVICE LEVELS", "SELECT * FROM hits",
                  "SELECT * FROM by_item", "SELECT id FROM orders WHERE item = 'tea'", "SELECT id FROM orders_scylla_cdc_log"]
    assert session.execute("LIST SERVICE LEVEL reports").one().timeout.nanoseconds == 20 * 10**9
    return [sorted(str(tuple(row)) for row in session.execute(it, timeout=600)) for it in statements]


def works(user, release):
    """On each node, the old roles and tables still do their job, and the schema can change."""
    for node in user.cluster.nodes:
        for number, may_read in [(0, True), (ROLES - 1, False)]:
            link = record.Cql(node.address, 120, (f"r{number}", f"p{number}"), record.context(user.cluster.folder / "ca.crt"))
            with link.link, link.file:
                assert ("rows" in link.select("SELECT id FROM shop.orders WHERE id = 1", "QUORUM")) == may_read
        assert {it["value"] for it in node.rest("GET", "/storage_service/view_build_statuses/shop/by_item")} == {"SUCCESS"}
        key = f"{release} {node.address}"
        node.cql(f"INSERT INTO shop.visits (id, item) VALUES ('{key}', '{key}')", "ALL")
        until("the index", lambda node=node, key=key: node.cql(f"SELECT id FROM shop.visits WHERE item = '{key}'", "QUORUM"), 60)
    logged = node.cql("SELECT id FROM shop.visits_scylla_cdc_log USING TIMEOUT 2m", "QUORUM")
    assert all([f"{release} {it.address}"] in logged for it in user.cluster.nodes), logged
    # The other tables stay as they were founded, because a change would give them a version.
    node.cql(f"ALTER TABLE shop.rows WITH comment = '{release}'")


def set_out(user):
    """Returns the contents of the cluster at its founding. A checkpoint of the release --old replaces that founding."""
    cluster, saved, release = user.cluster, user.programs.checkpoints, release_of(user.programs.old)
    if saved and (saved / release).exists():
        cluster.secure()
        checkpoint.restore(cluster, saved / release, user.programs.old)
        healthy(user)
        return json.loads((saved / "contents.json").read_text())
    assert release.startswith("5."), f"--old must be of 5.2 or 5.4, because --checkpoints has no cluster of {release}"
    cluster.settings |= {"num_tokens": 256}
    first, application = found_without_raft(user, 3), Application(cluster)
    fill(first, application.session)
    before = contents(application.session)
    assert before[0] == ["(100000,)"] and len(before[1]) > ROLES, before
    application.verify(user)
    if saved:
        saved.mkdir(parents=True, exist_ok=True)
        (saved / "contents.json").write_text(json.dumps(before))
    rest(user, release)
    return before


def rest(user, release):
    if user.programs.checkpoints:
        checkpoint.save(user.cluster, user.programs.checkpoints / release)
        healthy(user)


@qualifies(Job.ROLL, "5.4", further=Next.ROUTE)
@needs_new
@pytest.mark.parametrize("is_late", [False, True], ids=["prompt", "postponed"])
def test_whole_path(user, is_late):
    """Makes one jump to each release of --via, and to --new. A late journey postpones the move until its last run. Needs the driver."""
    before = set_out(user)
    use_apt(user)
    for program in [*user.programs.via, user.programs.new]:
        release, application = publish(user, program), Application(user.cluster)
        for node in user.cluster.nodes:
            node.run(trust("apt", user.cluster.folder / "apt", release))
        printed = shlex.split(until("a route", lambda: user.check()["routeCommand"]))
        series = printed[printed.index("--to") + 1]
        assert release.startswith(series), f"the route leads to {series}, so give that release"
        user.say(subprocess.check_output(printed, cwd=user.cluster.folder, text=True))
        postpones = is_late and program != user.programs.new
        code, events = run(user, "--to", series, "--install", "apt", "--pause", "2s", *["--postpone-move"] * postpones)
        assert code == 0 and "Not covered: whether the upgrade to Raft" not in str(events)
        assert ("check that each built view" in str(events)) == (series == "6.2" and not postpones)
        healthy(user)
        after = contents(application.session)
        application.verify(user)
        rest(user, release)
        assert after == before, [set(old) ^ set(new) for old, new in zip(before, after, strict=True)]
        works(user, release)
        if postpones:
            user.record("never-moved", "Founded without Raft, and taken to this release by upgrade --postpone-move.")
            user.expect(1, "TopologyNotOnRaft")
        else:
            user.record("founded-without-raft", "Founded without Raft, and taken to this release by upgrade.")
            user.expect(0)


def recover(user, printed, exit_code=0):
    user.say(printed)
    result = subprocess.run([*shlex.split(printed), "--shrink"], input="yes\n", cwd=user.cluster.folder, text=True, timeout=3600, check=False)
    assert result.returncode == exit_code
    give_up_replicas(user)
    assert run(user)[0] == 0
    healthy(user)
    user.expect(0)


@qualifies(Job.MOVE, "5.4", further=Next.SERIES)
def test_losses_in_schema_upgrade(user):
    """The roll is undone once. Then a node is lost during the last restart, and later a majority."""
    first, cluster = found_without_raft(user, 4, has_tls=False), user.cluster
    cluster.replicate_roles()
    first.cql("BEGIN UNLOGGED BATCH " + "".join(f"INSERT INTO shop.rows (id) VALUES ({it});" for it in range(100)) + "APPLY BATCH", "ALL")
    user.record("without-raft", "Founded with consistent_cluster_management: false.")
    assert user.run("ok-to-stop", first.address).returncode == 0
    assert "of free space" in " ".join(user.run("ok-to-remove", first.address).stdout.split())
    assert run(user, "--stop-after", "1")[0] == 0 and run(user, "--rollback")[0] == 0
    assert re.search("^consistent_cluster_management: false", (first.folder / "scylla.yaml").read_text(), re.MULTILINE)
    lost = cluster.nodes[1]
    code, events = run(user, on_event=lambda it: (it.get("state"), it.get("done")) == ("restarting", 3) and lost.switch_off())
    assert code == 2 and lost.address in events[-1]["text"]
    until("the last node", lambda: cluster.nodes[3].cql("SELECT key FROM system.local"))
    user.record("lost-in-schema-move", "The second node was lost while the last one restarted with Raft.")
    assert run(user, "--rollback")[0] == 1
    recover(user, events[-1]["commands"][0])
    for node in cluster.nodes[2:]:
        node.switch_off()
    user.expect(1, "NoAnswer", "QuorumLost")
    user.record("majority-lost", "Two of three voters are lost.")
    # One node is too few for a QUORUM of three replicas, so this recovery ends as not complete.
    recover(user, run(user)[1][-1]["commands"][0], exit_code=2)
    first.cql("CREATE TABLE shop.later (id int PRIMARY KEY)")
    assert len(first.cql("SELECT id FROM shop.rows", "QUORUM")) == 100
