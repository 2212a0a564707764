"""Tests on real ScyllaDB servers. Each test gets a cluster of its own, in namespaces that no packet leaves.

Each cluster has authentication, the shipped audit settings, and a client that keeps logging in on every node.
"""
import shutil
import tempfile
from pathlib import Path

import pytest

from scylla.real.harness.cluster import Cluster
from scylla.real.harness.former import Former
from scylla.real.harness.kubernetes import Kubernetes
from scylla.real.harness.settings import shipped
from scylla.real.harness.user import Programs, User
from support.hosts.hosts import isolate, lacking

# The number of a cluster is one byte of its addresses.
CLUSTERS_MAX = 255


def absolute(text):
    return Path(text).resolve()


def server(text):
    return str(absolute(text))


def pytest_addoption(parser):
    group = parser.getgroup("real", "real ScyllaDB servers")
    group.addoption("--old", type=server, metavar="PROGRAM", help="the program scylla with which each cluster begins; most tests need 2026.1")
    group.addoption("--new", type=server, metavar="PROGRAM", help="that of a later release; most tests need one from 2026.2 to 2026.4")
    group.addoption("--via", type=server, action="append", default=[], metavar="PROGRAM", help="for test_whole_path: a release between the two; may be repeated")
    group.addoption("--seed", type=int, action="append", metavar="NUMBER", help="in place of the usual seeds of a test; may be repeated")
    group.addoption("--checkpoints", type=absolute, metavar="FOLDER", help="for test_whole_path: save the cluster at each release, and continue from that of --old")
    group.addoption("--founded", type=absolute, metavar="FOLDER", help="keep the disks of each new cluster, and reuse them in tests that need the same")
    group.addoption("--former", type=absolute, metavar="FOLDER", help="has the group0-operator of a former release")
    group.addoption("--record", type=absolute, metavar="FOLDER", help="write recordings, such as to tests/scylla/scenes")
    group.addoption("--keep", action="store_true", help="keep the nodes' disks, and the logs of tests that pass")


def pytest_configure(config):
    options = config.option
    if not options.old:
        return

    if reason := lacking():
        raise pytest.UsageError(reason)
    try:
        for program in filter(None, [options.old, options.new]):
            shipped(program)
    except FileNotFoundError as error:
        raise pytest.UsageError(str(error)) from None

    isolate()


def pytest_generate_tests(metafunc):
    if usual := metafunc.definition.get_closest_marker("seeds"):
        metafunc.parametrize("seed", metafunc.config.option.seed or list(usual.args[0]))


@pytest.fixture(scope="session")
def program(pytestconfig):
    """The server with which each cluster begins."""
    if not pytestconfig.option.old:
        pytest.skip("needs --old=PROGRAM, a real ScyllaDB server")
    return pytestconfig.option.old


@pytest.fixture(scope="session")
def programs(pytestconfig, program, operator_program):
    options = pytestconfig.option
    return Programs(program, options.new, operator_program.parent, options.record, tuple(options.via), options.checkpoints, options.founded)


@pytest.fixture
def cluster(request, programs):
    """A network without nodes yet. A failed test leaves its folder, with the logs."""
    # All workers of xdist share one network namespace, and collect the same list.
    number = [test for test in request.session.items if "programs" in test.fixturenames].index(request.node) + 1
    assert number <= CLUSTERS_MAX, "one run has no addresses for so many tests: choose fewer"

    # The user scylla cannot enter pytest's folders, and their paths are too long for a node's socket.
    folder = Path(tempfile.mkdtemp(prefix="group0-real-"))
    print(f"The logs are in {folder}")
    earlier_failures = request.session.testsfailed

    with Cluster(folder, number) as cluster:
        yield cluster

    if request.config.option.keep:
        return
    if request.session.testsfailed == earlier_failures:
        shutil.rmtree(folder, ignore_errors=True)
        return

    # Each node has half a gigabyte of commit log, so a few failed tests would fill the disk.
    for node in cluster.nodes:
        shutil.rmtree(node.folder / "data", ignore_errors=True)


@pytest.fixture
def user(request, cluster, programs):
    """The administrator of that cluster. Its name is also the namespace of the pods."""
    return User(request.function.__name__.replace("_", "-"), cluster, programs)


@pytest.fixture
def former(pytestconfig, user):
    """The administrator, with the release in --former."""
    return Former(user, pytestconfig.option.former)


@pytest.fixture
def kubernetes(cluster):
    """A real API server with its controllers. The cluster gets TLS, and offers its REST APIs in place of a port-forward."""
    cluster.offers_rest = True
    cluster.secure()

    with Kubernetes(cluster.folder / "kubernetes") as control_plane:
        yield control_plane
