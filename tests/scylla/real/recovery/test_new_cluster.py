"""`snapshot` carries the rows, the schema and the roles of a survivor into a new cluster."""
import json
import shutil

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness import new_cluster
from scylla.real.harness.administrator import commands_in
from scylla.real.harness.cluster import until
from scylla.real.harness.gates import check_gates
from scylla.real.harness.health import health, healthy
from scylla.real.harness.loss import ROWS, await_table, lose, read, start, write
from scylla.real.harness.new_cluster import found_anew
from scylla.real.harness.operations import replication
from scylla.real.harness.recover import release_of
from scylla.real.harness.user import User
from scylla.scenes import record
from support.paths import TESTS

CLERK = ("clerk's", "a $ecret, too")
DELETED = range(20)
SCHEMA = [
    "CREATE TYPE shop.place (street text)",
    'CREATE TABLE shop."Empty" (id int PRIMARY KEY, at place) WITH comment = \'a; b\'',
    "CREATE TABLE shop.pairs (a int, b text, c int, PRIMARY KEY ((a, b), c))",
    f"CREATE KEYSPACE ring WITH {replication(2)} AND tablets = {{'enabled': false}}",
    "CREATE TABLE ring.rows (id int PRIMARY KEY, gone int) WITH cdc = {'enabled': true}",
    "ALTER TABLE ring.rows DROP gone",
    "CREATE MATERIALIZED VIEW ring.by_id AS SELECT * FROM ring.rows WHERE id IS NOT NULL PRIMARY KEY (id)",
    "CREATE ROLE readers",
    f"CREATE ROLE \"{CLERK[0]}\" WITH PASSWORD = '{CLERK[1]}' AND LOGIN = true",
    f'GRANT readers TO "{CLERK[0]}"',
    "GRANT SELECT ON shop.rows TO readers",
    "CREATE SERVICE LEVEL reports WITH timeout = 50s",
    "ATTACH SERVICE LEVEL reports TO readers",
]


def write_three_sstables(node):
    """The first spans all tokens, the second has a low one, and the third high ones."""
    keys = [key for key, _ in sorted(read(node, "ring.rows").items(), key=lambda it: it[1])]

    for part in [keys[0], *keys[2:-100], keys[-1]], keys[1:2], keys[-100:-1]:
        rows = "".join(f"INSERT INTO shop.rows (id) VALUES ({key}); " for key in part)
        node.cql(f"BEGIN UNLOGGED BATCH {rows} APPLY BATCH", "ALL")
        node.rest("POST", "/storage_service/keyspace_flush/shop")


def refresh_plainly(node, folder):
    """Loads all SSTables of shop.rows into another table with one request, and counts its rows."""
    node.cql("CREATE TABLE shop.plain (id int PRIMARY KEY)")
    parts = json.loads((folder / "snapshot.json").read_text())["parts"]
    [number] = [number for number, it in enumerate(parts) if it["table"] == "shop.rows"]
    assert len(parts[number]["listing"]["sstables"]) == 3

    [upload] = node.folder.glob("data/data/shop/plain-*/upload")
    shutil.copytree(folder / "rows" / str(number), upload, dirs_exist_ok=True)
    node.run(f"chown -R scylla {upload}")
    node.rest("POST", "/storage_service/sstables/shop?cf=plain&load_and_stream=true")
    return len(read(node, "shop.plain"))


def as_clerk(node, statement):
    link = record.Cql(node.address, 120, CLERK)
    with link.link, link.file:
        return link.select(statement)


