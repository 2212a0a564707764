"""Everyday changes to the guarded StatefulSet of `membership`. None of them may restart a pod."""
import contextlib
import json
import time
from collections.abc import Iterator
from typing import Any

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import lasting, membership, writes
from kubernetes.e2e.scylla.database import Database
from scylla.real.harness.cluster import until
from scylla.real.harness.settings import changed

# The operator and the API server run on this machine.
CONTROL_PLANE = "group0-control-plane"
WEBHOOK_PORT = "10250"
# A needless rollout would begin within this time.
CALM_SECONDS = 45


def change_without_restarts(database: Database) -> None:
    before = lasting.uids(database)

    with writes.application(database):
        for change in set_ignored_key, orphan_pods, close_webhook, grow_and_shrink:
            say(change.__name__)
            change(database)
            membership.settled(database, 3)
            assert lasting.uids(database) == before, f"{change.__name__} has restarted a pod"


def evict(database: Database, pod: str) -> str:
    """Makes a dry run. Returns the refusal, or nothing."""
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
    path = f"/api/v1/namespaces/{database.namespace}/pods/{pod}/eviction?dryRun=All"

    try:
        database.kubectl("create", "--raw", path, "-f", "-", given=eviction)
    except OSError as refusal:
        return str(refusal)
    return ""


def drains(database: Database, is_guarded: bool) -> str:
    """Waits until the status says that, and returns its line about drains."""
    def line(status: dict[str, Any]) -> dict[str, Any]:
        return next((it for it in status.get("protection", []) if it["subject"] == "drains"), {})

    return json.dumps(line(database.status(lambda status: line(status).get("guarded") is is_guarded)))


def set_ignored_key(database: Database) -> None:
    """A new object finds a key in the file that the servers ignore."""
    spec = database.get("g0u/db")["spec"]
    database.kubectl("delete", "g0u/db")
    settings = database.get("configmap/scylla-config")["data"]["scylla.yaml"]
    database.apply("v1", "ConfigMap", "scylla-config", data={"scylla.yaml": changed(settings, {"concurrent_reads": 64})})

    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec=spec)
    membership.settled(database, 3)
    time.sleep(CALM_SECONDS)


def orphan_pods(database: Database) -> None:
    """People do this to change a field that a StatefulSet does not let them change."""
    spec = database.get("statefulset/db")["spec"]
    database.kubectl("delete", "statefulset/db", "--cascade=orphan")
    until("the refusal", lambda: "StatefulSet db does not exist" in evict(database, "db-0"), 60)

    database.apply("apps/v1", "StatefulSet", "db", spec=spec)
    until("an allowed eviction", lambda: not evict(database, "db-0"), 180)


@contextlib.contextmanager
def dropped(port: str) -> Iterator[None]:
    def firewall(verb: str) -> None:
        run("docker", "exec", CONTROL_PLANE, "iptables", verb, "OUTPUT", "-p", "tcp", "--dport", port, "-j", "DROP")

    firewall("--insert")
    try:
        yield
    finally:
        firewall("--delete")


def close_webhook(database: Database) -> None:
    drains(database, is_guarded=True)
    with dropped(WEBHOOK_PORT):
        line = drains(database, is_guarded=False)

    assert "does not reach the webhook" in line and "evictionWebhook.port" in line, line
    drains(database, is_guarded=True)


def grow_and_shrink(database: Database) -> None:
    database.kubectl("scale", "statefulset/db", "--replicas=4")
    membership.settled(database, 4)
    assert f"decommission -n {database.namespace} db-3" in membership.refusal(database, "scale", "statefulset/db", "--replicas=3")

    say(until("a yes", lambda: run(*database.plugin, "ok-to-remove", "db-3"), 180))
    database.kubectl("exec", "db-3", "--", "nodetool", "decommission")
    until("the scale-down", lambda: database.kubectl("scale", "statefulset/db", "--replicas=3"), 180)
    database.kubectl("delete", "pvc/data-db-3")
