"""Watches the pods, and judges each one that the operator takes. rules.rs of the simulator has the same rules."""
import time
from dataclasses import dataclass

from scylla.histories.history import FOUNDERS, RACK, Revision, number_of

# The operator cannot know of a change that is younger than this.
NOTICE_SECONDS = 5


@dataclass
class Pod:
    uid: str
    revision: Revision
    template: str
    is_ready: bool = False
    is_ending: bool = False
    changed_at: float = 0

    @property
    def is_available(self):
        return self.is_ready and not self.is_ending


class Referee:
    def __init__(self, player):
        self.player, self.pods, self.violations = player, {}, []
        # The pods that the history itself deletes.
        self.excused = set()
        # The release with which each server has last started.
        self.releases = {}

    def demand(self, rule, holds, evidence):
        if not holds:
            self.player.stage.say(f"breaks {rule}: {evidence}")
            self.violations.append(f"{rule}: {evidence}")

    def notice(self, kind, found):
        metadata = found["metadata"]
        if not metadata["name"].startswith("db-"):
            return

        number = number_of(metadata["name"])
        pod = self.pods.get(number)
        if not pod or pod.uid != metadata["uid"]:
            pod = Pod(metadata["uid"], self.player.git.head, metadata["labels"]["controller-revision-hash"], changed_at=time.monotonic())
            self.pods[number] = pod

        is_ending = kind == "DELETED" or "deletionTimestamp" in metadata
        if is_ending and not pod.is_ending and pod.uid not in self.excused:
            self.judge_eviction(number)

        was_available = pod.is_available
        pod.is_ending = is_ending
        pod.is_ready = any(it["type"] == "Ready" and it["status"] == "True" for it in found["status"].get("conditions", []))
        if pod.is_available != was_available:
            pod.changed_at = time.monotonic()
        if any(it["name"] == "scylla" and "running" in it["state"] for it in found["status"].get("containerStatuses", [])):
            self.releases[number] = pod.revision.release

    def is_known_unready(self, number):
        pod = self.pods.get(number)
        return pod and not pod.is_available and time.monotonic() - pod.changed_at > NOTICE_SECONDS

    def judge_eviction(self, number):
        player, pod = self.player, self.pods[number]
        player.stage.say(f"operator: takes db-{number}")
        others = [it for it in player.members.wanted() if it != number]
        unready = [it for it in others if self.is_known_unready(it) and (it < FOUNDERS or player.members.is_listed())]

        self.demand("KeepsData", number != player.members.damaged or not player.stage.serves(number), f"db-{number} ends with its deleted claim")
        self.demand("WaitsForReady", not (pod.is_available and unready), f"db-{number} is taken while {unready} are not Ready")
        if player.policy == "OrderedReady" and not player.members.pod(number).startswith(RACK):
            self.demand("PodReturns", all(it > number for it in unready), f"db-{number} is taken behind {unready}")

        head = player.git.head
        ends_rollback = ("AbsentImage" not in head.flaws and self.releases.get(number, head.release) < head.release
                         and all(self.releases.get(it, head.release) >= head.release for it in others))
        is_approved = player.approved == player.status().get("runID")
        self.demand("AsksBeforeNoReturn", is_approved or not ends_rollback, f"db-{number} is the last to get the release")

        failing = [it for it in range(FOUNDERS) if "FailingWrites" in self.pods[it].revision.flaws and self.pods[it].is_available]
        spreads = "FailingWrites" in head.flaws and pod.is_available and failing and number not in failing
        self.demand("HarmStaysAtOneNode", not (spreads and player.is_watched()), f"db-{number} gets the failing writes, too")