@qualifies(Job.RECOVERY, "6.0", "6.2")
@qualifies(Job.RECOVERY, "2026.1")
def test_rows_schema_and_roles(user, program):
    """The new table has eight tablets instead of one. Before 2025.1, `recover` prints the commands."""
    survivor, other = start(user, program, ["dc1"] * 2, **({} if is_old(program) else {"sstable_format": "ms"}))
    survivor.cql(f"CREATE KEYSPACE shop WITH {replication(2)} AND tablets = {{'initial': 1}}")
    survivor.cql("CREATE TABLE shop.rows (id int PRIMARY KEY) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}")
    for statement in SCHEMA:
        survivor.cql(statement)
    await_table(user, "ring.by_id")

    write(survivor, "ring.rows", range(ROWS), "ALL")
    write_three_sstables(survivor)
    survivor.cql(f"DELETE FROM ring.rows WHERE id IN {tuple(DELETED)}", "ALL")
    survivor.cql("INSERT INTO shop.pairs (a, b, c) VALUES (1, 'tea', 2)", "ALL")
    loss = lose(user, program, ["shop.rows", "ring.rows"], [other])

    folder = user.cluster.folder / "rows"
    if is_old(program):
        refused = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(user.cluster.folder / "journal.json"), "--yes")
        user.say(refused.stdout)
        save, load = commands_in(refused.stdout)
    else:
        options = " ".join([*user.cluster.access, *user.ssh, "--timeout", user.timeout])
        save = f"group0-operator snapshot save rows --hosts {survivor.address} {options}"
        load = f'group0-operator snapshot load rows --hosts "$NODE" {options}'
    user.say(user.shell_here(save))
    assert not survivor.rest("GET", "/storage_service/snapshots")

    first, second = found_anew(user, program, 2)
    first.cql(f"CREATE KEYSPACE shop WITH {replication(2)} AND tablets = {{'initial': 8}}")
    for _ in range(2):
        user.say(user.shell_here(f"{load} --yes", NODE=first.address))
        assert {table: read(second, table) for table in loss.tokens} == loss.tokens

    assert second.cql("SELECT b FROM shop.pairs", "ALL") == [["tea"]] and not second.cql('SELECT id FROM shop."Empty"')
    until("the view", lambda: read(second, "ring.by_id") == loss.tokens["ring.rows"], 120)
    assert second.cql("LIST ATTACHED SERVICE LEVEL OF readers") == [["readers", "reports"]]

    plain = refresh_plainly(first, folder)
    user.say(f"the command has loaded {len(read(second, 'shop.rows'))} of {ROWS} rows, and a plain refresh {plain}")
    assert (plain < ROWS) == is_old(program)

    late = first.successor()
    late.start(program)
    for node in first, second, late:
        assert len(as_clerk(node, "SELECT id FROM shop.rows")["rows"]) == ROWS
        assert "no SELECT permission" in as_clerk(node, "SELECT id FROM ring.rows")["error"]
    healthy(user)

    nothing = user.run("snapshot", "load", "--name", "none", "--table", "shop.absent", "--yes")
    assert nothing.returncode == 2 and "no table was loaded" in nothing.stderr, nothing


def is_old(program):
    return release_of(program).startswith("6.")


@qualifies(Job.RECOVERY, "6.0", "2025.1")
def test_release_without_recovery(user: User, program: str) -> None:
    """Before 2025.2, the printed commands bring the rows of the only survivor into a new cluster."""
    tables, cluster = check_gates(user, program), user.cluster
    survivor, *others = cluster.nodes
    survivor.cql("CREATE MATERIALIZED VIEW ring.by_id AS SELECT * FROM ring.rows WHERE id IS NOT NULL PRIMARY KEY (id)")
    survivor.cql('CREATE TABLE shop."Empty" (id int PRIMARY KEY)')
    assert "NoRecovery" in {it["code"] for it in health(user)["findings"]}
    loss = lose(user, program, tables, others)
    user.record("one-of-three", "As three; .2 and .3 are switched off.")
    refused = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(cluster.folder / "journal.json"), "--yes")
    user.say(refused.stdout)
    assert refused.returncode == 2
    new = new_cluster.follow(user, refused.stdout, program)
    assert all(read(new[-1], table) == loss.tokens[table] for table in tables)
    until("the view", lambda: len(read(new[-1], "ring.by_id")) == ROWS, 120)
    healthy(user)


@qualifies(Job.RECOVERY, "2026.1", "2026.4")
@pytest.mark.parametrize("folder", sorted(TESTS.glob("project/released/*/snapshot")), ids=lambda folder: folder.parent.name)
def test_folder_of_former_release(user, program, folder):
    """Its rows, its role and its grant arrive in a new cluster."""
    [node] = start(user, program, ["dc1"])

    result = user.run("snapshot", "load", str(folder), "--yes")
    assert result.returncode == 0, result.stdout + result.stderr
    assert len(read(node, "shop.rows")) == len(read(node, "ring.rows")) == ROWS

    link = record.Cql(node.address, 120, ("clerk", "tea"))
    with link.link, link.file:
        assert "rows" in link.select("SELECT id FROM shop.rows") and "error" in link.select("SELECT id FROM ring.rows")


@qualifies(Job.RECOVERY, "2026.4")
def test_settings_of_the_cluster_without_login(user, program):
    """`DESCRIBE` gives these settings without a keyspace, like the roles, which a cluster without authentication has none of."""
    [node] = start(user, program, ["dc1"], authenticator="AllowAllAuthenticator", authorizer="AllowAllAuthorizer")
    node.cql(f"CREATE KEYSPACE shop WITH {replication(1)}")
    node.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    write(node, "shop.rows", range(ROWS), "ALL")
    node.cql("ALTER CLUSTER WITH auto_repair_threshold_in_seconds = 12345")

    user.cluster.access = []
    assert user.run("snapshot", "save", str(user.cluster.folder / "rows")).returncode == 0
    [new] = found_anew(user, program, 1)
    result = user.run("snapshot", "load", str(user.cluster.folder / "rows"), "--yes")

    assert result.returncode == 0, result.stdout + result.stderr
    assert "auto_repair_threshold_in_seconds = 12345" in str(new.cql("DESCRIBE SCHEMA"))
