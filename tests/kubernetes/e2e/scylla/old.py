"""A plain StatefulSet of 5.2 or 5.4 without Raft. The administrator follows the three runbooks for Kubernetes."""
import re

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla import outages
from scylla.real.harness.cluster import until
from scylla.real.harness.loss import ROWS


def create(database):
    database.apply("group0.dev/v1alpha1", "Group0Upgrade", "db", spec={"roll": {"enabled": True}, "clusterRef": {
        "dialect": "ScyllaDB", "statefulSets": ["db"], "scylla": {"credentialsSecretRef": "login"}}})


def restart(database, pod, *options):
    say(run(*database.plugin, "ok-to-stop", pod, "--wait", "10m", *options))
    database.kubectl("delete", "pod", pod)
    until("its replacement pod", lambda: database.kubectl("wait", f"pod/{pod}", "--for=condition=Ready"), 600)


def fix_addresses(database):
    """The nodes broadcast the IPs of their pods, until a Service of their name exists."""
    create(database)
    assert "ClusterIP" in database.status(lambda it: it.get("blockedBy") == "StopNeedsChange")["message"]
    for pod in database.pods:
        database.apply("v1", "Service", pod, spec={
            "selector": {"statefulset.kubernetes.io/pod-name": pod}, "ports": [{"port": 7000}], "publishNotReadyAddresses": True})
    database.configure(database.settings.replace("db-0.db.", "db-0."))
    for pod in database.pods:
        restart(database, pod, "--ignore-keyspace=system_auth")
    remove_former_addresses(database)


def remove_former_addresses(database):
    """Runs the commands that `health` prints, if former pod IPs have stayed in gossip."""
    screen = until("a healthy cluster", lambda: run(*database.plugin, "health"), 180)
    say(screen)
    for command in re.findall(r"kubectl exec .*force_remove_endpoint.*", screen):
        run("sh", "-c", command)
    assert "FormerAddress" not in run(*database.plugin, "health")


def approve(database):
    create(database)
    database.status(lambda it: it.get("blockedBy") == "AwaitingApproval")
    for words in ["status"], ["plan"], ["approve", "--yes"]:
        say(run(*database.plugin, *words, "db"))


def expect_state(database, pods, *states):
    say(until("a healthy cluster", lambda: run(*database.plugin, "health"), 180))
    for pod in pods:
        with database.client(pod) as client:
            rows = client.cql("SELECT value FROM system.scylla_local WHERE key = 'group0_upgrade_state'")
            assert re.findall(r"use_post_raft_procedures|synchronize|recovery", str(rows)) == list(states), rows


def roll_back(database):
    approve(database)
    database.status(lambda it: "restarting" in it["steps"])
    say(run(*database.plugin, "pause", "db"))
    steps = database.status(lambda it: it["phase"] == "Paused")["steps"]
    pod = database.pods[steps.index("restarting")]
    until("the changed pod", lambda: "\nconsistent_cluster_management: true" in database.inside(pod, "cat /etc/scylla/scylla.yaml"), 300)
    database.ready()
    say(run(*database.plugin, "status", "db"))
    database.apply("v1", "ConfigMap", "scylla-config", data={"scylla.yaml": database.settings})
    restart(database, pod)
    expect_state(database, database.pods)
    database.kubectl("delete", "g0u/db")


def move(database):
    approve(database)
    database.status(lambda it: it["phase"] == "Complete")
    database.kubectl("wait", "g0u/db", "--for=condition=ReadyForNextRelease")
    say(run(*database.plugin, "status", "db"))
    expect_state(database, database.pods, "use_post_raft_procedures")
    database.kubectl("delete", "g0u/db")


def recover(database):
    outages.lose_nodes(database)
    # One node is too few for a QUORUM of three replicas.
    code, text = outages.recover(database, "--shrink")
    assert code == 1 and "NOT complete" in " ".join(text.split())
    left = "\n".join(database.get("g0u/db")["status"]["recovery"]["plan"])
    with database.client() as client:
        for statement in re.findall(r"ALTER KEYSPACE .*;", left):
            client.cql(statement)
    expect_state(database, database.pods[2:], "use_post_raft_procedures")
    with database.client() as client:
        assert len(client.cql("SELECT id FROM shop.rows", "QUORUM")) == ROWS
