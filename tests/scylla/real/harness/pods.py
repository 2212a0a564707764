"""The nodes of a real cluster stand in the pods of a real API server, where the operator recovers them."""
import json
import re
import subprocess
import threading
import time
from typing import Any

from scylla.real.harness.cluster import Node, until
from scylla.real.harness.kubernetes import CLAIM, Kubernetes, data_mount
from scylla.real.harness.loss import Loss, verify
from scylla.real.harness.user import User
from support.kube.status import journal_of
from support.paths import TOOLS

MAP = "scylla-config"
# The operator judges the next start by this file, so it must agree with the running servers.
SETTINGS = "# ours\nendpoint_snitch: GossipingPropertyFileSnitch\n"


class Kubelet:
    """Runs a node for each pod of a StatefulSet: the former one for a known claim, an empty one for a new claim."""

    def __init__(self, user: User, api: Kubernetes, loss: Loss, name: str) -> None:
        self.user, self.api, self.loss, self.is_running = user, api, loss, True
        self.nodes = {f"{name}-{ordinal}": node for ordinal, node in enumerate(user.cluster.nodes)}
        self.pods: dict[str, str] = {}
        self.claims: dict[str, str] = {}
        # The pods whose start has begun, and those whose node then served.
        self.starts: list[str] = []
        self.started: list[str] = []

    def notice(self, loss: Loss) -> list[str]:
        """Returns the lost pods."""
        self.loss = loss
        lost = [pod for pod, node in self.nodes.items() if node in loss.lost.values()]
        for pod in lost:
            self.api.report_running(self.user.name, pod, self.nodes[pod].address, is_ready=False)
        return lost

    def uid(self, kind: str, name: str) -> str | None:
        found = self.api.get(self.user.name, kind, name)
        return found and "deletionTimestamp" not in found["metadata"] and found["metadata"]["uid"]

    def adopt(self, pod: str, node: Node) -> None:
        self.api.report_running(self.user.name, pod, node.address)
        self.pods[pod] = until("the pod", lambda: self.uid("pod", pod))
        self.claims[pod] = until("the claim", lambda: self.uid("pvc", f"data-{pod}"))

    def start(self, pod: str) -> None:
        """Starts the container, with the settings that the ConfigMap has now."""
        node, namespace = self.nodes[pod], self.user.name
        self.starts.append(pod)
        self.api.report_running(namespace, pod, node.address, is_ready=False)
        node.stop()
        text = (self.api.get(namespace, "configmap", MAP) or {}).get("data", {}).get("scylla.yaml", "")
        node.settings = dict(re.findall(r"^(\w+): (.*)$", text, re.MULTILINE))
        node.start(self.loss.program)
        self.api.report_running(namespace, pod, node.address)
        self.started.append(pod)

    def run(self) -> None:
        while self.is_running:
            time.sleep(1)
            for it in self.api.get(self.user.name, "pods")["items"]:
                pod, uid = it["metadata"]["name"], it["metadata"]["uid"]
                if pod not in self.pods or self.pods[pod] == uid or not (claim := self.uid("pvc", f"data-{pod}")):
                    continue
                self.pods[pod] = uid
                if claim != self.claims[pod]:
                    self.nodes[pod], self.claims[pod] = self.nodes[pod].successor(), claim
                if self.nodes[pod] not in self.loss.lost.values():
                    self.start(pod)


def plain(user: User, api: Kubernetes, container: dict[str, Any]) -> str:
    labels = {"app": "db"}
    mounts = [{"name": "settings", "mountPath": "/etc/scylla"}, data_mount(user.cluster)]
    pod = {"containers": [{"name": "scylla", "image": "scylla", "volumeMounts": mounts, **container}],
           "volumes": [{"name": "settings", "configMap": {"name": MAP}}]}
    api.kubectl(user.name, "create", "configmap", MAP, f"--from-literal=scylla.yaml={SETTINGS}")
    api.kubectl(user.name, "apply", "-f", "-", given={
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
        "spec": {"replicas": len(user.cluster.nodes), "serviceName": "db", "podManagementPolicy": "Parallel",
                 "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod},
                 "volumeClaimTemplates": [CLAIM]}})
    return "db"


