"""Writes the manual's table of results."""
import re
from pathlib import Path

from catalogue import STORIES, Job, Release
from results import PASSED, Result

PAGE = Path(__file__).resolve().parents[3] / "docs/scylladb/releases.md"
BEGIN, END = "<!-- `make qualify` writes this table. -->", "<!-- End of the table. -->"


def table(results: list[Result]) -> str:
    """A story counts as passed only with the code that has run last."""
    releases = sorted({founding_release(it) for it in results})

    lines = [f"**Passed** means with the code of commit `{results[-1].commit}`. **Earlier** means that the story has passed only with earlier code.", "",
             row("release", *(job.value for job in Job)), "|---" * (len(Job) + 1) + "|"]
    lines += [row(str(release), *(cell(results, release, job) for job in Job)) for release in releases]
    return "\n".join(lines)


def founding_release(result: Result) -> Release:
    return Release.parse(result.releases.split()[0])


def row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def cell(results: list[Result], release: Release, job: Job) -> str:
    names = {it.name for it in STORIES if it.job is job and it.first <= release.series <= it.last}
    if not names:
        return "no story"

    own = [it for it in results if it.story in names and founding_release(it) == release]
    failed = {it.story for it in own if it.outcome != PASSED}
    earlier = {it.story for it in own if it.code != results[-1].code} - failed
    passed = {it.story for it in own} - failed - earlier

    counts = {"{} passed": passed, "**{} failed**": failed, "{} earlier": earlier, "{} not run": names - passed - failed - earlier}
    return ", ".join(text.format(len(stories)) for text, stories in counts.items() if stories)


def page_with(results: list[Result]) -> str:
    page, count = re.subn(f"{re.escape(BEGIN)}.*{re.escape(END)}", f"{BEGIN}\n\n{table(results)}\n\n{END}", PAGE.read_text(), flags=re.DOTALL)
    if count != 1:
        raise SystemExit(f"{PAGE} lacks the two comments around its table. Restore them from Git.")
    return page
