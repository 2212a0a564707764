"""Tests the chart's default protection: against scale-downs, deletions of PVCs, and bad objects or callers."""
import http.client
import json
import re
import ssl
import time

from scylla.gitops.evicting import DRY_RUN, await_yes, expect_no, watched
from scylla.gitops.kubelet import ABSENT
from scylla.gitops.release import WEBHOOK_PORT
from scylla.gitops.world import condition, expect

OVERRULE = "group0.dev/allow-member-loss"


def add_volume(box, claim):
    volume = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/data"}, "persistentVolumeReclaimPolicy": "Retain"}
    box.plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"{box.name}-{claim}"}, "spec": volume | {"claimRef": {"namespace": box.name, "name": claim}}})


def await_binding(box, claim):
    box.until(f"a volume for {claim}", lambda: box.plane.request("GET", box.path(f"persistentvolumeclaims/{claim}"))[1].get("spec", {}).get("volumeName"))


def with_volumes(box, **spec):
    for ordinal in range(4):
        add_volume(box, f"data-db-{ordinal}")
    world = watched(box, **spec)
    world.until("the volumes of the members", lambda it: [len(member.get("volumes", [])) for member in it["members"]] == [1, 1, 1])
    return world


def attempt(box, *words):
    """Returns the refusal, which is empty if the request has passed."""
    result = box.plane.attempt("kubectl", "-n", box.name, *words)
    box.say(f"$ kubectl {' '.join(words)}: {result.stderr or 'done'}")
    assert not result.returncode or "denied request" in result.stderr, result.stderr
    return result.stderr if result.returncode else ""


def dry_run(box, *words):
    return attempt(box, *words, "--dry-run=server")


def patch_set(box, spec, *options):
    return attempt(box, "patch", "statefulset/db", "-p", json.dumps({"spec": spec}), *options)


def follow(world, refusal):
    world.shell("kubectl " + refusal.rpartition("kubectl ")[2])


def stop_operator(world):
    process = world.release.replicas.pop().process
    process.kill()
    process.wait()


def lasting_claims(box):
    return {it["metadata"]["name"] for it in box.call("GET", "persistentvolumeclaims")["items"] if "deletionTimestamp" not in it["metadata"]}


def add_neighbour(box):
    """Another workload, whose names end like those of the cluster."""
    add_volume(box, "data-my-db-0")
    pod = {"metadata": {"labels": {"app": "other"}}, "spec": {"containers": [{"name": "other", "image": "other"}]}}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    box.call("POST", "statefulsets", {"metadata": {"name": "my-db"}, "spec": {"selector": {"matchLabels": {"app": "other"}}, "template": pod, "volumeClaimTemplates": [claim]}})
    await_binding(box, "data-my-db-0")


def expect_protection(world):
    """db-0 is up, db-1 is down, and db-3 joins."""
    box = world.box
    for pod, evidence in ("db-0", "has the data of the member"), ("db-1", "has the data of the member"), ("db-3", "may have the data"):
        expect(dry_run(box, "delete", f"pvc/data-{pod}"), evidence, f"volume {box.name}-data-{pod}", OVERRULE)
    status, answer = box.plane.request("DELETE", box.path("persistentvolumeclaims?labelSelector=app=db&dryRun=All"))
    assert status == 403, answer

    expect(dry_run(box, "scale", "statefulset/db", "--replicas=3"), "may be joining", "keeps their PVCs")
    expect(dry_run(box, "scale", "statefulset/db", "--replicas=0"), f"group0 decommission -n {box.name} db-2")
    expect(patch_set(box, {"replicas": 3}, "--dry-run=server"), "may be joining")
    expect(patch_set(box, {"ordinals": {"start": 2}}, "--dry-run=server"), f"group0 decommission -n {box.name} db-1")
    for pod in "db-0", "db-3":
        assert world.release.evict(pod, DRY_RUN)[0] in (429, 500)

    assert not dry_run(box, "scale", "statefulset/db", "--replicas=5")
    assert not dry_run(box, "scale", "statefulset/my-db", "--replicas=0")
    assert not dry_run(box, "delete", "pvc/data-my-db-0")
    assert world.release.evict("my-db-0", DRY_RUN)[0] == 201


