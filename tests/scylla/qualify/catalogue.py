"""The stories on machines that qualify a commit, and the servers that each needs."""
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from itertools import pairwise

# The first two numbers of a release, such as (2026, 1).
Series = tuple[int, int]

S5_4, S6_0, S6_1, S6_2 = (5, 4), (6, 0), (6, 1), (6, 2)
S2025_1, S2025_2, S2026_1, S2026_2, S2026_3 = (2025, 1), (2025, 2), (2026, 1), (2026, 2), (2026, 3)
ROUTE = [S5_4, S6_0, S6_1, S6_2, S2025_1, S2026_1, S2026_2]


class Job(Enum):
    """A column of the manual's table."""

    HEALTH = "`check`, `health`"
    MOVE = "move to Raft"
    ROLL = "roll, jump to the next"
    RECOVERY = "recovery"


class Next(Enum):
    """The further servers of a story."""

    NONE = "none"
    PATCH = "a later patch level"
    SERIES = "the next series of the route"
    ROUTE = "each later series of the route"


@dataclass(frozen=True)
class Story:
    name: str
    job: Job
    # The cluster is founded on a series from `first` to `last`.
    first: Series
    last: Series
    further: Next


def group(job: Job, first: Series, last: Series, names: str, further: Next = Next.NONE) -> Iterator[Story]:
    return (Story(name, job, first, last, further) for name in names.split())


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
    *group(Job.RECOVERY, S2026_1, S2026_1, "minority minority-on-gossip pods kill-command kill-survivor on-survivor cql-only recovery vnodes"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "four-of-seven one-of-two-dcs dc-removed setbacks twice empty false-word"),
    *group(Job.RECOVERY, S2026_1, S2026_1, "waiting-alter failed-start arbiter cdc join-follower join-leader join-no-start"),
    *group(Job.HEALTH, S2026_1, S2026_1, f"firewall halted troubles leaving waiting full starts-on-gossip calm {seeds('gate', range(1, 7))}"),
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
]

# These measure or record, or need a former release of this project.
OTHERS = ["bench-roll", "bench-recover", "journals", "roll-journals", "handover"]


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


def runs(releases: list[Release]) -> list[Run]:
    """Returns each run that these servers permit. A series takes part with its latest patch level."""
    latest = {release.series: release for release in sorted(releases)}
    return [Run(story, chain) for story in STORIES for series in latest if story.first <= series <= story.last
            if (chain := chain_of(story.further, latest[series], releases))]


def chain_of(further: Next, release: Release, releases: list[Release]) -> tuple[Release, ...]:
    """Returns nothing if a further server is missing."""
    if further is Next.NONE:
        return (release,)

    if further is Next.PATCH:
        earlier = [it for it in releases if it.series == release.series and it < release]
        return (max(earlier), release) if earlier else ()

    later = [after for before, after in pairwise(ROUTE) if before >= release.series]
    wanted = later if further is Next.ROUTE else later[:1]
    latest = {it.series: it for it in sorted(releases)}
    if any(series not in latest for series in wanted):
        return ()

    return (release, *(latest[series] for series in wanted))
