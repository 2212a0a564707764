"""The real stories that qualify a commit, and the servers that each needs."""
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from itertools import pairwise

# The first two numbers of a release, such as (2026, 1).
Series = tuple[int, int]

S5_4, S6_0, S6_1, S6_2 = (5, 4), (6, 0), (6, 1), (6, 2)
S2025_1, S2025_2, S2026_1, S2026_2, S2026_3 = (2025, 1), (2025, 2), (2026, 1), (2026, 2), (2026, 3)
ROUTE = [S5_4, S6_0, S6_1, S6_2, S2025_1, S2026_1, S2026_2]

# Begins the name of a story in kind. A plus joins the stories that continue with one cluster.
KIND = "kind:"
# These need the whole machine.
HEAVY = {"far", "large"}


class Job(Enum):
    """A column of the manual's table."""

    HEALTH = "`check`, `health`"
    MOVE = "move to Raft"
    ROLL = "roll, jump to the next"
    RECOVERY = "recovery"
    KIND = "pods in kind"


class Next(Enum):
    """The further servers of a story."""

    NONE = "none"
    PATCH = "a later patch level"
    SERIES = "the next series of the route"
    PATCH_AND_SERIES = "both"
    ROUTE = "each later series of the route"


@dataclass(frozen=True)
class Story:
    name: str
    job: Job
    # The cluster is founded on a series from `first` to `last`.
    first: Series
    last: Series
    further: Next
    needs_scylla_operator: bool = False

    @property
    def is_in_kind(self) -> bool:
        return self.job is Job.KIND

    @property
    def is_heavy(self) -> bool:
        return self.name in HEAVY


def group(job: Job, first: Series, last: Series, names: str, further: Next = Next.NONE) -> Iterator[Story]:
    return (Story(name, job, first, last, further) for name in names.split())


def in_kind(first: Series, last: Series, names: str, further: Next = Next.NONE, is_managed: bool = False) -> Iterator[Story]:
    return (Story(KIND + name, Job.KIND, first, last, further, is_managed) for name in names.split())


def seeds(name: str, numbers: range) -> str:
    return " ".join(f"{name}-{number}" for number in numbers)


CRASHES = [f"crash-{role}-{point}" for role in ("leader", "follower")
           for point in ("forgotten", "discovered", "bootstrapped", "started", "joined", "synchronizing")]

# An interrupted qualification should have covered each job, so the short and central stories come first.
STORIES = [
    *group(Job.HEALTH, S6_0, S2026_3, "gates"),
    *group(Job.RECOVERY, S2025_2, S2026_3, "one-of-three"),
    *group(Job.MOVE, S6_0, S2026_1, "ssh-move"),
    *group(Job.ROLL, S2026_1, S2026_1, "bad-settings"),
    *group(Job.RECOVERY, S6_0, S2026_1, "on-gossip"),
    *group(Job.RECOVERY, S6_0, S2025_1, "snapshot dc-given-up dc-rebuilt"),
    *group(Job.RECOVERY, S2025_2, S2026_3, "two-of-five"),
    *group(Job.RECOVERY, S6_0, S6_2, "new-cluster"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "new-cluster left-rows minority-dropped object-storage"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "replace-3 replace-3-quiet replace-5 replace-rf5 kill-new-1 pods-replace-3 pods-kill-new-1 leaving-survivor lost-roles"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "minority minority-on-gossip pods kill-command kill-survivor on-survivor cql-only recovery"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "four-of-seven one-of-two-dcs dc-removed setbacks twice empty false-word"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "waiting-alter failed-start arbiter cdc join-follower join-leader join-no-start"),
    *group(Job.HEALTH, S2026_1, S2026_1, f"firewall halted troubles leaving waiting full absence starts-on-gossip calm {seeds('gate', range(1, 7))}"),
    *group(Job.HEALTH, S2025_1, S2026_1, "starts"),
    *group(Job.HEALTH, S2026_1, S2026_1, "conditions", Next.SERIES),
    *group(Job.MOVE, S2026_1, S2026_1, "ssh-jump move move-two-dcs obstacles hang changed-roles"),
    *group(Job.MOVE, S5_4, S5_4, "schema-losses", Next.SERIES),
    *group(Job.ROLL, S2026_1, S2026_1, "harmless takeover"),
    *group(Job.ROLL, S2026_1, S2026_1, "upgrade upgrade-troubles upgrade-loss lost-between bad-releases far", Next.SERIES),
    *group(Job.ROLL, S2026_1, S2026_1, "upgrade-patch patch-back patch-feature", Next.PATCH),
    *group(Job.ROLL, S5_4, S5_4, "runbooks", Next.SERIES),
    *group(Job.ROLL, S5_4, S5_4, "journey journey-late", Next.ROUTE),
    *group(Job.RECOVERY, S2025_1, S2025_1, "jump jump-moved jump-snapshot jump-index jump-halfway jump-lost-dc", Next.SERIES),
    *group(Job.RECOVERY, S2025_1, S2025_1, seeds("faults", range(3)), Next.SERIES),
    *group(Job.RECOVERY, S2026_1, S2026_1, " ".join([seeds("faults", range(10)), seeds("in-flight", range(20)), *CRASHES, "crash-follower-log"])),
    *group(Job.RECOVERY, S2026_1, S2026_1, "large", Next.SERIES),

    *in_kind(S2026_1, S2026_3, "plain"),
    *in_kind(S6_0, S2026_1, "usual+usual-lost+usual-stable"),
    *in_kind(S2026_1, S2026_1, "members+members-upkeep+members-seed+members-halted+members-rack seeded usual+usual-alone usual+usual-emptied"),
    *in_kind(S5_4, S5_4, "old+old-drains+old-lost"),
    *in_kind(S5_4, S2026_1, "lasting", Next.SERIES),
    *in_kind(S2025_1, S2025_1, "jump jump5 foreign+foreign-jump+foreign-lost", Next.SERIES),
    *in_kind(S2026_1, S2026_1, "histories", Next.PATCH_AND_SERIES),
    *in_kind(S2026_1, S2026_1, "managed+again synced+routed+drains+lost racks five", is_managed=True),
    *in_kind(S2026_1, S2026_1, "held", Next.SERIES, is_managed=True),
]

