"""A cluster that forces gossip is watched, restarted and moved by one Group0Upgrade."""
import json
import re
import time

from database import FORCED, run, say, until


def watch_roll_and_move(database):
    shown = []

    def status(holds):
        def probe():
            found = database.get("g0u/db")
            it = found.get("status", {})
            it["steps"] = [node["step"] for node in it.get("nodes", [])]
            if shown[-1:] != [line := f"{it.get('phase')} {it['steps']}: {it.get('message', '')[:300]}"]:
                shown.append(line)
                say(line)
            return it.get("observedGeneration") == found["metadata"]["generation"] and holds(it) and it
        return until("the status", probe, 1800)

    def edit(**spec):
        database.kubectl("patch", "g0u/db", "--type=merge", "-p", json.dumps({"spec": spec}))

    def uids():
        return {database.get(f"pod/{it}")["metadata"]["uid"] for it in database.pods}

    before = uids()
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec={"dryRun": True, "clusterRef": {
        "dialect": "ScyllaDB", "statefulSets": [database.set], "scylla": {"credentialsSecretRef": "login"}}})
    status(lambda it: it["health"]["status"] == "healthy")
    edit(dryRun=False, roll={"enabled": True})
    with database.client() as client:
        client.cql(re.search("ALTER KEYSPACE.*?;", status(lambda it: "lock users out" in it["message"])["message"])[0])
    for pod in database.pods:
        database.inside(pod, "nodetool repair system_auth")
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
