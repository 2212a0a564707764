#!/usr/bin/env -S python3 -B
"""Tests that the runner hides no failure, no skipped suite and no test."""
import contextlib
import io
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import report
from execute import Executor
from job import Build, Depth, Job, Slot, Tests
from schedule import schedule
from suites import JOBS


class Runner(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        os.environ["CARGO_TARGET_DIR"] = folder.name

    def run_jobs(self, *jobs, may_skip=True):
        """Returns the exit code and the outcomes."""
        self.results, seconds = schedule(jobs, Executor(jobs, may_skip), lambda _: None)
        with contextlib.redirect_stdout(io.StringIO()):
            return report.summary(self.results, seconds, []), [it.outcome.value for it in self.results]

    def test_a_failure_fails_the_run_and_stops_only_what_depends_on_it(self):
        jobs = Job("a", None, "kill -9 $$"), Job("b", None, "true", ["a"]), Job("c", None, "true")
        self.assertEqual(self.run_jobs(*jobs), (1, ["FAILED", "skipped", "ok"]))

    def test_ci_accepts_a_missing_tool_only_for_an_optional_job(self):
        skips = "echo skipped: no tool"
        self.assertEqual(self.run_jobs(Job("a", None, skips))[0], 0)
        self.assertEqual(self.run_jobs(Job("a", None, skips), may_skip=False)[0], 1)
        self.assertEqual(self.run_jobs(Job("a", None, skips, is_optional=True), may_skip=False)[0], 0)

    def test_a_slot_keeps_jobs_apart(self):
        work = f"cd {self.folder}; mkdir lock; sleep 0.3; rmdir lock"
        jobs = [Job(name, None, work, slots=[Slot("one")]) for name in "ab"]
        self.assertEqual(self.run_jobs(*jobs, Job("c", None, work, is_last=True)), (0, ["ok"] * 3))

    def test_an_interrupt_ends_the_jobs_and_fails_the_run(self):
        jobs = Job("a", None, f"sleep 1; kill {os.getpid()}; sleep 300"), Job("b", None, "true", is_last=True)
        self.assertEqual(self.run_jobs(*jobs), (1, ["FAILED", "FAILED"]))

    def test_the_time_of_an_orphan_counts(self):
        self.run_jobs(Job("a", None, f"({sys.executable} -c 'import time\nwhile time.process_time() < 0.5: pass' &) | cat"))
        self.assertGreaterEqual(self.results[0].processor, 0.5)

    def test_a_test_without_a_suite_and_a_suite_without_a_test_fail(self):
        manifest = self.folder / "Cargo.toml"
        manifest.write_text('[package]\nname = "toy"\nedition = "2024"\n[lib]\npath = "lib.rs"\n[workspace]')
        (self.folder / "lib.rs").write_text("#[test] fn one() {}\n#[test] fn other_one() { panic!() }")
        build = Job("build", None, Build(f"test --no-run --manifest-path {manifest}"))
        one, other, gone = (Job(it, None, Tests("unit", [it]), ["build"]) for it in ("one", "other", "gone"))
        self.assertEqual(self.run_jobs(build, one, other, gone), (1, ["ok", "ok", "FAILED", "FAILED"]))
        self.assertEqual(self.run_jobs(build, one), (1, ["ok", "FAILED"]))
        self.assertIn("no suite has the test other_one", self.results[1].output)

    def test_each_test_program_has_a_suite(self):
        packages = json.loads(subprocess.check_output("cargo metadata --no-deps --format-version 1".split()))["packages"]
        programs = {it["name"] for package in packages for it in package["targets"] if "test" in it["kind"]}
        self.assertEqual(programs | {"unit"}, {job.work.program for job in JOBS if isinstance(job.work, Tests)} | {"sim"})

    def test_ci_has_the_tests_of_each_sample(self):
        suites = [job.work for job in JOBS if job.is_in(Depth.CI) and isinstance(job.work, Tests) and not job.work.skip]
        samples = [job for job in JOBS if job.is_sample]
        self.assertTrue(samples)
        for job in samples:
            self.assertEqual([job.is_in(depth) for depth in Depth], [True, False, True])
            for start in job.work.only:
                self.assertTrue(any(suite.has(job.work.program, start) for suite in suites), start)

    def test_the_readme_has_each_suite_with_its_depth(self):
        rows = [line.split("|") for line in Path("tests/README.md").read_text().splitlines() if line.startswith("| `")]
        told = {(name.strip(" `"), row[2].strip()) for row in rows for name in row[1].split(",") if row[2].strip().upper() in Depth.__members__}
        self.assertEqual(told, {(job.name, job.depth.name.lower()) for job in JOBS if job.depth})


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures + result.errors)
    print(f"test result: {'FAILED' if failed else 'ok'}. {result.testsRun - failed} passed; {failed} failed")
    sys.exit(bool(failed))
