"""All three machines are drained at once, while a client of each node reads and writes at QUORUM."""
import collections
import contextlib
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from kubernetes.e2e.kind import run, say
from kubernetes.e2e.scylla.synced import flux
from scylla.real.harness.cluster import until
from scylla.scenes import record

UNAVAILABLE = 0x1000
RETRIED = "Unavailable from a node that has just started"


def retry(database, pod, statement):
    """Asks the next node, once, as the default policy of ScyllaDB's drivers does."""
    with database.client(database.pods[database.pods.index(pod) - 1], 20) as client:
        return client.select(statement, "QUORUM")


def ask(database, pod, ended):
    """Returns how often each error code has come. None stands for a success.

    A restarted node can serve CQL before its peers reach it: see `with_routes`. Only until its first success is a request retried.
    """
    codes, has_served = collections.Counter(), True
    while not ended.wait(3):
        with contextlib.suppress(OSError, record.LoginRefused), database.client(pod, 20) as client:
            while not ended.wait(0.5):
                for statement in "INSERT INTO shop.rows (id) VALUES (1)", "SELECT id FROM shop.rows WHERE id = 1":
                    answer = client.select(statement, "QUORUM")
                    has_served |= "error" not in answer
                    if answer.get("code") == UNAVAILABLE and not has_served:
                        codes[RETRIED] += 1
                        with contextlib.suppress(OSError, record.LoginRefused):
                            answer = retry(database, pod, statement)
                        ended.wait(2)
                    codes[answer.get("code")] += 1
                    if "error" in answer:
                        say(f"{pod}: {answer['error']}")
        has_served = False
    return codes


def drain(machine, *options):
    line = ["kubectl", "drain", machine, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=30m", *options]
    result = subprocess.run(line, capture_output=True, text=True)
    # Its pod has a local volume.
    run("kubectl", "uncordon", machine)
    reasons = collections.Counter(it for it in result.stderr.splitlines() if "evicting" in it)
    say(f"{machine}: exit code {result.returncode}" + "".join(f"\n  {count} × {it}" for it, count in reasons.items()))
    return result


def all_at_once(database):
    def pods():
        return [database.get(f"pod/{it}") for it in database.pods]

    database.fill()
    before, ended = pods(), threading.Event()
    machines = [it["spec"]["nodeName"] for it in before]
    with flux(database, dryRun=True):
        until("the budget", lambda: database.get("pdb")["items"][0]["status"]["disruptionsAllowed"])
        refused = drain(machines[0], "--timeout=30s")
        assert refused.returncode and "QUORUM would fail" in refused.stderr and "single" in refused.stderr
    with flux(database, dryRun=True, eviction={"ignoreKeyspaces": ["single", "ring"]}), ThreadPoolExecutor(6) as pool:
        clients = [pool.submit(ask, database, it, ended) for it in database.pods]
        try:
            assert [it.returncode for it in pool.map(drain, machines)] == [0] * 3
            run(*database.plugin, "ok-to-stop", database.pods[0], "--wait=10m", "--ignore-keyspace=single", "--ignore-keyspace=ring")
            database.ready()
        finally:
            ended.set()
    codes = sum((it.result() for it in clients), collections.Counter())
    say(f"answers by error code: {dict(codes)}")
    assert codes[None] > 100 and not codes[UNAVAILABLE]
    assert all(old["metadata"]["uid"] != new["metadata"]["uid"] for old, new in zip(before, pods(), strict=True))
    return codes


def routes(database, verb):
    for machine in database.get("nodes")["items"]:
        run("docker", "exec", machine["metadata"]["name"], "ip", "route", verb, "unreachable", machine["spec"]["podCIDR"])


def with_routes(database):
    """kind drops the packets for a pod that is gone, so a peer waits two minutes for its connection. Here they are rejected."""
    routes(database, "replace")
    try:
        assert not all_at_once(database)[RETRIED]
    finally:
        routes(database, "delete")
