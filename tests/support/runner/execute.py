"""Runs one job, and measures it."""
import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from support.runner.job import Build, Job, Outcome, Pytest, Result, Tests

HERE = Path(__file__).parent
SKIPPED = "skipped: "


@dataclass(frozen=True)
class Program:
    # The name of its target. The unit tests of all crates share the name "unit".
    name: str
    path: str
    package: Path


class Executor:
    def __init__(self, all_jobs: Sequence[Job], may_skip: bool) -> None:
        if cache := os.environ.get("GROUP0_CACHE"):
            os.environ.setdefault("CARGO_TARGET_DIR", f"{cache}/target")
        # Tests that Cargo starts inherit this. Without it, rustup obeys the toolchain file of each dependency that they build.
        if shutil.which("rustup") and "RUSTUP_TOOLCHAIN" not in os.environ:
            active = subprocess.run(["rustup", "show", "active-toolchain"], capture_output=True, text=True, check=False)
            if active.returncode == 0 and active.stdout:
                os.environ["RUSTUP_TOOLCHAIN"] = active.stdout.split()[0]
        self.logs = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "test-logs"
        self.logs.mkdir(parents=True, exist_ok=True)
        self.is_interrupted = False
        self._may_skip = may_skip
        self._suites = [job.work for job in all_jobs if isinstance(job.work, Tests)]
        self._built: dict[str, list[Program]] = {}
        self._running: set[int] = set()

    def interrupt(self) -> None:
        self.is_interrupted = True
        for pid in list(self._running):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)

    def run(self, job: Job, earlier: Sequence[Result]) -> Result:
        if self.is_interrupted:
            return Result(job.name, Outcome.FAILED, "the run was interrupted")
        for other in earlier:
            if other.outcome != Outcome.OK:
                return Result(job.name, Outcome.SKIPPED, f"{SKIPPED}{job.name}, it needs {other.name}")
        needs = ["pytest", *job.needs.split()] if isinstance(job.work, Pytest) else job.needs.split()
        tools = subprocess.run([HERE.with_name("needs"), *needs], capture_output=True, text=True, check=False)
        if tools.returncode:
            result = Result(job.name, Outcome.SKIPPED, f"{SKIPPED}{job.name}, {tools.stderr.strip()}")
        else:
            result = self._measured(job)
        if SKIPPED in result.output and not (self._may_skip or job.is_optional):
            result.outcome = Outcome.FAILED
        return result

    def _measured(self, job: Job) -> Result:
        began, result, log = time.monotonic(), Result(job.name, Outcome.OK, ""), self.logs / f"{job.name}.log"
        programs = [program for name in job.after for program in self._built.get(name, [])]
        with log.open("w") as output:
            try:
                for command, folder, env in self._commands(job.work, programs):
                    if self.is_interrupted:
                        raise InterruptedError("the run was interrupted")
                    process = subprocess.Popen([sys.executable, HERE / "reap.py", str(job.niceness), *command], cwd=folder,
                                               env={**os.environ, **env, **job.env}, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
                    self._running.add(process.pid)
                    _, process.returncode, usage = os.wait4(process.pid, 0)
                    self._running.remove(process.pid)
                    result.processor += usage.ru_utime + usage.ru_stime
                    if process.returncode:
                        result.outcome = Outcome.FAILED
            except (LookupError, OSError, subprocess.CalledProcessError) as why:
                print(why, file=output)
                result.outcome = Outcome.FAILED
        result.wall, result.output = time.monotonic() - began, log.read_text(errors="replace")
        if isinstance(job.work, Build):
            lines = result.output.splitlines()
            self._built[job.name] = list(_programs([line for line in lines if line.startswith('{"reason"')]))
            result.output = "\n".join(line for line in lines if not line.startswith('{"reason"'))
        return result

    def _commands(self, work: Build | Tests | Pytest | str, programs: Sequence[Program]) -> Iterator[tuple[list[str], Path, Mapping[str, str]]]:
        """Yields each command with its folder and its further environment."""
        paths = {program.name: program.path for program in programs}
        if isinstance(work, Build):
            yield shlex.split(f"{os.environ.get('CARGO', 'cargo')} {work.arguments} --message-format json-render-diagnostics"), Path(), {}
        elif isinstance(work, Pytest):
            built = [f"--bin={Path(paths['group0-operator']).parent}"] if "group0-operator" in paths else []
            # Small chunks keep the order of the tests, in which the longest come first.
            yield ["tests/pytest", work.folder, f"--numprocesses={work.workers}", "--maxschedchunk=1", "--verbose", *built], Path(), {}
        elif isinstance(work, str):
            yield ["bash", "-ec", work.format_map({name: shlex.quote(path) for name, path in paths.items()})], Path(), {}
        else:
            node = {"GROUP0_NODE": paths["group0-node"]} if "group0-node" in paths else {}
            selected = {program: self._tests(work, program) for program in programs if program.name == work.program}
            for start in work.only:
                if not any(test.startswith(start) for tests in selected.values() for test in tests):
                    raise LookupError(f"no test of {work.program} begins with '{start}': correct {HERE / 'suites.py'}")
            for program, tests in selected.items():
                if tests:
                    yield [program.path, "--exact", *tests], program.package, {"CARGO_MANIFEST_DIR": str(program.package), **node}

    def _tests(self, work: Tests, program: Program) -> list[str]:
        listed = subprocess.check_output([program.path, "--list", "--format", "terse"], text=True)
        tests = [line.rpartition(": ")[0] for line in listed.splitlines()]
        for test in tests:
            if not any(suite.has(program.name, test) for suite in self._suites):
                raise LookupError(f"no suite has the test {test} of {program.name}: add it to {HERE / 'suites.py'}")
        return [test for test in tests if work.has(program.name, test)]


def _programs(messages: Sequence[str]) -> Iterator[Program]:
    for message in map(json.loads, messages):
        if path := message.get("executable"):
            is_unit = message["profile"]["test"] and "test" not in message["target"]["kind"]
            yield Program("unit" if is_unit else message["target"]["name"], path, Path(message["manifest_path"]).parent)
