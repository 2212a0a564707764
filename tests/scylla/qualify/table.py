"""Writes the manual's table of results."""
import re

from scylla.qualify.catalogue import Entry, Job, Release
from scylla.qualify.results import PASSED, Result
from support.paths import ROOT

PAGE = ROOT / "docs/scylladb/releases.md"
BEGIN, END = "<!-- `make qualify` writes this table. -->", "<!-- End of the table. -->"


def table(entries: list[Entry], results: list[Result]) -> str:
    """A test counts as passed only with the code that has run last."""
    releases = sorted({founding_release(it) for it in results})

    lines = [f"**Passed** means with the code of commit `{results[-1].commit}`. **Earlier** means that the test has passed only with earlier code.", "",
             row("release", *(job.value for job in Job)), "|---" * (len(Job) + 1) + "|"]
    lines += [row(str(release), *(cell(entries, results, release, job) for job in Job)) for release in releases]
    return "\n".join(lines)


def founding_release(result: Result) -> Release:
    return Release.parse(result.releases.split()[0])


def row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def cell(entries: list[Entry], results: list[Result], release: Release, job: Job) -> str:
    names = {it.test for it in entries if it.needs.job is job and it.needs.first <= release.series <= it.needs.last}
    if not names:
        return "no test"

    own = [it for it in results if it.test in names and founding_release(it) == release]
    failed = {it.test for it in own if it.outcome != PASSED}
    earlier = {it.test for it in own if it.code != results[-1].code} - failed
    passed = {it.test for it in own} - failed - earlier

    counts = {"{} passed": passed, "**{} failed**": failed, "{} earlier": earlier, "{} not run": names - passed - failed - earlier}
    return ", ".join(text.format(len(tests)) for text, tests in counts.items() if tests)


def page_with(entries: list[Entry], results: list[Result]) -> str:
    page, count = re.subn(f"{re.escape(BEGIN)}.*{re.escape(END)}", f"{BEGIN}\n\n{table(entries, results)}\n\n{END}", PAGE.read_text(), flags=re.DOTALL)
    if count != 1:
        raise SystemExit(f"{PAGE} lacks the two comments around its table. Restore them from Git.")
    return page
