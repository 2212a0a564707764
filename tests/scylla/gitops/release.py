"""Installs the chart for one namespace, and runs the operator's replicas as processes with its service account."""
import base64
import glob
import http.client
import json
import subprocess
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from support.kube.plane import CHART, Json
from support.kube.sandbox import Sandbox

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
EXAMPLES = CHART.parents[1] / "examples/scylla"
HTTP_PORT, WEBHOOK_PORT = 8080, 9443


@dataclass
class Replica:
    process: subprocess.Popen[bytes]
    address: str

    def get(self, path: str) -> tuple[int, str]:
        assert self.process.poll() is None, "the operator has ended"
        try:
            with closing(http.client.HTTPConnection(self.address, timeout=30)) as link:
                link.request("GET", path)
                response = link.getresponse()
                return response.status, response.read().decode()
        except OSError as error:
            return 0, str(error)


class Release:
    def __init__(self, box: Sandbox, guards_members: bool = True) -> None:
        """Without `guards_members`, a test can do what a person who overrules each refusal would."""
        plane = box.plane
        self.box, self.namespace, self.host = box, f"{box.name}-system", f"{box.net}.252"
        self.replicas: list[Replica] = []
        plane.call("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace}})
        values = f"crd.install=false,watchNamespaces={{{box.name}}}"
        version = plane.call("GET", "/version")["gitVersion"]
        rendered = plane.run("helm", "template", box.name, str(CHART), "-n", self.namespace, "--kube-version", version, "--set", values)
        objects = json.loads(plane.run("kubectl", "apply", "--server-side", "--validate=false", "-o", "json", "-f", "-", stdin=rendered))["items"]
        token = plane.call("POST", box.path(f"serviceaccounts/{box.name}/token", self.namespace), {"spec": {}})["status"]["token"]
        self.kubeconfig = plane.folder / f"{box.name}.kubeconfig"
        self.kubeconfig.write_text(plane.kubeconfig.read_text().replace(plane.token, token))
        [configuration] = [it for it in objects if it["kind"] == "ValidatingWebhookConfiguration"]
        self.configuration = configuration["metadata"]["name"]
        self.change_webhook(clientConfig={"url": self.url(0)})
        if not guards_members:
            plane.run("kubectl", "delete", "validatingadmissionpolicybinding", *(f"{self.configuration}-{it}" for it in ("pvcs", "statefulsets")))

    def url(self, replica: int) -> str:
        return f"https://{self.host}:{WEBHOOK_PORT + replica}"

    def webhook(self) -> Json:
        return dict(self.box.plane.call("GET", f"{CONFIGURATIONS}/{self.configuration}")["webhooks"][0])

    def path(self) -> str:
        return urlsplit(str(self.webhook()["clientConfig"]["url"])).path

    def certificates(self) -> str:
        return base64.b64decode(self.webhook()["clientConfig"]["caBundle"]).decode()

    def change_webhook(self, **fields: object) -> None:
        self.box.plane.call("PATCH", f"{CONFIGURATIONS}/{self.configuration}", {"webhooks": [self.webhook() | fields]})

    def start(self, server: str = "", **variables: str) -> Replica:
        """`server` is another address of the API server."""
        box, number = self.box, len(self.replicas)
        kubeconfig = self.kubeconfig.with_suffix(f".{number}")
        kubeconfig.write_text(self.kubeconfig.read_text().replace(box.plane.server, server or box.plane.server))
        address = f"{self.host}:{HTTP_PORT + number}"
        command = [box.plane.program, "run", "--namespace", box.name, "--lease", box.name, "--http-address", address,
                   "--webhook", self.configuration, "--webhook-address", f"{self.host}:{WEBHOOK_PORT + number}"]
        process = box.spawn(command, box.log, KUBECONFIG=str(kubeconfig), POD_NAMESPACE=self.namespace, POD_NAME=f"operator-{number}", NO_COLOR="1", **variables)
        self.replicas.append(replica := Replica(process, address))
        box.until("a ready operator", lambda: replica.get("/ready")[0] == 200)
        return replica

    def restart_with_clock(self, offset: str) -> Path:
        """Replaces the only replica with one whose clock is ahead, for example by +15m. Write another offset into the returned file to move it."""
        process = self.replicas.pop().process
        process.kill()
        process.wait()

        clock = self.kubeconfig.with_suffix(".clock")
        clock.write_text(offset)
        [library] = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        self.start(LD_PRELOAD=library, FAKETIME_TIMESTAMP_FILE=str(clock), FAKETIME_CACHE_DURATION="1", FAKETIME_DONT_FAKE_MONOTONIC="1")
        return clock

    def route_to_second_replica(self, pod: str) -> None:
        """A Service would choose a replica by chance."""
        webhook = self.webhook()

        def conditions(relation: str) -> list[Json]:
            return [*webhook.get("matchConditions", []), {"name": "replica", "expression": f"request.name {relation} '{pod}'"}]

        second = webhook | {"name": f"second.{webhook['name']}", "matchConditions": conditions("=="), "clientConfig": webhook["clientConfig"] | {"url": self.url(1) + self.path()}}
        self.box.plane.call("POST", CONFIGURATIONS, {"metadata": {"name": f"{self.configuration}-second"}, "webhooks": [second]})
        self.change_webhook(matchConditions=conditions("!="))

    def evict(self, pod: str, query: str = "", **options: object) -> tuple[int, str]:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}} | ({"deleteOptions": options} if options else {})
        status, answer = self.box.plane.request("POST", self.box.path(f"pods/{pod}/eviction{query}"), eviction)
        self.box.say(f"eviction of {pod}{query} {options or ''}: {status} {answer.get('message', '')}")
        return status, answer.get("message", "")
