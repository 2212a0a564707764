"""Runs the release check, or each test that a folder of real servers permits, and records the outcomes in results.tsv.

A test that has a result for this code is left out, so the same command continues after an interruption.
The exit code is 0 once all chosen tests have passed.
"""
import argparse
import asyncio
import fcntl
import os
import re
import shutil
import signal
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from pytest import ExitCode

from scylla.qualify import launch, product, release_check, results, servers, table
from scylla.qualify.catalogue import Run, collect, runs
from scylla.qualify.results import FAILED, PASSED, Result

# A cluster of five nodes needs this much, and less than one core on average.
TEST_BYTES = 5 << 30
# With less free space than this, a failure may be that of the disk.
DISK_BYTES = 2 << 30


class Stop(Exception):
    """No further test can have a result. The text says why."""


def committed_code() -> str:
    if code := product.code():
        return code
    raise Stop(f"A result needs a commit, but the product has other changes. Commit them first:\n{product.uncommitted()}")


@dataclass(frozen=True)
class Qualification:
    servers: servers.Servers
    # The folder for the logs, the saved clusters, and a copy of the program.
    work: Path
    commit: str
    code: str

    def result_of(self, run: Run) -> Result | None:
        return results.find([it for it in results.load(results.FILE) if it.code == self.code], run.entry.test, run.chain)

    def log_of(self, run: Run) -> Path:
        name = re.sub(r"\W+", "-", run.entry.test.rpartition("/")[2]).strip("-")
        return self.work / f"{name}-{run.releases[0]}.log"

    async def record(self, run: Run, turns: asyncio.Semaphore) -> None:
        async with turns:
            began, log = time.monotonic(), self.log_of(run)
            report = log.with_suffix(".xml")
            exit_code = await launch.exit_code([*launch.command(run, self.servers, self.work), f"--junit-xml={report}"], log)

        is_skipped = exit_code == ExitCode.OK and ElementTree.parse(report).find(".//skipped") is not None
        if is_skipped or exit_code not in (ExitCode.OK, ExitCode.TESTS_FAILED):
            raise Stop(f"{run.entry.test} has no result, because it was skipped, refused or killed. Read {log}, and run this command again.")

        for place in self.work, tempfile.gettempdir():
            if exit_code and shutil.disk_usage(place).free < DISK_BYTES:
                raise Stop(f"{run.entry.test} has no result, because the disk of {place} is full. Make room, and run this command again.")

        former = self.result_of(run)
        outcome, tries = FAILED if exit_code else PASSED, former.tries + 1 if former else 1
        result = Result(run.entry.test, run.chain, self.commit, self.code, outcome, tries, round(time.monotonic() - began))
        results.store(results.FILE, result)
        table.PAGE.write_text(table.page_with(results.load(results.FILE), self.code))
        print(f"{result.test} on {result.releases}: {outcome} after {result.seconds} s", flush=True)

    async def record_all(self, due: list[Run], at_once: int) -> None:
        turns = asyncio.Semaphore(at_once)
        await asyncio.gather(*(self.record(run, turns) for run in due))

    async def start_kind(self) -> None:
        """The operator's image is built from the checkout, hours after the start."""
        if committed_code() != self.code:
            raise Stop(f"The product has changed since commit {self.commit}. Run this command again.")

        log = self.work / "kind.log"
        if await launch.exit_code(launch.kind_setup(self.servers), log):
            raise Stop(f"kind does not start. Read {log}, and run this command again.")

    async def qualify(self, due: list[Run], at_once: int) -> None:
        task = asyncio.current_task()
        assert task
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            asyncio.get_running_loop().add_signal_handler(number, task.cancel)

        on_servers = [run for run in due if not run.entry.is_in_kind]
        await self.record_all([run for run in on_servers if not run.entry.is_heavy], at_once)
        await self.record_all([run for run in on_servers if run.entry.is_heavy], 1)

        if in_kind := [run for run in due if run.entry.is_in_kind]:
            await self.start_kind()
            await self.record_all(in_kind, 1)

    def summarize(self, chosen: list[Run]) -> bool:
        """Returns whether all have passed."""
        passed = []
        for run in chosen:
            if (result := self.result_of(run)) and result.outcome == PASSED:
                passed.append(result)
            else:
                print(f"{run.entry.test} on {run.chain} has failed. Its log is {self.log_of(run)}.")

        print(f"{len(passed)} of {len(chosen)} runs have passed, {sum(it.tries == 1 for it in passed)} of them at the first try.")
        return len(passed) == len(chosen)


def usual_at_once() -> int:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return max(1, min(memory // TEST_BYTES, 2 * len(os.sched_getaffinity(0))))


def lock_results() -> None:
    """The lock lasts as long as this process."""
    try:
        fcntl.flock(os.open(results.FILE.parent, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Stop("Another qualification runs in this checkout. Let it end, or interrupt it.") from None


def main() -> int:
    parser = argparse.ArgumentParser("make qualify", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("servers", type=Path, metavar="FOLDER", help="has a folder for each release, with its program scylla, or a file image")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--release-check", action="store_true", help="run the scenarios of the release check, and no other test")
    choice.add_argument("-k", dest="expression", default="", help="chooses tests as pytest does, such as 'test_drawn_fault or e2e'; the default is all")
    parser.add_argument("--bin", type=Path, required=True, help="the folder with group0-operator of this commit; `make qualify` builds it")
    parser.add_argument("--again", action="store_true", help="repeat the tests that have failed")
    parser.add_argument("--at-once", type=int, default=usual_at_once(), metavar="COUNT", help="of the tests on servers; here %(default)s by default")
    options = parser.parse_args()

    program = options.bin.resolve() / "group0-operator"
    if not program.is_file():
        parser.error(f"{program} does not exist; `make qualify` builds it")
    if options.at_once < 1:
        parser.error("--at-once must be 1 or more")

    found = servers.read(options.servers)
    permitted = runs(collect(options.expression), list(found.programs), list(found.images), found.managing is not None)
    chosen, lacking = release_check.choose(permitted) if options.release_check else (permitted, [])
    for scenario in lacking:
        needed = "an image" if scenario.place == "kind" else "the program scylla"
        print(f"{scenario.test} will not run. It needs {needed} of {scenario.releases.replace(' ', ' and of ')} in {options.servers}.")
    if not chosen:
        parser.error("these servers permit no such test; the marker `qualifies` of each test says what it needs")

    lock_results()
    work = program.parents[1] / "qualify"
    qualification = Qualification(found, work, product.git("rev-parse", "--short=8", "HEAD"), committed_code())
    work.mkdir(exist_ok=True)
    # A build may replace the program during the run.
    shutil.copy(program, work)

    def is_due(run: Run) -> bool:
        result = qualification.result_of(run)
        return result is None or (options.again and result.outcome == FAILED)

    due = list(filter(is_due, chosen))
    print(f"{len(due)} of {len(chosen)} runs are due for commit {qualification.commit}. The logs are in {work}.", flush=True)
    asyncio.run(qualification.qualify(due, options.at_once))

    has_passed = qualification.summarize(chosen)
    if lacking:
        print(f"The release check is incomplete: {len(lacking)} of its scenarios lack their servers.")
    return 0 if has_passed and not lacking else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Stop as reason:
        sys.exit(str(reason))
    except (KeyboardInterrupt, asyncio.CancelledError):
        sys.exit("Interrupted. The same command continues with the tests that have not ended.")
