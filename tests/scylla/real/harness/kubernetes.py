"""A real API server with its controllers, whose pods stand for the nodes of a `Cluster`."""
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from scylla.real.harness.cluster import SUPERUSER, Cluster, until
from support.paths import ROOT, TOOLS

CLAIM = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}


def data_mount(cluster: Cluster) -> dict[str, str]:
    """The operator checks that a claim has the data, and each server keeps its data below the cluster's folder."""
    return {"name": "data", "mountPath": str(cluster.folder)}


class Kubernetes:
    """Leaving the `with` block ends the control plane and the operators."""

    def __init__(self, folder: Path) -> None:
        if not (TOOLS / "kube").exists():
            raise FileNotFoundError("There is no control plane. Build it with `tests/support/cluster/tools kube`.")
        self.plane = subprocess.Popen([TOOLS / "kube", "control-plane", "--controllers", folder],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.plane.stdout
        self.environment = os.environ | {"KUBECONFIG": self.plane.stdout.readline().strip()}
        self.operators: list[subprocess.Popen[bytes]] = []
        self.kubectl("default", "apply", "--server-side", "-f", str(ROOT / "crds"))

    def __enter__(self) -> Kubernetes:
        return self

    def __exit__(self, *_: object) -> None:
        for operator in self.operators:
            operator.kill()
            operator.wait()
        self.plane.communicate()

    def kubectl(self, namespace: str, *arguments: str, given: object = None) -> str:
        return subprocess.run([TOOLS / "kubectl", "-n", namespace, *arguments], env=self.environment, check=True,
                              input=given and json.dumps(given), stdout=subprocess.PIPE, text=True).stdout

    def get(self, namespace: str, *what: str) -> Any:
        return json.loads(self.kubectl(namespace, "get", *what, "--ignore-not-found", "-o", "json") or "null")

    def report_running(self, namespace: str, pod: str, address: str, is_ready: bool = True) -> None:
        """Does the part of a kubelet."""
        spec = until(f"the pod {pod}", lambda: self.get(namespace, "pod", pod))["spec"]
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        state = {"running": {"startedAt": now}}
        containers = [{"name": it["name"], "image": it["image"], "imageID": "", "ready": is_ready, "restartCount": 0,
                       "state": state} for it in spec["containers"]]
        status = {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "containerStatuses": containers,
                  "conditions": [{"type": kind, "status": str(is_ready), "lastTransitionTime": now} for kind in ("Ready", "ContainersReady")]}
        self.kubectl(namespace, "patch", "pod", pod, "--subresource=status", "-p", json.dumps({"status": status}))

    def prepare(self, namespace: str, cluster: Cluster) -> None:
        """Creates the namespace, with the Secrets `login` and `authority`."""
        self.kubectl(namespace, "create", "namespace", namespace)
        self.kubectl(namespace, "create", "secret", "generic", "login", f"--from-literal=username={SUPERUSER[0]}",
                     f"--from-file=password={cluster.folder / 'password'}")
        self.kubectl(namespace, "create", "secret", "generic", "authority", f"--from-file={cluster.folder / 'ca.crt'}")

    def mirror(self, namespace: str, cluster: Cluster, pods: int) -> None:
        """Creates the StatefulSet `db` for the first `pods` nodes."""
        self.prepare(namespace, cluster)
        labels = {"app": "db"}
        container = {"name": "scylla", "image": "scylla", "volumeMounts": [data_mount(cluster)]}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        self.kubectl(namespace, "apply", "-f", "-", given={
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
            "spec": {"replicas": pods, "serviceName": "db", "selector": {"matchLabels": labels}, "template": template,
                     "volumeClaimTemplates": [CLAIM]}})
        for ordinal, node in enumerate(cluster.nodes[:pods]):
            self.report_running(namespace, f"db-{ordinal}", node.address)

    def run_operator(self, program: Path, namespace: str, cluster: Cluster) -> subprocess.Popen[bytes]:
        command = [str(program), "run", "--namespace", namespace, "--lease-namespace", namespace,
                   "--http-address", f"{cluster.net}.250:8080"]
        with open(cluster.folder / "operator.log", "ab") as log:
            self.operators.append(subprocess.Popen(command, env=self.environment, stdout=log, stderr=log))
        return self.operators[-1]
