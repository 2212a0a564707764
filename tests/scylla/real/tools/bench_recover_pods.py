"""Times the operator's recovery of one pod of three, beside a script that sends the same commands without any check."""
import json
import threading
import time

from scylla.real.harness.cluster import until
from scylla.real.harness.health import healthy
from scylla.real.harness.kubernetes import Kubernetes
from scylla.real.harness.loss import ROWS, Loss, fill, lose, read, start
from scylla.real.harness.pods import MAP, SETTINGS, OperatedCluster
from scylla.real.harness.user import User
from scylla.real.tools.bench_recover import SETTLING_SECONDS, Client, compare, delete_log, exclude, forget, group_of

SURVIVOR, LOST = "db-0", ["db-1", "db-2"]


def by_script(operated: OperatedCluster, loss: Loss) -> None:
    api, namespace, kubelet = operated.api, operated.user.name, operated.kubelet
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

    operated.user.shell("nodetool cluster repair", survivor)
    for node in kubelet.nodes.values():
        operated.user.shell("nodetool repair -pr", node)
    delete_log(survivor, group)


def by_operator(operated: OperatedCluster, loss: Loss) -> None:
    operated.edit(confirmDead=[{"hostID": host, "reason": "killed"} for host in loss.lost])
    until("the plan", lambda: operated.status().get("blockedBy") == "AwaitingApproval")

    operated.edit(approvedPlanHash=operated.status()["recovery"]["planHash"])
    until("the recovery", lambda: operated.status()["recovery"]["step"] == "Done")


def test_recover_pods(user: User, kubernetes: Kubernetes, program: str) -> None:
    """One cluster loses its two other pods twice. The operator watches it before the second loss."""
    survivor, *_ = start(user, program, ["dc1"] * 3)
    tables = fill(user, {"shop": "'dc1': 3", "ring": "'dc1': 3"})

    operated = OperatedCluster(user, kubernetes)
    operated.adopt()
    threading.Thread(target=operated.kubelet.run, daemon=True).start()

    times = []
    for way in by_script, by_operator:
        if way is by_operator:
            operated.rehearse()
        loss = lose(user, program, tables, [operated.kubelet.nodes[pod] for pod in LOST])
        operated.kubelet.notice(loss)
        time.sleep(SETTLING_SECONDS)

        client = Client(survivor, tables)
        way(operated, loss)
        times.append(client.end())

        healthy(user)
        assert all(len(read(survivor, table)) == ROWS for table in tables)

    operated.kubelet.is_running = False
    compare(user, *times)
