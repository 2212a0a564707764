"""Tests the choice of runs, the file of results, and that the manual shows that file."""
import re
from dataclasses import replace

import pytest

from scylla.qualify import launch, results, servers, table
from scylla.qualify.catalogue import Release, collect, runs
from scylla.qualify.results import FAILED, PASSED, Result

THREE_NODES = Result("tests/scylla/real/health/test_ok_to_stop.py::test_three_nodes", "2026.1.11", "aaaaaaaa", "11111111", PASSED, 1, 60)
OVER_SSH = "tests/scylla/real/upgrade/test_raft_topology.py::test_over_ssh[direct]"


@pytest.fixture(scope="module")
def entries():
    return collect().chosen


@pytest.fixture
def chains(entries):
    def chains(name, *numbers):
        named = [entry for entry in entries if entry.test.endswith(f"::{name}")]
        assert named
        releases = [Release.parse(it) for it in numbers]
        return [run.chain for run in runs(named, releases, releases, has_scylla_operator=False)]

    return chains


def test_a_series_takes_part_with_its_latest_patch_level(chains):
    assert chains("test_three_nodes", "5.4.9", "2026.1.9", "2026.1.11", "6.0.4") == ["6.0.4", "2026.1.11"]


def test_a_test_waits_for_its_further_servers(chains):
    assert chains("test_rejoin", "2025.1.14", "2026.2.5") == []
    assert chains("test_rejoin", "2025.1.14", "2026.1.11") == ["2025.1.14 2026.1.11"]
    assert chains("test_rollback_with_same_features", "2026.1.11") == []
    assert chains("test_rollback_with_same_features", "2026.1.11", "2026.1.9") == ["2026.1.9 2026.1.11"]

    assert chains("test_histories", "2026.1.11", "2026.2.5") == []
    assert chains("test_histories", "2026.1.9", "2026.1.11", "2026.2.5") == ["2026.1.9 2026.1.11 2026.2.5"]
    assert chains("test_three_racks", "2026.1.11") == []

    route = ["5.4.9", "6.0.4", "6.1.5", "6.2.3", "2025.1.14", "2026.1.11", "2026.2.5"]
    assert chains("test_whole_path[prompt]", *route) == [" ".join(route)]
    assert chains("test_whole_path[prompt]", *route[:2], *route[3:]) == []


def test_a_marker_narrows_the_seeds(chains):
    assert chains("test_drawn_fault[2]", "2025.1.14", "2026.1.11") == ["2026.1.11", "2025.1.14 2026.1.11"]
    assert chains("test_drawn_fault[3]", "2025.1.14", "2026.1.11") == ["2026.1.11"]


def test_one_chosen_test_of_a_class_brings_the_whole_class():
    assert [entry.test for entry in collect("test_stable_addresses").chosen] == ["tests/kubernetes/e2e/scylla/test_statefulset.py::TestEntryPoint"]


def test_a_folder_with_images_alone_permits_only_the_tests_in_kind(entries, tmp_path):
    for place, image in ("old", "scylla:2025.1.14\r\n"), ("new", "\ufeffregistry:5000/scylla:2026.1.11"):
        (tmp_path / place).mkdir()
        (tmp_path / place / "image").write_text(image)
    (tmp_path / "new/image.tar").touch()

    found = servers.read(tmp_path)
    permitted = {run.entry.test: run for run in runs(entries, list(found.programs), list(found.images), has_scylla_operator=False)}
    test = "tests/kubernetes/e2e/scylla/test_statefulset.py::TestForeignChart"
    line = launch.command(permitted[test], found, tmp_path)

    assert all(it.startswith("tests/kubernetes/e2e/scylla/") for it in permitted)
    assert found.archives() == [tmp_path.resolve() / "new/image.tar"]
    assert line[-3:] == [test, "--image=scylla:2025.1.14", "--next-image=registry:5000/scylla:2026.1.11"]


def test_a_result_replaces_only_that_of_the_same_run(tmp_path):
    other = replace(THREE_NODES, releases="6.0.4")
    again = replace(THREE_NODES, outcome=FAILED, tries=2)

    for result in THREE_NODES, other, again:
        results.store(tmp_path / "results.tsv", result)

    assert results.load(tmp_path / "results.tsv") == [other, again]


def test_a_result_of_other_code_does_not_count(entries):
    newer = replace(THREE_NODES, test=OVER_SSH, commit="bbbbbbbb", code="22222222", outcome=FAILED)
    text = table.table(entries, [replace(THREE_NODES, releases="6.0.4"), THREE_NODES, newer])

    assert "`bbbbbbbb`" in text
    assert "1 passed" not in text
    assert re.search(r"6.0.4 \| 1 earlier\b", text)
    assert re.search(r"2026.1.11 \| 1 earlier, \d+ not run \| \*\*1 failed\*\*, \d+ not run \|", text)


def test_the_manual_shows_the_file(entries):
    assert table.PAGE.read_text() == table.page_with(entries, results.load(results.FILE))
