"""Stands in for the scheduler and the kubelets of the pods db-N. Each has its own Kubernetes node and a fixed address.

As in the official image, a container reads scylla.yaml once, and keeps running if its server fails. Every readiness probe of a manifest fails.
"""
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from support.kube.kubelet_api import KubeletApi, now
from support.kube.plane import Json
from support.kube.sandbox import Sandbox

# No registry has an image of this patch level.
ABSENT = "2026.2.99"


class Servers(Protocol):
    def start(self, address: str, disk: str, yaml: str, release: str) -> None: ...
    def stop(self, address: str) -> None: ...
    def is_ready(self, address: str) -> bool: ...


@dataclass
class Container:
    uid: str
    started: str
    is_ready: bool | None = None
    statuses: list[Json] | None = None


class Kubelet:
    def __init__(self, box: Sandbox, servers: Servers) -> None:
        self.box, self.servers = box, servers
        self.pods: dict[str, Json] = {}
        self.running: dict[str, Container] = {}
        self.starts: list[str] = []
        self.before_start: Callable[[str], None] = lambda _: None
        self.delays_stops = False
        self.api = KubeletApi(box, self.address, self.log)
        box.watch("pods", self.notice)
        box.background(self.run)

    def address(self, pod: str) -> str:
        """The pod of the further rack db-b has the fourth address."""
        number = 3 if pod.startswith("db-b-") else int(pod.removeprefix("db-"))
        return f"{self.box.net}.{number + 1}"

    def notice(self, kind: str, pod: Json) -> None:
        if (name := pod["metadata"]["name"]).startswith("db-"):
            self.pods[name] = pod | {"isGone": kind == "DELETED"}

    def run(self) -> None:
        while not self.box.ended.wait(0.3):
            for name, pod in sorted(self.pods.items()):
                self.reconcile(name, pod)

    def reconcile(self, name: str, pod: Json) -> None:
        uid, is_ending = pod["metadata"]["uid"], pod["isGone"] or "deletionTimestamp" in pod["metadata"]
        if is_ending and self.delays_stops:
            return
        if name in self.running and (is_ending or self.running[name].uid != uid):
            self.servers.stop(self.address(name))
            del self.running[name]
        if is_ending:
            if not pod["isGone"]:
                self.box.plane.request("DELETE", self.box.path(f"pods/{name}"), {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif name in self.running:
            self.report(name, self.running[name])
        elif not pod["status"].get("containerStatuses"):
            self.start(name, uid)

    def start(self, name: str, uid: str) -> None:
        box = self.box
        status, claim = box.plane.request("GET", box.path(f"persistentvolumeclaims/data-{name}"))
        if status != 200 or "deletionTimestamp" in claim["metadata"]:
            return

        node = self.machine(name, claim)
        if not self.may_start_on(node):
            return
        self.api.register(node)
        if box.plane.request("POST", box.path(f"pods/{name}/binding"), {"metadata": {"name": name, "uid": uid}, "target": {"name": node}})[0] != 201:
            return
        self.before_start(name)
        if self.release(name).endswith(".99"):
            box.call("PATCH", f"pods/{name}/status", {"status": {"containerStatuses": [
                {"name": "scylla", "image": "", "imageID": "", "ready": False, "restartCount": 0, "state": {"waiting": {"reason": "ErrImagePull"}}}]}})
            return
        self.running[name] = Container(uid, now())
        self.launch(name, self.disk(claim))
        self.starts.append(name)
        self.report(name, self.running[name])

    def machine(self, name: str, claim: Json) -> str:
        return f"{self.box.name}-{name}"

    def may_start_on(self, machine: str) -> bool:
        return True

    def disk(self, claim: Json) -> str:
        return str(claim["metadata"]["uid"])

    def launch(self, name: str, disk: str) -> None:
        self.servers.start(self.address(name), disk, self.settings(name), self.release(name))

    def release(self, pod: str) -> str:
        return str(self.pods[pod]["spec"]["containers"][0]["image"].rpartition(":")[2])

    def settings(self, _: str) -> str:
        return str(self.box.call("GET", "configmaps/settings")["data"]["scylla.yaml"])

    def log(self, _: str) -> str:
        return ""

    def report(self, name: str, container: Container) -> None:
        pod = self.pods[name]
        statuses = [self.container_status(name, container, it) for it in pod["spec"]["containers"]]
        gates = [it for it in pod["status"].get("conditions", []) if "/" in it["type"]]
        are_ready = all(it["ready"] for it in statuses)
        is_ready = are_ready and len(gates) == len(pod["spec"].get("readinessGates", []))
        if (is_ready, statuses) == (container.is_ready, container.statuses):
            return

        status, _ = self.box.plane.request("PATCH", self.box.path(f"pods/{name}/status"), {
            "metadata": {"uid": container.uid, "resourceVersion": pod["metadata"]["resourceVersion"]},
            "status": {"phase": "Running", "podIP": self.address(name), "containerStatuses": statuses,
                       "conditions": [*gates, {"type": "ContainersReady", "status": str(are_ready)},
                                      {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now()}]}})
        container.is_ready, container.statuses = (is_ready, statuses) if status == 200 else (None, None)

    def container_status(self, name: str, container: Container, spec: Json) -> Json:
        is_ready = self.servers.is_ready(self.address(name)) and "readinessProbe" not in self.pods[name]["spec"]["containers"][0]
        return {"name": spec["name"], "image": "scylla", "imageID": "", "ready": is_ready, "restartCount": 0, "state": self.state(name, container)}

    def state(self, _: str, container: Container) -> Json:
        return {"running": {"startedAt": container.started}}

    def await_ready(self, count: int = 3) -> None:
        self.box.until(f"{count} ready pods", lambda: sum(bool(it.is_ready) for it in list(self.running.values())) == count, 240)
