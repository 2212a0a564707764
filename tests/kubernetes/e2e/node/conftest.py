"""Each test upgrades a new cluster of `group0-node` pods in its own namespace, while a client changes the schema."""
import pytest

from kubernetes.e2e.node.cluster import Cluster


@pytest.fixture(scope="session", autouse=True)
def needs_archives(pytestconfig):
    if not pytestconfig.option.archives:
        pytest.skip("needs --archives=FOLDER, the images that `make e2e` writes")


@pytest.fixture
def cluster(request, kind, tmp_path):
    """An empty namespace. At the end, all failed Kubernetes nodes come back."""
    cluster = Cluster("e2e-" + request.node.name.removeprefix("test_").replace("_", "-"), tmp_path)
    earlier_failures = request.session.testsfailed
    cluster.create_namespace()
    yield cluster

    cluster.stop_processes()
    if request.session.testsfailed > earlier_failures:
        cluster.show_state()
    cluster.remove()
