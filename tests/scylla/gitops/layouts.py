"""The ways in which people write a StatefulSet for ScyllaDB, and a kubelet that runs any of them."""
import base64
import copy
import re
from dataclasses import dataclass, field
from functools import partial

from scylla.gitops.git import Git
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.world import World

OLD = "2025.1.14"
SEEDS = "seed_provider:\n  - class_name: org.apache.cassandra.locator.SimpleSeedProvider\n    parameters:\n      - seeds: db-seed\n"
APPLY = ["kubectl", "apply", "--server-side", "--force-conflicts", "-f", "-"]
DATA = {"name": "data", "mountPath": "/var/lib/scylla"}
MAP = {"name": "conf", "configMap": {"name": "settings"}}


def mount(path, **more):
    return {"name": "conf", "mountPath": path, **more}


FILE = mount("/etc/scylla/scylla.yaml", subPath="scylla.yaml")


@dataclass
class Layout:
    """The defaults are those of a pod with no gap."""
    name: str
    # The subjects that the status must name as not guarded.
    gaps: set = field(default_factory=set)
    # Those that come with the new release.
    new_gaps: set = field(default_factory=set, kw_only=True)
    # Where the server takes its settings from: file, secret, arguments, variables, map of variables, or nowhere.
    source: str = "file"
    # RELEASE stands for the release in Git. Without that word, the registry decides.
    image: str = "scylladb/scylla:RELEASE"
    server: dict = field(default_factory=dict)
    mounts: tuple = (FILE,)
    volumes: tuple = (MAP,)
    sidecars: tuple = ()
    pod: dict = field(default_factory=lambda: {"securityContext": {"runAsUser": 999}})
    annotations: dict = field(default_factory=dict)
    set: dict = field(default_factory=dict)


SIDECAR = {"name": "agent", "image": "scylladb/scylla-manager-agent:3.9", "volumeMounts": [DATA]}
COPY = {"name": "copy", "image": "busybox", "command": ["cp", "/template/scylla.yaml", "/conf/"],
        "volumeMounts": [mount("/template"), {"name": "written", "mountPath": "/conf"}]}
POD_0 = [{"name": "DB_SEEDS", "value": "db-0-peer.shop.svc"}]

LAYOUTS = [
    Layout("own_name_and_sidecar", image="acme/database:RELEASE", sidecars=(SIDECAR,), mounts=(mount("/etc/scylla"),),
           server={"name": "db", "ports": [{"containerPort": 9042}]}),
    Layout("arguments", source="arguments", new_gaps={"recovery"}, server={"name": "scylladb"}, mounts=(), volumes=()),
    Layout("vendor_folder", {"recovery"}, mounts=(mount("/vendor/etc"),), server={"name": "scylladb", "args": [], "env": POD_0}),
    Layout("projected", volumes=({"name": "conf", "projected": {"sources": [{"configMap": {"name": "settings"}}]}},),
           mounts=(mount("/conf"),), server={"args": ["--seeds=db-seed", "--options-file=/conf/scylla.yaml"]}),
    Layout("copied", mounts=({"name": "written", "mountPath": "/etc/scylla"},), volumes=(MAP, {"name": "written", "emptyDir": {}}),
           pod={"securityContext": {"runAsUser": 999}, "initContainers": [COPY]}),
    Layout("secret", {"settings"}, "secret", new_gaps={"recovery"}, volumes=({"name": "conf", "secret": {"secretName": "settings"}},)),
    Layout("map_of_variables", {"settings"}, "map of variables", new_gaps={"recovery"}, mounts=(), volumes=(),
           server={"envFrom": [{"configMapRef": {"name": "variables"}}]}),
    Layout("script_and_latest", {"images"}, "variables", "scylladb/scylla:latest", new_gaps={"recovery"}, mounts=(), volumes=(),
           server={"command": ["bash", "-c", "exec /start --seeds db-seed"], "args": []}),
    Layout("outdated_annotation", new_gaps={"images"}, image="scylladb/scylla@sha256:DIGEST", annotations={"group0.dev/release": OLD}),
    Layout("root", pod={}),
    Layout("decommissioning_hook", {"drains", "recovery"}, server={"lifecycle": {"preStop": {"exec": {"command": ["nodetool", "decommission"]}}}}),
    Layout("defaults_of_kubernetes", {"images", "settings", "clients", "recovery"},
           set={"podManagementPolicy": "OrderedReady", "updateStrategy": {"type": "RollingUpdate"}}),
]


