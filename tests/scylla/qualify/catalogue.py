"""The tests that qualify a commit, and the servers that each needs. A test says so with the marker `qualifies`."""
import contextlib
import io
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from itertools import pairwise

import pytest

from support.paths import TESTS

# The first two numbers of a release, such as (2026, 1).
Series = tuple[int, int]

ROUTE = [(5, 4), (6, 0), (6, 1), (6, 2), (2025, 1), (2026, 1), (2026, 4)]
SUITES = [TESTS / "scylla/real", TESTS / "kubernetes/e2e/scylla"]


class Job(Enum):
    """The subject of a test. KIND needs images, and the others need programs."""

    HEALTH = auto()
    MOVE = auto()
    ROLL = auto()
    RECOVERY = auto()
    KIND = auto()


class Next(Enum):
    """The further servers of a test."""

    NONE = "none"
    PATCH = "a later patch level"
    SERIES = "the next series of the route"
    PATCH_AND_SERIES = "both"
    ROUTE = "each later series of the route"


@dataclass(frozen=True)
class Needs:
    job: Job
    # The cluster is founded on a series from `first` to `last`.
    first: Series
    last: Series
    further: Next
    scylla_operator: bool


def qualifies(job: Job, first: str, last: str | None = None, further: Next = Next.NONE, scylla_operator: bool = False,
              seeds: Collection[int] | None = None) -> pytest.MarkDecorator:
    """Marks a test, or a class whose tests share one cluster. `seeds` narrows the usual seeds of a test."""
    needs = Needs(job, Release.parse(first).series, Release.parse(last or first).series, further, scylla_operator)
    return pytest.mark.qualifies(needs, seeds=seeds)


@dataclass(frozen=True)
class Entry:
    # The argument with which pytest runs it, from the root of the repository.
    test: str
    needs: Needs
    is_heavy: bool

    @property
    def is_in_kind(self) -> bool:
        return self.needs.job is Job.KIND


def entries_of(item: pytest.Item) -> Iterator[Entry]:
    for node, marker in item.iter_markers_with_node("qualifies"):
        seeds = marker.kwargs["seeds"]
        if seeds is None or (isinstance(item, pytest.Function) and item.callspec.params["seed"] in seeds):
            yield Entry(f"tests/{node.nodeid}", marker.args[0], item.get_closest_marker("heavy") is not None)


@dataclass(eq=False)
class Catalogue:
    """A plugin of pytest, which calls its method."""

    chosen: list[Entry] = field(default_factory=list)

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        # An interrupted qualification should have covered each job.
        items = sorted(session.items, key=lambda item: item.get_closest_marker("smoke") is None)
        self.chosen = list(dict.fromkeys(entry for item in items for entry in entries_of(item)))


def collect(expression: str = "") -> list[Entry]:
    """`expression` chooses among the tests, as pytest's -k does."""
    catalogue = Catalogue()
    with contextlib.redirect_stdout(io.StringIO()) as report:
        code = pytest.main(["--collect-only", "-qq", "-k", expression, *map(str, SUITES)], plugins=[catalogue])

    if code not in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED):
        raise SystemExit(f"{report.getvalue()}pytest cannot list the tests.")
    return catalogue.chosen


@dataclass(frozen=True, order=True)
class Release:
    numbers: tuple[int, ...]

    @staticmethod
    def parse(text: str) -> Release:
        return Release(tuple(int(number) for number in text.split(".")))

    @property
    def series(self) -> Series:
        return self.numbers[0], self.numbers[1]

    def __str__(self) -> str:
        return ".".join(map(str, self.numbers))


@dataclass(frozen=True)
class Run:
    entry: Entry
    # The cluster begins with the first.
    releases: tuple[Release, ...]

    @property
    def chain(self) -> str:
        return " ".join(map(str, self.releases))


def runs(entries: list[Entry], programs: list[Release], images: list[Release], has_scylla_operator: bool) -> list[Run]:
    """Returns each run that these servers permit."""
    possible = [entry for entry in entries if has_scylla_operator or not entry.needs.scylla_operator]
    return [run for entry in possible for run in runs_of(entry, images if entry.is_in_kind else programs)]


def runs_of(entry: Entry, releases: list[Release]) -> list[Run]:
    """A series takes part with its latest patch level."""
    needs = entry.needs
    latest = {release.series: release for release in sorted(releases)}
    chains = [chain_of(needs.further, release, releases) for series, release in latest.items() if needs.first <= series <= needs.last]
    return [Run(entry, chain) for chain in chains if chain]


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
