"""Upgrades without a fault, and the fields with which a person steers them."""
import json
import time

from kubernetes.e2e.kind import say
from kubernetes.e2e.node.cluster import SUPERVISED, until


def test_plain(cluster):
    cluster.install()
    cluster.begin()
    cluster.complete()
    cluster.verify()


def test_five_pods(cluster):
    """Five pods run on three Kubernetes nodes."""
    cluster.install(replicas=5)
    cluster.begin()
    cluster.complete()
    cluster.verify()


def test_two_racks(cluster):
    """Each rack has one StatefulSet."""
    cluster.install("--set", "racks[0].name=a,racks[0].replicas=2,racks[1].name=b,racks[1].replicas=2", replicas=4)
    cluster.begin({"clusterRef": {"statefulSets": ["db-a", "db-b"]}})
    cluster.complete()
    cluster.verify()


def test_dry_run(cluster):
    """A dry run reports the whole plan and changes nothing. Then the upgrade follows."""
    cluster.install()
    cluster.begin({"dryRun": True})

    until("the plan", lambda: "recreate pod db-0" in cluster.status("plan[*]"), 60)
    time.sleep(3)
    assert not any(cluster.restarts().values()), "a dry run has restarted a pod"
    cluster.edit(dryRun=False)

    cluster.complete()
    cluster.verify()


def test_paused(cluster):
    """The upgrade is paused during the rolling restart, and resumed."""
    cluster.install()
    cluster.begin()

    cluster.await_status("phase", "Rolling", 60)
    cluster.edit(paused=True)
    cluster.await_status("phase", "Paused", 30)
    time.sleep(5)
    cluster.edit(paused=False)

    cluster.complete()
    cluster.verify()


def test_cancelled(cluster):
    """The upgrade is cancelled while it waits for approval, and then run again. This restarts each pod three times."""
    cluster.install()
    cluster.begin(SUPERVISED)

    cluster.await_status("blockedBy", "AwaitingApproval", 120)
    cluster.edit(cancel=True)
    cluster.await_status("phase", "Cancelled", 120)
    cluster.edit(cancel=False, mode="Automatic")

    cluster.complete()
    cluster.verify(faults=2)


def test_template_changed_afterwards(cluster):
    """The template changes after the upgrade is complete. The operator restarts no pod; the owner restarts the pods one by one."""
    cluster.install()
    cluster.begin()
    cluster.complete()

    patch = {"spec": {"template": {"metadata": {"annotations": {"e2e": "changed"}}}}}
    cluster.kubectl("patch", "statefulset/db", "--type=merge", "--patch", json.dumps(patch))
    time.sleep(5)
    assert max(cluster.restarts().values()) <= 1, "the operator has restarted a pod after Complete"

    cluster.kubectl("delete", "pod", "db-2")
    cluster.await_ready(3, 120)
    cluster.verify(faults=1)


def test_overhead(cluster):
    """Compares the duration of the whole upgrade with that of a rolling restart by the StatefulSet alone."""
    def set_strategy(name):
        cluster.kubectl("patch", "statefulset/db", "--type=merge", "--patch", json.dumps({"spec": {"updateStrategy": {"type": name}}}))

    cluster.install()
    cluster.begin()
    upgrade = cluster.complete()

    set_strategy("RollingUpdate")
    began = time.monotonic()
    cluster.kubectl("rollout", "restart", "statefulset/db")
    cluster.kubectl("rollout", "status", "statefulset/db", "--timeout=300s")
    restart = time.monotonic() - began
    say(f"the upgrade took {upgrade:.0f} s, kubectl rollout restart {restart:.0f} s: ratio {upgrade / restart:.2f}")

    set_strategy("OnDelete")
    cluster.verify(faults=1)