class OperatedCluster:
    # Further fields of the server's container.
    container: dict[str, Any] = {}

    def __init__(self, user: User, api: Kubernetes) -> None:
        self.user, self.api, self.shown = user, api, ""

    def status(self) -> dict[str, Any]:
        status = self.api.get(self.user.name, "g0u", "db").get("status", {})
        now = f"{status.get('recovery', {}).get('step')} {status.get('blockedBy', '')} {status.get('message', '')[:170]}"
        if now != self.shown:
            self.user.say(f"operator: {now}")
        self.shown = now
        return status

    def edit(self, **recovery: object) -> None:
        self.api.kubectl(self.user.name, "patch", "g0u", "db", "--type=merge", "-p", json.dumps({"spec": {"recovery": recovery}}))

    def start_operator(self) -> None:
        self.operator = self.api.run_operator(self.user.programs.binaries / "group0-operator", self.user.name, self.user.cluster)

    def watch(self) -> None:
        self.adopt()
        self.rehearse()

    def adopt(self) -> None:
        """Puts the healthy cluster into pods."""
        user, api = self.user, self.api
        api.prepare(user.name, user.cluster)
        name = plain(user, api, self.container)
        self.kubelet = Kubelet(user, api, Loss("", [], {}, {}), name)
        for pod, node in self.kubelet.nodes.items():
            self.kubelet.adopt(pod, node)

    def rehearse(self) -> None:
        """Starts the operator, and waits until it has rehearsed a recovery."""
        user, api = self.user, self.api
        self.start_operator()
        reference = {"dialect": "ScyllaDB", "statefulSets": ["db"], "container": "scylla", "tlsSecretRef": "authority",
                     "scylla": {"credentialsSecretRef": "login", "skipNameCheck": True}}
        api.kubectl(user.name, "apply", "-f", "-", given={
            "apiVersion": "group0.dev/v1alpha1", "kind": "Group0Upgrade", "metadata": {"name": "db"}, "spec": {"clusterRef": reference}})
        until("the rehearsal", lambda: any(it["type"] == "RecoveryPossible" and (it["status"] == "True" or it["message"].startswith("The seeds name"))
                                           for it in self.status().get("conditions", [])))

    def recover(self, loss: Loss) -> None:
        """The operator is killed at each kind of task, and a person deletes the first claim."""
        user, kubelet = self.user, self.kubelet
        claims, lost = dict(kubelet.claims), kubelet.notice(loss)
        starter = threading.Thread(target=kubelet.run, daemon=True)
        starter.start()
        self.edit(deleteLostClaims=False, confirmDead=[{"hostID": host, "reason": "killed"} for host in loss.lost])
        until("the plan", lambda: self.status().get("blockedBy") == "AwaitingApproval")
        shown = self.status()["recovery"]
        (user.cluster.folder / "plan.txt").write_text("\n".join(shown["plan"]))
        assert all(f"loses the PVC data-{pod}" in "\n".join(shown["plan"]) for pod in lost) and not kubelet.starts
        self.edit(approvedPlanHash=shown["planHash"])
        seen: set[str] = set()

        def is_done() -> dict[str, Any] | None:
            assert starter.is_alive(), "a node has failed to start"
            status = self.status()
            journal = journal_of(status).get("databaseRecovery", {})
            kind = re.sub(r"[0-9a-f-]{36}", "", json.dumps(journal.get("last", {}).get("task")))
            if kind not in seen:
                seen.add(kind)
                self.operator.kill()
                self.operator.wait()
                self.start_operator()
            if status.get("blockedBy") == "RecoveryNeedsCommand":
                due, = status["recovery"]["due"]
                user.say(f"person: {due['command']}")
                assert kubelet.claims == claims, "the operator deletes no PVC against the spec"
                subprocess.run([TOOLS / "kubectl", *due["command"].split()[1:]], env=self.api.environment, check=True)
                until("the operator to continue", lambda: self.status().get("blockedBy") != "RecoveryNeedsCommand")
                self.edit(deleteLostClaims=None)
            return journal if status["recovery"]["step"] == "Done" else None

        journal = until("the recovery", is_done, 1800)
        kubelet.is_running = False
        assert all(kubelet.starts.count(pod) == (1 if pod in lost else 3) for pod in kubelet.nodes), kubelet.starts
        assert [pod for pod in claims if claims[pod] != kubelet.claims[pod]] == lost
        assert self.api.get(user.name, "configmap", MAP)["data"]["scylla.yaml"] == SETTINGS
        verify(user, loss, journal["loss"])
        self.operator.terminate()
