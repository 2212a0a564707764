"""Volumes and Kubernetes nodes are permanently lost, and the operator recovers the cluster."""
import contextlib
import json
import re
import time

from kubernetes.e2e.kind import run, say, worker
from kubernetes.e2e.node.cluster import APPROVED_RECOVERY, AUTOMATIC_RECOVERY, CLIENT, GROUP, PODS, SUPERVISED, until


def test_node_lost(cluster):
    """A Kubernetes node is permanently lost with its volume during the rolling restart.
    There is no group yet, so the other nodes continue without it, and a new member replaces it."""
    cluster.install()
    cluster.begin(AUTOMATIC_RECOVERY)

    cluster.await_status("progress", "1/3", 120)
    lost = next(pod for pod in cluster.other_pods() if pod != "db-2")
    cluster.fail_permanently("lose", cluster.node_of(lost))

    cluster.complete()
    cluster.verify(faults=2)


def test_pod_force_deleted(cluster):
    """A Kubernetes node is permanently lost during the rolling restart. Somebody force-deletes its pod before the node is marked as out of service.
    The new pod never ran: it stays Pending, because its volume can only be used on the lost node. In this case the volume proves the loss."""
    cluster.install()
    cluster.begin(AUTOMATIC_RECOVERY)

    cluster.await_status("progress", "1/3", 120)
    lost = next(pod for pod in cluster.other_pods() if pod != "db-2")
    node = cluster.node_of(lost)
    cluster.fail("lose", node)

    cluster.kubectl("delete", "pod", lost, "--force", "--grace-period=0")
    cluster.await_pod_phase(lost, "Pending", 60)
    cluster.declare_lost(node)

    cluster.complete()
    cluster.verify(faults=3)


def test_pvc_deleted(cluster):
    """A partition holds the upgrade before the group forms. Then one pod loses its PVC, and the StatefulSet gives it a new one.
    The operator recovers without any person."""
    degraded = 'conditions[?(@.type=="Degraded")]'
    cluster.install()
    cluster.begin(SUPERVISED | AUTOMATIC_RECOVERY)

    cluster.await_status("blockedBy", "AwaitingApproval", 120)
    cluster.partition("db-2", "db-0")
    cluster.approve_run()
    cluster.await_status("phase", "Stalled", 120)

    lost_at = time.monotonic()
    cluster.lose_disks("db-2")
    cluster.await_status(f"{degraded}.reason", "EmptyVolume", 60)
    say(f"named after {time.monotonic() - lost_at:.0f} s: {cluster.status(f'{degraded}.message')}")
    cluster.await_recovery()
    say(f"whole after {time.monotonic() - lost_at:.0f} s")

    cluster.complete()
    cluster.verify(faults=3)


def test_lost_before_group_forms(cluster):
    """All pods are restarted and the upgrade is approved, but the group cannot form, because two pods cannot reach each other.
    Then the Kubernetes node of one of them is permanently lost with its volume.
    The others continue without it, after a recovery if one is needed, and a new member replaces it."""
    cluster.install()
    cluster.begin(SUPERVISED | AUTOMATIC_RECOVERY)

    cluster.await_status("blockedBy", "AwaitingApproval", 120)
    lost = cluster.other_pods()[0]
    node = cluster.partition(lost, next(pod for pod in PODS if pod != lost))
    cluster.approve_run()

    cluster.await_status("phase", "Stalled", 120)
    say(f"{cluster.status('stall.class')}: {cluster.status('stall.evidence')}")
    assert set(cluster.status("nodes[*].upgradeState").split(" ")) == {"use_pre_raft_procedures"}, "a node has already begun the upgrade"

    cluster.fail_permanently("lose", node)
    cluster.await_status("phase", "Complete", 300)
    cluster.await_status("progress", "3/3", 120)
    cluster.await_ready(3, 180)
    say(cluster.status("history[*].result"))

    cluster.complete()
    cluster.verify(faults=3)


def test_majority_lost(cluster):
    """After the upgrade, two of three Kubernetes nodes are permanently lost with their volumes.
    A person approves the recovery plan, the remaining database node founds a new group, and new members replace the lost ones."""
    cluster.install()
    cluster.begin(APPROVED_RECOVERY)
    cluster.complete()

    group = cluster.status(GROUP)
    for node in cluster.other_nodes():
        cluster.fail_permanently("lose", node)
    cluster.await_status("blockedBy", "AwaitingApproval", 180)

    cluster.edit(recovery={"approvedPlanHash": "of another plan"})
    time.sleep(5)
    assert cluster.status("blockedBy") == "AwaitingApproval", "a wrong hash has approved the plan"

    cluster.approve_plan()
    cluster.await_recovery()
    assert cluster.status(GROUP) != group
    cluster.verify(faults=3)


def refusals_of_removed_hosts(cluster):
    """Returns the counters of the nodes that have refused such a request."""
    counters = []
    for pod in cluster.pods():
        with contextlib.suppress(OSError):
            metrics = cluster.kubectl("get", "--raw", f"/api/v1/namespaces/{cluster.namespace}/pods/{pod}:9180/proxy/metrics")
            counters += [f"{pod}: {line}" for line in metrics.splitlines() if 'rpc_refusals_total{reason="removed_host"}' in line]
    return counters


