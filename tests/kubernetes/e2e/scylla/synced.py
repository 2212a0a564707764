"""Flux applies ScyllaCluster, ConfigMap and Group0Upgrade every 30 s. The administrator runs only what is printed."""
import contextlib
import json
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import outages
from kubernetes.e2e.scylla.database import FORCED
from scylla.real.harness.cluster import until


@contextlib.contextmanager
def flux(database, has_set=False, **spec):
    """`database.settings` is scylla.yaml in Git. If that `has_set`, `database.image` is the image of the StatefulSet."""
    def manifest(version, kind, name, **fields):
        return json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": database.namespace}, **fields})

    def sync():
        for it in sets:
            it["template"]["spec"]["containers"][0]["image"] = database.image
        own = [manifest("apps/v1", "StatefulSet", "db", spec=it) for it in sets]
        run("gitops", "sync", given="\n".join([*fixed, *own, manifest("v1", "ConfigMap", "scylla-config", data={"scylla.yaml": database.settings})]))

    def repeat():
        while not ended.wait(30):
            sync()

    sets = [database.get("statefulset/db")["spec"]] if has_set else []
    reference = {"dialect": "ScyllaDB", "statefulSets": [database.set], "scylla": {"credentialsSecretRef": "login"}}
    fixed = [manifest("group0.dev/v1alpha1", "Group0Upgrade", "db", spec=spec | {"clusterRef": reference})]
    if database.set != "db":
        fixed.append(manifest("scylla.scylladb.com/v1", "ScyllaCluster", "db", spec=database.get("scyllacluster/db")["spec"]))
    database.settings, ended = database.get("configmap/scylla-config")["data"]["scylla.yaml"], threading.Event()
    sync()
    with ThreadPoolExecutor() as pool:
        syncs = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
        syncs.result()


def obey(text):
    command = re.findall(r"kubectl annotate [^`\n]*", text)[-1]
    say(f"person: {command}")
    run("bash", "-c", command)


def verdict(database, expected):
    until(expected, lambda: run("gitops", "kstatus", given=json.dumps(database.get("g0u/db"))).strip() == expected, 120)


def move(database):
    """The person forgets Git until the run stalls, and resumes Flux too early."""
    with flux(database, roll={"enabled": True}):
        database.status(lambda it: it.get("blockedBy") == "AwaitingApproval")
        say(text := until("the approval", lambda: run(*database.plugin, "approve", "--yes"), 60))
        assert all(it in text for it in ("Flux", "ALTER", "sctool"))
        stalled = database.status(lambda it: it.get("blockedBy") == "ChangeReverted")
        verdict(database, "Failed")
        obey(stalled["message"])
        crash_a_finished_pod(database)
        database.status(lambda it: it["phase"] == "Complete")
        verdict(database, "Current")
        say(text := run(*database.plugin, "status"))
        obey(text)
        assert "Flux" in database.status(lambda it: "GossipKeyInFile" in str(it.get("findings")))["message"]
        verdict(database, "Failed")
        for words, code in (["check"], 1), (["health"], 0), (["ok-to-stop", database.pods[1]], 1):
            said = subprocess.run([*database.plugin, *words], capture_output=True, text=True)
            say(said.stdout)
            assert said.returncode == code and "force_gossip_topology_changes" in said.stdout
        database.settings = database.settings.replace(FORCED, "")
        verdict(database, "Current")


def crash_a_finished_pod(database):
    steps = database.status(lambda it: it["steps"].count("restarted") >= 1 and "restarting" in it["steps"])["steps"]
    pod = database.pods[steps.index("restarted")]
    database.inside(pod, "pkill -SEGV -x scylla")
    assert "Segmentation fault" in database.status(lambda it: it.get("blockedBy") == "RollFailed" and "Its log" in it["message"])["message"]
    run(*database.plugin, "ok-to-stop", pod, "--wait", "10m")
    database.kubectl("delete", "pod", pod)


def recovery(database):
    """Git has the object that only watches. The person overlooks the plan's advice, and suspends Flux when the recovery stalls."""
    with flux(database, dryRun=True):
        verdict(database, "Current")
        outages.lose_nodes(database)
        code, text = outages.recover(database)
        assert code == 3
        run("bash", "-ec", "\n".join(re.findall(r"^    (kubectl delete .*)", text, re.MULTILINE)))
        code, text = outages.recover(database)
        assert code == 3 and "Before you approve" in text and "keeps reverting" in text and "could not check" not in text
        obey(text)
        code, text = outages.recover(database)
        assert code == 0
        obey(text)
        database.verify(database.pods[2])
        assert database.get("g0u/db")["spec"]["dryRun"] and "SharedMachine" in run(*database.plugin, "health")
        verdict(database, "Current")
        say(run(*database.plugin, "status"))
        say(text := run(*database.plugin, "ok-to-remove", database.pods[0], "--ignore-keyspace=shop"))
        assert "of free space" in " ".join(text.split())
