"""Release numbers, and the short notation for a set of them that the catalog and the table of rules share."""
from collections.abc import Collection, Sequence
from itertools import groupby
from typing import NamedTuple


class Release(NamedTuple):
    major: int
    minor: int
    patch: int

    @staticmethod
    def parse(text: str) -> Release:
        major, minor, patch = map(int, text.split("."))
        return Release(major, minor, patch)

    @property
    def series(self) -> str:
        return f"{self.major}.{self.minor}"

    def __str__(self) -> str:
        return f"{self.series}.{self.patch}"


def newest_patches(releases: Collection[Release]) -> dict[str, Release]:
    """Returns the newest patch release of each feature release, in ascending order."""
    return {release.series: release for release in sorted(releases)}


def spans(chosen: Collection[Release], known: Sequence[Release]) -> str:
    """Describes a subset of the known releases, for example as `2026.1.16-2026.1 2026.3.5-`.

    A span that reaches the newest patch release of a series ends with that series, and a span that reaches the newest
    release has no end. A new patch release therefore changes only the spans of the facts that it changes.
    """
    newest = newest_patches(known)
    words = []

    for is_chosen, group in groupby(known, key=chosen.__contains__):
        if not is_chosen:
            continue

        run = list(group)
        first, last = run[0], run[-1]
        if last == known[-1]:
            words.append(f"{first}-")
        elif last == newest[last.series]:
            words.append(f"{first}-{last.series}")
        else:
            words.append(f"{first}-{last}")

    return " ".join(words)


def covers(text: str, release: Release) -> bool:
    """Whether the spans in this text contain the release."""
    def numbers(bound: str) -> tuple[int, ...]:
        return tuple(map(int, bound.split("."))) if bound else ()

    for span in text.split():
        first, separator, last = span.partition("-")
        end = numbers(last if separator else first)
        if numbers(first) <= release and release[:len(end)] <= end:
            return True
    return False
