"""Work that looks like trouble, and trouble that looks like rest. No test needs error injection."""
import os
import signal

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness.cluster import Node, until
from scylla.real.harness.health import follow, health, healthy, in_background, named
from scylla.real.harness.settings import ON_GOSSIP
from scylla.real.harness.user import User

THREE_REPLICAS = "replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}"


def many_tables(node: Node, count: int) -> None:
    node.cql(f"CREATE KEYSPACE ring WITH {THREE_REPLICAS} AND tablets = {{'enabled': false}}")
    for number in range(count):
        node.cql(f"CREATE TABLE ring.t{number} (id int PRIMARY KEY)")


@qualifies(Job.HEALTH, "2026.1")
def test_decommission_forbids_stops(user: User, program: str) -> None:
    """A node leaves a topology on gossip. No node may stop meanwhile."""
    cluster = user.cluster
    cluster.settings |= ON_GOSSIP
    for _ in range(4):
        cluster.add(rack="a").start(program)
    cluster.replicate_roles()
    first, second, _, last = cluster.nodes
    many_tables(first, 1)
    first.cql("ALTER TABLE ring.t0 ADD filling text")
    for key in range(200):
        first.cql(f"INSERT INTO ring.t0 (id, filling) VALUES ({key}, '{os.urandom(100_000).hex()}')", "ALL")
    # About a minute for the 30 MB that the node hands over.
    last.run("tc qdisc add dev eth0 root tbf rate 4mbit burst 64k latency 50ms")
    assert user.run("ok-to-stop", second.address, "--wait", "2m").returncode == 0
    in_background(lambda: last.rest("POST", "/storage_service/decommission"))
    until("the node to leave", lambda: first.rest("GET", "/storage_service/nodes/leaving"), 60)
    user.say(f"the mode of the leaving node is {last.rest('GET', '/storage_service/operation_mode')}")
    user.record("leaving-on-gossip", "The topology is on gossip, and node 4 is being decommissioned.")
    answer = user.run("ok-to-stop", second.address)
    user.say(answer.stdout)
    assert answer.returncode == 1 and last.address in answer.stdout


def hold_a_barrier(user: User) -> None:
    """Begins a long repair on node 2, and then moves a tablet between the shards of node 3."""
    first, second, third, _ = user.cluster.nodes
    ranges = ",".join(f"{it}:{it + 1}" for it in range(0, 4000, 2))
    second.rest("POST", f"/storage_service/repair_async/ring?ranges_parallelism=1&ranges={ranges}")
    until("the repair", lambda: second.rest("GET", "/storage_service/active_repair/"))
    host = third.host_id()
    token, replicas = first.cql("SELECT last_token, replicas FROM system.tablets WHERE keyspace_name = 'shop' ALLOW FILTERING")[0]
    shard = dict(replicas)[host]
    ends = f"src_host={host}&src_shard={shard}&dst_host={host}&dst_shard={1 - shard}"
    in_background(lambda: first.rest("POST", f"/storage_service/tablets/move?ks=shop&table=orders&token={token}&{ends}"))
    status, repairing = "/storage_service/raft_topology/cmd_rpc_status", second.host_id()
    until("the barrier", lambda: any(it.rest("GET", status).endswith(": " + repairing) for it in user.cluster.nodes), 120)


@qualifies(Job.HEALTH, "2026.1")
def test_waiting_operations(user: User, program: str) -> None:
    """A repair holds a barrier. A removal overwrites a request. A node closes CQL, and is drained."""
    cluster = user.cluster
    for rack in "abca":
        cluster.add(rack=rack).start(program)
    first, second, third, last = cluster.nodes
    first.cql(f"CREATE KEYSPACE shop WITH {THREE_REPLICAS} AND tablets = {{'initial': 1}}")
    first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY)")
    many_tables(first, 12)
    first.rest("POST", "/storage_service/tablets/balancing?enabled=false")
    hold_a_barrier(user)
    first.cql("ALTER TABLE shop.orders ADD item text")
    user.record("barrier-repair", "A repair of vnodes on node 2 holds the barrier of a tablet. The schema has changed since.")
    young, finding = health(user), named(user, "BarrierStuck", second.host_id(), "--stuck-after", "10s")

    host = last.host_id()
    in_background(lambda: last.rest("POST", "/storage_service/decommission"))
    until("the request", lambda: ["leave"] in first.cql("SELECT topology_request FROM system.topology"))
    last.stop(signal.SIGKILL)
    until("the others to notice", lambda: all(it.rest("GET", "/gossiper/endpoint/down/") for it in cluster.nodes[:3]))
    in_background(lambda: first.rest("POST", f"/storage_service/remove_node?host_id={host}"))
    until("the removal", lambda: ["remove"] in first.cql("SELECT request_type FROM system.topology_requests"))
    follow(user, finding)
    until("the node to be gone", lambda: [host, "left"] in first.cql("SELECT host_id, node_state FROM system.topology"))
    until("rest", lambda: first.cql("SELECT transition_state FROM system.topology LIMIT 1") == [[None]])
    assert ["leave", False] in first.cql("SELECT request_type, done FROM system.topology_requests")
    user.record("request-overwritten", "Node 4 asked to leave, was killed, and was removed. Its first request is still open.")
    assert young["exit"] == 0 and "repair" in finding["message"] and "KILL" not in str(finding), (young, finding)
    assert user.run("ok-to-stop", second.address, "--wait", "2m").returncode == 0

    host = third.host_id()
    for command, code in [("disablebinary", "CqlClosed"), ("drain", "NodeDown")]:
        user.shell(f"nodetool {command}", third)
        finding = named(user, code, host)
        assert user.run("ok-to-remove", host, "--ignore-keyspace", "shop,ring").returncode == 1
        follow(user, finding)
        healthy(user)


@qualifies(Job.HEALTH, "2026.1")
def test_full_disk(user: User, program: str) -> None:
    """The disk of one node fills up. It then refuses writes, and counts as no replica."""
    cluster = user.cluster
    first, second, third = (cluster.add() for _ in range(3))
    second.run(f"mkdir -p {second.folder}/data; mount -t tmpfs -o size=3g,uid=$(id -u scylla) disk {second.folder}/data")
    for node in cluster.nodes:
        node.start(program)
    first.cql(f"CREATE KEYSPACE shop WITH {THREE_REPLICAS}")
    first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY)")
    assert user.run("ok-to-stop", third.address, "--wait", "1m").returncode == 0
    second.run(f"cd {second.folder}/data; fallocate -l $(($(df -m --output=avail . | tail -n 1) - 45))M filling")
    named(user, "DiskFull", second.host_id())
    assert "full disk" in " ".join(user.run("ok-to-stop", third.address).stdout.split())
    third.stop()
    assert "error" in first.try_cql("INSERT INTO shop.orders (id) VALUES (1)", "QUORUM")
