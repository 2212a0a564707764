"""`snapshot load` leaves the tables of an application alone, and an interrupted load leaves nothing behind."""
import signal
import subprocess

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import until
from scylla.real.harness.loss import ROWS, read, start, write
from scylla.real.harness.new_cluster import found_anew
from scylla.real.harness.operations import replication

KEYSPACE = f"CREATE KEYSPACE shop WITH {replication(1)}"
SAVED = [
    KEYSPACE,
    "CREATE TABLE shop.rows (id int PRIMARY KEY, note text)",
    "CREATE TABLE shop.users (id int PRIMARY KEY, mail text, fax text)",
    "CREATE TABLE shop.carts (id int PRIMARY KEY, total int)",
    "CREATE TABLE shop.logs (id int PRIMARY KEY)",
    "CREATE INDEX ON shop.rows (note)",
]
OF_THE_APPLICATION = [
    KEYSPACE,
    "CREATE TABLE shop.rows (id int PRIMARY KEY, note text, added text) WITH default_time_to_live = 0 AND comment = 'ours'",
    "CREATE TABLE shop.users (id int PRIMARY KEY, mail text, fax text)",
    "CREATE TABLE shop.carts (id int PRIMARY KEY, total text)",
    "CREATE TABLE shop.other (id int PRIMARY KEY)",
    "INSERT INTO shop.users (id, fax) VALUES (-1, 'in use')",
]


def run(user, *arguments, code=0):
    result = user.run("snapshot", *arguments)
    text = result.stdout + result.stderr
    user.say(f"$ snapshot {' '.join(arguments)}\n{text}")
    assert result.returncode == code, text
    return " ".join(text.split())


def definitions(node):
    return {table: node.cql(f"DESCRIBE TABLE shop.{table}") for table in ("rows", "users", "carts", "other")}


@qualifies(Job.RECOVERY, "2026.4")
def test_load_beside_the_tables_of_an_application(user, program):
    [old] = start(user, program, ["dc1"])
    for statement in SAVED:
        old.cql(statement)
    for table in "rows", "users", "carts", "logs":
        write(old, f"shop.{table}", range(ROWS), "ALL")
    old.cql("ALTER TABLE shop.users DROP fax")
    folder = str(user.cluster.folder / "rows")
    run(user, "save", folder)

    [new] = found_anew(user, program, 1)
    for statement in OF_THE_APPLICATION:
        new.cql(statement)
    before = definitions(new)

    refusal = run(user, "load", folder, "--yes", code=2)
    assert "fax" in refusal and "total" in refusal
    assert definitions(new) == before and not read(new, "shop.rows") and "error" in new.try_cql("SELECT id FROM shop.logs")

    # With one replica, the server purges tombstones at once.
    run(user, "load", folder, "--yes", "--accept", "deleted-rows", "--table", "shop.rows", "--table", "shop.logs")
    assert len(read(new, "shop.rows")) == len(read(new, "shop.logs")) == ROWS
    assert definitions(new) == before and new.cql("SELECT fax FROM shop.users") == [["in use"]]

    for tag in "group0-earlier", "nightly":
        new.rest("POST", f"/storage_service/snapshots?tag={tag}&kn=shop")
    assert "group0-earlier" in (listed := run(user, "list")) and "nightly" in listed
    assert "another" in listed and "has not taken" in run(user, "delete", "--name", "nightly", "--yes", code=2)
    run(user, "delete", "--name", "group0-earlier", "--yes")
    assert [it["key"] for it in new.rest("GET", "/storage_service/snapshots")] == ["nightly"]


@qualifies(Job.RECOVERY, "2026.4")
def test_interrupted_load(user, program):
    """After Ctrl-C the command has cleaned up. After `kill -9`, the next run does that."""
    [old] = start(user, program, ["dc1"])
    old.cql(KEYSPACE)
    # With one replica and the default mode, tombstones are purged at once, and a second load needs --accept deleted-rows.
    old.cql("CREATE TABLE shop.rows (id int PRIMARY KEY) WITH tombstone_gc = {'mode': 'timeout'}")
    write(old, "shop.rows", range(50 * ROWS), "ALL")
    folder = str(user.cluster.folder / "rows")
    run(user, "save", folder)
    [new] = found_anew(user, program, 1)

    def uploads():
        return list(new.folder.glob("data/data/shop/rows-*/upload/*"))

    steps = {
        "the schema": lambda: list(new.folder.glob("data/data/shop/rows-*")),
        "the upload": uploads,
        # The time limit of a load watches this counter.
        "the stream": lambda: uploads() and new.rest("GET", "/stream_manager/metrics/incoming") > received,
    }
    for number in signal.SIGINT, signal.SIGKILL:
        for step, has_reached in steps.items():
            received = new.rest("GET", "/stream_manager/metrics/incoming")
            command = ["env", "--default-signal=INT", *user.command("snapshot", "load", folder, "--yes")]
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
                while not has_reached():
                    assert process.poll() is None, f"the load has ended before {step}: {process.stdout.read()}"
                process.send_signal(number)
                user.say(f"{number.name} during {step}: {process.communicate(timeout=120)[0]}")

            assert process.returncode != 0
            if number == signal.SIGINT:
                until("an empty upload folder", lambda: not uploads(), 30)

    run(user, "load", folder, "--yes")
    assert len(read(new, "shop.rows")) == 50 * ROWS and not uploads()