def test_members_are_protected_with_and_without_operator(box):
    world = with_volumes(box)
    add_neighbour(box)

    # The operator has seen neither the new pod nor the failure.
    stop_operator(world)
    assert not attempt(box, "scale", "statefulset/db", "--replicas=4")
    await_binding(box, "data-db-3")
    box.until("a joining node", lambda: world.kubelet.pods.get("db-3", {}).get("status", {}).get("podIP"))
    with world.servers.changing():
        world.database.nodes[1].runs = False
    expect_protection(world)
    assert world.release.evict("db-1", DRY_RUN)[0] == 500

    world.release.start()
    world.until("the new pod and the silent member", lambda it: len(it["nodes"]) == 4 and sum(member["answers"] for member in it["members"]) == 2)
    expect_protection(world)

    # The protection ends with the object, and needs no operator for that.
    stop_operator(world)
    assert dry_run(box, "delete", "pvc/data-db-1")
    box.call("DELETE", "group0upgrades/db")
    box.until("a free PVC", lambda: not dry_run(box, "delete", "pvc/data-db-0"))
    assert not dry_run(box, "scale", "statefulset/db", "--replicas=0")

    # And it begins with the object.
    world.git.replicas = 4
    world.git.sync()
    box.until("a protected PVC", lambda: dry_run(box, "delete", "pvc/data-db-0"))
    assert dry_run(box, "scale", "statefulset/db", "--replicas=3")

    with world.servers.changing():
        world.database.finish_join(world.database.nodes[3])
    box.plane.call("DELETE", f"/api/v1/namespaces/{box.name}")
    box.until("the deletion of all PVCs", lambda: not lasting_claims(box))


def test_members_that_have_left_are_released(box):
    world = with_volumes(box)
    assert not attempt(box, "scale", "statefulset/db", "--replicas=4")
    await_binding(box, "data-db-3")
    box.until("a joining node", lambda: len(world.database.nodes) == 4)
    with world.servers.changing():
        world.database.finish_join(world.database.nodes[3])
    world.until("four members", lambda it: sum(bool(member.get("volumes")) for member in it["members"]) == 4)

    with world.servers.changing():
        world.database.decommission(world.kubelet.address("db-3"))
    box.until("the scale-down", lambda: not attempt(box, "scale", "statefulset/db", "--replicas=3"), every=2)
    assert not attempt(box, "delete", "pvc/data-db-3", "--wait=false")

    # A node that is only down keeps its PVC and its Kubernetes node.
    with world.servers.changing():
        world.database.nodes[2].runs = False
    status = world.until("a silent member", lambda it: sum(member["answers"] for member in it["members"]) == 2)["status"]
    await_yes(world, "db-2")
    box.plane.call("PATCH", f"/api/v1/nodes/{box.name}-db-2", {"spec": {"taints": [{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}]}})
    expect_no(world, "db-2", "local volume data-db-2", DRY_RUN)
    assert dry_run(box, "delete", "pvc/data-db-2")

    [host] = [member["hostID"] for member in status["members"] if member["podName"] == "db-2"]
    box.call("PATCH", "group0upgrades/db", {"spec": {"recovery": {"confirmDead": [{"hostID": host, "reason": "its disk has failed"}]}}})
    world.until("the declaration", lambda it: it.get("members"))
    assert dry_run(box, "delete", "pvc/data-db-2")
    expect_no(world, "db-2", "local volume data-db-2", DRY_RUN)


def test_members_that_cannot_start_are_released(box):
    world = with_volumes(box)
    assert not patch_set(box, {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}})
    box.plane.run("kubectl", "-n", box.name, "set", "image", "statefulset/db", f"scylla=scylla:{ABSENT}")
    assert not attempt(box, "scale", "statefulset/db", "--replicas=4")
    await_binding(box, "data-db-3")
    world.until("a pod that cannot start", lambda it: it["admission"]["statefulSets"][0].get("removableOrdinals") == [3])

    assert dry_run(box, "delete", "pvc/data-db-3") and dry_run(box, "scale", "statefulset/db", "--replicas=2")
    assert not attempt(box, "scale", "statefulset/db", "--replicas=3")
    box.until("a released PVC", lambda: not dry_run(box, "delete", "pvc/data-db-3"), every=2)


