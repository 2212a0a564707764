"""The state that the nodes of a cluster share, and the rules by which it changes."""
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field

from support.fake_scylla.node import CLUSTER_NAME, GOSSIP_KEY, LEADER_KEY, RAFT_KEY, REPLACE_KEY, Node, settings_in
from support.fake_scylla.repairs import Repairs

GB = 10**9
DISK_BYTES = 1000 * GB
# Above this, the survivors have no room for the data of a removed node.
REMOVAL_BYTES_MAX = 600 * GB


def time_id() -> str:
    return str(uuid.uuid1(node=1))


@dataclass
class Keyspace:
    replication_factor: int
    tables: list[str] = field(default_factory=lambda: ["orders"])
    # Each table has one tablet, and these hosts are its replicas. A keyspace with vnodes has no entry.
    tablets: dict[str, list[str]] = field(default_factory=dict)


@dataclass
class ReplaceRequest:
    """A finished row of system.topology_requests."""
    error: str | None
    id: str = field(default_factory=time_id)
    end_time: float = field(default_factory=time.time)


class Cluster:
    def __init__(self, net: str, size: int = 3, on_gossip: bool = False, say: Callable[[str], object] = print, failures: list[str] | None = None) -> None:
        """The first nodes get the addresses from `net`.1 on. None of them runs yet."""
        self.say = say
        # Each action that would have harmed a real cluster.
        self.failures = [] if failures is None else failures
        self.failed_starts: list[str] = []

        self.on_gossip = on_gossip
        self.has_tablets_feature = not on_gossip
        self.has_group = False
        # The two differ once a recovery has created a new group 0.
        self.first_group = self.group = time_id()
        # The newest state id of group 0. Each change of the topology or the schema must renew it.
        self.history = self.group

        self.nodes = [Node(f"{net}.{number + 1}", self.group) for number in range(size)]
        self.disks: dict[str, Node] = {}
        self.excluded: list[str] = []
        self.replace_requests: list[ReplaceRequest] = []

        self.keyspaces = {
            "shop": Keyspace(3, tablets={"orders": [node.host for node in self.nodes[:3]]}),
            "system_auth": Keyspace(1, ["roles"]),
        }
        # Whether the other keyspaces of the recording exist, too. Some of them need three nodes.
        self.has_system_keyspaces = True
        # The data of each node.
        self.data_bytes = 100 << 20
        self.repairs = Repairs()
        # The tags that a recovery would need for a rollback or a restore, by host.
        self.safety_snapshots: dict[str, set[str]] = {}

    def demand(self, holds: object, harm: str) -> None:
        if not holds:
            self.failures.append(f"harm to the database: {harm}")

    def members(self) -> list[Node]:
        return [node for node in self.nodes if node.state != "left"]

    def in_group(self, group: str) -> list[Node]:
        """The first group keeps the members that have moved to the new one."""
        return [node for node in self.members() if group in (node.group, self.first_group)]

    def leader(self, group: str) -> Node | None:
        voters = [node for node in self.in_group(group) if node.state == "normal"]
        up = [node for node in voters if node.is_up and node.group == group]
        return up[0] if 2 * len(up) > len(voters) else None

    # Starts and stops

    def node_on(self, address: str, disk: str) -> Node | None:
        """Each of the first nodes gets the disk of its first start."""
        for node in self.nodes:
            if node.address == address and not node.generation:
                self.disks[disk] = node
        return self.disks.get(disk)

    def refusal(self, address: str, node: Node | None, settings: dict[str, str]) -> str | None:
        """Returns the error with which a start would fail. An empty disk has no node."""
        replaced = settings.get(REPLACE_KEY)
        if settings.get(GOSSIP_KEY) == "true" and self.has_tablets_feature:
            return "Feature 'TABLETS' was previously enabled in the cluster"
        if replaced and address in settings["seeds"].split(","):
            return "Cannot replace with a node that is a seed"
        if node:
            return node.refusal(settings)

        if settings.get("cluster_name", CLUSTER_NAME) != CLUSTER_NAME:
            return "Cluster name check failed"
        if LEADER_KEY in settings:
            return "recovery_leader is set on a new node"
        if any(member.address == address and member.host != replaced for member in self.members()):
            return f"A node with address {address} already exists, cancelling join"
        return None

    def is_bad_disk(self, address: str, disk: str, yaml: str) -> bool:
        """Whether this disk keeps the server from starting."""
        node = self.node_on(address, disk)
        is_sound = node and not node.is_lost and node.state != "left"
        return not is_sound and bool(self.refusal(address, node, settings_in(yaml)))

    def start(self, address: str, disk: str, yaml: str, release: str) -> Node | None:
        """Returns None if the start fails. A new node is still joining when this returns."""
        settings = settings_in(yaml)
        node = self.node_on(address, disk)
        if error := self.refusal(address, node, settings):
            self.failed_starts.append(error)
            self.say(f"{address}: Startup failed: {error}")
            return None

        if not node:
            node = self.disks[disk] = self.begin_join(address, settings.get(REPLACE_KEY))
        elif not node.stored_group:
            self.join_new_group(node, settings[LEADER_KEY])
        node.start(settings, release, int(time.time()))
        self.say(f"{address} starts with {[key for key in (GOSSIP_KEY, LEADER_KEY, REPLACE_KEY) if key in settings]}")

        members = self.members()
        self.has_group |= all(member.generation and member.settings.get(RAFT_KEY) != "false" for member in members)
        self.has_tablets_feature |= all(member.generation and GOSSIP_KEY not in member.settings for member in members)
        return node

    def stop(self, address: str) -> None:
        self.say(f"{address} stops")
        for node in self.nodes:
            if node.address == address and node.runs:
                self.demand(node.state == "normal", "a node is stopped during its join")
                node.runs = False

    def lose(self, disk: str) -> None:
        if node := self.disks.get(disk):
            node.lose()

    # Members

    def begin_join(self, address: str, replaced: str | None) -> Node:
        awaited = [node for node in self.members() if node.host not in (replaced, *self.excluded)]
        self.demand(all(node.serves for node in awaited), "a node joins while a member is down or joins")
        self.demand(all(node.is_lost for node in self.nodes if node.host == replaced), "a living host is replaced")

        self.nodes.append(Node(address, self.group, state="replacing" if replaced else "bootstrapping"))
        return self.nodes[-1]

    def finish_replace_request(self, error: str | None = None) -> None:
        self.replace_requests.append(ReplaceRequest(error))
        self.history = time_id()

    def take_tokens(self, node: Node) -> None:
        """Makes a joining node a member. It serves no client before `finish_join`."""
        node.state = "normal"
        node.mode = "STARTING"
        self.history = time_id()
        for lost in self.nodes:
            if lost.host == node.settings.get(REPLACE_KEY):
                lost.state = "left"

    def finish_join(self, node: Node) -> None:
        self.take_tokens(node)
        self.rebuild_tablets(node)
        node.mode = "NORMAL"

    def rebuild_tablets(self, target: Node) -> None:
        """Moves the replicas of former members to one node."""
        hosts = {node.host for node in self.members()}
        for keyspace in self.keyspaces.values():
            for replicas in keyspace.tablets.values():
                replicas[:] = [host if host in hosts else target.host for host in replicas]
        self.history = time_id()

    def decommission(self, address: str) -> None:
        [node] = [member for member in self.members() if member.address == address]
        node.state = "left"
        node.runs = False
        self.history = time_id()

    def exclude(self, hosts: list[str]) -> None:
        self.excluded += hosts
        self.history = time_id()
        for node in self.members():
            self.protect_snapshots(node)

    def remove(self, host: str) -> None:
        [node] = [each for each in self.nodes if each.host == host]
        self.demand(node.is_lost, "a living host is removed")
        self.demand(self.data_bytes < REMOVAL_BYTES_MAX, "a removal has filled the survivors")

        node.state = "left"
        self.rebuild_tablets(next(member for member in self.members() if member.serves))

    # Group 0

    def move_topology_to_raft(self) -> None:
        self.demand(all(node.serves and GOSSIP_KEY not in node.settings for node in self.members()), "the upgrade begins too early")
        self.on_gossip = False
        self.history = time_id()

    def check_group_deletion(self, node: Node) -> None:
        self.demand(node.stored_group == self.first_group, "a node forgets the new group")
        self.demand(node.snapshots, "a node without a snapshot forgets its group")
        self.protect_snapshots(node)

    def join_new_group(self, node: Node, leader: str) -> None:
        is_first = self.group == self.first_group
        self.demand((leader == node.host) == is_first, "a survivor restarts out of order")
        if leader == node.host:
            self.group = self.history = time_id()

        node.group = node.stored_group = self.group
        node.logs.add(self.group)

    # Data

    def set_replication(self, keyspace: str, factor: int) -> None:
        self.keyspaces.setdefault(keyspace, Keyspace(factor)).replication_factor = factor
        self.history = time_id()

    def protect_snapshots(self, node: Node) -> None:
        self.safety_snapshots.setdefault(node.host, set()).update(node.snapshots)

    def check_snapshot_deletion(self, node: Node, tag: str | None) -> None:
        """A request without a tag deletes all snapshots. A recovery needs its own until the cluster is whole again."""
        members = self.members()
        hosts = {member.host for member in members}
        replicas = {host for keyspace in self.keyspaces.values() for tablet in keyspace.tablets.values() for host in tablet}
        is_whole = replicas <= hosts and all(it.serves and it.stored_group == self.group and LEADER_KEY not in it.settings for it in members)

        is_needed = tag in self.safety_snapshots.get(node.host, ()) and not is_whole
        self.demand(tag and not is_needed, "a needed snapshot is deleted")

    def repair(self, node: Node, table: str | None, has_tablets: bool) -> None:
        if table and has_tablets:
            self.demand(not self.repairs.runs_for(table), "two repairs run at once")
            self.repairs.begin_tablets(node.address, table)
        else:
            self.demand(not self.repairs.runs_on(node.address), "two repairs run at once")
            self.repairs.begin_vnodes(node.address, table)
