"""The survivors of a lost majority rejoin with a newer release. The administrator does only what is printed."""
import re
import subprocess

from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness import new_cluster, upgrade
from scylla.real.harness.health import healthy
from scylla.real.harness.loss import ROWS, fill, lose, read, start, write
from scylla.real.harness.marks import needs_new
from scylla.real.harness.rejoin import TABLES, Recovery, found, lose_with_unequal_logs, releases
from scylla.real.harness.restarts import refusal


def use_features(node, key):
    """Counters, lightweight transactions and service levels each keep state of their own."""
    node.cql(f"UPDATE ring.hits SET total = total + 7 WHERE id = {key}", "QUORUM")
    assert node.cql(f"SELECT cast(total AS bigint) FROM ring.hits WHERE id = {key}", "QUORUM") == [[7]]

    claim = f"INSERT INTO ring.claims (id) VALUES ({key}) IF NOT EXISTS"
    assert [node.cql(claim, "QUORUM")[0][0] for _ in range(2)] == [True, False]
    assert node.cql("LIST ATTACHED SERVICE LEVEL OF clerk") == [["clerk", "reports"]]


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_rejoin(user):
    """Five nodes of 2025.1 lose three, and the survivors rejoin with --new."""
    lagging, other, *rest = found(user)
    for statement in ("CREATE TABLE ring.hits (id int PRIMARY KEY, total counter)", "CREATE TABLE ring.claims (id int PRIMARY KEY)",
                      "CREATE SERVICE LEVEL reports", "ATTACH SERVICE LEVEL reports TO clerk"):
        other.cql(statement)
    use_features(other, 1)

    assert "with an install of" in " ".join(user.run("health").stdout.split())
    recovery = Recovery(user, lose_with_unequal_logs(user, lagging, other, rest))
    before = [it.whole_log().count("Starting scylla-server") for it in recovery.loss.survivors]

    recovery.choose_release()
    recovery.finish()

    assert recovery.runs == 1
    assert [it.whole_log().count("Starting scylla-server") - 1 for it in recovery.loss.survivors] == before
    recovery.verify()
    use_features(other, 2)


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_former_leader_address(user):
    """Each survivor has stored a former address of the other, as after the restart of a pod."""
    nodes = found(user, 4)
    recovery = Recovery(user, lose(user, user.programs.old, TABLES, nodes[2:]))

    for node, other in nodes[:2], nodes[1::-1]:
        [[row]] = node.cql(f"SELECT JSON * FROM system.peers WHERE peer = '{other.address}'")
        node.cql(f"INSERT INTO system.peers JSON '{row.replace(other.address, user.cluster.net + '.99')}'")
        node.cql(f"DELETE FROM system.peers WHERE peer = '{other.address}'")

    events = []
    recovery.choose_release()
    recovery.finish(events.append)
    assert "has the address" in str(events)
    recovery.verify()


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_snapshot_fills_new_cluster(user):
    """The jump is given up after the leader's restart. Its snapshot and its schema then fill a new cluster."""
    survivor, *rest = found(user, 3)
    recovery = Recovery(user, lose(user, user.programs.old, TABLES, rest))
    recovery.choose_release()
    recovery.run(lambda event: "exclude" in event.get("text", "") and recovery.process.terminate())

    survivor.stop()
    printed = subprocess.run(user.command("recover", *recovery.options, hosts=[survivor]), capture_output=True, text=True).stderr
    save, load = re.findall(r"^    (group0-operator snapshot .*)", printed, re.MULTILINE)
    user.say(user.shell_here(f"{save} && cp recovery.json.schema-*.cql rows/schema.cql"))

    new = new_cluster.found_anew(user, user.programs.old, 3)
    user.say(user.shell_here(load, NODE=new[0].address))
    assert new[-1].cql("LIST ALL PERMISSIONS OF clerk")
    assert all(read(new[-1], table) == recovery.loss.tokens[table] for table in TABLES)


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_loss_during_upgrade(user):
    """One survivor has the new release, and the other has not."""
    first, second, third, *rest = found(user)
    to_new = [*upgrade.to_new(user), "--watch", "0"]
    assert upgrade.run(user, *to_new, "--first", first.address, "--stop-after", "1")[0] == 0
    recovery = Recovery(user, lose(user, user.programs.old, TABLES, [third, *rest]))
    assert len(releases(user)) == 2

    if user.run("recover", *recovery.options, "--dry-run").returncode:
        recovery.choose_release()
    recovery.finish()

    code, events = upgrade.run(user, "--resume")
    assert code == 0, events
    recovery.verify()
    assert second.runs()


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_index_forbids_rejoin(user):
    """An index on tablets would keep the next release from starting. A new cluster gets the rows, but no truncated one."""
    cluster, old = user.cluster, user.programs.old
    survivor, *others = start(user, old, ["dc1"] * 3, experimental_features=["views-with-tablets"])
    tables = fill(user, {"shop": "'dc1': 3"})
    survivor.cql("CREATE TABLE shop.items (id int PRIMARY KEY, name text)")
    survivor.cql("CREATE INDEX ON shop.items (name)")

    survivor.rest("POST", "/storage_service/snapshots?tag=group0-earlier&kn=shop")
    survivor.cql("TRUNCATE shop.rows", "ALL")
    write(survivor, "shop.rows", range(ROWS, ROWS + 20), "ALL")

    assert "UpgradeRefused" in user.check()["codes"]
    assert user.run("upgrade", *upgrade.to_new(user), "--dry-run").returncode

    def end(node):
        # While a majority is left, the server itself shows that the refusal is right.
        if node is others[0]:
            node.stop()
            assert "RF-rack-valid" in refusal(node, user.programs.new, {})
        node.switch_off()

    loss = lose(user, old, tables, others, end=end)
    jump = ["--to", "2026.1", "--install", upgrade.installing(user.programs.new), "--accept", "undocumented"]
    refused = user.run("recover", "--lost", ",".join(loss.lost), "--journal", str(cluster.folder / "journal.json"), "--yes", *jump)
    user.say(refused.stdout)
    assert refused.returncode == 2 and "There is no plan" in refused.stdout, refused

    new = new_cluster.follow(user, refused.stdout, old)
    assert read(new[-1], "shop.rows").keys() == set(range(ROWS, ROWS + 20))
    healthy(user)
