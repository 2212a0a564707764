"""Runs a Kubernetes control plane, and sends requests to it as its administrator."""
import http.client
import json
import os
import re
import shutil
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from support.paths import ROOT, TOOLS

Json = dict[str, Any]
CHART = ROOT / "charts/group0-operator"
# No child may outlive a suite that is killed.
TIED = ["setpriv", "--pdeathsig", "KILL"]
# The programs in Go then need more memory, and less processor time.
RARE_COLLECTIONS = {"GOGC": "400"}


class Plane:
    def __init__(self, folder: Path, kubeconfig: Path, process_id: int) -> None:
        self.process_id = process_id
        self.folder, self.kubeconfig, self.program = folder, kubeconfig, str(folder / "group0-operator")
        [self.token] = re.findall(r'token: "(.*?)"', kubeconfig.read_text())
        [self.server] = re.findall(r'server: "https://(.*?)"', kubeconfig.read_text())
        self.certificate = kubeconfig.with_name("apiserver.crt")
        self.tls, self.idle = ssl.create_default_context(cafile=self.certificate), threading.local()
        self.environment = {"PATH": f"{folder}:{TOOLS}:{os.environ['PATH']}", "KUBECONFIG": str(kubeconfig), "HOME": str(folder)} | RARE_COLLECTIONS

    def api_server_command(self) -> list[str]:
        children = self.run("pgrep", "-P", str(self.process_id), "-x", "kube-apiserver")
        return Path(f"/proc/{int(children)}/cmdline").read_text().rstrip("\0").split("\0")

    def connect(self, timeout: float | None) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(self.server, context=self.tls, timeout=timeout)

    def request(self, method: str, path: str, body: Json | None = None, user: str = "") -> tuple[int, Json]:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        kept = vars(self.idle).pop("link", None)
        link = kept or self.connect(90)
        try:
            link.request(method, path, json.dumps(body).encode() if body else None, headers | ({"Impersonate-User": user} if user else {}))
            response = link.getresponse()
        except (ConnectionError, ssl.SSLError):
            if not kept:
                raise
            # The server closes idle connections.
            return self.request(method, path, body, user)
        self.idle.link = link
        return response.status, json.load(response)

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        status, answer = self.request(method, path, body)
        assert status < 300, f"{method} {path}: {answer}"
        return answer

    def watch(self, path: str) -> Iterator[tuple[str, Json]]:
        link = self.connect(None)
        link.request("GET", f"{path}?watch=true&resourceVersion=0&timeoutSeconds=7200", headers={"Authorization": f"Bearer {self.token}"})
        response = link.getresponse()
        if response.status == 429:
            # The server's cache for a new CRD is still being filled.
            time.sleep(1)
            yield from self.watch(path)
        assert response.status == 200, response.read()
        for event in map(json.loads, response):
            assert event["type"] != "ERROR", event
            yield event["type"], event["object"]
        raise ConnectionError(f"the watch of {path} has ended")

    def attempt(self, *command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([*TIED, *command], input=stdin, capture_output=True, text=True, env=self.environment, timeout=300)

    def run(self, *command: str, stdin: str = "") -> str:
        result = self.attempt(*command, stdin=stdin)
        assert result.returncode == 0, f"{command} has exit code {result.returncode}: {result.stdout}{result.stderr}"
        return result.stdout


@contextmanager
def control_plane(program: str | Path) -> Iterator[Plane]:
    with tempfile.TemporaryDirectory(prefix="group0-kube-") as name:
        folder = Path(name)
        # A build may replace the program during the run.
        (folder / "kubectl-group0").symlink_to(shutil.copy(program, folder / "group0-operator"))
        command = [str(TOOLS / "kube"), "control-plane", "--controllers", str(folder / "plane")]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | RARE_COLLECTIONS) as process:
            kubeconfig = process.stdout and process.stdout.readline().strip()
            assert kubeconfig, "the control plane has not started"
            plane = Plane(folder, Path(kubeconfig), process.pid)
            plane.run("kubectl", "create", "-f", "-", stdin=plane.run(plane.program, "crd"))
            plane.run("kubectl", "wait", "--for=jsonpath={.status.acceptedNames.kind}=Group0Upgrade", "--timeout=120s", "crd/group0upgrades.group0.dev")
            yield plane
