"""Writes the manual's table of the release check."""
import re

from scylla.qualify.release_check import SCENARIOS, Scenario
from scylla.qualify.results import PASSED, Result
from support.paths import ROOT

PAGE = ROOT / "docs/scylladb/releases.md"
BEGIN, END = "<!-- generated: release check -->", "<!-- end: release check -->"


def table(results: list[Result], code: str | None) -> str:
    """Only the results for `code` count."""
    current = [it for it in results if it.code == code]

    lines = [row("on", "job", "releases", "scenario", "result"), "|---" * 5 + "|"]
    lines += [row(it.place, it.job, it.releases.replace(" ", " to "), it.subject, outcome(it, current)) for it in SCENARIOS]
    return "\n".join(lines)


def row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def outcome(scenario: Scenario, results: list[Result]) -> str:
    outcomes = {it.outcome for it in results if scenario.matches(it.test, it.releases)}
    if not outcomes:
        return "not run"
    return "passed" if outcomes == {PASSED} else "**failed**"


def page_with(results: list[Result], code: str | None) -> str:
    page, count = re.subn(f"{re.escape(BEGIN)}.*{re.escape(END)}", f"{BEGIN}\n\n{table(results, code)}\n\n{END}", PAGE.read_text(), flags=re.DOTALL)
    if count != 1:
        raise SystemExit(f"{PAGE} lacks the two comments around its table. Restore them from Git.")
    return page
