"""The server refuses each start that `health` warns of, and makes those that it allows."""
from scylla.qualify.catalogue import Job, Next, qualifies
from scylla.real.harness.health import health, healthy
from scylla.real.harness.loss import start
from scylla.real.harness.marks import needs_new
from scylla.real.harness.restarts import refusal
from scylla.real.harness.settings import ON_GOSSIP

REPLACED = "00000000-0000-0000-0000-000000000001"


def refused_settings(node):
    """Returns one change for each checked row that applies to a cluster of two nodes in one rack."""
    return [
        {"rf_rack_valid_keyspaces": True},
        {"commitlog_use_fragmented_entries": False},
        {"cluster_name": "other"},
        {"endpoint_snitch": "SimpleSnitch"},
        {"rpc_address": "0.0.0.0"},
        {"num_tokens": 0},
        {"join_ring": False},
        {"enable_user_defined_functions": True},
        {"force_gossip_topology_changes": True},
        {"seeds": node.address, "replace_node_first_boot": REPLACED},
        {"seeds": node.address, "broadcast_address": f"{node.cluster.net}.99"},
        {"replace_address": f"{node.cluster.net}.99"},
        {"role_manager": "NoSuchRoleManager"},
        {"alternator_port": 8000},
    ]


def warning(user, node, program, settings):
    node.settings = settings
    node.configure(program)

    findings = health(user)["findings"]
    return next((it["message"] for it in findings if "would not start again" in it["message"]), None)


@qualifies(Job.HEALTH, "2025.1", "2026.1")
def test_refused_starts(user, program):
    first, node = start(user, program, ["dc1"] * 2, cluster_name="shop")
    first.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}")
    first.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    healthy(user)

    cases = refused_settings(node)
    if node.rest("GET", "/storage_service/scylla_release_version") >= "2026":
        cases.append({"enforce_rack_list": True})
    allowed = {"num_tokens": 4, "replace_node_first_boot": REPLACED, "rpc_address": "0.0.0.0", "broadcast_rpc_address": node.address,
               "alternator_port": 8000, "alternator_write_isolation": "always", "concurrent_reads": 64,
               "partitioner": "org.apache.cassandra.dht.RandomPartitioner"}

    warnings = [warning(user, node, program, it) for it in [*cases, allowed]]
    node.stop()

    wrong = []
    for settings, warned in zip([*cases, allowed], warnings, strict=True):
        refused = refusal(node, program, settings)
        user.say(f"{settings}: {warned or 'allowed'} The server: {(refused or 'starts')[-160:]}")
        if not (bool(warned) == bool(refused) == (settings is not allowed)):
            wrong.append(settings)

    assert not wrong, wrong


def expect_refusal(user, node, program, settings):
    warned = warning(user, node, program, settings)
    node.stop()
    refused = refusal(node, program, settings)

    user.say(f"{settings}: {warned} The server: {(refused or 'starts')[-160:]}")
    assert warned and refused


@qualifies(Job.HEALTH, "2026.1")
def test_refused_start_on_gossip(user, program):
    [node] = start(user, program, ["dc1"], **ON_GOSSIP)
    expect_refusal(user, node, program, {"num_tokens": 4})


@qualifies(Job.RECOVERY, "2025.1", further=Next.SERIES)
@needs_new
def test_keyspace_with_empty_data_center(user):
    """A keyspace of 2025.1 keeps a data centre with no replicas after its last node has left."""
    old = user.programs.old
    node, leaving = start(user, old, ["dc1", "dc2"])
    # An ALTER KEYSPACE would drop the entry with 0, but CREATE KEYSPACE stores it.
    node.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1, 'dc2': 0}")
    node.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
    leaving.rest("POST", "/storage_service/decommission")
    leaving.switch_off()

    assert "names dc2, which has no node" in user.check()["codes"]["UpgradeRefused"]
    expect_refusal(user, node, old, {"rf_rack_valid_keyspaces": True})
    assert not refusal(node, old, {})

    refused = refusal(node, user.programs.new, {})
    user.say(f"the next release: {refused}")
    assert "dc2" in refused
