"""Members of a guarded StatefulSet come and go under a client. The person follows the runbook, and what is printed."""
import copy
import json
import re
import shlex
import subprocess

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import lasting, outages, usual, writes
from scylla.real.harness.cluster import until
from support.paths import ROOT

RUNBOOK = "".join((ROOT / f"docs/tasks/{page}.md").read_text() for page in ("add-or-remove-node", "replace-node"))


def commands(heading):
    section = RUNBOOK.partition(f"## {heading}\n")[2].partition("\n## ")[0]
    return "".join(re.findall(r"```sh\n(.*?)```", section, re.DOTALL)).splitlines()


def follow(database, heading):
    for line in commands(heading):
        say(f"person: {line}")
        words = shlex.split(line.replace("-n scylla", f"-n {database.namespace}"))
        if words[1] == "group0":
            words = [database.plugin[0], "kubectl", *words[2:]]

        if "decommission" in words:
            words.append("--yes")

        # These two refuse while the new node settles.
        if {"health", "decommission"} & set(words):
            say(until(line, lambda words=words: run(*words), 180))
        else:
            say(run(*words))


def settled(database, members):
    def holds(status):
        is_ready = any((it["type"], it["status"]) == ("Ready", "True") for it in status.get("conditions", []))
        return is_ready and [it["answers"] for it in status["members"]] == [True] * members

    return database.status(holds)


def create(database):
    usual.create(database, None)
    database.kubectl("patch", "statefulset/db", "-p", '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}')
    cluster = {"dialect": "ScyllaDB", "statefulSets": ["db"], "scylla": {"credentialsSecretRef": "login"}}
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec=lasting.SPEC | {"clusterRef": cluster})
    settled(database, 3)


def refusal(database, *words):
    result = subprocess.run(["kubectl", "-n", database.namespace, *words], capture_output=True, text=True, check=False)
    say(result.stderr)
    assert result.returncode
    return result.stderr


def lose_volume(database, pod):
    deletion = "delete", "--wait=false", f"pvc/data-{pod}"
    run(*re.search(r"kubectl annotate .*=true", refusal(database, *deletion))[0].split())
    database.kubectl(*deletion)

    # The pod still serves, but its stop would now lose the node.
    gate = subprocess.run([*database.plugin, "ok-to-stop", pod], capture_output=True, text=True, check=False)
    assert gate.returncode == 1 and f"data-{pod}" in gate.stdout, gate

    database.kubectl("delete", "pod", "--grace-period=1", pod)

    database.status(lambda status: any(it["reason"] == "EmptyVolume" and pod in it["message"] for it in status["conditions"]))
    say(usual.health(database))


def replace(database, pod):
    """Returns the number of further commands that the person has run."""
    [line] = commands("In Kubernetes")
    options = line.replace("db-1", pod).split()[5:]
    survivors = [it for it in database.pods if it != pod]
    before = {it: database.get(f"pod/{it}")["metadata"]["uid"] for it in survivors}

    code, screen = outages.recover(database, *options, answer="db")
    further = outages.printed(screen) if code else []
    if further:
        run("bash", "-exc", "\n".join(further))
        code, screen = outages.recover(database, *options, answer="db")

    assert code == 0 and "The recovery is complete" in screen and screen.count("To confirm") == 1
    assert before == {it: database.get(f"pod/{it}")["metadata"]["uid"] for it in survivors}
    return len(further)


def lose_seed(database):
    """Pod 0 is the only seed, so its empty node founds a second cluster. The client does not use that pod."""
    others = copy.copy(database)
    others.pods = database.pods[1:]

    with writes.application(others):
        lose_volume(database, "db-0")
        assert replace(database, "db-0") == 2
        database.kubectl("set", "selector", "service/db-seed", "app=scylla")
        settled(database, 3)


def lose_in_rollout(database):
    """A harmless commit halts at its first pod, because that pod loses its volume."""
    with writes.application(database):
        database.kubectl("set", "env", "statefulset/db", "COMMIT=2")
        status = database.status(lambda it: "being checked" in it["steps"])
        pod = status["nodes"][status["steps"].index("being checked")]["podName"]
        lose_volume(database, pod)

        database.lost = [pod]
        code, screen = outages.recover(database)
        assert code == 0 and f"--lost {pod}" in screen, "a script that names no pod changes nothing"

        assert replace(database, pod) == 0
        settled(database, 3)
        assert all(database.inside(it, "echo $COMMIT") == "2\n" for it in database.pods)


def add_and_retire_rack(database):
    spec = json.loads(json.dumps(database.get("statefulset/db")["spec"]).replace('"files"', '"files-b"'))
    spec["selector"]["matchLabels"]["rack"] = spec["template"]["metadata"]["labels"]["rack"] = "b"
    database.apply("v1", "ConfigMap", "files-b", data={"cassandra-rackdc.properties": "dc=dc\nrack=b\n"})
    database.apply("apps/v1", "StatefulSet", "db-b", spec=spec | {"replicas": 0})
    before = lasting.uids(database)

    # ScyllaDB moves no replica of a tablet into a rack that has one already, so this rack could never leave.
    client = writes.connect(database, "db-0", 120)
    client.cql("DROP KEYSPACE IF EXISTS shop")
    client.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc': 3} AND tablets = {'enabled': false}")

    with writes.application(database):
        follow(database, "Add a node to ScyllaDB")
        settled(database, 4)
        assert f"decommission -n {database.namespace} db-b-0" in refusal(database, "scale", "statefulset/db-b", "--replicas=0")

        follow(database, "Remove a node from ScyllaDB")
        settled(database, 3)

    assert lasting.uids(database) == before
