"""Tests the choice of runs, the file of results, and that the manual shows that file."""
import os
from dataclasses import replace

import pytest

from scylla.qualify import launch, product, release_check, results, servers, table
from scylla.qualify.catalogue import Release, collect, runs
from scylla.qualify.results import FAILED, PASSED, Result

THREE_NODES = Result("tests/scylla/real/health/test_ok_to_stop.py::test_three_nodes", "2026.1.11", "aaaaaaaa", "11111111", PASSED, 1, 60)
RELEASES = [Release.parse(it) for it in ("5.4.9", "6.0.4", "2025.1.17", "2026.1.18", "2026.4.2")]


@pytest.fixture(scope="module")
def entries():
    return collect()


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
    assert chains("test_rejoin", "2025.1.14", "2026.4.2") == []
    assert chains("test_rejoin", "2025.1.14", "2026.1.11") == ["2025.1.14 2026.1.11"]
    assert chains("test_rollback_with_same_features", "2026.1.11") == []
    assert chains("test_rollback_with_same_features", "2026.1.11", "2026.1.9") == ["2026.1.9 2026.1.11"]

    assert chains("test_histories", "2026.1.11", "2026.4.2") == []
    assert chains("test_histories", "2026.1.9", "2026.1.11", "2026.4.2") == ["2026.1.9 2026.1.11 2026.4.2"]
    assert chains("test_three_racks", "2026.1.11") == []

    route = ["5.4.9", "6.0.4", "6.1.5", "6.2.3", "2025.1.14", "2026.1.11", "2026.4.2"]
    assert chains("test_whole_path[prompt]", *route) == [" ".join(route)]
    assert chains("test_whole_path[prompt]", *route[:2], *route[3:]) == []


def test_a_marker_narrows_the_seeds(chains):
    assert chains("test_drawn_fault[2]", "2025.1.14", "2026.1.11") == ["2026.1.11", "2025.1.14 2026.1.11"]
    assert chains("test_drawn_fault[3]", "2025.1.14", "2026.1.11") == ["2026.1.11"]


def test_one_chosen_test_of_a_class_brings_the_whole_class():
    assert [entry.test for entry in collect("test_stable_addresses")] == ["tests/kubernetes/e2e/scylla/test_statefulset.py::TestEntryPoint"]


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


def test_five_releases_permit_the_whole_release_check(entries):
    chosen, lacking = release_check.choose(runs(entries, RELEASES, RELEASES, has_scylla_operator=False))

    assert lacking == []
    assert len(set(chosen)) == len(release_check.SCENARIOS)
    assert [run.entry.is_in_kind for run in chosen] == [it.place == "kind" for it in release_check.SCENARIOS]


def test_the_release_check_names_the_scenarios_without_servers(entries):
    _, lacking = release_check.choose(runs(entries, RELEASES[1:], RELEASES, has_scylla_operator=False))

    assert [(it.place, it.releases) for it in lacking] == [("servers", "5.4 6.0")]


@pytest.mark.parametrize("place", ["servers", "kind"])
def test_the_release_check_has_each_job_and_each_release(place):
    scenarios = [it for it in release_check.SCENARIOS if it.place == place]

    assert {job for it in scenarios for job in it.job.split(", ")} == {"upgrade", "health", "recovery"}
    assert {Release.parse(release).series for it in scenarios for release in it.releases.split()} == {it.series for it in RELEASES}


def test_the_estimates_of_the_release_check_fit_its_time():
    assert release_check.estimated_seconds(results.load(results.FILE)) <= release_check.SECONDS_MAX


def test_the_table_counts_only_the_release_check_on_this_code():
    passed = replace(THREE_NODES, releases="6.0.4")
    failed = replace(THREE_NODES, releases="2025.1.14", outcome=FAILED)
    earlier = replace(THREE_NODES, releases="2026.4.2", code="22222222")

    def outcomes(code):
        rows = [line.strip("| ").split(" | ") for line in table.table([passed, failed, earlier, THREE_NODES], code).splitlines()[2:]]
        return {row[2]: row[4] for row in rows if row[4] != "not run"}

    assert outcomes(THREE_NODES.code) == {"6.0": "passed", "2025.1": "**failed**"}
    assert outcomes(None) == {}


def test_the_manual_shows_the_results_for_this_code():
    page = table.page_with(results.load(results.FILE), product.code())
    if os.environ.get("UPDATE"):
        table.PAGE.write_text(page)

    assert table.PAGE.read_text() == page, "the table is out of date: run `UPDATE=1 tests/pytest tests/scylla/qualify`"
