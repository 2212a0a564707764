"""Kubernetes is asked before a stop, and quoted after a pod has not come back."""
import json

from scylla.gitops.evicting import expect_no, watched
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.rolling import commit, complete, guarded
from scylla.gitops.world import expect, findings

ENFORCE = "pod-security.kubernetes.io/enforce"


def await_message(world, words):
    return world.until(words, lambda it: words in it.get("message", ""))["status"]


def bind_locally(box, pod):
    """Gives a pod a volume that lies on its Kubernetes node."""
    node, volume = f"{box.name}-{pod}", f"{box.name}-{pod}"
    box.plane.call("PATCH", f"/api/v1/nodes/{node}", {"metadata": {"labels": {"kubernetes.io/hostname": node}}})
    here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
    box.plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": volume}, "spec": {
        "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "/mnt/fast"},
        "claimRef": {"namespace": box.name, "name": f"data-{pod}"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}}})
    box.call("PATCH", f"persistentvolumeclaims/data-{pod}", {"spec": {"volumeName": volume}})
    return node


def test_a_rollout_stops_no_pod_that_a_quota_or_a_cordon_would_keep_away(box):
    world = guarded(box, watch=0)
    complete(world)
    box.call("POST", "resourcequotas", {"metadata": {"name": "team"}, "spec": {"hard": {"pods": "3", "requests.ephemeral-storage": "3Gi"}}})
    box.until("the use of the quota", lambda: box.call("GET", "resourcequotas/team")["status"].get("used", {}).get("pods") == "3")
    node = bind_locally(box, "db-1")

    commit(world, container={"resources": {"requests": {"ephemeral-storage": "4Gi"}}})
    expect(await_message(world, "would not come back")["message"], "exceeded quota: team")
    assert not world.kubelet.starts

    # The quota of three pods is full all the time, and has room for each replacement.
    box.plane.call("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": True}})
    commit(world, container={"resources": {"requests": {"ephemeral-storage": "1Gi"}}})
    await_message(world, f"the Kubernetes node {node}, which is cordoned")
    assert "db-1" not in world.kubelet.starts

    box.plane.call("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": False}})
    box.until("three new pods", lambda: len(world.kubelet.starts) == 3, 240)
    complete(world)


def test_a_pod_that_admission_forbids_is_kept_and_its_absence_is_explained(box):
    world = watched(box)
    box.plane.call("PATCH", f"/api/v1/namespaces/{box.name}", {"metadata": {"labels": {ENFORCE: "restricted"}}})
    expect_no(world, "db-1", "would not come back.*PodSecurity", "?dryRun=All")
    expect(world.plugin("ok-to-stop", "db-1", code=1), "violates PodSecurity", "group0.dev/pods-return=true")

    box.call("PATCH", "statefulsets/db", {"metadata": {"annotations": {"group0.dev/pods-return": "true"}}})
    world.plugin("ok-to-stop", "db-1")

    box.call("DELETE", "pods/db-1")
    expect(await_message(world, "FailedCreate")["message"], "violates PodSecurity")
    world.until("the finding", lambda it: "NodeDown" in findings(it))
    screen = world.plugin("status")
    expect(screen, "db-1 does not serve", "violates PodSecurity", "remove the fault that keeps db-1 from running")
    assert "intended" not in screen
    expect(world.plugin("health", code=1), "From db-1:", "FailedCreate", "violates PodSecurity")


def test_each_screen_quotes_the_log_and_the_volume_without_secrets(box, monkeypatch):
    log = "INFO starting\nERROR init - Startup failed: malformed_sstable_exception, password=hunter2\nINFO stopped\n"
    monkeypatch.setattr(Kubelet, "log", lambda *_: log)
    world = watched(box)
    node = bind_locally(box, "db-2")
    world.servers.stop(world.kubelet.address("db-2"))

    status = world.until("the log", lambda it: "malformed_sstable" in str(it["health"]))["status"]
    assert "hunter2" not in json.dumps(status)
    context = box.plane.run("kubectl", "config", "current-context").strip()
    screen = world.plugin("health", "--context", context, code=1)
    expect(screen, "log: ERROR init - Startup failed: malformed_sstable_exception, password=(left out)")
    assert "--lost" not in screen

    world.kubelet.start = lambda *_: None
    world.kubelet.api.nodes.discard(node)
    box.plane.call("DELETE", f"/api/v1/nodes/{node}")
    box.call("DELETE", "pods/db-2", {"gracePeriodSeconds": 0})
    gone = f"is on the Kubernetes node {node}, which does not exist"
    await_message(world, gone)
    expect(world.plugin("health", "--context", context, code=1), gone, f"`kubectl group0 recover --context={context} -n {box.name} --lost db-2`")
