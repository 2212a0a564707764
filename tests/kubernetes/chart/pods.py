"""Stands in for a kubelet: runs each pod db-N as a group0-node process, with the environment and the Secrets of its spec."""
import base64
import socket
import struct
import urllib.error
import urllib.request

from support.kube.kubelet_api import KubeletApi, now

MOUNTS = "/etc/group0"


class Pods:
    def __init__(self, box, program):
        self.box, self.program, self.processes = box, program, {}
        KubeletApi(box, self.address).register(box.name)

    def address(self, name):
        return f"{self.box.net}.{int(name.removeprefix('db-')) + 1}"

    def folder(self, name):
        return self.box.plane.folder / self.box.name / name

    def start(self, name):
        box, address, folder = self.box, self.address(name), self.folder(name)
        box.until(f"the pod {name}", lambda: box.plane.request("GET", box.path(f"pods/{name}"))[0] == 200)
        box.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": box.name}})
        self.mount(name)

        [container] = box.call("GET", f"pods/{name}")["spec"]["containers"]
        variables = {it["name"]: it.get("value", address).replace(MOUNTS, f"{folder}{MOUNTS}") for it in container["env"]}
        # The processes share one network namespace, and have no DNS.
        variables |= {"GROUP0_RPC_ADDRESS": address, "GROUP0_API_ADDRESS": address, "GROUP0_SEEDS": self.address("db-0")}
        folder.mkdir(parents=True, exist_ok=True)
        self.processes[name] = box.spawn([self.program], box.log, GROUP0_WORKDIR=str(folder / "data"), **variables)

        box.until(f"{name} to be ready", lambda: self.is_ready(name))
        box.call("PATCH", f"pods/{name}/status", {"status": {
            "phase": "Running", "podIP": address, "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"name": "node", "image": "", "imageID": "", "ready": True, "restartCount": 0, "state": {"running": {"startedAt": now()}}}]}})

    def restart(self, name):
        self.processes[name].terminate()
        self.processes[name].wait(60)
        self.box.call("DELETE", f"pods/{name}", {"gracePeriodSeconds": 0})
        self.start(name)

    def mount(self, name):
        """Writes the present content of the pod's Secrets."""
        spec = self.box.call("GET", f"pods/{name}")["spec"]
        secrets = {it["name"]: it["secret"]["secretName"] for it in spec["volumes"] if "secret" in it}
        for mount in spec["containers"][0]["volumeMounts"]:
            if mount["name"] not in secrets:
                continue

            folder = self.folder(name) / mount["mountPath"].lstrip("/")
            folder.mkdir(parents=True, exist_ok=True)
            data = self.box.call("GET", f"secrets/{secrets[mount['name']]}")["data"]
            for key, value in data.items():
                (folder / key).write_bytes(base64.b64decode(value))
            for file in folder.iterdir():
                if file.name not in data:
                    file.unlink()

    def is_ready(self, name):
        assert self.processes[name].poll() is None, f"{name} has ended"
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.address(name)}:10000/readyz", timeout=10):
                return True
        except (urllib.error.URLError, TimeoutError):
            return False

    def admits(self, name, username=None, password=None):
        """Whether the CQL handshake succeeds with these credentials, or without any."""
        startup, ready, auth_response, auth_success = 0x01, 0x02, 0x0F, 0x10
        with socket.create_connection((self.address(name), 9042), timeout=30) as link, link.makefile("rb") as answers:
            def ask(opcode, body):
                link.sendall(struct.pack(">BBhBI", 4, 0, 0, opcode, len(body)) + body)
                *_, answer, length = struct.unpack(">BBhBI", answers.read(9))
                answers.read(length)
                return answer

            if ask(startup, b"\0\x01\0\x0bCQL_VERSION\0\x053.0.0") == ready:
                return True
            token = f"\0{username}\0{password}".encode()
            return username is not None and ask(auth_response, struct.pack(">I", len(token)) + token) == auth_success
