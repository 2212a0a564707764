"""All three machines are drained at once, while a client of each node reads and writes at QUORUM."""
import collections
import contextlib
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from database import record, run, say, until
from synced import flux

UNAVAILABLE = 0x1000


def ask(database, pod, ended):
    """Returns how often each error code has come. None stands for a success.

    A restarted node serves CQL before it reaches its peers. Its errors are also counted apart, to show their cause.
    """
    codes, has_served = collections.Counter(), True
    while not ended.wait(3):
        with contextlib.suppress(OSError, record.LoginRefused), database.client(pod, 20) as client:
            while not ended.wait(0.5):
                for statement in "INSERT INTO shop.rows (id) VALUES (1)", "SELECT id FROM shop.rows WHERE id = 1":
                    answer = client.select(statement, "QUORUM")
                    has_served |= "error" not in answer
                    codes[answer.get("code")] += 1
                    codes["of these, before the first success after a restart"] += not has_served
                    if "error" in answer and has_served:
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