class LayoutGit(Git):
    def __init__(self, layout, *arguments):
        super().__init__(*arguments)
        self.layout, self.values, self.restarts, self.cluster = layout, {"cluster_name": "test"} | dict(re.findall(r"(\w+): (\S+)", self.settings)), 0, {}

    def file(self):
        return SEEDS + "".join(f"{key}: {value}\n" for key, value in self.values.items())

    def variables(self):
        return {f"SCYLLA_{key.upper()}": str(value) for key, value in self.values.items()}

    def template(self):
        layout = copy.deepcopy(self.layout)
        image = layout.image.replace("RELEASE", self.release).replace("DIGEST", self.release.replace(".", "").ljust(64, "0"))
        server = {"name": "scylla", "image": image, "args": ["--seeds", "db-seed"], "volumeMounts": [DATA, *layout.mounts]} | layout.server
        if layout.source == "arguments":
            server["args"] += [f"--{key.replace('_', '-')}={value}" for key, value in self.values.items()]
        if layout.source == "variables":
            server["env"] = [{"name": name, "value": value} for name, value in self.variables().items()]
        return {"metadata": {"labels": {"app": "db"}, "annotations": layout.annotations | {"restarts": str(self.restarts)}},
                "spec": {"containers": [*layout.sidecars, server], "volumes": list(layout.volumes)} | layout.pod}

    def manifests(self):
        def manifest(kind, name, **fields):
            return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": self.box.name}, **fields}

        def service(name, selector):
            return manifest("Service", name, spec={"selector": selector, "ports": [{"port": 7000}]})

        settings, pods, upgrade = super().manifests()
        pods["spec"] |= {"template": self.template()} | self.layout.set
        upgrade["spec"]["clusterRef"] |= self.cluster
        return [settings, manifest("Secret", "settings", stringData=settings["data"]), manifest("ConfigMap", "variables", data=self.variables()),
                service("db-seed", {"app": "db"}), service("db-0-peer", {"statefulset.kubernetes.io/pod-name": "db-0"}), pods, upgrade]


class LayoutKubelet(Kubelet):
    """Its images read every source of settings that a pod has. Their entry point ends with the server, and with code 0."""

    def __init__(self, world, *arguments):
        self.world, self.failures, self.ended = world, {}, set()
        super().__init__(*arguments)

    def server(self, pod):
        return self.pods[pod]["spec"]["containers"][-1]

    def release(self, pod):
        image = self.server(pod)["image"]
        if "@" in image:
            return next(it for it in (OLD, self.world.git.release) if it.replace(".", "") in image)
        return self.world.latest if image.endswith(":latest") else image.rpartition(":")[2]

    def settings(self, pod):
        server, lines = self.server(pod), [SEEDS]
        for volume in self.pods[pod]["spec"]["volumes"] if self.world.git.layout.source != "nowhere" else ():
            for source in volume, *volume.get("projected", {}).get("sources", []):
                if "configMap" in source:
                    lines.append(self.box.call("GET", f"configmaps/{source['configMap']['name']}")["data"].get("scylla.yaml", ""))
                if "secret" in source:
                    lines.append(base64.b64decode(self.box.call("GET", "secrets/settings")["data"]["scylla.yaml"]).decode())

        variables = self.box.call("GET", "configmaps/variables")["data"] if "envFrom" in server else {}
        variables |= {it["name"]: it["value"] for it in server.get("env", [])}
        lines += [f"{name.removeprefix('SCYLLA_').lower()}: {value}" for name, value in variables.items()]
        lines += [f"{key.replace('-', '_')}: {value}" for key, value in re.findall(r"--([\w-]+)=(\S+)", " ".join(server.get("args", [])))]
        return "\n".join(lines)

    def state(self, pod, container):
        if not self.servers.is_ready(self.address(pod)) and (failures := self.world.database.failed_starts):
            self.failures[pod] = failures.pop()
            self.ended.add(container.uid)
        return {"terminated": {"exitCode": 0}} if container.uid in self.ended else super().state(pod, container)

    def log(self, pod):
        return f"Traceback (most recent call last):\nRuntimeError: {self.failures[pod]}\n" if pod in self.failures else ""


class LayoutWorld(World):
    def __init__(self, box, layout, release=OLD, settings="", watch=2):
        # The release behind the tag latest.
        self.latest = release
        self.git_type, self.kubelet_type = partial(LayoutGit, layout), partial(LayoutKubelet, self)
        super().__init__(box, {"rollout": {"enabled": True, "watchSeconds": watch}, "pacing": {"bakeSeconds": 1}}, settings, APPLY, release)

    def commit(self, **fields):
        vars(self.git).update(fields)
        self.git.sync()

    def releases(self):
        return sorted(it.release for it in self.database.members())