def test_members_outlast_retention_policies(box):
    world = with_volumes(box)
    claims = lasting_claims(box)
    assert not patch_set(box, {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete", "whenDeleted": "Delete"}})
    assert not attempt(box, "annotate", "statefulset/db", f"{OVERRULE}=true")
    world.until("the policy", lambda it: {"deletesScaledPVCs", "allowsMemberLoss"} <= it["admission"]["statefulSets"][0].keys())

    expect(patch_set(box, {"replicas": 0}), "whenScaled: Delete")
    refusal = attempt(box, "scale", "statefulset/db", "--replicas=0")
    expect(refusal, "whenScaled: Delete", "PVCs with all data")
    follow(world, refusal)
    assert not attempt(box, "annotate", "statefulset/db", f"{OVERRULE}-")

    # The manual's shutdown.
    refusal = box.until("the next refusal", lambda: re.search("(?s).*keeps their PVCs.*", dry_run(box, "scale", "statefulset/db", "--replicas=0")))
    follow(world, refusal[0])
    box.until("the end of all pods", lambda: not box.call("GET", "pods")["items"])

    assert not dry_run(box, "delete", "statefulset/db", "--cascade=orphan")
    refusal = attempt(box, "delete", "statefulset/db")
    expect(refusal, "whenDeleted: Delete")
    follow(world, refusal)
    assert not attempt(box, "delete", "statefulset/db")

    # The garbage collector deletes only the PVC whose protection is overruled.
    owner = box.call("POST", "configmaps", {"metadata": {"name": "owner"}})["metadata"]
    for claim in "data-db-0", "data-db-1":
        box.call("PATCH", f"persistentvolumeclaims/{claim}", {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["uid"]}]}})
    follow(world, dry_run(box, "delete", "pvc/data-db-1"))
    box.call("DELETE", "configmaps/owner")
    box.until("the collector", lambda: "data-db-1" not in lasting_claims(box))
    time.sleep(3)
    assert lasting_claims(box) == claims - {"data-db-1"}


def test_exceptions_are_narrow_and_short(box):
    world = with_volumes(box, dryRun=False)

    box.say("a RollingUpdate would carry a new image past all checks")
    refusal = box.until("a guarded image", lambda: dry_run(box, "set", "image", "statefulset/db", "scylla=scylla:5.4.9"))
    expect(refusal, "RollingUpdate", "OnDelete")

    box.say("a PersistentVolume that is being deleted forbids the stop")
    box.plane.call("DELETE", f"/api/v1/persistentvolumes/{box.name}-data-db-1")
    expect_no(world, "db-1", "PersistentVolume", DRY_RUN)
    expect(world.plugin("ok-to-stop", "db-1", code=1), "PersistentVolume")

    box.say("an override serves one request")
    assert not attempt(box, "annotate", "statefulset/db", f"{OVERRULE}=true")
    world.until("the override", lambda it: condition(it, "ProtectionOverridden") == "True")
    expect(world.plugin("status"), OVERRULE)
    assert not attempt(box, "scale", "statefulset/db", "--replicas=2")
    world.until("the end of the override", lambda it: not condition(it, "ProtectionOverridden"))
    assert OVERRULE not in box.call("GET", "statefulsets/db")["metadata"].get("annotations", {})
    assert dry_run(box, "scale", "statefulset/db", "--replicas=1")


