"""Prints how the cost of each case grows with its input."""
from dataclasses import dataclass

FACTORS = 1, 10, 100


@dataclass(frozen=True)
class Cost:
    seconds: float
    megabytes: float
    # The size of the input, in a unit that all cells of a row share.
    input: float
    lines: int | None = None
    # How the command has ended, if that was not as expected.
    failure: str | None = None


def heading(title: str) -> None:
    sizes = "".join(f"{f'{factor} ×':>34}" for factor in FACTORS)
    print(f"\n{title:44}{sizes}   growth of time, of input", flush=True)


def row(name: str, costs: list[Cost]) -> None:
    """The growth is that of the last step, in which the start of a process counts least."""
    cells = ""
    for cost in costs:
        lines = "" if cost.lines is None else f" {cost.lines:5} lines"
        if cost.failure:
            lines = f" {cost.failure:>11}"
        cells += f"{f'{cost.seconds * 1000:.2f} ms {cost.megabytes:4.0f} MB{lines}':>34}"

    before, last = costs[-2:]
    print(f"{name:44}{cells}   {last.seconds / before.seconds:6.1f} {last.input / before.input:6.1f}", flush=True)
