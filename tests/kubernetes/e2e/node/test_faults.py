"""Pods, operators, Kubernetes nodes and the network fail for a while. The upgrade ends without a recovery."""
import contextlib
import re
import time

from kubernetes.e2e.kind import OPERATOR_NAMESPACE, kubectl, run, say
from kubernetes.e2e.node.cluster import AUTOMATIC_RECOVERY, GROUP, PODS, SUPERVISED, drain, leader, operator, signal, until


def test_pod_deleted(cluster):
    """A person deletes a pod during the rolling restart."""
    cluster.install()
    cluster.begin()

    cluster.await_status("phase", "Rolling", 60)
    cluster.kubectl("delete", "pod", "db-0", "--wait=false")

    cluster.complete()
    cluster.verify(faults=1)


def test_unready_pod(cluster):
    """The process of one pod is stopped before the upgrade, so that the pod is not Ready. The operator restarts this pod first."""
    cluster.install()
    signal("STOP", "group0-node", cluster.namespace, "db-1")
    cluster.await_ready(2, 30)

    cluster.begin()
    cluster.complete()
    cluster.verify(faults=1)


def test_bad_image(cluster):
    """The template gets an image that does not exist, and is corrected.
    If the first restarted pod has failed by then, a person edits the spec, as the status asks for."""
    version = re.findall(r'^appVersion: *"?([^"\n]*)', (cluster.charts / "group0-cluster/Chart.yaml").read_text(), re.MULTILINE)[0]
    cluster.install()
    cluster.begin()

    # The phase is Rolling a moment before the run records its template.
    until("the recorded template", lambda: cluster.status("templateHash"), 60)
    cluster.kubectl("set", "image", "statefulset/db", "node=group0-node:nowhere")
    time.sleep(15)
    cluster.kubectl("set", "image", "statefulset/db", f"node=group0-node:{version}")

    def retry():
        if cluster.status("blockedBy") == "CanaryFailed":
            cluster.edit(pacing={"bakeSeconds": int(time.monotonic()) % 5})
        return cluster.status("phase") == "Complete"

    until("the end of the upgrade", retry, 300, pause=2)
    cluster.complete()
    cluster.verify(faults=2)


def test_operator_killed(cluster):
    """The leading operator is killed ten times during the upgrade."""
    def kill_leader():
        pod = leader()
        return pod and operator("delete", "pod", pod, "--grace-period=0", "--force")

    cluster.install()
    cluster.begin()

    for _ in range(10):
        # The lease may still name a pod that was killed before.
        until("a leader to kill", kill_leader, 300, pause=1)
        time.sleep(1)

    cluster.complete()
    assert int(cluster.status("epoch")) > 1, "no other operator has taken over"
    cluster.verify(faults=1)


def test_operator_paused(cluster):
    """The leading operator is paused during the rolling restart until another one has taken over, and then continues.
    It must not act any more, and no pod may be recreated twice."""
    cluster.install()
    cluster.begin()

    cluster.await_status("progress", "1/3", 120)
    paused = leader()
    signal("STOP", "group0-operator", OPERATOR_NAMESPACE, paused)
    until("another leader", lambda: leader() != paused and int(cluster.status("epoch")) > 1, 120)
    signal("CONT", "group0-operator", OPERATOR_NAMESPACE, paused)

    cluster.complete()
    cluster.verify()


def test_node_drained(cluster):
    """A Kubernetes node is drained during the rolling restart."""
    cluster.install()
    cluster.begin()

    cluster.await_status("phase", "Rolling", 60)
    node = cluster.node_of("db-0")
    with contextlib.suppress(OSError):
        drain(node)
    run("kubectl", "uncordon", node)

    cluster.complete()
    cluster.verify(faults=1)


def test_node_cut_off(cluster):
    """A Kubernetes node is cut off for 30 s during the rolling restart."""
    cluster.install()
    cluster.begin()

    cluster.await_status("phase", "Rolling", 60)
    cluster.fail("cut", "group0-worker2")
    time.sleep(30)
    cluster.restore("group0-worker2")

    cluster.complete()
    cluster.verify(faults=1)


def test_another_pod_dies(cluster):
    """While one pod is being recreated, the Kubernetes node of another pod loses power.
    The operator finishes the first pod, and restarts no further one before the other pod is back."""
    cluster.install()
    cluster.begin()

    cluster.await_status("progress", "1/3", 120)
    until("the restart of db-1", lambda: not cluster.is_ready("db-1"), 60)
    node = cluster.node_of("db-0")
    cluster.fail("kill", node)

    cluster.await_status("progress", "2/3", 120)
    untouched = cluster.of_pod("db-0", "metadata.uid")
    time.sleep(20)
    assert cluster.status("progress") == "2/3"
    assert cluster.of_pod("db-0", "metadata.uid") == untouched, "another pod was restarted"
    assert not cluster.of_pod("db-0", "metadata.deletionTimestamp"), "another pod is being restarted"
    cluster.restore(node)

    cluster.complete()
    cluster.verify(faults=1)


def test_reboot_before_approval(cluster):
    """In a supervised upgrade, the Kubernetes node of the third pod restarts after two of three pods were restarted.
    The third pod comes back with the Raft settings of the new template, and no node may begin the upgrade without approval."""
    cluster.install()
    cluster.begin(SUPERVISED)

    cluster.await_status("progress", "2/3", 120)
    node = cluster.node_of("db-0")
    cluster.fail("kill", node)
    cluster.restore(node)

    cluster.await_status("blockedBy", "AwaitingApproval", 180)
    time.sleep(5)
    assert not cluster.status("pointOfNoReturnAt"), "it has passed the point of no return without approval"
    cluster.approve_run()

    cluster.complete()
    cluster.verify(faults=2)


