"""The histories of tests/scylla/sim/story/history, and the commits that they make."""
import json
from dataclasses import dataclass, replace
from pathlib import Path

FOUNDERS = 3
# The StatefulSet of a further rack. Its only pod has the fourth node.
RACK = "db-b"
FIRST, PATCH, SERIES = range(3)
SETTING_KEY, TIMEOUT_KEY = "compaction_static_shares", "write_request_timeout_in_ms"


def load():
    """Returns each history by its name. The simulator has drawn those of drawn.jsonl."""
    histories = {}
    for file in "drawn.jsonl", "named.jsonl":
        for line in Path(__file__).with_name(file).read_text().splitlines():
            history = json.loads(line)
            histories[history.get("name") or f"seed-{history['seed']:02}"] = history
    return histories


def number_of(pod):
    return FOUNDERS if pod.startswith(f"{RACK}-") else int(pod.removeprefix("db-"))


def parts(event):
    """Returns the kind of an event or a change, and its argument."""
    return (event, None) if isinstance(event, str) else next(iter(event.items()))


@dataclass(frozen=True)
class Revision:
    release: int = FIRST
    setting: int = 0
    label: int = 0
    memory: int = 0
    flaws: frozenset = frozenset()

    def settings(self):
        settings = {}
        if self.setting:
            settings[SETTING_KEY] = 100 + self.setting
        if "FailingWrites" in self.flaws:
            settings[TIMEOUT_KEY] = 0
        return settings

    def tag(self, releases):
        """An absent image has a patch level that was never published."""
        release = releases[self.release]
        return f"{release.rpartition('.')[0]}.99" if "AbsentImage" in self.flaws else release


class Git:
    def __init__(self, flaw):
        self.head = Revision(flaws=frozenset([flaw] if flaw else []))
        self.earlier, self.commits = [], 0

    def commit(self, change, needed_memory):
        head = self.head
        self.earlier.append(head)
        self.commits += 1

        kind, flaw = parts(change)
        self.head = replace(head, **{
            "Setting": {"setting": self.commits},
            "Label": {"label": self.commits},
            "Patch": {"release": max(head.release, PATCH)},
            "Series": {"release": SERIES},
            "Harm": {"flaws": head.flaws | {flaw}},
            "Fix": {"flaws": frozenset(), "setting": self.commits, "memory": max(head.memory, needed_memory)},
        }[kind])

    def revert(self):
        if self.earlier:
            self.head = self.earlier.pop()
