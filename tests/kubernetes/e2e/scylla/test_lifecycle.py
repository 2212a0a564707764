"""The scenario that `group0-node` runs, too, and the losses that the mode Automatic repairs."""
import time

import pytest

from kubernetes.e2e.kind import run, say, second_name, worker
from kubernetes.e2e.lifecycle import Administrator
from kubernetes.e2e.scylla import writes
from scylla.qualify.catalogue import Job, qualifies

CLUSTER = {"dialect": "ScyllaDB", "statefulSets": ["db"], "scylla": {"credentialsSecretRef": "login"}}
DEAD_AFTER = 30
CLIENTS_CONNECT_WITHIN = 20


def manage(database, spec, patience=1200):
    """Lets the operator roll changes out, and creates its object."""
    database.kubectl("patch", "statefulset/db", "-p", '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}')
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec={"clusterRef": CLUSTER} | spec)
    return Administrator(database.plugin[0], database.namespace, "db", patience=patience)


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("life")
def test_lifecycle(new_database):
    new_database.plain(is_seed_in_template=False, is_on_gossip=True)
    image = second_name(new_database.image)

    with writes.application(new_database):
        manage(new_database, {}).live(
            set_image=lambda: new_database.kubectl("set", "image", "statefulset/db", f"scylla={image}"),
            scale=lambda count: new_database.kubectl("scale", "statefulset/db", f"--replicas={count}"))


@qualifies(Job.KIND, "2026.1")
@pytest.mark.layout("life")
@pytest.mark.parametrize("logs_in_late", [pytest.param(False, id="connected"), pytest.param(True, id="logging_in")])
def test_automatic(new_database, logs_in_late):
    """A partition starts nothing. A Kubernetes node that is deleted with its local volume is replaced without a person.

    If the clients log in just after the partition, the replacement waits an hour for their audit writes.
    """
    new_database.plain(is_seed_in_template=False)
    administrator = manage(new_database, {"recovery": {"mode": "Automatic", "deadAfter": f"{DEAD_AFTER}s"}}, patience=4800)
    hosts = administrator.await_whole(3)
    machine = new_database.get("pod/db-1")["spec"]["nodeName"]

    with writes.application(new_database):
        if not logs_in_late:
            time.sleep(CLIENTS_CONNECT_WITHIN)
        worker("cut", machine)
        administrator.await_status("db-1 to be down", lambda status: any("since" in host for host in status.get("silent", [])))
        time.sleep(2 * DEAD_AFTER)
        assert "recovery" not in administrator.status()

        began = time.monotonic()
        worker("lose", machine)
        run("kubectl", "delete", "node", machine)
        administrator.await_whole(3, without=[hosts["db-1"]])
        say(f"the cluster is whole {time.monotonic() - began:.0f} s after the loss, with deadAfter {DEAD_AFTER} s")

    assert new_database.get("g0u/db")["metadata"]["generation"] == 1