# These measure or record, or need a former release of this project.
OTHERS = ["bench-roll", "bench-recover", "bench-pods", "journals", "roll-journals", "handover",
          "replace-3-patient", "replace-5-patient", "replace-5-quiet", "pods-replace-3-quiet", "pods-replace-5-quiet"]


@dataclass(frozen=True, order=True)
class Release:
    numbers: tuple[int, ...]

    @staticmethod
    def parse(text: str) -> "Release":
        return Release(tuple(int(number) for number in text.split(".")))

    @property
    def series(self) -> Series:
        return self.numbers[0], self.numbers[1]

    def __str__(self) -> str:
        return ".".join(map(str, self.numbers))


@dataclass(frozen=True)
class Run:
    story: Story
    # The cluster begins with the first.
    releases: tuple[Release, ...]

    @property
    def chain(self) -> str:
        return " ".join(map(str, self.releases))


def runs(programs: list[Release], images: list[Release], has_scylla_operator: bool) -> list[Run]:
    """Returns each run that these servers permit."""
    stories = [story for story in STORIES if has_scylla_operator or not story.needs_scylla_operator]
    return [run for story in stories for run in runs_of(story, images if story.is_in_kind else programs)]


def runs_of(story: Story, releases: list[Release]) -> list[Run]:
    """A series takes part with its latest patch level."""
    latest = {release.series: release for release in sorted(releases)}
    chains = [chain_of(story.further, release, releases) for series, release in latest.items() if story.first <= series <= story.last]
    return [Run(story, chain) for chain in chains if chain]


def chain_of(further: Next, release: Release, releases: list[Release]) -> tuple[Release, ...]:
    """Returns nothing if a further server is missing."""
    if further is Next.NONE:
        return (release,)

    if further is Next.PATCH:
        earlier = [it for it in releases if it.series == release.series and it < release]
        return (max(earlier), release) if earlier else ()

    if further is Next.PATCH_AND_SERIES:
        patch, jump = chain_of(Next.PATCH, release, releases), chain_of(Next.SERIES, release, releases)
        return patch + jump[1:] if patch and jump else ()

    later = [after for before, after in pairwise(ROUTE) if before >= release.series]
    wanted = later if further is Next.ROUTE else later[:1]
    latest = {it.series: it for it in sorted(releases)}
    if any(series not in latest for series in wanted):
        return ()

    return (release, *(latest[series] for series in wanted))
