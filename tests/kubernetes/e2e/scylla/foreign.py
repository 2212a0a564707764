"""A StatefulSet as charts write it: its own name for the container, all settings as arguments, and a hook that decommissions."""
import json
import re
import subprocess
import time
from typing import Any

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import drains, lasting, outages, usual, writes
from kubernetes.e2e.scylla.database import OPTIONS, SPREAD, Database
from scylla.real.harness.cluster import until
from scylla.real.harness.settings import SMALL

HOOK = {"preStop": {"exec": {"command": ["bash", "-c", "nodetool decommission"]}}}


def create(database: Database) -> None:
    drains.routes(database, "replace")

    settings = [f"--{key.replace('_', '-')}={json.dumps(value)}" for key, value in SMALL.items()]
    seed = f"db-0.db.{database.namespace}.svc.cluster.local"
    server = {
        "name": database.container, "image": database.image, "lifecycle": HOOK, "readinessProbe": {"tcpSocket": {"port": 9042}},
        "args": ["--seeds", seed, "--smp", "1", *OPTIONS.split(), *settings],
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/scylla"}],
    }
    labels = {"app": "scylla"}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}

    database.apply("v1", "Service", "db", spec={"clusterIP": "None", "selector": labels})
    database.apply("apps/v1", "StatefulSet", "db", spec={
        "replicas": 3, "serviceName": "db", "selector": {"matchLabels": labels}, "volumeClaimTemplates": [claim], "updateStrategy": {"type": "OnDelete"},
        "template": {"metadata": {"labels": labels}, "spec": {"affinity": SPREAD, "containers": [server]}}})
    database.ready()

    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec=lasting.SPEC | {"clusterRef": {"dialect": "ScyllaDB", "statefulSets": ["db"]}})
    assert gaps(database) == {"drains", "recovery"}


def gaps(database: Database) -> set[str]:
    status = database.status(lambda it: it.get("completedRelease") and it.get("protection"))
    say(run(*database.plugin, "status"))
    return {line["subject"] for line in status["protection"] if not line["guarded"]}


def edit_server(database: Database, **fields: Any) -> None:
    containers = [{"name": database.container, **fields}]
    database.kubectl("patch", "statefulset/db", "-p", json.dumps({"spec": {"template": {"spec": {"containers": containers}}}}))


def refusal(database: Database, words: str) -> str:
    return str(database.status(lambda it: it.get("blockedBy") == "RolloutRefused" and words in it["message"]) and database.get("g0u/db")["status"]["message"])


def remove_hook(database: Database) -> None:
    """Follows the manual. The last pod without the hook ends the refusal."""
    edit_server(database, lifecycle=None)
    refusal(database, "decommissions")

    for pod in database.pods:
        run(*database.plugin, "ok-to-stop", pod, "--allow", "StopHook", "--wait", "10m")
        database.kubectl("exec", pod, "--", "nodetool", "drain")
        database.kubectl("delete", "pod", pod)
        time.sleep(5)
        database.ready()

    lasting.complete(database)
    assert gaps(database) == {"recovery"}


def jump(database: Database, image: str) -> None:
    """The next image has another user. The person runs only what is printed."""
    before = lasting.uids(database)

    with writes.application(database):
        database.image = image
        edit_server(database, image=image)

        message = refusal(database, "from root to scylla")
        assert lasting.uids(database) == before
        [command] = re.findall("`(kubectl patch .*)`", message)
        say(f"person: {command}")
        subprocess.run(["bash", "-c", command], check=True)

        assert lasting.complete(database) == 1

    assert all(database.inside(pod, "id -un").strip() == "scylla" for pod in database.pods)


def recover(database: Database) -> None:
    """No ConfigMap has scylla.yaml, as the status has said."""
    until("the named gap", lambda: "no ConfigMap" in json.dumps(database.get("g0u/db")["status"]["protection"]), 120)

    with database.client() as client:
        client.cql("DROP KEYSPACE IF EXISTS shop")
    outages.lose_nodes(database)
    usual.obey(database)
    usual.verify(database)
