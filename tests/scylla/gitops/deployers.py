"""The real controllers of Flux and Argo CD. Each applies the commits of one repository, and waits for their health."""
import fcntl
import hashlib
import json
import os
import subprocess

from scylla.gitops.git import Git
from scylla.gitops.repository import BRANCH, Repository
from support.fake_scylla.node import RELEASE
from support.kube.plane import CHART, Json
from support.kube.sandbox import Sandbox
from support.paths import TOOLS


class Deployer(Git):
    """The user's manifests with the set-up of operator/gitops.md. A sync is only a commit."""

    crds: str

    def __init__(self, box: Sandbox, spec: Json, settings: str = "", tool: object = None, release: str = RELEASE) -> None:
        super().__init__(box, spec, settings, release=release)
        self.host = f"{box.net}.251"
        self.repository = Repository(box, self.host)
        self.head = ""

        # The processes of several tests must not create the same CRD at once.
        with (box.plane.folder / "crds.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            box.plane.run("kubectl", "apply", "--server-side", "-f", str(TOOLS / self.crds))
            box.plane.run("kubectl", "wait", "--for=condition=Established", "--timeout=2m", "-f", str(TOOLS / self.crds))

    def start(self) -> None:
        """Starts the controllers, and tells them about the repository."""
        raise NotImplementedError

    def has_deployed_head(self) -> bool:
        """Whether the tool has applied the last commit, and has found it healthy."""
        raise NotImplementedError

    def revision(self) -> str:
        return hashlib.sha256(f"{self.file()} {self.release}".encode()).hexdigest()[:12]

    def manifests(self) -> list[Json]:
        _, database, upgrade = manifests = super().manifests()
        database["spec"]["template"]["metadata"]["annotations"] = {"group0.dev/revision": self.revision()}
        upgrade["spec"]["rollout"] = upgrade["spec"]["rollout"] | {"revision": self.revision()}
        return manifests

    def files(self) -> dict[str, str]:
        return {f"db/{number}.yaml": json.dumps(it) for number, it in enumerate(self.manifests())}

    def sync(self, cause: str = "a commit") -> None:
        is_first = not self.head
        self.head = self.repository.commit(self.files())
        self.box.say(f"commit {self.head}: {self.release} {self.settings!r}")

        if is_first:
            self.start()

    def create(self, version: str, kind: str, name: str, **fields: object) -> None:
        manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": self.box.name}, **fields}
        self.box.plane.run("kubectl", "create", "-f", "-", stdin=json.dumps(manifest))

    def status(self, version: str, resource: str) -> Json:
        found = self.box.plane.call("GET", f"/apis/{version}/namespaces/{self.box.name}/{resource}/db")
        return dict(found.get("status", {}))

    def spawn(self, name: str, *command: str, **variables: str) -> subprocess.Popen[bytes]:
        return self.box.spawn(list(command), self.box.log.with_suffix(f".{name}.log"), **variables)


class Flux(Deployer):
    """A Kustomization with `wait: true`."""

    crds = "flux-crds.yaml"
    applier = "kustomize-controller"
    version = "kustomize.toolkit.fluxcd.io/v1"
    source = {"kind": "GitRepository", "name": "db"}

    def start(self) -> None:
        storage = self.box.plane.folder / f"{self.box.name}-artifacts"
        storage.mkdir()
        address = f"{self.host}:9090"
        self.controller("source-controller", f"--storage-path={storage}", f"--storage-addr={address}", f"--storage-adv-addr={address}")
        self.process = self.controller(self.applier)

        origin = {"url": self.repository.url, "ref": {"branch": BRANCH}, "interval": "2s"}
        self.create("source.toolkit.fluxcd.io/v1", "GitRepository", "db", spec=origin)
        self.create_release()

    def create_release(self) -> None:
        spec = {"sourceRef": self.source, "path": "db", "prune": True, "wait": True, "interval": "1h", "timeout": "2h"}
        self.create(self.version, "Kustomization", "db", spec=spec)

    def controller(self, name: str, *options: str) -> subprocess.Popen[bytes]:
        quiet = ["--metrics-addr=0", "--health-addr=0", "--watch-all-namespaces=false", "--requeue-dependency=2s"]
        return self.spawn(name, name, *quiet, *options, RUNTIME_NAMESPACE=self.box.name)

    def restart_with(self, option: str) -> None:
        self.process.terminate()
        self.process.wait(120)
        self.process = self.controller(self.applier, option)

    def has_deployed_head(self) -> bool:
        return str(self.status(self.version, "kustomizations").get("lastAppliedRevision")).endswith(self.head)


class FluxHelm(Flux):
    """A HelmRelease of a chart in the repository."""

    applier = "helm-controller"
    version = "helm.toolkit.fluxcd.io/v2"

    def files(self) -> dict[str, str]:
        templates = {f"templates/{number}.yaml": json.dumps(it) for number, it in enumerate(self.manifests())}
        return templates | {"Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0\n"}

    def create_release(self) -> None:
        chart = {"chart": ".", "sourceRef": self.source, "reconcileStrategy": "Revision"}
        self.create(self.version, "HelmRelease", "db", spec={"chart": {"spec": chart}, "interval": "1h", "timeout": "2h"})

    def has_deployed_head(self) -> bool:
        releases = self.status(self.version, "helmreleases").get("history", [])
        return any(it["status"] == "deployed" and self.head[:12] in it["chartVersion"] for it in releases)


class ArgoCd(Deployer):
    """An Application with automatic sync, the chart's health check, and a later wave."""

    crds = "argocd-crds.yaml"
    version = "argoproj.io/v1alpha1"

    def manifests(self) -> list[Json]:
        metadata = {"name": "later", "namespace": self.box.name, "annotations": {"argocd.argoproj.io/sync-wave": "1"}}
        later = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"revision": self.revision()}}
        return [*super().manifests(), later]

    def start(self) -> None:
        # The application controller offers its metrics on each address.
        assert os.environ.get("GROUP0_OWN_NETWORK"), "run this test by `make reverts`"
        self.configure()

        folder = self.box.plane.folder / f"{self.box.name}-argocd"
        folder.mkdir()
        redis = f"--redis={self.host}:6379"
        self.spawn("redis", "redis-server", "--bind", self.host, "--save", "", "--protected-mode", "no", "--dir", str(folder))
        self.spawn("repo-server", "argocd", redis, f"--address={self.host}", f"--metrics-address={self.host}", "--disable-tls", "--revision-cache-expiration=1s",
                   ARGOCD_BINARY_NAME="argocd-repo-server", ARGOCD_GPG_ENABLED="false", TMPDIR=str(folder))

        peers = [redis, f"--repo-server={self.host}:8081", "--repo-server-plaintext"]
        access = {"ARGOCD_FAKE_IN_CLUSTER": "true", "KUBECONFIG": self.kubeconfig}
        self.spawn("controller", "argocd", *peers, "--app-resync=3", "--app-resync-jitter=0", ARGOCD_BINARY_NAME="argocd-application-controller", **access)
        self.spawn("server", "argocd", *peers, f"--address={self.host}", f"--metrics-address={self.host}", "--insecure", "--disable-auth",
                   ARGOCD_BINARY_NAME="argocd-server", **access)

        source = {"repoURL": self.repository.url, "targetRevision": BRANCH, "path": "db"}
        destination = {"server": "https://kubernetes.default.svc", "namespace": self.box.name}
        self.create(self.version, "AppProject", "default", spec={"sourceRepos": ["*"], "destinations": [destination]})
        self.create(self.version, "Application", "db", spec={"project": "default", "source": source, "destination": destination, "syncPolicy": {"automated": {}}})

    def configure(self) -> None:
        """Argo CD finds its namespace in the kubeconfig, and its settings in that namespace."""
        plane = self.box.plane
        self.kubeconfig = str(plane.folder / f"{self.box.name}-argocd.kubeconfig")
        with open(self.kubeconfig, "w") as file:
            file.write(plane.kubeconfig.read_text())
        plane.run("kubectl", "config", "set-context", "--current", "--namespace", self.box.name, "--kubeconfig", self.kubeconfig)

        labels = {"app.kubernetes.io/part-of": "argocd"}
        settings = {"resource.customizations.health.group0.dev_Group0Upgrade": (CHART / "argocd-health.lua").read_text()}
        self.box.call("POST", "configmaps", {"metadata": {"name": "argocd-cm", "labels": labels}, "data": settings})
        self.box.call("POST", "configmaps", {"metadata": {"name": "argocd-rbac-cm", "labels": labels}})
        self.box.call("POST", "secrets", {"metadata": {"name": "argocd-secret", "labels": labels}, "stringData": {"server.secretkey": "test"}})

    def run(self, command: str) -> None:
        self.box.say(f"$ {command}")
        self.box.plane.run("env", f"ARGOCD_OPTS=--server {self.host}:8080 --plaintext", "bash", "-ec", command)

    def has_deployed_head(self) -> bool:
        operation = self.status(self.version, "applications").get("operationState", {})
        return bool(operation.get("phase") == "Succeeded" and operation["syncResult"]["revision"] == self.head)
