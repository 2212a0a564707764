"""The options and fixtures of all Python suites."""
import re
from pathlib import Path

import pytest

from support.paths import TARGET


def pytest_addoption(parser):
    group = parser.getgroup("group0")
    group.addoption("--bin", type=Path, default=TARGET / "debug", metavar="FOLDER", help="the built programs (default: those of `make build`)")
    group.addoption("--logs", type=Path, metavar="FOLDER", help="keep the logs of each test in a subfolder")


def built(config, name):
    path = config.getoption("--bin").absolute() / name
    if not path.exists():
        pytest.fail(f"{path} does not exist. Run `make build`, or name another folder with --bin=FOLDER.", pytrace=False)
    return path


@pytest.fixture(scope="session")
def operator_program(pytestconfig):
    return built(pytestconfig, "group0-operator")


@pytest.fixture(scope="session")
def node_program(pytestconfig):
    return built(pytestconfig, "group0-node")


@pytest.fixture
def logs(request, tmp_path):
    """A folder for the logs of this test. A failure shows the end of each *.log in it."""
    kept = request.config.getoption("--logs")
    folder = kept.absolute() / re.sub(r"[^\w.-]+", "-", request.node.name).strip("-") if kept else tmp_path / "logs"
    folder.mkdir(parents=True, exist_ok=True)
    request.node.stash[LOGS] = folder
    return folder


LOGS = pytest.StashKey[Path]()
SHOWN_LINES = 40


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed and LOGS in item.stash:
        for log in sorted(item.stash[LOGS].glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            report.sections.append((f"End of {log}", "\n".join(lines[-SHOWN_LINES:])))
    return report
