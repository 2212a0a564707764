"""Times the operator's recovery of one pod of three, beside a script that sends the same commands without any check."""
import json
import threading
import time

from bench_recover import (
    SETTLING_SECONDS,
    Client,
    compare,
    delete_log,
    exclude,
    forget,
    group_of,
)
from cluster import until
from health import healthy
from kubernetes import Kubernetes
from loss import ROWS, Loss, fill, lose, read, start
from pods import MAP, SETTINGS, Story
from user import User

SURVIVOR, LOST = "db-0", ["db-1", "db-2"]


def by_script(story: Story, loss: Loss) -> None:
    api, namespace, kubelet = story.api, story.user.name, story.kubelet
    [survivor] = loss.survivors
    group = group_of(survivor)

    def configure(line: str) -> None:
        api.kubectl(namespace, "patch", "configmap", MAP, "-p", json.dumps({"data": {"scylla.yaml": line + SETTINGS}}))

    def recreate(pod: str) -> None:
        api.kubectl(namespace, "delete", "pod", pod, "--wait=false")
        before = len(kubelet.started)
        until(f"the start of {pod}", lambda: len(kubelet.started) > before)

    survivor.rest("POST", "/storage_service/snapshots?tag=floor")
    configure(f"recovery_leader: {survivor.host_id()}\n")
    recreate(SURVIVOR)
    forget(survivor)
    recreate(SURVIVOR)

    exclude(survivor, loss)
    configure("")
    recreate(SURVIVOR)

    for pod, host in zip(LOST, loss.lost, strict=True):
        configure(f"replace_node_first_boot: {host}\n")
        api.kubectl(namespace, "delete", "pvc", f"data-{pod}", "--wait=false")
        recreate(pod)
        survivor.rest("POST", "/storage_service/quiesce_topology")
    configure("")

    story.user.shell("nodetool cluster repair", survivor)
    for node in kubelet.nodes.values():
        story.user.shell("nodetool repair -pr", node)
    delete_log(survivor, group)


def by_operator(story: Story, loss: Loss) -> None:
    story.edit(confirmDead=[{"hostID": host, "reason": "killed"} for host in loss.lost])
    until("the plan", lambda: story.status().get("blockedBy") == "AwaitingApproval")

    story.edit(approvedPlanHash=story.status()["recovery"]["planHash"])
    until("the recovery", lambda: story.status()["recovery"]["step"] == "Done")


def measure(user: User, api: Kubernetes, program: str) -> None:
    """One cluster loses its two other pods twice. The operator watches it before the second loss."""
    survivor, *_ = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})

    story = Story(user, api)
    story.adopt()
    threading.Thread(target=story.kubelet.run, daemon=True).start()

    times = []
    for way in by_script, by_operator:
        if way is by_operator:
            story.rehearse()
        loss = lose(user, program, tables, [story.kubelet.nodes[pod] for pod in LOST])
        story.kubelet.notice(loss)
        time.sleep(SETTLING_SECONDS)

        client = Client(survivor, tables)
        way(story, loss)
        times.append(client.end())

        healthy(user)
        assert all(len(read(survivor, table)) == ROWS for table in tables)

    story.kubelet.is_running = False
    compare(user, *times)