def test_restarted_pod_unseen(cluster):
    """The first restarted pod comes back and reports that it is ready, but no other node sees it.
    The operator restarts no further pod before the other nodes see it."""
    cluster.install()
    cluster.begin({"pacing": {"minSecondsBetweenNodes": 25}, "deadlines": {"noProgress": "300s"}})
    original = cluster.uids()

    def restarted():
        uids = cluster.uids()
        return [pod for pod in original if uids.get(pod) != original[pod]]

    [first] = until("the first restart", restarted, 120)
    until("its new address", lambda: cluster.of_pod(first, "metadata.uid") != original[first] and cluster.of_pod(first, "status.podIP"), 60)
    node = cluster.partition(first, *(pod for pod in PODS if pod != first))

    cluster.await_status("blockedBy", "PeerSeesNodeDown", 90)
    say(cluster.status("message"))
    cluster.await_ready(3, 60)
    before = cluster.uids()
    time.sleep(30)
    assert cluster.uids() == before, "another pod was restarted"
    cluster.restore(node)

    cluster.complete()
    cluster.verify()


def test_two_pods_partitioned(cluster):
    """After the rolling restart, two pods cannot reach each other, but all other connections work, also those of the operator.
    The operator reports the partition, restarts and recovers nothing, and the upgrade continues when the partition ends."""
    cluster.install()
    cluster.begin(SUPERVISED | AUTOMATIC_RECOVERY)

    cluster.await_status("blockedBy", "AwaitingApproval", 120)
    node = cluster.partition("db-2", "db-0")
    cluster.approve_run()

    before = cluster.uids()
    cluster.await_status("stall.class", "Partitioned", 120)
    say(cluster.status("stall.evidence"))
    time.sleep(30)
    assert cluster.uids() == before, "a pod was restarted"
    assert not cluster.status("recovery.planHash"), "there is a recovery plan"
    cluster.restore(node)

    cluster.complete()
    cluster.verify()


def test_majority_down(cluster):
    """After the upgrade, a majority of the pods cannot run for a while.
    Their volumes still exist, so the operator waits for them and recovers nothing, although recovery is enabled."""
    cluster.install()
    cluster.begin(AUTOMATIC_RECOVERY)
    cluster.complete()

    group = cluster.status(GROUP)
    nodes = cluster.other_nodes()
    for node in nodes:
        cluster.fail("kill", node)

    # Both operator pods may have run on these Kubernetes nodes. They then start again on the remaining one.
    cluster.await_status("stall.class", "NodeDownRestartable", 240)
    time.sleep(30)
    assert not cluster.status("recovery.planHash"), "there is a recovery plan"

    for node in nodes:
        cluster.restore(node)
    cluster.await_status("phase", "Complete", 180)
    cluster.await_ready(3, 60)
    assert cluster.status(GROUP) == group
    cluster.verify(faults=1)


def test_node_objects_deleted(cluster):
    """After the upgrade, a majority of five pods is behind a partition, and somebody deletes their Node objects.
    That does not prove that the pods are dead, so the operator makes no recovery plan. When the partition ends, the group is the same."""
    cluster.install(replicas=5)
    cluster.begin(AUTOMATIC_RECOVERY)
    cluster.complete()

    group = cluster.status(GROUP)
    nodes = cluster.other_nodes()
    for node in nodes:
        cluster.fail("cut", node)
    for node in nodes:
        run("kubectl", "delete", "node", node, "--wait=false")

    cluster.await_status("stall.class", "NodeDownRestartable", 240)
    say(cluster.status("stall.evidence"))
    time.sleep(60)
    assert not cluster.status("recovery.planHash"), "there is a recovery plan"

    for node in nodes:
        cluster.restore(node)
    cluster.await_ready(5, 240)
    cluster.await_status("phase", "Complete", 120)
    assert cluster.status(GROUP) == group
    cluster.verify(faults=1)


def create_movable_volumes(namespace):
    """All workers of kind share the folder /movable."""
    folder = f"/movable/{namespace}"
    run("docker", "exec", "group0-worker", "sh", "-c", f"rm -rf {folder} && mkdir {folder}")

    for number in range(3):
        name = f"{namespace}-{number}"
        spec = {"storageClassName": "movable", "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": f"{folder}/{number}"}}
        run("docker", "exec", "group0-worker", "mkdir", "-m", "777", f"{folder}/{number}")
        run("kubectl", "delete", "pv", name, "--ignore-not-found")
        kubectl(namespace, "create", "--filename=-", given={"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec})


def test_volume_moves(cluster):
    """A Kubernetes node is permanently out of service, but the volumes can be used on other Kubernetes nodes, as network volumes can.
    Kubernetes moves the pod, and the database node continues with its data. The operator may recover without approval, and still deletes nothing."""
    def pvcs():
        return cluster.kubectl("get", "pvc", r'--output=jsonpath={range .items[*]}{.metadata.name} {.metadata.uid} {.metadata.deletionTimestamp}{"\n"}{end}')

    create_movable_volumes(cluster.namespace)
    cluster.install("--set", "storage.className=movable")
    cluster.begin(AUTOMATIC_RECOVERY)

    cluster.await_status("progress", "1/3", 120)
    kept = pvcs()
    moved = next(pod for pod in cluster.other_pods() if pod != "db-2")
    node = cluster.node_of(moved)
    cluster.fail_permanently("kill", node)

    cluster.complete()
    assert pvcs() == kept
    assert not cluster.has_recovered(), "the operator has recovered a node that only moved"
    assert cluster.node_of(moved) != node
    cluster.verify(faults=1)