def test_lost_node_returns(cluster):
    """A majority is declared lost and the cluster is recovered. Then one of the lost nodes, which was only cut off, comes back.
    Its peers ignore it, and nothing changes."""
    cluster.install()
    cluster.begin(AUTOMATIC_RECOVERY)
    cluster.complete()

    returning, *others = cluster.other_nodes()
    for node in others:
        cluster.fail_permanently("lose", node)
    # Stop the kubelet, so that nothing ends the pods of this Kubernetes node when it is back.
    run("docker", "exec", returning, "systemctl", "stop", "kubelet")
    cluster.fail_permanently("cut", returning)
    cluster.await_recovery()

    group = cluster.status(GROUP)
    worker("back", returning)
    say("\n".join(until("a refusal", lambda: refusals_of_removed_hosts(cluster), 60)))
    time.sleep(20)
    run("docker", "exec", returning, "systemctl", "start", "kubelet")

    assert cluster.status(GROUP) == group, "the returned node has changed the group"
    assert cluster.status("phase") == "Complete", "the returned node has changed something"
    cluster.verify(faults=3)


def test_object_deleted(cluster):
    """The Group0Upgrade is deleted during a recovery and created again. The operator adopts the plan that the nodes have stored."""
    def pause():
        cluster.edit(paused=True)
        cluster.await_status("phase", "Paused", 30)
        return cluster.status("recovery.step")

    cluster.install()
    cluster.begin(APPROVED_RECOVERY)
    cluster.complete()

    for node in cluster.other_nodes():
        cluster.fail_permanently("lose", node)
    cluster.await_status("blockedBy", "AwaitingApproval", 180)
    plan = cluster.status("recovery.planHash")
    cluster.edit(recovery={"approvedPlanHash": plan})

    # Continue until the plan is fenced. The next object would withdraw a plan that is only prepared,
    # and would then not know where the lost nodes were. This takes a second or two.
    step = pause()
    while step in ("Approve", "Fence"):
        cluster.edit(paused=False)
        step = pause()
    assert not cluster.status("recovery.frozen.endedAt"), "the recovery is over"

    cluster.kubectl("delete", "g0u/demo", "--wait")
    say(f"deleted in step {step}, with the plan on the nodes")
    cluster.create_upgrade()
    cluster.edit(recovery={"approvedPlanHash": plan})

    cluster.await_recovery()
    assert plan in cluster.status("history[*].planHash").split(), "it has carried out another plan"
    cluster.verify(faults=3)


def test_kubectl_alone(cluster):
    """A person without the plugin steers an upgrade, and recovers from the loss of two PVCs. Each step comes from `kubectl get` and the events.
    The outage in the history is the one that the client has had."""
    def await_event(pattern, seconds):
        until(f"the event {pattern}", lambda: re.search(pattern, cluster.kubectl("events", "--for", "g0u/demo")), seconds)

    def await_row(pattern, seconds):
        until(f"a row with {pattern}", lambda: re.search(pattern, cluster.kubectl("get", "g0u", "demo")), seconds)

    def approve(field):
        await_row("AwaitingApproval", 180)
        message = cluster.status("message")
        say(message)

        advice = re.search(rf"set spec\.{field} to ([-0-9a-z]+)", message)
        assert advice, f"the message does not say how to set {field}"
        patch = [{"op": "add", "path": "/spec/" + field.replace(".", "/"), "value": advice[1]}]
        cluster.kubectl("patch", "g0u/demo", "--type=json", "--patch", json.dumps(patch))

    def accepted():
        """Returns the last line of the client, if it says that schema changes work."""
        last = outage.read_text().rstrip("\n").rpartition("\n")[2]
        return last if last.startswith("accepted") else None

    cluster.install()
    cluster.begin(SUPERVISED | APPROVED_RECOVERY)
    approve("approvedRunID")
    cluster.complete()
    await_event("PhaseChanged .* to Complete", 30)

    # The survivor restarts within its pod, and so keeps its address.
    survivor = f"{cluster.of_pod('db-0', 'status.podIP')}:9042"
    outage = cluster.spawn("outage", "kubectl", "--namespace", cluster.namespace, "exec", "client", "--", CLIENT, "outage", survivor, "120")
    until("a schema change", accepted, 30)

    cluster.lose_disks("db-1", "db-2")
    await_row("Stalled", 60)
    await_event("Warning +QuorumLost", 60)
    approve("recovery.approvedPlanHash")
    cluster.await_recovery()
    await_event(" QuorumReached ", 30)
    say(cluster.kubectl("events", "--for", "g0u/demo"))

    measured = int(until("a schema change", accepted, 90).split(" ")[1])
    recorded = int(cluster.status('history[?(@.result=="Recovered")].schemaChangesOffMillis'))
    say(f"schema changes were off for {recorded} ms by the history, and for {measured} ms by the client")
    assert abs(recorded - measured) <= 5000
    cluster.verify(faults=3)
