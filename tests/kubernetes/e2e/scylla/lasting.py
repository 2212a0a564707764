"""One Group0Upgrade with default values, beside Flux and an application. The person commits, approves and reverts."""
import json
import time

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import drains, synced, usual, writes
from scylla.real.harness.cluster import until
from scylla.real.harness.settings import WITHOUT_RAFT, changed
from support.paths import ROOT

# For tests in which no application runs during a rollout.
SPEC = {"rollout": {"enabled": True, "requireClients": False}, "pacing": {"bakeSeconds": 15}}
RAFT_KEY = "consistent_cluster_management"


def release(image):
    return image.rpartition(":")[2]


def create(database):
    """The StatefulSet has OnDelete and stable addresses from its start."""
    drains.routes(database, "replace")
    own = {"endpoint_snitch": "GossipingPropertyFileSnitch"} | (WITHOUT_RAFT if release(database.image).startswith("5.") else {})
    database.configure(changed(database.shipped(), own))
    database.kubectl("apply", "-f", ROOT / "examples/stable-addresses/services.yaml")
    plain = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": usual.template(database, None, seed="db-0")}
    if release(database.image).startswith("2025.1."):
        # The next image has another user than root. TestForeignChart follows the operator's refusal of that change.
        plain["spec"]["template"]["spec"]["securityContext"] = {"runAsUser": 0}

    patched = database.kubectl("patch", "--local", "-f", "-", "-o", "json", "--patch-file", ROOT / "examples/stable-addresses/patch.yaml", given=plain)
    database.kubectl("apply", "-f", "-", given=json.loads(patched))
    database.apply("policy/v1", "PodDisruptionBudget", "db", spec={"maxUnavailable": 1, "selector": {"matchLabels": {"app": "scylla"}}})
    database.ready()


def complete(database):
    """Approves whatever is asked until the release of Git is complete. Returns the number of approvals."""
    approved = set()
    while True:
        status = database.status(lambda it: it.get("completedRelease") == release(database.image)
                                 or (it.get("blockedBy") == "AwaitingApproval" and it["runID"] not in approved))
        if status.get("completedRelease"):
            until("a healthy cluster", lambda: run(*database.plugin, "health"), 180)
            return len(approved)
        say(database.kubectl("get", "g0u"))
        say(until("the approval", lambda: run(*database.plugin, "approve", "--yes"), 120))
        approved.add(status["runID"])


def uids(database):
    return {it["metadata"]["uid"] for it in database.get("pods")["items"] if it["metadata"]["name"] in database.pods}


def fail(database, words, pods, **commit):
    """A bad commit reaches so many pods, and its revert ends healthy."""
    before, former = uids(database), {it: getattr(database, it) for it in commit}
    vars(database).update(commit)
    message = database.status(lambda it: it.get("blockedBy") in ("RolloutRefused", "RolloutHalted"))["message"]
    say(database.kubectl("get", "g0u") + run(*database.plugin, "status"))
    assert words in message
    vars(database).update(former)
    assert complete(database) == 0 and len(before - uids(database)) == pods
    say(f"reverted: {words}")


def jump(database, image, crashing):
    with writes.application(database) as errors, synced.flux(database, has_set=True):
        if f"\n{RAFT_KEY}: false" in database.settings:
            database.status(lambda it: it.get("blockedBy") == "AwaitingApproval")
            database.settings = changed(database.settings, {RAFT_KEY: True})
            database.status(lambda it: not it.get("otherWriters"))
        say(f"the set-up has cost {complete(database)} approvals; errors so far: {dict(errors)}")
        if crashing:
            name = image.rpartition(":")[0]
            fail(database, "more errors", 1, settings=changed(database.settings, {"write_request_timeout_in_ms": 0}))
            fail(database, "cluster_name", 0, settings=changed(database.settings, {"cluster_name": "other"}))
            fail(database, "path from", 0, image=f"{name}:{'2026.2.5' if release(image).startswith('6.') else '2027.1.0'}")
            fail(database, "Image", 1, image=f"{image}99")
            fail(database, "crashed", 1, image=crashing)
        say(f"errors before the jump: {dict(errors)}")
        database.image = image
        say(f"the jump has cost one commit and {complete(database)} approvals")
        say(database.kubectl("events", "--for", "g0u/db"))


def hold(database, image):
    """Under scylla-operator, a crash of the first upgraded pod holds its rollout, and so does the missing approval."""
    def set_version(wanted):
        database.kubectl("patch", "scyllacluster/db", "--type=merge", "-p", json.dumps({"spec": {"version": release(wanted)}}))

    def expect_held(reason, pods):
        database.status(lambda it: it.get("blockedBy") == reason)
        time.sleep(60)
        say(database.kubectl("get", "g0u,pods") + run(*database.plugin, "status"))
        assert len(before - uids(database)) == pods

    complete(database)
    before, first = uids(database), database.pods[-1]
    with writes.application(database):
        set_version(image)
        database.status(lambda it: "must stay so" in it["message"])
        database.inside(first, "pkill -SEGV -x scylla")
        expect_held("RolloutHalted", 1)
        # A revert is no rollback: the next pod gets the new release all the same.
        set_version(database.image)
        database.kubectl("delete", "pod", first)
        expect_held("AwaitingApproval", 2)
        database.image = image
        set_version(image)
        assert complete(database) == 1
        database.ready()


def create_managed(database, agent):
    """No pod with the gate is Ready without the object."""
    drains.routes(database, "replace")
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec=SPEC | {"clusterRef": {
        "dialect": "ScyllaDB", "statefulSets": [database.set], "scylla": {"credentialsSecretRef": "login"}}})
    database.managed(agent, is_on_gossip=False, readinessGates=[{"conditionType": "group0.dev/rollout"}])