def test_members_of_scylla_operator_are_its_own(box):
    world = with_volumes(box)
    box.call("POST", "rolebindings", {"metadata": {"name": "admins"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "Group", "name": "system:serviceaccounts"}]})
    operator, collector = "--as=system:serviceaccount:scylla-operator:scylla-operator", "--as=system:serviceaccount:kube-system:generic-garbage-collector"
    argo = "--as=system:serviceaccount:argocd:argocd-application-controller"
    box.until("the role", lambda: box.plane.attempt("kubectl", "-n", box.name, "auth", "can-i", "delete", "pvc", operator).returncode == 0)
    assert dry_run(box, "delete", "pvc/data-db-0", operator) and dry_run(box, "scale", "statefulset/db", "--replicas=2", operator)

    box.call("PATCH", "persistentvolumeclaims/data-db-0", {"metadata": {"labels": {"scylla/cluster": "db"}}})
    box.call("PATCH", "statefulsets/db", {"metadata": {"ownerReferences": [{"apiVersion": "scylla.scylladb.com/v1", "kind": "ScyllaCluster", "name": "db", "uid": "1"}]}})
    world.until("a managed StatefulSet", lambda it: it["admission"]["statefulSets"][0].get("isManaged"))
    for request in ["scale", "statefulset/db", "--replicas=2"], ["patch", "statefulset/db", "-p", '{"spec": {"replicas": 2}}'], ["delete", "pvc/data-db-0"]:
        assert not dry_run(box, *request, operator)
        assert dry_run(box, *request) and dry_run(box, *request, collector) and dry_run(box, *request, argo)


def call_webhook(world, path):
    tls = ssl.create_default_context(cadata=world.release.certificates())
    link = http.client.HTTPSConnection(world.release.host, WEBHOOK_PORT, context=tls, timeout=30)
    request = {
        "uid": "1",
        "kind": {"group": "policy", "version": "v1", "kind": "Eviction"},
        "resource": {"group": "", "version": "v1", "resource": "pods"},
        "operation": "CREATE",
        "userInfo": {},
        "namespace": world.box.name,
        "name": "db-0",
        "dryRun": True,
        "object": {},
    }
    review = {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request}
    link.request("POST", path, json.dumps(review), {"Content-Type": "application/json"})
    return link.getresponse().status


def test_webhook_accepts_only_the_api_server(box):
    world = watched(box)
    path = world.release.path()
    assert [call_webhook(world, it) for it in (path, "/evictions", path[:-1])] == [200, 404, 403]

    # The error of a failed call has the path.
    stop_operator(world)
    expect(world.release.evict("db-0", DRY_RUN)[1], path)
    world.release.start()
    assert call_webhook(world, path) == 403
    await_yes(world, "db-0")


def test_bad_objects_name_their_fault(box):
    world = watched(box)
    box.call("POST", "pods", {"metadata": {"name": "other-0"}, "spec": {"containers": [{"name": "node", "image": "node"}]}})
    overrides = [{"guard": "OnDelete", "reason": "never", "expiresAt": "9999-12-31T23:59:59Z"}]
    box.call("POST", "group0upgrades", {"apiVersion": "group0.dev/v1alpha1", "kind": "Group0Upgrade", "metadata": {"name": "other"},
                                        "spec": {"clusterRef": {"statefulSets": ["other"]}, "overrides": overrides}})

    def status(name):
        return box.call("GET", f"group0upgrades/{name}").get("status", {})

    box.until("the cause", lambda: "spec.overrides[0].expiresAt" in status("other").get("message", ""))
    assert condition(status("other"), "Ready") == "False"
    stop_operator(world)
    world.release.start()
    await_yes(world, "db-0")
    assert world.release.evict("other-0", DRY_RUN)[0] in (403, 429)
    expect(world.plugin("status", "other", code=1), "cannot be read")
    expect(world.plugin("status", "--all-namespaces"), box.name, "expiresAt")

    box.call("PATCH", "group0upgrades/other", {"spec": {"overrides": None}})
    box.until("a readable object", lambda: status("other")["blockedBy"] != "ObjectUnreadable")

    box.call("PATCH", "group0upgrades/db", {"spec": {"clusterRef": {"scylla": {"credentialsSecretRef": "lgoin"}}}})
    box.until("the misspelt Secret", lambda: condition(status("db"), "SecretUnusable") == "True" and "lgoin" in json.dumps(status("db")["conditions"]))
    assert condition(status("db"), "Ready") == "False"
    box.call("PATCH", "group0upgrades/db", {"spec": {"clusterRef": {"scylla": None}}})
    box.until("the end of that condition", lambda: not condition(status("db"), "SecretUnusable"))
