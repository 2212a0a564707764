"""The kind cluster of the tests with `group0-node`, and of those with real ScyllaDB pods."""
import os
from pathlib import Path

import pytest

from kubernetes.e2e.kind import Kind
from support.paths import ROOT

IMAGES = ["group0-node", "group0-operator", "group0-e2e-client"]


def pytest_addoption(parser):
    group = parser.getgroup("kind", "tests in kind")
    group.addoption("--archives", type=Path, metavar="FOLDER", help="has the images that `make e2e` writes; starts kind if it does not run")


@pytest.fixture(scope="session")
def kind(pytestconfig):
    """kubectl, helm and docker reach the cluster from here on. With CLUSTER=current, that is the cluster of KUBECONFIG."""
    archives = pytestconfig.option.archives
    with pytest.MonkeyPatch.context() as monkeypatch, Kind() as cluster:
        if archives and os.environ.get("CLUSTER") != "current":
            cluster.start([archives / f"{image}.tar" for image in IMAGES])
        cluster.enter(monkeypatch)
        yield cluster


@pytest.fixture(autouse=True)
def in_repository(monkeypatch):
    """The commands of the manual name files from the root of the repository."""
    monkeypatch.chdir(ROOT)
