"""The state of a simulated cluster of ScyllaDB, and the rules by which its nodes start."""
import re
import time
import uuid
from dataclasses import dataclass, field

from sandbox import Sandbox

GOSSIP_KEY, LEADER_KEY, REPLACE_KEY = "force_gossip_topology_changes", "recovery_leader", "replace_node_first_boot"
RAFT_KEY, TIMEOUT_KEY = "consistent_cluster_management", "write_request_timeout_in_ms"
SHARES_KEY = "compaction_static_shares"
FOUNDERS, RELEASE = 3, "2026.1.11"
# The table of jumps does not have this series.
NEWER_RELEASE = "2027.1.0"


def time_id() -> str:
    return str(uuid.uuid1(node=1))


def settings_in(text: str) -> dict[str, str]:
    return dict(re.findall(r"""^[ -]*(\w+): ["']?([^\s"']+)""", text, re.M))


@dataclass
class Node:
    address: str
    group: str
    stored_group: str | None
    logs: set[str]
    state: str = "normal"
    host: str = field(default_factory=lambda: str(uuid.uuid4()))
    settings: dict[str, str] = field(default_factory=dict)
    release: str = RELEASE
    generation: int = 0
    runs: bool = False
    is_lost: bool = False
    is_seen_down: bool = False

    @property
    def serves(self) -> bool:
        return self.runs and self.state == "normal"

    def sees(self, other: "Node") -> bool:
        return other is self or (other.runs and not other.is_seen_down)


