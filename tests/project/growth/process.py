"""Measures one run of a command."""
import subprocess
from collections.abc import Collection
from pathlib import Path

from project.growth import table


def measure(command: list[str], folder: Path, size: float, codes: Collection[int], environment: dict[str, str] | None = None) -> table.Cost:
    """`size` is that of the input. Another exit code than one of `codes` ends the benchmark, since an error costs nothing."""
    # A child of this process would begin with its peak memory, so a small program stands between.
    usage = folder / "usage"
    timed = ["/usr/bin/time", "--quiet", "--format=%U %S %M", f"--output={usage}"]
    ended = subprocess.run([*timed, *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, cwd=folder, env=environment, timeout=600)

    screen = ended.stdout + ended.stderr
    # These codes are verdicts, but also those of errors, which write nothing to standard output.
    is_error = ended.returncode in (1, 2) and not ended.stdout
    if is_error or ended.returncode not in codes:
        raise SystemExit(f"{' '.join(command)[:200]} has failed with exit code {ended.returncode}:\n{screen[:5000]}")

    user, system, kilobytes = map(float, usage.read_text().split())
    # The clock has steps of 10 ms.
    return table.Cost(max(user + system, 0.01), kilobytes / 1024, size, screen.count("\n"))
