"""Recoveries in which ScyllaDB does something that the plain procedure does not expect. The administrator does only what is printed."""
import re

import new_cluster
import upgrade
from cluster import until
from health import health, healthy
from in_flight import Administrator
from interrupted import set_key
from loss import ROWS, Loss, fill, lose, read, start, write
from starts import refusal

GENERATIONS = "SELECT time FROM system_distributed.cdc_generation_timestamps WHERE key = 'timestamps'"


def one_line(text):
    return " ".join(text.split())


def hosts_of(nodes):
    return {node: node.host_id() for node in nodes}


def failed_start(user, program):
    """The leader refuses its start for a reason that no check can know."""
    nodes = start(user, program, ["dc1"] * 3)
    tables, hosts = fill(user, {"shop": "'dc1': 3"}), hosts_of(nodes)
    loss = lose(user, program, tables, nodes[1:])
    survivor, administrator = nodes[0], Administrator(user, loss)

    place = survivor.folder / "cassandra-rackdc.properties"
    former = place.read_text()
    place.write_text(former.replace("r1", "other"))

    runs = [administrator.recover() for _ in range(2)]
    for code, text in runs:
        assert code == 2 and "Saved rack name" in one_line(text) and "into a new cluster" in text, text

    place.write_text(former)
    user.shell(re.search(r"start it: (.*?)\.(?: |$)", one_line(runs[0][1]))[1], survivor)
    until("the survivor", lambda: "rows" in survivor.try_cql("SELECT key FROM system.local"))

    administrator.finish(hosts)
    assert read(survivor, "shop.rows") == loss.tokens["shop.rows"]


def arbiter(user, program):
    """Two nodes in maintenance mode are not lost. Then one of them, an arbiter, is replaced."""
    survivor, other = start(user, program, ["dc1"] * 2)
    voter = user.cluster.add("dc1", "r1")
    voter.settings = {"join_ring": False}
    voter.start(program)
    tables, hosts = fill(user, {"shop": "'dc1': 2"}), hosts_of([survivor, other, voter])

    def maintain(node):
        starts = node.log().count("initialization completed")
        for line in "maintenance_mode: true", "maintenance_socket: workdir":
            set_key(node, line)
        node.run("systemctl restart --no-block scylla-server")
        until("the maintenance mode", lambda: node.log().count("initialization completed") > starts)

    loss = Loss(program, [survivor], {hosts[it]: it for it in (other, voter)}, {table: read(survivor, table) for table in tables})
    maintain(other)
    maintain(voter)
    assert "maintenance" in str(health(user)["findings"])
    refused = user.run("recover", "--lost", ",".join(loss.lost), "--dry-run")
    assert refused.returncode == 1 and "maintenance" in refused.stdout, refused

    other.switch_off()
    voter.switch_off()
    Administrator(user, loss, "--replace-host", hosts[voter]).finish(hosts)

    assert "`join_ring: false`" in one_line((user.cluster.folder / "recover.txt").read_text())
    assert read(survivor, "shop.rows") == loss.tokens["shop.rows"]
    assert [it.settings.get("join_ring") for it in user.cluster.nodes if it.runs()].count(False) == 1


def cdc(user, program):
    """All three replicas of CDC's list of streams are lost."""
    nodes = start(user, program, ["dc1"] * 4)
    tables = fill(user, {"ring": "'dc1': 1"})
    nodes[0].cql("ALTER TABLE ring.rows WITH cdc = {'enabled': true}")

    path = "/storage_service/natural_endpoints/system_distributed?cf=cdc_generation_timestamps&key=timestamps"
    replicas = nodes[0].rest("GET", path)
    loss = lose(user, program, tables, [it for it in nodes if it.address in replicas])
    [survivor] = loss.survivors

    code, text = Administrator(user, loss).recover()
    plan, _, ending = one_line(text).partition("Left to do")
    assert "list of streams is certainly lost" in plan, plan
    assert code == 2 and "list of streams is lost" in ending and not survivor.cql(GENERATIONS, "QUORUM"), ending

    survivor.successor().start(program)
    until("a new list", lambda: survivor.cql(GENERATIONS, "QUORUM"), 120)


def index(user):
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
