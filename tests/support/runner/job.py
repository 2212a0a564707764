"""Describes a build or a suite, and its result."""
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, IntEnum


class Depth(IntEnum):
    QUICK = 1
    CI = 2
    ALL = 3


@dataclass(frozen=True)
class Slot:
    """Limits how many jobs of one kind run at once."""
    name: str
    count: int = 1


@dataclass(frozen=True)
class Build:
    """Arguments of Cargo. Later jobs run the programs directly, so they never wait for Cargo's lock."""
    arguments: str


@dataclass(frozen=True)
class Tests:
    """The tests of a Rust program whose names begin with one of `only`, and with none of `skip`."""
    program: str
    only: Sequence[str] = ("",)
    skip: Sequence[str] = ()

    def has(self, program: str, test: str) -> bool:
        return program == self.program and test.startswith(tuple(self.only)) and not test.startswith(tuple(self.skip))


@dataclass(frozen=True)
class Pytest:
    """The Python tests in a folder. They use the programs that a job of `after` has built."""
    folder: str
    # How many tests run at once. With 0, pytest starts no further process.
    workers: int = 0


@dataclass(frozen=True)
class Job:
    name: str
    # The first depth that runs it. A job without one runs when another depends on it.
    depth: Depth | None
    # A text is a command of bash. In it, {NAME} is a program that a job of `after` has built.
    work: Build | Tests | Pytest | str
    after: Sequence[str] = ()
    slots: Sequence[Slot] = ()
    env: Mapping[str, str] = field(default_factory=dict)
    niceness: int = 0
    # The arguments of tests/support/needs.
    needs: str = ""
    # Whether even CI may lack its tools.
    is_optional: bool = False
    # Whether it begins only when all other jobs have ended.
    is_last: bool = False
    # Whether other suites of the depth ci have all its tests, in an optimised build. That depth then leaves it out.
    is_sample: bool = False

    def is_in(self, depth: Depth) -> bool:
        if self.is_sample and depth == Depth.CI:
            return False

        return self.depth is not None and self.depth <= depth


class Outcome(Enum):
    OK = "ok"
    FAILED = "FAILED"
    SKIPPED = "skipped"


@dataclass
class Result:
    name: str
    outcome: Outcome
    output: str
    # Seconds.
    wall: float = 0
    processor: float = 0


def chosen(jobs: Sequence[Job], names: Sequence[str]) -> list[Job]:
    """Returns these jobs with all that they depend on. A job stands below those in `jobs`."""
    wanted = set(names)
    for job in reversed(jobs):
        if job.name in wanted:
            wanted.update(job.after)
    return [job for job in jobs if job.name in wanted]
