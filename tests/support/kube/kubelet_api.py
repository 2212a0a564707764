"""The parts of a kubelet that the API server talks to: the status of its Kubernetes node, logs and port-forwarding."""
import ssl
import time
from collections.abc import Callable
from functools import partial

from support.kube import port_forward
from support.kube.sandbox import Sandbox

PORT = 10250


def now(fraction: str = "") -> str:
    return time.strftime(f"%Y-%m-%dT%H:%M:%S{fraction}Z", time.gmtime())


class KubeletApi:
    def __init__(self, box: Sandbox, address_of: Callable[[str], str], log_of: Callable[[str], str] = lambda _: "") -> None:
        """Both functions get the name of a pod."""
        self.box = box
        self.host = f"{box.net}.253"
        self.nodes: set[str] = set()

        # The API server does not verify a kubelet's certificate, so any will do.
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(box.plane.certificate, box.plane.certificate.with_suffix(".key"))
        box.listen((self.host, PORT), partial(port_forward.serve, tls, address_of, log_of=log_of))
        box.background(self.keep_nodes_ready)

    def register(self, node: str) -> None:
        if node not in self.nodes:
            self.box.plane.call("POST", "/api/v1/nodes", {"metadata": {"name": node}})
            self.nodes.add(node)
            self.heartbeat(node)

    def heartbeat(self, node: str) -> None:
        self.box.plane.request("PATCH", f"/api/v1/nodes/{node}/status", {"status": {
            "addresses": [{"type": "InternalIP", "address": self.host}], "daemonEndpoints": {"kubeletEndpoint": {"Port": PORT}},
            "conditions": [{"type": "Ready", "status": "True", "lastHeartbeatTime": now()}]}})

    def keep_nodes_ready(self) -> None:
        while not self.box.ended.wait(15):
            for node in list(self.nodes):
                self.heartbeat(node)
