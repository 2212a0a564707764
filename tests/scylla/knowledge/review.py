"""Finds the rules about ScyllaDB whose source files have changed since the rules were last checked."""
import re
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from scylla.knowledge.checkout import Checkout, Commit
from scylla.knowledge.releases import Release, covers, newest_patches


@dataclass(frozen=True)
class Rule:
    name: str
    releases: str
    files: list[str]
    # A regular expression for the changed lines that are most likely to concern the rule.
    watch: str
    # The rule was checked against all releases that existed when this one appeared.
    checked: Release


@dataclass(frozen=True)
class Suspect:
    rule: Rule
    # By their subjects, because a backport has another hash. Each has the releases in which it was found.
    watched: dict[str, list[tuple[Release, Commit]]]
    other_subjects: set[str]

    def lines(self) -> Iterator[str]:
        yield f"{self.rule.name} ({self.rule.releases}): {', '.join(self.rule.files)}"
        for subject, places in self.watched.items():
            yield f"    {subject} ({', '.join(f'{commit.hash} in {release}' for release, commit in places)})"
        if self.other_subjects:
            yield f"    commits that do not match `{self.rule.watch}`: {len(self.other_subjects)}"


def read_rules(text: str) -> list[Rule]:
    rows = [(name, row) for section in tomllib.loads(text).values() for name, row in section.items()]
    return [Rule(name, row["releases"], row["files"], row["watch"], Release.parse(row["checked"])) for name, row in rows]


def suspects(checkout: Checkout, rules: list[Rule], formerly_known: list[Release], known: list[Release]) -> list[Suspect]:
    """A rule counts as checked only for releases that the former catalog knew, too."""
    commits = cache(checkout.commits)
    horizon = newest_patches(formerly_known)

    found = []
    for rule in rules:
        checked = [release for release in checkout.releases_at(rule.checked) if release.series in horizon and release <= horizon[release.series]]
        suspect = Suspect(rule, {}, set())

        for since, until in unchecked_ranges(checked, known):
            # The rule is about other releases, and any change in this series is irrelevant to it.
            if not covers(rule.releases, since) and not covers(rule.releases, until):
                continue

            for commit in dict.fromkeys(commit for path in rule.files for commit in commits(since, until, path)):
                if re.search(rule.watch, commit.changed_lines):
                    suspect.watched.setdefault(commit.subject, []).append((until, commit))
                else:
                    suspect.other_subjects.add(commit.subject)

        if suspect.watched or suspect.other_subjects:
            found.append(suspect)

    return sorted(found, key=lambda suspect: not suspect.watched)


def unchecked_ranges(checked: list[Release], known: list[Release]) -> Iterator[tuple[Release, Release]]:
    """Pairs the newest release of each series with the last checked one. A new series is compared with the series before it."""
    last_checked = newest_patches(checked)
    previous = None

    for series, newest in newest_patches(known).items():
        since = last_checked.get(series, previous)
        if since and since != newest:
            yield since, newest
        previous = newest
