"""`make knowledge` reads a small repository whose files have the shape of ScyllaDB's, with invented names."""
import json
import os
import random
import subprocess
import sys

import pytest

from scylla.knowledge import extract, review
from scylla.knowledge.__main__ import FOLDER
from scylla.knowledge.catalog import Catalog
from scylla.knowledge.releases import Release, covers, spans
from support.paths import TESTS

RULES = """
[behavior.SlowWrites]
releases = "2026.1-"
files = ["writer.cc"]
watch = 'timeout'
checked = "{checked}"

[behavior.Untouched]
releases = "2026.1-"
files = ["dist"]
watch = 'option'
checked = "{checked}"
"""


def sources(features=(), liveness="", writer="timeout = 1h"):
    return {
        "gms/feature_service.hh": "".join(f'gms::feature f{number} {{ *this, "{name}"sv }};\n' for number, name in enumerate(["APPLES", *features])),
        "gms/feature_service.cc": '    "PEARS"sv,\n    // "PLUMS"sv,\n    disabled.insert("APPLES"s);\n',
        "db/config.hh": "named_value<uint32_t> crates;\nnamed_value<string_list> sheds, barns;\n",
        "db/config.cc": f': crates(this, "crates", "boxes", {liveness}value_status::Used, 1, "A private description.")\n'
                        ', barns(this, "barns", value_status::Unused, {}, "See a://b.")\n{"cider", feature::CIDER}, {"juice", feature::RETIRED}\n',
        "dist/docker/commandlineparser.py": "parser.add_argument('--ripe-only')\n",
        "writer.cc": writer + "\n",
    }


class Repository:
    def __init__(self, folder):
        self.folder, self.clone, self.day = folder, folder / "clone", 0
        self.clone.mkdir()
        self.git("init", "--quiet")

    def git(self, *arguments):
        identity = {f"GIT_{role}_{key}": value for role in ("AUTHOR", "COMMITTER")
                    for key, value in (("NAME", "test"), ("EMAIL", "test@localhost"), ("DATE", f"2026-01-{self.day:02}T12:00:00Z"))}
        subprocess.run(["git", "-C", self.clone, *arguments], check=True, capture_output=True, env=os.environ | identity | {"GIT_CONFIG_GLOBAL": os.devnull})

    def release(self, number, subject, files, after=None):
        self.day += 1
        if after:
            self.git("checkout", "--quiet", f"scylla-{after}")
        for path, text in files.items():
            (self.clone / path).parent.mkdir(parents=True, exist_ok=True)
            (self.clone / path).write_text(text)

        self.git("add", ".")
        self.git("commit", "--allow-empty", "--message", subject)
        self.git("tag", f"scylla-{number}", *["--message=release"] * (self.day % 2))

    def run(self, *options, checked="2026.2.0"):
        (self.folder / "rules.toml").write_text(RULES.format(checked=checked))
        line = [sys.executable, "-B", "-m", "scylla.knowledge", self.clone, "--catalog", self.folder / "catalog.json", "--rules", self.folder / "rules.toml"]
        return subprocess.run([*line, *options], cwd=TESTS, capture_output=True, text=True)

    def catalog(self):
        return json.loads((self.folder / "catalog.json").read_text())


@pytest.fixture
def repository(tmp_path):
    """A patch release adds a feature to both series, and fixes the writer only in the earlier one."""
    repository = Repository(tmp_path)
    repository.release("2026.1.0", "begin", sources())
    repository.release("2026.2.0", "let crates change", sources(liveness="liveness::LiveUpdate, "))
    repository.release("2026.1.1", "bound the writes", sources(["FIGS"], writer="timeout = 5s"), after="2026.1.0")
    repository.release("2026.2.1", "add figs", sources(["FIGS"], liveness="liveness::LiveUpdate, "), after="2026.2.0")
    repository.release("2026.3.0-rc1", "try dates", sources(["DATES"]))
    return repository


def test_the_catalog_has_names_and_releases_but_no_text(repository):
    assert repository.run().returncode == 0

    assert repository.catalog() == {
        "date": "2026-01-04",
        "newestPatches": ["2026.1.1", "2026.2.1"],
        "features": [
            {"name": "APPLES", "optional": True, "releases": "2026.1.0-"},
            {"name": "FIGS", "releases": "2026.1.1-2026.1 2026.2.1-"},
            {"name": "PEARS", "releases": "2026.1.0-"},
        ],
        "experimentalFeatures": [{"name": "cider", "status": "used", "releases": "2026.1.0-"}, {"name": "juice", "status": "retired", "releases": "2026.1.0-"}],
        "imageOptions": [{"name": "ripe_only", "releases": "2026.1.0-"}],
        "keys": [
            {"name": "barns", "type": "list", "status": "unused", "live": False, "releases": "2026.1.0-"},
            {"name": "crates", "type": "integer", "status": "used", "live": False, "alias": "boxes", "releases": "2026.1.0-2026.1"},
            {"name": "crates", "type": "integer", "status": "used", "live": True, "alias": "boxes", "releases": "2026.2.0-"},
        ],
    }


def test_new_tags_point_to_the_new_feature_and_to_the_rule_until_it_is_checked(repository):
    assert "No source file" in repository.run("--up-to", "2026.2.0").stdout

    report = repository.run().stdout
    assert "new cluster feature FIGS: 2026.1.1-2026.1 2026.2.1-" in report
    assert "SlowWrites" in report and "bound the writes (" in report and "Untouched" not in report

    assert "SlowWrites" in repository.run().stdout
    assert "No source file" in repository.run(checked="2026.2.1").stdout


def test_source_of_an_unknown_shape_leaves_the_catalog_alone(repository):
    repository.run()
    before = repository.catalog()
    repository.release("2026.3.0", "rewrite", {"db/config.cc": sources()["db/config.cc"] + ', sheds(this, "sheds", newStatus())\n'})

    result = repository.run()
    assert result.returncode == 1 and "2026.3.0" in result.stderr and "unknown way" in result.stderr
    assert repository.catalog() == before


def test_a_clone_with_fewer_tags_does_not_shrink_the_catalog(repository):
    repository.run()
    repository.git("tag", "--delete", "scylla-2026.2.1")

    result = repository.run(checked="2026.1.1")
    assert result.returncode == 1 and "lacks 2026.2.1" in result.stderr
    assert repository.catalog()["newestPatches"] == ["2026.1.1", "2026.2.1"]


def test_the_committed_files_are_as_the_command_reads_and_writes_them():
    text = (FOLDER / "catalog.json").read_text()

    assert Catalog.parse(text).text() == text
    assert review.read_rules((FOLDER / "rules.toml").read_text())


@pytest.mark.parametrize("seed", range(20))
def test_spans_cover_exactly_the_chosen_releases(seed):
    draw = random.Random(seed)
    known = [Release(major, minor, patch) for major, minor in [(6, 0), (6, 2), (2026, 1)] for patch in range(draw.randint(1, 12))]
    chosen = set(draw.sample(known, draw.randint(0, len(known))))

    assert {release for release in known if covers(spans(chosen, known), release)} == chosen


@pytest.mark.parametrize("seed", range(20))
def test_comments_and_descriptions_change_no_fact(seed):
    draw = random.Random(seed)
    noise = ['/* , x(this, "x", value_status::Used, */', '// gms::feature x { *this, "X"sv };', 'log("a // b /* c");', "char quote = '\"';", 'R"x(")x";', ""]

    def noisy(text):
        return "".join(f"{draw.choice(noise)}\n{line}\n" for line in text.splitlines())

    assert extract.facts({path: noisy(text) for path, text in sources().items()}) == extract.facts(sources())
