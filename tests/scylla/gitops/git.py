"""The user's manifests, and the tool that applies them."""
import json
import threading
import time

from support.fake_scylla.node import RELEASE
from support.kube.plane import Json
from support.kube.sandbox import Sandbox

FLUX = ["gitops", "sync"]
KUBECTL = ["kubectl", "apply", "-f", "-"]


class Git:
    def __init__(self, box: Sandbox, spec: Json, settings: str = "", tool: list[str] = FLUX, release: str = RELEASE) -> None:
        self.release, self.strategy = release, "OnDelete" if "rollout" in spec else "RollingUpdate"
        self.gates: list[Json] = []
        self.box, self.spec, self.settings, self.tool, self.replicas = box, spec, settings, tool, 3
        self.lock, self.follows_writes, self.reverts, self.began = threading.RLock(), False, 0, 0.0
        self.began_on, self.policy = release, "Parallel"
        self.container: Json = {}
        self.seen: dict[str, object] = {}

    def file(self) -> str:
        return ("cluster_name: test\nseed_provider:\n  - class_name: org.apache.cassandra.locator.SimpleSeedProvider\n"
                f'    parameters:\n      - seeds: "{self.box.net}.1"\n{self.settings}')

    def manifests(self) -> list[Json]:
        def manifest(version: str, kind: str, name: str, **fields: Json) -> Json:
            return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": self.box.name}, **fields}

        mounts = [{"name": "settings", "mountPath": "/etc/scylla/scylla.yaml", "subPath": "scylla.yaml"}, {"name": "data", "mountPath": "/var/lib/scylla"}]
        pod = {"containers": [{"name": "scylla", "image": f"scylla:{self.release}", "volumeMounts": mounts, **self.container}], "readinessGates": self.gates,
               "volumes": [{"name": "settings", "configMap": {"name": "settings"}}],
               # The schema's move needs addresses that outlast a pod.
               "hostNetwork": self.began_on == "5.4.9"}
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        return [
            manifest("v1", "ConfigMap", "settings", data={"scylla.yaml": self.file()}),
            manifest("apps/v1", "StatefulSet", "db", spec={
                "replicas": self.replicas, "serviceName": "db", "podManagementPolicy": self.policy, "selector": {"matchLabels": {"app": "db"}},
                "updateStrategy": {"type": self.strategy}, "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod}, "volumeClaimTemplates": [claim]}),
            manifest("group0.dev/v1alpha1", "Group0Upgrade", "db", spec={"clusterRef": {"dialect": "ScyllaDB", "statefulSets": ["db"]}} | self.spec),
        ]

    def sync(self, cause: str = "a commit") -> None:
        with self.lock:
            self.began = time.monotonic()
            lines = self.box.plane.run(*self.tool, stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": self.manifests()})).splitlines()
            self.reverts += f"ConfigMap/{self.box.name}/settings configured" in lines
            self.box.say(f"sync after {cause[:60]}: {[it for it in lines if not it.endswith('unchanged')]}")

    def after_write(self, cause: str) -> None:
        noticed = time.monotonic()
        with self.lock:
            # One sync serves all writes that have waited for it.
            if self.follows_writes and self.began < noticed:
                self.sync(cause)

    def watch_writes(self) -> None:
        for resource in "configmaps", "statefulsets", "group0upgrades", "pods", "persistentvolumeclaims", "services":
            self.box.watch(resource, self.notice)

    def notice(self, kind: str, found: Json) -> None:
        """Ignores a change of the status, and a sync's own change of the ConfigMap."""
        metadata = found["metadata"]
        content = [found.get("data"), metadata.get("generation"), metadata.get("annotations"), kind == "DELETED" or "deletionTimestamp" in metadata]
        before, self.seen[metadata["uid"]] = self.seen.get(metadata["uid"]), content
        if content != before and found.get("data") != {"scylla.yaml": self.file()}:
            self.after_write(f"a write to {found['kind']} {metadata['name']}")
