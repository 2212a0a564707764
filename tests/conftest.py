"""The options and fixtures of all Python suites."""
import re
import zlib
from pathlib import Path

import pytest

from support.kube.plane import control_plane
from support.kube.sandbox import Sandbox
from support.paths import TARGET, built

LOGS = pytest.StashKey[Path]()
SHOWN_LINES = 40
# Tests derive the names of Helm releases and further namespaces from it.
NAMESPACE_LENGTH_MAX = 47

# A failed assertion in these modules then shows its values, as one in a test does.
pytest.register_assert_rewrite("scylla.real.harness", "kubernetes.e2e")


def pytest_addoption(parser):
    group = parser.getgroup("group0")
    group.addoption("--bin", type=Path, default=TARGET / "debug", metavar="FOLDER", help="the built programs (default: those of `make build`)")
    group.addoption("--logs", type=Path, metavar="FOLDER", help="keep the logs of each test in a subfolder")


@pytest.fixture(scope="session")
def operator_program(pytestconfig):
    return built(pytestconfig.getoption("--bin"), "group0-operator")


@pytest.fixture(scope="session")
def node_program(pytestconfig):
    return built(pytestconfig.getoption("--bin"), "group0-node")


@pytest.fixture
def logs(request, tmp_path):
    """A folder for the logs of this test. A failure shows the end of each *.log in it."""
    kept = request.config.getoption("--logs")
    folder = kept.absolute() / re.sub(r"[^\w.-]+", "-", request.node.name).strip("-") if kept else tmp_path / "logs"
    folder.mkdir(parents=True, exist_ok=True)
    request.node.stash[LOGS] = folder
    return folder


@pytest.fixture(scope="session")
def own_plane(operator_program):
    with control_plane(operator_program) as started:
        yield started


@pytest.fixture(scope="session")
def plane(own_plane):
    """A Kubernetes control plane with the CRD. A suite that shares one among its processes overrides this."""
    return own_plane


@pytest.fixture
def box(request, plane, logs):
    """A namespace and a subnet for this test. A failure of one of its threads fails the test."""
    name = re.sub(r"[^a-z0-9]+", "-", request.node.name.removeprefix("test_")).strip("-")
    if len(name) > NAMESPACE_LENGTH_MAX:
        name = f"{name[:NAMESPACE_LENGTH_MAX - 9]}-{zlib.crc32(name.encode()):08x}"

    with Sandbox(plane, name, logs / "test.log") as sandbox:
        yield sandbox
        sandbox.check()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed and LOGS in item.stash:
        for log in sorted(item.stash[LOGS].glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            report.sections.append((f"End of {log}", "\n".join(lines[-SHOWN_LINES:])))
    return report
