"""scylla-operator changes the members of a cluster that our admission policies and our webhook protect."""
import json

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import drains, lasting, membership, writes
from kubernetes.e2e.scylla.database import Database
from scylla.real.harness.cluster import until

PATIENCE = 900


def settle(database: Database, members: int) -> None:
    """Waits until both operators have nothing left to do."""
    def is_rolled_out() -> bool:
        cluster = database.get("scyllacluster/db")
        conditions = {it["type"]: it["status"] for it in cluster["status"]["conditions"]}
        return (cluster["status"]["observedGeneration"] == cluster["metadata"]["generation"] and cluster["status"]["readyMembers"] == members
                and [conditions[it] for it in ("Available", "Progressing", "Degraded")] == ["True", "False", "False"])

    until(f"scylla-operator to have {members} members", is_rolled_out, PATIENCE)
    membership.settled(database, members)


def hosts(database: Database) -> dict[str, str]:
    return {it["podName"]: it["hostID"] for it in database.get("g0u/db")["status"]["members"] if "podName" in it}


def edit(database: Database, path: str, value: object) -> None:
    database.kubectl("patch", "scyllacluster/db", "--type=json", "-p", json.dumps([{"op": "add", "path": path, "value": value}]))


def enable_parallel_operations(database: Database) -> None:
    """That is the default of a new cluster. scylla-operator deletes the StatefulSet for it, and keeps the pods."""
    before = lasting.uids(database)
    edit(database, "/spec/enableParallelNodeOperations", value=True)

    until("the new StatefulSet", lambda: database.get(f"statefulset/{database.set}")["spec"]["podManagementPolicy"] == "Parallel", PATIENCE)
    settle(database, 3)
    assert lasting.uids(database) == before


def scale_out_and_in(database: Database) -> None:
    """A person may not remove the new node. scylla-operator may, and deletes its PVC."""
    before, pvc = lasting.uids(database), f"data-{database.set}-3"

    with writes.application(database):
        edit(database, "/spec/datacenter/racks/0/members", 4)
        settle(database, 4)
        assert "would lose pods of members" in membership.refusal(database, "scale", f"statefulset/{database.set}", "--replicas=3")
        assert "has the data of the member" in membership.refusal(database, "delete", f"pvc/{pvc}")

        edit(database, "/spec/datacenter/racks/0/members", 3)
        settle(database, 3)
        until("the deletion of the PVC", lambda: pvc not in database.kubectl("get", "pvc"), PATIENCE)

    assert lasting.uids(database) == before


def replace_node(database: Database) -> None:
    """scylla-operator deletes the PVC of a running node, and then evicts its pod."""
    pod, before = database.pods[1], hosts(database)

    with writes.application(database):
        database.kubectl("label", f"service/{pod}", "scylla/replace=")
        until("the new host", lambda: hosts(database).get(pod) not in (None, before[pod]), PATIENCE)
        settle(database, 3)

    assert hosts(database).items() - before.items() == {(pod, hosts(database)[pod])}
    say(until("a healthy cluster", lambda: run(*database.plugin, "health"), 180))


def drain(database: Database) -> None:
    """The first drain passes. The next pod stays until the first is back."""
    first, second = (database.get(f"pod/{it}")["spec"]["nodeName"] for it in database.pods[:2])
    before = lasting.uids(database)

    with writes.application(database):
        run("kubectl", "drain", first, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=10m")
        refused = drains.drain(second, "--timeout=30s")
        run("kubectl", "uncordon", first)
        assert refused.returncode and f"{database.pods[1]} must not stop now" in refused.stderr
        settle(database, 3)

    assert len(before - lasting.uids(database)) == 1
