"""Helm upgrades the charts during a run, also from the previous release. cert-manager issues their certificates."""
import subprocess

import pytest

from kubernetes.e2e.kind import OPERATOR_NAMESPACE, SCRIPTS, run, say
from kubernetes.e2e.node.cluster import APPROVED_RECOVERY, PODS, SELECTOR, operator, until
from support.paths import CACHE, ROOT, TOOLS

RELEASED = ROOT / "tests/project/released"
REUSE = "--reset-then-reuse-values"


def test_helm_upgrade(cluster):
    """`helm upgrade` of both charts, during the rolling restart and after it."""
    cluster.install()
    cluster.begin()

    cluster.await_status("phase", "Rolling", 60)
    cluster.cluster_chart("--set", "storage.size=1Gi")
    cluster.operator_chart("--set", "log=debug")
    cluster.complete()

    cluster.cluster_chart("--set", "storage.size=1Gi")
    cluster.operator_chart()
    cluster.verify()


@pytest.fixture
def cert_manager(kind, cluster):
    kind.build(SCRIPTS / "tools", "cert-manager")
    crds = TOOLS / "cert-manager-crds.yaml"
    run("kubectl", "apply", "--server-side", "--filename", crds)
    try:
        run("kubectl", "wait", "--for=condition=Established", "--filename", crds)
        cluster.spawn("cert-manager", TOOLS / "cert-manager")
        yield
    finally:
        # With the CRDs, the clusters of later tests would wait for their certificates.
        run("kubectl", "delete", "--filename", crds)


@pytest.mark.usefixtures("cert_manager")
def test_cert_manager(cluster):
    """cert-manager is installed, so the chart leaves the certificates to it.
    After the upgrade it issues the certificate of the nodes again, and they load it without a restart."""
    cluster.install()
    for secret in "db-tls", "db-operator-tls":
        assert cluster.kubectl("get", "secret", secret, r"--output=jsonpath={.metadata.annotations.cert-manager\.io/issuer-name}") == "db-tls"

    cluster.begin()
    cluster.complete()

    cluster.kubectl("delete", "secret", "db-tls")
    for pod in PODS:
        until(f"{pod} to reload", lambda pod=pod: "certificates reloaded" in cluster.kubectl("logs", pod), 180)
    cluster.verify()


@pytest.fixture
def former_tag(kind, cluster):
    """Gives the cluster the charts and images of the previous release. Returns the end of those images' names."""
    kind.build("env", f"GROUP0_CACHE={CACHE}", RELEASED / "build")
    commit = (RELEASED / "previous").read_text().strip()
    version = (RELEASED / commit / "version.txt").read_text().strip()

    sources = subprocess.check_output(["git", "-C", ROOT, "archive", commit, "charts", "crds"])
    subprocess.run(["tar", "-x", "-C", cluster.folder], input=sources, check=True)
    cluster.charts = cluster.folder / "charts"

    image = cluster.folder / "image.tar"
    for program in "group0-node", "group0-operator":
        run(ROOT / "images/archive", CACHE / "released" / commit / program, f"{program}:{version}", image)
        run("kind", "load", "image-archive", image, "--name=group0", "--quiet")
    return f":{version}"


def operator_images():
    return operator("get", "deployments", "--output=jsonpath={..image}")


def test_former_release(cluster, former_tag):
    """The charts and programs of the previous release begin the run. After the first restart, `helm upgrade` installs today's operator and CRD.
    After the second, `helm rollback` brings the former ones back, and they complete the run. Then operator and nodes are upgraded as the manual says."""
    cluster.install()
    cluster.begin({"pacing": {"minSecondsBetweenNodes": 40}})

    cluster.await_status("progress", "1/3", 120)
    run_id = cluster.status("runID")
    epoch = int(cluster.status("epoch"))
    assert former_tag in operator_images()

    cluster.charts = ROOT / "charts"
    cluster.operator_chart(REUSE)
    assert former_tag not in operator_images(), "helm upgrade has left the former operator"
    until("the next epoch", lambda: int(cluster.status("epoch")) > epoch, 60)
    assert cluster.status("progress") == "1/3", "the former operator has restarted the second pod"
    cluster.await_status("progress", "2/3", 120)
    say("today's operator has continued the run")

    run("helm", "rollback", "group0-operator", "--namespace", OPERATOR_NAMESPACE, "--wait")
    assert former_tag in operator_images(), "helm rollback has left today's operator"
    assert cluster.status("progress") == "2/3", "today's operator has restarted the third pod"
    cluster.complete()
    assert cluster.status("history[*].runID") == run_id, "the operators did not carry out one run"

    cluster.operator_chart(REUSE)
    cluster.cluster_chart(REUSE)
    cluster.edit(rollout={"enabled": True})
    until("the rollout", lambda: former_tag not in cluster.kubectl("get", "pods", SELECTOR, "--output=jsonpath={..image}"), 240)
    cluster.await_ready(3, 120)
    cluster.await_status("blockedBy", "", 60)
    cluster.verify(faults=1)


def test_former_recovery(cluster, former_tag):
    """The charts and programs of the previous release begin a recovery from the loss of two disks.
    `helm upgrade` then installs today's operator, which completes it without a further approval."""
    cluster.install()
    cluster.begin(APPROVED_RECOVERY)
    cluster.complete()

    cluster.lose_disks("db-1", "db-2")
    cluster.await_status("blockedBy", "AwaitingApproval", 180)
    cluster.approve_plan()
    cluster.kubectl("wait", "--for=jsonpath={.status.phase}=Recovering", "g0u/demo", "--timeout=60s")

    # The recovery would end before Helm has replaced the operator.
    operator("scale", "deployment/group0-operator", "--replicas=0")
    operator("wait", "--for=delete", "pod", "--all", "--timeout=60s")
    assert former_tag in operator_images()
    assert cluster.status("phase") == "Recovering", "the former operator has completed the recovery"
    say(f"the former operator has stopped at: {cluster.status('step')}")

    cluster.charts = ROOT / "charts"
    cluster.operator_chart(REUSE)
    assert former_tag not in operator_images(), "helm upgrade has left the former operator"
    cluster.await_recovery()
    cluster.verify(faults=3)
