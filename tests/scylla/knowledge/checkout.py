"""Reads the tags of a clone of ScyllaDB's repository. The clone needs no work tree."""
import re
import subprocess
from dataclasses import dataclass
from datetime import date
from functools import cached_property
from pathlib import Path

from scylla.knowledge.releases import Release

# group0 supports no earlier release.
OLDEST = Release(5, 2, 0)


@dataclass(frozen=True)
class Commit:
    hash: str
    subject: str
    changed_lines: str


@dataclass(frozen=True)
class Checkout:
    path: Path

    def git(self, *arguments: str) -> str:
        result = subprocess.run(["git", "-C", self.path, *arguments], capture_output=True, text=True, errors="replace")
        if result.returncode:
            raise SystemExit(f"git {arguments[0]} has failed in {self.path}: {result.stderr.strip()}")
        return result.stdout

    @cached_property
    def dates(self) -> dict[Release, date]:
        """The date of the last commit of each release, in the order of the releases. Release candidates are left out."""
        # An annotated tag has only the first of these dates, and a lightweight tag has only the second.
        listing = self.git("tag", "--list", "scylla-*", "--format=%(refname:short) %(*committerdate:short)%(committerdate:short)")
        tags = re.findall(r"^scylla-(\d+\.\d+\.\d+) (\S+)$", listing, re.MULTILINE)
        dates = {Release.parse(number): date.fromisoformat(day) for number, day in tags}

        supported = {release: dates[release] for release in sorted(dates) if release >= OLDEST}
        if not supported:
            raise SystemExit(f"{self.path} has no tag such as scylla-2026.1.0. Run `git fetch --tags` in a clone of ScyllaDB.")
        return supported

    def releases_at(self, moment: Release) -> list[Release]:
        """Returns the releases that existed when this one appeared, including patch releases of other series."""
        if moment not in self.dates:
            raise SystemExit(f"{self.path} has no tag scylla-{moment}. Run `git fetch --tags` there.")
        return [release for release, day in self.dates.items() if day <= self.dates[moment]]

    def files(self, release: Release, paths: list[str]) -> dict[str, str]:
        """Returns the text of each of these files that the release has."""
        present = self.git("ls-tree", "--name-only", f"scylla-{release}", "--", *paths).split()
        return {path: self.git("show", f"scylla-{release}:{path}") for path in present}

    def commits(self, since: Release, until: Release, path: str) -> list[Commit]:
        """Returns the commits of `until` that change this file or folder, and that `since` lacks."""
        log = self.git("log", "--no-merges", "--patch", "--unified=0", "--format=%x00%h %s", f"scylla-{since}..scylla-{until}", "--", path)

        commits = []
        for entry in log.split("\0")[1:]:
            head, _, patch = entry.partition("\n")
            short_hash, _, subject = head.partition(" ")
            changed = re.findall(r"^[+-](?!\+\+ |-- ).*", patch, re.MULTILINE)
            commits.append(Commit(short_hash, subject, "\n".join(changed)))
        return commits
