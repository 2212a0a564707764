"""Records the facts and the journals of the release in --former into the folder --record, and a saved snapshot beside that folder."""
from scylla.real.harness import upgrade
from scylla.real.harness.former import Former
from scylla.real.harness.loss import ROWS, lose, start, voters, write
from scylla.real.harness.marks import needs_former, needs_new, needs_record
from scylla.real.harness.settings import ON_GOSSIP


@needs_former
@needs_record
def test_record_recoveries(former: Former) -> None:
    """Records both recoveries, and the move between them."""
    cluster, old = former.cluster, former.programs.old
    cluster.found(old, ["dc1"] * 4, ON_GOSSIP)

    # Release 0.5 shrinks without being asked.
    shrink = ["--shrink"] if "--shrink" in former.run("recover", "--help").stdout else []
    former.keep_steps("recover-on-gossip", [*former.recovery(lose(former, old, [], cluster.nodes[2:])), *shrink])
    cluster.nodes[0].cql("ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}")
    del cluster.nodes[2:]
    cluster.allow_the_move(old)
    former.keep_steps("move-topology", ["upgrade", "--only-topology"])
    former.keep_steps("recover", former.recovery(lose(former, old, [], voters(former)[:1])))


@needs_former
@needs_record
@needs_new
def test_record_rolls(former: Former) -> None:
    """Records `upgrade` from gossip to --new, and a roll afterwards."""
    former.ssh, former.cluster.offers_rest = former.cluster.ssh, False
    upgrade.start(former, 3)
    former.keep_steps("upgrade", ["upgrade", *upgrade.to_new(former)])
    former.keep_steps("roll", ["roll", "--set", "compaction_static_shares=100"])


@needs_former
@needs_record
def test_record_snapshot(former: Former) -> None:
    """Records a folder of `snapshot save`, with a role, a grant, and rows on tablets and on vnodes."""
    former.ssh = former.cluster.ssh
    [node] = start(former, former.programs.old, ["dc1"])
    for name, tablets in ("shop", "'initial': 1"), ("ring", "'enabled': false"):
        node.cql(f"CREATE KEYSPACE {name} WITH replication = {{'class': 'NetworkTopologyStrategy', 'dc1': 1}} AND tablets = {{{tablets}}}")
        node.cql(f"CREATE TABLE {name}.rows (id int PRIMARY KEY)")
        write(node, f"{name}.rows", range(ROWS), "ALL")
    node.cql("CREATE ROLE clerk WITH PASSWORD = 'tea' AND LOGIN = true")
    node.cql("GRANT SELECT ON shop.rows TO clerk")

    result = former.run("snapshot", "save", str(former.programs.scenes.parent / "snapshot"), "--table", "shop.rows", "--table", "ring.rows")
    assert result.returncode == 0, result