class Database:
    def __init__(self, box: Sandbox, on_gossip: bool) -> None:
        self.data_bytes = 100 << 20
        self.box, self.on_gossip, self.has_tablets_feature = box, on_gossip, not on_gossip
        self.former = self.group = self.history = time_id()
        self.nodes = [Node(f"{box.net}.{number + 1}", self.group, self.group, {self.group}) for number in range(FOUNDERS)]
        self.has_group = False
        self.disks: dict[str, Node] = {}
        self.excluded: list[str] = []
        self.failed_starts: list[str] = []
        self.replicas = {"shop": 3, "system_auth": 1}

    def demand(self, holds: object, harm: str) -> None:
        if not holds:
            self.box.failures.append(f"harm to the database: {harm}")

    def members(self) -> list[Node]:
        return [it for it in self.nodes if it.state != "left"]

    def in_group(self, group: str) -> list[Node]:
        return [it for it in self.members() if group in (it.group, self.former)]

    def leader(self, node: Node) -> Node | None:
        voters = [it for it in self.in_group(node.group) if it.state == "normal"]
        up = [it for it in voters if it.runs and it.group == node.group]
        return up[0] if 2 * len(up) > len(voters) else None

    def refusal(self, address: str, node: Node | None, settings: dict[str, str]) -> str | None:
        if settings.get("cluster_name", "test") != "test":
            return "Saved cluster name test != configured name"
        if settings.get(GOSSIP_KEY) == "true" and self.has_tablets_feature:
            return "Feature 'TABLETS' was previously enabled in the cluster"
        if settings.get(REPLACE_KEY) and address in settings["seeds"].split(","):
            return "Cannot replace with a node that is a seed"
        if node:
            if node.state == "left":
                return "This node was decommissioned and will not rejoin the ring"
            if node.is_lost:
                return "the disk is broken"
            return None if node.stored_group or LEADER_KEY in settings else "persistent group 0 ID is not present"
        if LEADER_KEY in settings:
            return "recovery_leader is set on a new node"
        if any(it.address == address and it.host != settings.get(REPLACE_KEY) for it in self.members()):
            return f"A node with address {address} already exists, cancelling join"
        return None

    def node_on(self, address: str, disk: str) -> Node | None:
        """A founder gets the disk of its first start."""
        for founder in self.nodes:
            if founder.address == address and not founder.generation:
                self.disks[disk] = founder
        return self.disks.get(disk)

    def refuses(self, address: str, disk: str, text: str) -> bool:
        """Whether the disk keeps this server from starting."""
        node = self.node_on(address, disk)
        is_sound = node and not node.is_lost and node.state != "left"
        return not is_sound and bool(self.refusal(address, node, settings_in(text)))

    def lose(self, disk: str) -> None:
        if node := self.disks.get(disk):
            node.runs, node.is_lost = False, True

    def start(self, address: str, disk: str, text: str, release: str) -> Node | None:
        settings, node = settings_in(text), self.node_on(address, disk)
        if why := self.refusal(address, node, settings):
            self.failed_starts.append(why)
            self.box.say(f"{address}: Startup failed: {why}")
            return None
        if not node:
            node = self.disks[disk] = self.join(address, settings.get(REPLACE_KEY))
        elif not node.stored_group:
            self.regroup(node, settings[LEADER_KEY])
        node.settings, node.runs, node.generation = settings, True, max(int(time.time()), node.generation + 1)
        node.release = release
        self.has_group |= all(it.generation and it.settings.get(RAFT_KEY) != "false" for it in self.members())
        self.has_tablets_feature |= all(it.generation and GOSSIP_KEY not in it.settings for it in self.members())
        self.box.say(f"{address} starts with {[it for it in (GOSSIP_KEY, LEADER_KEY, REPLACE_KEY) if it in settings]}")
        return node

    def regroup(self, node: Node, leader: str) -> None:
        self.demand((leader == node.host) == (self.group == self.former), "a survivor restarts out of order")
        if leader == node.host:
            self.group = self.history = time_id()
        node.group = node.stored_group = self.group
        node.logs.add(self.group)

    def join(self, address: str, replaced: str | None) -> Node:
        self.demand(all(it.serves or it.host in (replaced, *self.excluded) for it in self.members()), "a node joins while a member is down or joins")
        self.demand(all(it.is_lost for it in self.nodes if it.host == replaced), "a living host is replaced")
        self.nodes.append(Node(address, self.group, self.group, {self.group}, "replacing" if replaced else "bootstrapping"))
        return self.nodes[-1]

    def finish_join(self, node: Node) -> None:
        node.state, self.history = "normal", time_id()
        for lost in self.nodes:
            if lost.host == node.settings.get(REPLACE_KEY):
                lost.state = "left"

    def leave(self, address: str) -> None:
        [node] = [it for it in self.members() if it.address == address]
        node.state, node.runs, self.history = "left", False, time_id()

    def stop(self, address: str) -> None:
        self.box.say(f"{address} stops")
        for node in self.nodes:
            if node.address == address and node.runs:
                self.demand(node.serves, "a node is stopped during its join")
                node.runs = False

    def set_replicas(self, keyspace: str, count: int) -> None:
        self.replicas[keyspace], self.history = count, time_id()

    def execute(self, node: Node, statement: str) -> None:
        if "raft_group0_id" in statement:
            if str(node.stored_group) in statement or " IF " not in statement:
                self.demand(node.stored_group != self.group or self.group == self.former, "a node forgets the new group")
                node.stored_group = None
        elif statement.startswith("DELETE FROM system.raft "):
            node.logs.discard(statement[-36:])
        elif raised := re.match(r"ALTER KEYSPACE \W?(\w+).*'dc1': '?(\d+)", statement):
            self.set_replicas(raised[1], int(raised[2]))
        else:
            self.demand(re.search(r"system\.(discovery|raft_snapshot)", statement), f"an unexpected statement: {statement}")

    def post(self, path: str, given: dict[str, str]) -> None:
        if path.endswith("/raft_topology/upgrade"):
            self.demand(all(it.serves and GOSSIP_KEY not in it.settings for it in self.members()), "the upgrade begins too early")
            self.on_gossip, self.history = False, time_id()
        elif path.endswith("/exclude_node"):
            self.excluded += given["hosts"].split(",")
        else:
            self.demand(re.search("repair|snapshots|sync_point|drain", path), f"an unexpected request: {path}")
