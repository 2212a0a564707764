"""The nodes imitate ScyllaDB."""
import time

from kubernetes.e2e.kind import say
from kubernetes.e2e.node.cluster import until

VALUES = ["--set", "consistentClusterManagement=true", "--set-string", "config.scylla_release=6.0.4"]
SPEC = {"clusterRef": {"dialect": "ScyllaDB", "tlsSecretRef": None, "scylla": {"credentialsSecretRef": "db-credentials"}}}


def test_scylla_topology(cluster):
    """The operator moves their topology to Raft after approval, through a port-forward, and restarts no pod."""
    cluster.install(*VALUES)
    cluster.begin(SPEC)

    cluster.await_status("blockedBy", "AwaitingApproval", 60)
    time.sleep(5)
    assert not cluster.status("pointOfNoReturnAt"), "it has asked for the upgrade without approval"
    cluster.approve_run()
    cluster.await_status("blockedBy", "TopologySettling", 60)

    cluster.complete()
    cluster.verify(restarts=0)


def test_scylla_majority_lost(cluster):
    """After the upgrade, two of three Kubernetes nodes are permanently lost with their volumes. The operator carries out the recovery that a person has approved.
    The person then replaces the lost nodes, and another upgrade moves the topology to Raft again."""
    def approve_and_complete():
        cluster.await_status("blockedBy", "AwaitingApproval", 120)
        cluster.approve_run()
        cluster.complete()

    cluster.install(*VALUES)
    cluster.operator_chart("--set", "scylla.portForward=true")
    cluster.begin(SPEC | {"recovery": {"replaceLostNodes": False}, "rollout": {"enabled": False}})
    approve_and_complete()

    lost = cluster.other_pods()
    dead = [{"hostID": cluster.status(f'nodes[?(@.podName=="{pod}")].hostID'), "reason": "its Kubernetes node is gone"} for pod in lost]
    for node in cluster.other_nodes():
        cluster.fail_permanently("lose", node)
    cluster.edit(recovery={"confirmDead": dead})

    cluster.await_status("blockedBy", "AwaitingApproval", 180)
    say(cluster.kubectl("get", "g0u/demo", r'--output=jsonpath={range .status.recovery.plan[*]}{@}{"\n"}{end}'))
    cluster.approve_plan()
    until("the end of the recovery", lambda: cluster.status("journal.databaseRecovery.endedAt"), 300)
    say("the survivor is in a new group 0")

    for pod in lost:
        cluster.kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
        cluster.kubectl("delete", "pod", pod)
        until(f"{pod} to be Ready", lambda pod=pod: cluster.is_ready(pod), 120)

    cluster.kubectl("delete", "g0u/demo")
    cluster.create_upgrade()
    approve_and_complete()
    cluster.operator_chart()
    cluster.verify(restarts=0, faults=4)
