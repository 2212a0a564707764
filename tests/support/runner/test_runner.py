"""Tests that the runner hides no failure, no skipped suite and no test."""
import json
import os
import signal
import subprocess
import sys
from typing import NamedTuple

import pytest

from support.paths import ROOT, TESTS
from support.runner import report
from support.runner.execute import Executor
from support.runner.job import Build, Depth, Job, Pytest, Slot
from support.runner.job import Tests as RustTests
from support.runner.schedule import schedule
from support.runner.suites import JOBS


class Run(NamedTuple):
    code: int
    results: list

    def outcomes(self):
        return [result.outcome.value for result in self.results]


@pytest.fixture(autouse=True)
def environment(tmp_path, monkeypatch):
    monkeypatch.setenv("CARGO_TARGET_DIR", str(tmp_path))
    monkeypatch.chdir(ROOT)

    # The scheduler sets its own.
    handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
    yield
    for number, handler in handlers.items():
        signal.signal(number, handler)


def run_jobs(*jobs, may_skip=True):
    results, seconds = schedule(jobs, Executor(jobs, may_skip), lambda _: None)
    return Run(report.summary(results, seconds, []), results)


def test_a_failure_fails_the_run_and_stops_only_what_depends_on_it():
    run = run_jobs(Job("a", None, "kill -9 $$"), Job("b", None, "true", ["a"]), Job("c", None, "true"))
    assert run.code == 1
    assert run.outcomes() == ["FAILED", "skipped", "ok"]


def test_ci_accepts_a_missing_tool_only_for_an_optional_job():
    skips = "echo skipped: no tool"
    assert run_jobs(Job("a", None, skips)).code == 0
    assert run_jobs(Job("a", None, skips), may_skip=False).code == 1
    assert run_jobs(Job("a", None, skips, is_optional=True), may_skip=False).code == 0


def test_a_slot_keeps_jobs_apart(tmp_path):
    work = f"cd {tmp_path}; mkdir lock; sleep 0.3; rmdir lock"
    jobs = [Job(name, None, work, slots=[Slot("one")]) for name in "ab"]

    run = run_jobs(*jobs, Job("c", None, work, is_last=True))
    assert run.code == 0
    assert run.outcomes() == ["ok"] * 3


def test_an_interrupt_ends_the_jobs_and_fails_the_run():
    run = run_jobs(Job("a", None, f"sleep 1; kill {os.getpid()}; sleep 300"), Job("b", None, "true", is_last=True))
    assert run.code == 1
    assert run.outcomes() == ["FAILED", "FAILED"]


def test_the_time_of_an_orphan_counts():
    run = run_jobs(Job("a", None, f"({sys.executable} -c 'import time\nwhile time.process_time() < 0.5: pass' &) | cat"))
    assert run.results[0].processor >= 0.5


@pytest.mark.parametrize("workers", [0, 2])
def test_the_results_of_pytest_are_counted(tmp_path, workers):
    (tmp_path / "test_toy.py").write_text("def test_a(): pass\ndef test_b(): pass\ndef test_c(): assert False\n")

    run = run_jobs(Job("a", None, Pytest(str(tmp_path), workers)))
    assert run.code == 1
    assert report.counts(run.results[0]) == (2, 1)


def test_a_test_without_a_suite_and_a_suite_without_a_test_fail(tmp_path):
    manifest = tmp_path / "Cargo.toml"
    manifest.write_text('[package]\nname = "toy"\nedition = "2024"\n[lib]\npath = "lib.rs"\n[workspace]')
    (tmp_path / "lib.rs").write_text("#[test] fn one() {}\n#[test] fn other_one() { panic!() }")
    build = Job("build", None, Build(f"test --no-run --manifest-path {manifest}"))
    one, other, gone = (Job(name, None, RustTests("unit", [name]), ["build"]) for name in ("one", "other", "gone"))

    run = run_jobs(build, one, other, gone)
    assert run.code == 1
    assert run.outcomes() == ["ok", "ok", "FAILED", "FAILED"]

    run = run_jobs(build, one)
    assert run.code == 1
    assert run.outcomes() == ["ok", "FAILED"]
    assert "no suite has the test other_one" in run.results[1].output


def test_each_test_program_has_a_suite():
    packages = json.loads(subprocess.check_output("cargo metadata --no-deps --format-version 1".split()))["packages"]
    programs = {target["name"] for package in packages for target in package["targets"] if "test" in target["kind"]}
    assert programs | {"unit"} == {job.work.program for job in JOBS if isinstance(job.work, RustTests)} | {"sim"}


def test_each_python_test_has_a_suite():
    # These need a ScyllaDB or kind.
    folders = [TESTS / "scylla/real", TESTS / "kubernetes/e2e"]
    folders += [ROOT / job.work.folder for job in JOBS if isinstance(job.work, Pytest)]

    for file in TESTS.rglob("test_*.py"):
        assert any(file.is_relative_to(folder) for folder in folders), f"no suite has {file}"


def test_ci_has_the_tests_of_each_sample():
    suites = [job.work for job in JOBS if job.is_in(Depth.CI) and isinstance(job.work, RustTests) and not job.work.skip]
    samples = [job for job in JOBS if job.is_sample]
    assert samples

    for job in samples:
        assert [job.is_in(depth) for depth in Depth] == [True, False, True]
        for start in job.work.only:
            assert any(suite.has(job.work.program, start) for suite in suites), start
