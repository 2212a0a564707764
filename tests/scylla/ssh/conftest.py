"""These tests run --ssh with a real sshd, sudo and systemd before fake nodes. They need root."""
import itertools
import os
from contextlib import closing

import pytest

from scylla.ssh.cluster import SshCluster
from support.hosts.hosts import isolate, lacking


def pytest_cmdline_main():
    """Runs only if the command line names this folder, or a path in it. The processes of pytest-xdist inherit the namespaces."""
    if not lacking():
        isolate()


@pytest.fixture(scope="session")
def network_numbers(worker_id):
    """No two tests share a subnet, because the routes of a test outlast it."""
    assert not lacking(), lacking()
    assert "GROUP0_ISOLATED" in os.environ, "name the folder tests/scylla/ssh on the command line"

    worker = 0 if worker_id == "master" else int(worker_id.removeprefix("gw"))
    return itertools.count(1 + worker, int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", 1)))


@pytest.fixture
def empty_cluster(operator_program, network_numbers, logs):
    with closing(SshCluster(operator_program, next(network_numbers))) as cluster:
        yield cluster
        for server in cluster.servers:
            (logs / f"{server.address}.log").write_text(server.log())


@pytest.fixture
def cluster(empty_cluster):
    """Three healthy nodes."""
    empty_cluster.serve("healthy-3-a", 1, 2, 3)
    return empty_cluster
