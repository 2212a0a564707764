"""The file of results: the last outcome of each test on each chain of releases."""
import csv
from dataclasses import astuple, dataclass, fields
from pathlib import Path

FILE = Path(__file__).with_name("results.tsv")
PASSED, FAILED = "passed", "failed"


@dataclass(frozen=True)
class Result:
    test: str
    # Separated by blanks. The cluster began with the first.
    releases: str
    commit: str
    # A hash of the product's sources at that commit. A commit that changes only tests or pages keeps it.
    code: str
    outcome: str
    # How often the test has run on this code.
    tries: int
    seconds: int


def load(file: Path) -> list[Result]:
    """The most recent result is the last."""
    if not file.exists():
        return []

    with file.open(newline="") as text:
        _, *rows = csv.reader(text, delimiter="\t")
    return [Result(test, releases, commit, code, outcome, int(tries), int(seconds))
            for test, releases, commit, code, outcome, tries, seconds in rows]


def find(results: list[Result], test: str, releases: str) -> Result | None:
    return next((it for it in results if (it.test, it.releases) == (test, releases)), None)


def store(file: Path, result: Result) -> None:
    """Replaces the former result of that run. An interruption leaves the file whole."""
    results = load(file)
    former = find(results, result.test, result.releases)
    rows = [astuple(it) for it in [*results, result] if it is not former]

    draft = file.with_suffix(".draft")
    with draft.open("w", newline="") as text:
        csv.writer(text, delimiter="\t", lineterminator="\n").writerows([[it.name for it in fields(Result)], *rows])
    draft.replace(file)
