"""Prints the result of each job, and the table at the end."""
import os
import re
import textwrap
from collections.abc import Sequence

from support.runner.execute import SKIPPED
from support.runner.job import Outcome, Result

COUNTS = re.compile(r"^test result: \w+\. (\d+) passed; (\d+) failed", re.MULTILINE)
PYTEST_SUMMARY = re.compile(r"^=+ (.+) in [\d.]+s\b.* =+$", re.MULTILINE)


def counts(result: Result) -> tuple[int, int]:
    """Returns the passed and the failed tests. A job that fails in another way counts as one failure."""
    found = COUNTS.findall(result.output)
    passed = sum(int(count) for count, _ in found)
    failed = sum(int(count) for _, count in found)

    for summary in PYTEST_SUMMARY.findall(result.output):
        passed += sum(map(int, re.findall(r"(\d+) passed", summary)))
        failed += sum(map(int, re.findall(r"(\d+) (?:failed|error)", summary)))

    return passed, max(failed, int(result.outcome == Outcome.FAILED))


def minutes(seconds: float) -> str:
    return f"{round(seconds) // 60}:{round(seconds) % 60:02}"


def one(result: Result) -> None:
    if result.outcome == Outcome.FAILED:
        print(*(line for line in result.output.splitlines() if not line.endswith(" ... ok") and " PASSED " not in line), sep="\n")
    print(f"{result.name}: {result.outcome.value} after {minutes(result.wall)}", flush=True)


def summary(results: Sequence[Result], seconds: float, left_out: Sequence[str]) -> int:
    """Returns the exit code."""
    # .ci/run has installed the tools before: seconds of wall, user and system time.
    if setup := os.environ.get("GROUP0_SETUP_TIMES"):
        wall, user, system = map(float, setup.replace(",", ".").split())
        results, seconds = [Result("install-tools", Outcome.OK, "", wall, user + system), *results], seconds + wall
    passed, failed = (sum(column) for column in zip(*map(counts, results), strict=True))
    row = "{:<22}{:<8}{:>6}{:>8}{:>11}".format
    print("\n" + row("BUILD OR SUITE", "RESULT", "TESTS", "WALL", "PROCESSOR"))
    for it in results:
        print(row(it.name, it.outcome.value, counts(it)[0] or "", minutes(it.wall), minutes(it.processor)))
    print(row("all, side by side", "FAILED" if failed else "ok", passed, minutes(seconds), minutes(sum(it.processor for it in results))) + "\n")
    if left_out:
        text = f"Left out: {', '.join(left_out)}. `make test-all` runs them, and CONTRIBUTING.md says when that is due."
        print(textwrap.fill(text, 80, break_on_hyphens=False))
    skipped = [line for it in results for line in it.output.splitlines() if SKIPPED in line]
    for line in skipped:
        print(line)
    if failed:
        print("To run the failed ones again: tests/run", *(it.name for it in results if counts(it)[1]))
    print(f"{passed} passed, {failed} failed, {len(skipped)} skipped")
    return int(failed > 0)
