"""Members come and go after the upgrade, and the chart refuses each request that would harm one."""
import json
import re

import pytest

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.node.cluster import PODS, drain, operator, until
from support.paths import ROOT


def test_scaled_up(cluster):
    """The fourth pod joins through group 0."""
    cluster.install()
    cluster.begin()
    cluster.complete()

    cluster.kubectl("scale", "statefulset/db", "--replicas=4")
    cluster.await_ready(4, 120)
    cluster.await_status("progress", "4/4", 60)
    cluster.verify(faults=1)


def runbook(heading, ordinal):
    """Returns the first commands of that section for this pod, which is db-3 there."""
    section = (ROOT / "docs/tasks/add-or-remove-node.md").read_text().partition(f"\n## {heading}\n")[2].partition("\n```\n")[0]

    lines = []
    for line in re.findall(r"^(?:helm|kubectl) .*", section, re.MULTILINE):
        line = re.sub(r"eplicas(\}?)=4", rf"eplicas\1={ordinal + 1}", line, count=1)
        lines.append(line.replace("replicas=3", f"replicas={ordinal}", 1).replace("db-3", f"db-{ordinal}", 1))

    assert lines, f"the runbook has no commands under {heading}"
    return lines


def test_runbook(cluster, operator_program):
    """The cluster goes from three nodes to five and back by the commands of the runbook.
    A scale-down without a decommission is refused. At the end, a Kubernetes node is drained."""
    def follow(heading, ordinal):
        for line in runbook(heading, ordinal):
            say(line)
            line = re.sub(r"^kubectl group0 (.*)", rf"{operator_program} kubectl \1 --yes", line)
            until(line, lambda line=line: run("env", f"KUBECONFIG={kubeconfig}", "bash", "-ec", line, given="") is not None, 60)

    def await_members(count):
        paths = "members[?(@.answers==true)].podName", "members[*].hostID"
        until(f"{count} members", lambda: all(len(cluster.status(path).split()) == count for path in paths), 60)

    cluster.install()
    kubeconfig = cluster.folder / "kubeconfig"
    kubeconfig.write_text(run("kubectl", "config", "view", "--raw"))
    run("kubectl", "config", "set-context", "--kubeconfig", kubeconfig, "--current", "--namespace", cluster.namespace)
    cluster.begin()
    cluster.complete()

    follow("Add a node to group0-node", 3)
    follow("Add a node to group0-node", 4)
    await_members(5)

    # The chart's own values have three replicas.
    with pytest.raises(OSError, match="Begin with `kubectl group0 decommission .* db-4`"):
        cluster.cluster_chart()

    for ordinal in 4, 3:
        follow("Remove a node from group0-node", ordinal)
        await_members(ordinal)

    node = cluster.other_nodes()[0]
    drain(node)
    cluster.kubectl("wait", "--for=condition=QuorumHealthy", "g0u/demo", "--timeout=10s")
    run("kubectl", "uncordon", node)
    cluster.await_ready(3, 120)
    cluster.kubectl("wait", "--for=condition=Ready", "g0u/demo", "--timeout=60s")
    cluster.verify(faults=1)


def other_workload(cluster):
    """Returns a StatefulSet whose pod is a client without a node."""
    client = json.loads(cluster.kubectl("get", "pod", "client", "--output=json"))["spec"]
    container = client["containers"][0] | {"args": ["outage", "127.0.0.1:1", "3600"], "volumeMounts": []}
    pod = {"containers": [container], "securityContext": client["securityContext"], "terminationGracePeriodSeconds": 1}

    labels = {"app": "other"}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "other"},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}}


def try_harmful_requests(cluster, survivor):
    def refusal():
        return pytest.raises(OSError, match="denied |failed calling webhook")

    for pod in *PODS, "db-3":
        with refusal():
            cluster.kubectl("delete", "--wait=false", f"pvc/data-{pod}")
    for count in 3, 2, 0:
        with refusal():
            cluster.kubectl("scale", "statefulset/db", f"--replicas={count}")
    with refusal():
        cluster.cluster_chart("--set", "replicas=3")

    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": survivor}}
    with refusal():
        cluster.kubectl("create", "--raw", f"/api/v1/namespaces/{cluster.namespace}/pods/{survivor}/eviction", "--filename=-", given=eviction)

    cluster.await_pod_phase("other-0", "Running", 60)
    run("kubectl", "drain", cluster.node_of("other-0"), "--pod-selector=app=other", "--timeout=60s")
    run("kubectl", "uncordon", cluster.node_of(survivor))


def test_protection(cluster, request):
    """With default values, each harmful request is refused for a member that is up, down or still joining, with and without a running operator.
    The pods of another StatefulSet drain meanwhile."""
    request.addfinalizer(lambda: run("kubectl", "uncordon", "--selector=!node-role.kubernetes.io/control-plane"))
    cluster.install()
    cluster.begin()
    cluster.complete()

    # Without their majority, the members cannot let the new node join.
    down = cluster.other_pods()
    survivor = next(pod for pod in PODS if pod not in down)
    cordoned = cluster.other_nodes()
    run("kubectl", "cordon", *cordoned)
    cluster.kubectl("create", "--filename=-", given=other_workload(cluster))
    cluster.kubectl("delete", "pod", *down)

    cluster.cluster_chart("--set", "replicas=4")
    cluster.await_pod_phase("db-3", "Running", 120)
    cluster.await_status('conditions[?(@.type=="QuorumHealthy")].status', "False", 60)
    try_harmful_requests(cluster, survivor)

    operator("scale", "deployment/group0-operator", "--replicas=0")
    until("the end of the operator", lambda: not operator("get", "pods", "--output=name"), 60)
    say("the operator is down")
    try_harmful_requests(cluster, survivor)

    operator("scale", "deployment/group0-operator", "--replicas=2")
    run("kubectl", "uncordon", *cordoned)
    cluster.await_ready(4, 180)
    cluster.await_status("progress", "4/4", 120)
    cluster.verify(faults=1)
