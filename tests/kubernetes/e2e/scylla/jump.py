"""Pods of 2025.1 with tablets lose their majority, and rejoin with the next image. The administrator does only what is printed."""
import json
import re
import subprocess
import tempfile
import time

from kubernetes.e2e.kind import say, worker
from kubernetes.e2e.scylla import outages, usual

# The image, its user, the seed, the order of the pods and the fence each end one run at most.
RUNS_MAX = 7


def lose_nodes(database):
    """Only the machine of the last pod is left."""
    database.fill(has_tablets=True)
    machines = {pod: database.get(f"pod/{pod}")["spec"]["nodeName"] for pod in database.pods}
    counts = {machine: list(machines.values()).count(machine) for machine in machines.values()}
    left = next(it for it in reversed(machines.values()) if counts[it] == len(machines) // 2)

    database.lost = [pod for pod, machine in machines.items() if machine != left]
    for machine in counts.keys() - {left}:
        worker("lose", machine)
    time.sleep(30)


def commit(database, image):
    say(f"person: commits {image} with OnDelete")
    template = {"spec": {"containers": [{"name": "scylla", "image": image}]}}
    spec = {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}, "template": template}
    database.kubectl("patch", "statefulset/db", "-p", json.dumps({"spec": spec}))


def recover(database, image):
    lose_nodes(database)

    options = []
    for _ in range(RUNS_MAX):
        code, text = outages.recover(database, *options)
        words = " ".join(text.split())
        if code == 0:
            break

        if not options:
            options = ["--to", re.findall(r"`kubectl group0 recover -n \S+ --to (\S+)`", words)[-1], "--accept", "undocumented"]
            commit(database, image)
        for command in outages.printed(text) + re.findall(r"`(kubectl patch [^`]+)`", text)[-1:]:
            say(f"person: {command}")
            with tempfile.TemporaryDirectory() as folder:
                subprocess.run(["bash", "-c", command], cwd=folder, check=True)
    assert code == 0 and "does NOT document" in words and "toRelease" in words

    usual.verify(database)
    database.kubectl("delete", "pod", *database.pods)
    usual.verify(database)
    with database.client() as client:
        client.cql("CREATE TABLE shop.later (id int PRIMARY KEY)")
    assert all(database.get(f"pod/{pod}")["spec"]["containers"][0]["image"] == image for pod in database.pods)
    assert not database.get("g0u/db")["status"].get("silent")
