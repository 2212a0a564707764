"""Measures one run of a command."""
import subprocess
import sys
from collections.abc import Collection
from pathlib import Path

from project.growth import table

SECONDS_MAX = 120
TIMED_OUT = 124


def measure(command: list[str], folder: Path, size: float, codes: Collection[int], environment: dict[str, str] | None = None) -> table.Cost:
    """`size` is that of the input. Another exit code than one of `codes` marks the cost, since an error is cheap."""
    # A child of this process would begin with its peak memory, so a small program stands between.
    usage = folder / "usage"
    timed = ["/usr/bin/time", "--quiet", "--format=%U %S %M", f"--output={usage}", "timeout", "--foreground", str(SECONDS_MAX)]
    ended = subprocess.run([*timed, *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, cwd=folder, env=environment)

    screen = ended.stdout + ended.stderr
    # These codes are verdicts, but also those of errors, which write nothing to standard output.
    is_error = ended.returncode in (1, 2) and not ended.stdout
    failure = None
    if is_error or ended.returncode not in codes:
        failure = "UNFINISHED" if ended.returncode == TIMED_OUT else f"EXIT {ended.returncode}"
        print(f"{failure}: {' '.join(command)[:200]}\n{screen[:2000]}", file=sys.stderr)

    user, system, kilobytes = map(float, usage.read_text().split())
    # The clock has steps of 10 ms.
    return table.Cost(max(user + system, 0.01), kilobytes / 1024, size, screen.count("\n"), failure)
