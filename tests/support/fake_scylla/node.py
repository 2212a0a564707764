"""The state of one node, and the rules that need no other node."""
import re
import uuid
from dataclasses import dataclass, field
from typing import Literal

GOSSIP_KEY = "force_gossip_topology_changes"
LEADER_KEY = "recovery_leader"
REPLACE_KEY = "replace_node_first_boot"
RAFT_KEY = "consistent_cluster_management"
TIMEOUT_KEY = "write_request_timeout_in_ms"
SHARES_KEY = "compaction_static_shares"
CLUSTER_NAME = "test"
RELEASE = "2026.1.11"
NIL = str(uuid.UUID(int=0))


def settings_in(yaml: str) -> dict[str, str]:
    """Returns each key that has a value on its line, at any depth, with the first word of that value."""
    return dict(re.findall(r"""^[ -]*(\w+): ["']?([^\s"']+)""", yaml, re.M))


@dataclass(eq=False)
class Node:
    address: str
    # The group 0 in which the process runs.
    group: str
    host: str = field(default_factory=lambda: str(uuid.uuid4()))
    # As in system.topology.
    state: Literal["bootstrapping", "replacing", "normal", "left"] = "normal"

    # The disk.
    stored_group: str | None = field(init=False)
    # The groups whose Raft log it has.
    logs: set[str] = field(init=False)
    snapshots: set[str] = field(default_factory=set)
    is_lost: bool = False

    # The process.
    runs: bool = False
    mode: Literal["STARTING", "NORMAL", "DRAINED"] = "NORMAL"
    release: str = RELEASE
    settings: dict[str, str] = field(default_factory=dict)
    # The command line, which wins over scylla.yaml.
    options: dict[str, str] = field(default_factory=dict)
    # It is 0 before the first start.
    generation: int = 0
    # Whether its peers take it for down although it runs.
    is_seen_down: bool = False
    # As its peers list it. None stands for a row that lacks the value.
    rack: str | None = "r1"

    def __post_init__(self) -> None:
        self.stored_group = self.group
        self.logs = {self.group}

    @property
    def serves(self) -> bool:
        return self.runs and self.state == "normal" and self.mode == "NORMAL"

    @property
    def is_up(self) -> bool:
        return self.runs and not self.is_seen_down

    def sees(self, other: "Node") -> bool:
        return other is self or other.is_up

    def refusal(self, settings: dict[str, str]) -> str | None:
        """Returns the error with which a start would fail. A test makes any start fail with the value `broken`."""
        if (settings | self.options).get("cluster_name", CLUSTER_NAME) != CLUSTER_NAME:
            return f"Saved cluster name {CLUSTER_NAME} != configured name"
        if self.state == "left":
            return "This node was decommissioned and will not rejoin the ring"
        if self.is_lost:
            return "the disk is broken"
        if not self.stored_group and LEADER_KEY not in settings:
            return "persistent group 0 ID is not present"
        if any("broken" in value for value in settings.values()):
            return "a broken value"
        return None

    def start(self, settings: dict[str, str], release: str, generation: int) -> None:
        self.runs = True
        self.mode = "NORMAL"
        self.settings = settings
        self.release = release
        self.generation = max(generation, self.generation + 1)

    def lose(self) -> None:
        self.runs = False
        self.is_lost = True

    def is_group_deletion(self, statement: str) -> bool:
        """Whether this statement deletes the stored id of group 0, and its condition holds."""
        return "raft_group0_id" in statement and (str(self.stored_group) in statement or " IF " not in statement)

    def execute(self, statement: str) -> bool:
        """Returns whether this is a known write to the node's local tables."""
        if self.is_group_deletion(statement):
            self.stored_group = None
        elif statement.startswith("DELETE FROM system.raft "):
            self.logs.discard(statement[-len(NIL):])
        elif statement.startswith("UPDATE system.config ") and LEADER_KEY in statement:
            self.settings.pop(LEADER_KEY, None)
        else:
            # The model does not have the other local tables of Raft.
            return bool(re.search(r"raft_group0_id|system\.(discovery|raft_snapshot)", statement))
        return True
