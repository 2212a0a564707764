"""A cluster that forces gossip is watched, restarted and moved by one Group0Upgrade."""
import json
import time

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla.database import FORCED
from scylla.real.harness.cluster import until


def watch_roll_and_move(database):
    status = database.status

    def edit(**spec):
        database.kubectl("patch", "g0u/db", "--type=merge", "-p", json.dumps({"spec": spec}))

    def uids():
        return {database.get(f"pod/{it}")["metadata"]["uid"] for it in database.pods}

    before = uids()
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec={"dryRun": True, "clusterRef": {
        "dialect": "ScyllaDB", "statefulSets": [database.set], "scylla": {"credentialsSecretRef": "login"}}})
    status(lambda it: it["health"]["status"] == "healthy")
    edit(dryRun=False, roll={"enabled": True})
    status(lambda it: it.get("blockedBy") == "AwaitingApproval")
    assert uids() == before and FORCED in database.get("configmap/scylla-config")["data"]["scylla.yaml"]
    say(until("the approval", lambda: run(*database.plugin, "approve", "db", "--yes"), 60))
    status(lambda it: "restarting" in it["steps"])
    edit(paused=True)
    until("a new pod", lambda: uids() != before)
    database.ready()
    time.sleep(20)
    assert len(uids() & before) == 2, "a pause holds the roll"
    run("kubectl", "delete", "pod", "-n", "group0-system", "--all")
    edit(paused=False)
    status(lambda it: it["phase"] == "Complete")
    database.kubectl("wait", "g0u/db", "--for=condition=ReadyForNextRelease")
    assert not uids() & before
    database.settings = database.settings.replace(FORCED, "")
    database.kubectl("delete", "g0u/db")
