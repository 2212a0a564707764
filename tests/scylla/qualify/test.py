#!/usr/bin/env -S python3 -B
"""Tests the choice of stories, the file of results, and that the manual shows that file."""
import re
import runpy
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

import play
import results
import servers
import table
from catalogue import KIND, OTHERS, STORIES, Release, runs
from results import FAILED, PASSED, Result

REAL = Path(__file__).resolve().parents[1] / "real"
GATES = Result("gates", "2026.1.11", "aaaaaaaa", "11111111", PASSED, 1, 60)


def chains(story, *releases):
    releases = [Release.parse(it) for it in releases]
    return [it.chain for it in runs(releases, releases, has_scylla_operator=False) if it.story.name == story]


class Catalogue(unittest.TestCase):
    def test_it_has_each_story_and_no_other(self):
        sys.path.append(str(REAL))
        names = {it for it in runpy.run_path(str(REAL / "run"))["NAMES"] if not it.endswith("-new")}
        listed = {it.name for it in STORIES if not it.is_in_kind} | set(OTHERS)

        def without_seeds(names):
            return {re.sub(r"-\d+$", "", it) for it in names}

        self.assertEqual(listed - names, set())
        self.assertEqual(without_seeds(listed), without_seeds(names))

    def test_it_has_each_story_in_kind_and_no_other(self):
        usage = subprocess.check_output([play.ROOT / "tests/kubernetes/e2e/scylla/run", "--help"], text=True)
        names = re.search(r"\{(.*?)\}", usage)[1].split(",")
        listed = {name for it in STORIES if it.is_in_kind for name in it.name.removeprefix(KIND).split("+")}

        self.assertEqual(listed, set(names))

    def test_a_story_runs_on_the_latest_patch_level_of_each_series(self):
        self.assertEqual(chains("gates", "5.4.9", "2026.1.9", "2026.1.11", "6.0.4"), ["6.0.4", "2026.1.11"])

    def test_a_story_waits_for_its_further_servers(self):
        self.assertEqual(chains("jump", "2025.1.14", "2026.2.5"), [])
        self.assertEqual(chains("jump", "2025.1.14", "2026.1.11"), ["2025.1.14 2026.1.11"])
        self.assertEqual(chains("patch-back", "2026.1.11"), [])
        self.assertEqual(chains("patch-back", "2026.1.11", "2026.1.9"), ["2026.1.9 2026.1.11"])

        self.assertEqual(chains("kind:histories", "2026.1.11", "2026.2.5"), [])
        self.assertEqual(chains("kind:histories", "2026.1.9", "2026.1.11", "2026.2.5"), ["2026.1.9 2026.1.11 2026.2.5"])
        self.assertEqual(chains("kind:racks", "2026.1.11"), [])

        route = ["5.4.9", "6.0.4", "6.1.5", "6.2.3", "2025.1.14", "2026.1.11", "2026.2.5"]
        self.assertEqual(chains("journey", *route), [" ".join(route)])
        self.assertEqual(chains("journey", *route[:2], *route[3:]), [])


class Images(unittest.TestCase):
    def test_a_folder_with_images_alone_permits_only_the_stories_in_kind(self):
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            for place, image in ("old", "scylla:2025.1.14\r\n"), ("new", "\ufeffregistry:5000/scylla:2026.1.11"):
                (folder / place).mkdir()
                (folder / place / "image").write_text(image)
            (folder / "new/image.tar").touch()

            found = servers.read(folder)
            permitted = {it.story.name: it for it in runs(list(found.programs), list(found.images), has_scylla_operator=False)}
            line = play.command(permitted["kind:foreign+foreign-jump+foreign-lost"], found, folder)

            self.assertTrue(all(it.startswith(KIND) for it in permitted))
            self.assertEqual(found.archives(), [folder.resolve() / "new/image.tar"])
            self.assertEqual(line[-5:], ["--scylla=scylla:2025.1.14", "--next=registry:5000/scylla:2026.1.11", "foreign", "foreign-jump", "foreign-lost"])


class Results(unittest.TestCase):
    def test_a_result_replaces_only_that_of_the_same_run(self):
        other, again = replace(GATES, releases="6.0.4"), replace(GATES, outcome=FAILED, tries=2)

        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder) / "results.tsv"
            for result in GATES, other, again:
                results.store(file, result)
            self.assertEqual(results.load(file), [other, again])

    def test_a_result_of_other_code_does_not_count(self):
        newer = replace(GATES, story="ssh-move", commit="bbbbbbbb", code="22222222", outcome=FAILED)
        text = table.table([replace(GATES, releases="6.0.4"), GATES, newer])

        self.assertIn("`bbbbbbbb`", text)
        self.assertNotIn("1 passed", text)
        self.assertRegex(text, r"6.0.4 \| 1 earlier\b")
        self.assertRegex(text, r"2026.1.11 \| 1 earlier, \d+ not run \| \*\*1 failed\*\*, \d+ not run \|")

    def test_the_manual_shows_the_file(self):
        self.assertEqual(table.PAGE.read_text(), table.page_with(results.load(results.FILE)))


if __name__ == "__main__":
    unittest.main()
