"""Measures each process of a cluster of `group0-operator local`: while it forms, during its upgrade, and idle."""
import contextlib
import os
import shutil
import signal
import statistics
import subprocess
import time
from pathlib import Path

from support.paths import ROOT

SIZES = 3, 30, 100
SETTLE_SECONDS = 10
IDLE_SECONDS = 20
RUN_SECONDS_MAX = 1800


def processor_seconds(pid: int) -> float:
    """Returns the time of all threads of a process, to the nanosecond."""
    return time.clock_gettime((~pid << 3) | 2)


class Cluster:
    def __init__(self, operator: Path, folder: Path, size: int) -> None:
        folder.mkdir()
        self.operator, self.folder, self.size = operator, folder, size
        self.file = shutil.copy(ROOT / "examples/upgrade.yaml", folder)
        # The last reading of each process, also of one that has ended since.
        self.seconds: dict[int, float] = {}

    def pids(self) -> list[int]:
        texts = [file.read_text() for file in self.folder.glob("nodes/*/pid")]
        return [int(text.split()[0]) for text in texts if text]

    def read(self) -> dict[int, float]:
        for pid in self.pids():
            with contextlib.suppress(OSError):
                self.seconds[pid] = processor_seconds(pid)
        return dict(self.seconds)

    def operate(self, is_dry_run: bool) -> str:
        """A dry run only starts the nodes. Describes the cost."""
        subprocess.run([self.operator, "local", "set", "--file", self.file, "dryRun", str(is_dry_run).lower()], check=True, capture_output=True)
        line = [str(self.operator), "local", "--keep-running", f"--nodes={self.size}", f"--file={self.file}", f"--dir={self.folder}"]
        began, before = time.monotonic(), sum(self.read().values())

        log = self.folder / "operator.log"
        with log.open("w") as output, subprocess.Popen(line, stdout=output, stderr=output) as operator:
            while operator.poll() is None:
                if time.monotonic() - began > RUN_SECONDS_MAX:
                    operator.kill()
                self.read()
                time.sleep(0.1)
        if operator.returncode:
            raise SystemExit(f"`local` has failed with {self.size} nodes:\n{log.read_text()[-2000:]}")

        of_node = (sum(self.read().values()) - before) / self.size
        return f"{time.monotonic() - began:.0f} s, {of_node * 1000:.0f} ms a node"

    def idle(self) -> str:
        time.sleep(SETTLE_SECONDS)
        before = self.read()
        time.sleep(IDLE_SECONDS)
        after = self.read()

        costs = [(after[pid] - before[pid]) / IDLE_SECONDS * 1000 for pid in self.pids()]
        return f"{statistics.median(costs):.1f} ms a second, at most {max(costs):.1f}"

    def close(self) -> None:
        for pid in self.pids():
            with contextlib.suppress(OSError):
                if os.fsencode(self.folder) in Path(f"/proc/{pid}/cmdline").read_bytes():
                    os.kill(pid, signal.SIGKILL)


def run(operator: Path, folder: Path) -> None:
    print(f"\n{'nodes':8}{'the ring forms':>28}{'the upgrade':>28}{'an idle node':>40}", flush=True)
    for size in SIZES:
        with contextlib.closing(Cluster(operator, folder / f"cluster-{size}", size)) as cluster:
            print(f"{size:<8}{cluster.operate(is_dry_run=True):>28}{cluster.operate(is_dry_run=False):>28}{cluster.idle():>40}", flush=True)
