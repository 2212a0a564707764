"""Upgrades and recovers real ScyllaDB pods in the cluster of `make kind-scylla`, which must have the images, or be able to pull them.

The tests of a class share one database, which the first creates. It stays, so a later test can also continue in a run of its own.
"""
import json
from pathlib import Path

import pytest

from kubernetes.e2e.kind import OPERATOR_NAMESPACE, WORKERS, install_operator, kubectl, run, worker
from kubernetes.e2e.scylla import histories, outages
from kubernetes.e2e.scylla.database import Database
from scylla.real.harness.cluster import until

# No test loses this Kubernetes node.
SAFE = {"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}, "tolerations": [{"operator": "Exists"}]}
NAMESPACE = "e2e-scylla"
LAYOUTS = ["racks", "five", "plain", "seeded", "members", "old", "usual", "lasting", "foreign", "jump", "jump5", "life"]


def pytest_addoption(parser):
    group = parser.getgroup("kind")
    group.addoption("--image", metavar="IMAGE", help="of ScyllaDB; most tests need 2026.1 or later")
    group.addoption("--scylla-source", type=Path, metavar="FOLDER", help="take the image's entry point from this source tree of ScyllaDB")
    group.addoption("--next-image", metavar="IMAGE", help="of the next release")
    group.addoption("--patch-image", metavar="IMAGE", help="of the next patch level")
    group.addoption("--crashing-image", metavar="IMAGE", help="of the next release, with a server that crashes")
    group.addoption("--agent-image", metavar="IMAGE", help="of ScyllaDB Manager's agent")
    group.addoption("--exporter-image", metavar="IMAGE", help="of the node exporter, if kind cannot pull the one that scylla-operator names")
    group.addoption("--operator-image", metavar="IMAGE", help="of scylla-operator")
    group.addoption("--operator-source", type=Path, metavar="FOLDER", help="the checkout of that scylla-operator, for its manifests")
    group.addoption("--on-raft", action="store_true", help="for TestManaged: leave the upgrade to Raft out, as releases from 2026.2 on must")
    group.addoption("--history", action="append", choices=histories.ALL, metavar="NAME", help="for test_histories, such as seed-00; the default is all")
    group.addoption("--histories-at-once", type=int, default=3, metavar="COUNT", help="each needs 3 GB")


@pytest.fixture(scope="session", autouse=True)
def image(pytestconfig):
    if not pytestconfig.option.image:
        pytest.skip("needs --image=IMAGE, a real ScyllaDB")
    return pytestconfig.option.image


@pytest.fixture(scope="session")
def options(pytestconfig):
    return pytestconfig.option


@pytest.fixture
def database(request, kind, image, operator_program):
    """The namespace of the marker `layout`, with whatever an earlier test has left in it."""
    layout = request.node.get_closest_marker("layout")
    return Database(f"{NAMESPACE}-{layout.args[0]}" if layout else NAMESPACE, image, str(operator_program))


@pytest.fixture
def further_namespaces():
    return []


@pytest.fixture
def new_database(database, further_namespaces):
    """Brings the Kubernetes nodes back, empties the namespaces, and installs the operator for them."""
    for node in WORKERS:
        worker("back", node)
    outages.provisioner(1)
    until("the Kubernetes nodes", lambda: run("kubectl", "get", "nodes").count(" Ready ") == 4)

    namespaces = [database.namespace, *further_namespaces]
    run("kubectl", "delete", "namespace", NAMESPACE, *(f"{NAMESPACE}-{layout}" for layout in LAYOUTS), "--ignore-not-found", "--wait=false")
    # That takes half the grace period of its pods.
    run("kubectl", "delete", "namespace", *namespaces, "--ignore-not-found")
    for namespace in namespaces:
        run("kubectl", "create", "namespace", namespace)

    # Helm refuses each upgrade after one that was interrupted.
    kubectl(OPERATOR_NAMESPACE, "delete", "secret", "-l", "owner=helm,status in (pending-install,pending-upgrade,pending-rollback)")
    # A new build has the tag of the former one.
    kubectl(OPERATOR_NAMESPACE, "delete", "deployment", "--all")
    install_operator(SAFE | {"watchNamespaces": namespaces})
    return database


@pytest.fixture
def scylla_operator(new_database, options):
    """Runs scylla-operator with its default features, but without its webhook, which needs cert-manager."""
    patterns = "00_*", "10_operator.serviceaccount*", "20_*"
    files = [path for pattern in patterns for path in sorted(options.operator_source.glob(f"deploy/operator/{pattern}"))]
    run("kubectl", "apply", "--server-side", "--force-conflicts", *(f"--filename={path}" for path in files))
    run("kubectl", "wait", "--for=condition=Established", "crd", "--all")

    if options.exporter_image:
        run("kubectl", "apply", "-f", "-", given=json.dumps({
            "apiVersion": "scylla.scylladb.com/v1alpha1", "kind": "ScyllaOperatorConfig", "metadata": {"name": "cluster"},
            "spec": {"scyllaUtilsImage": "", "scyllaDBNodeExporterImage": options.exporter_image}}))

    image = options.operator_image
    labels = {"app": "scylla-operator"}
    arguments = f"operator --image={image} --crypto-key-size=2048 --crypto-key-buffer-size-min=2 --crypto-key-buffer-size-max=4"
    pod = SAFE | {"serviceAccountName": "scylla-operator", "containers": [{"name": "operator", "image": image, "args": arguments.split()}]}
    kubectl("scylla-operator", "apply", "-f", "-", given={
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "scylla-operator"},
        "spec": {"strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}})
    kubectl("scylla-operator", "rollout", "status", "deployment/scylla-operator")
