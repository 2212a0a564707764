"""A ScyllaDB cluster of processes on loopback, with a login and TLS."""
import json
import os
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

SCENES = Path(__file__).resolve().parent.parent / "scenes"
sys.path.insert(0, str(SCENES))
import record  # noqa: E402

T = TypeVar("T")
SUPERUSER = ("admin", "it's a $ecret")
# The hash of that password, with which the first node creates the role.
SALTED = subprocess.check_output(["openssl", "passwd", "-6", SUPERUSER[1]], text=True).strip()
# With these options a node needs little of the machine, so that many of them share two cores.
SMALL = """--smp 1 --memory 800M --overprovisioned --developer-mode 1 --task-quota-ms 20 --unsafe-bypass-fsync 1
           --kernel-page-cache 1 --max-networking-io-control-blocks 200 --blocked-reactor-notify-ms 100000""".split()
ON_GOSSIP = {"force_gossip_topology_changes": True, "tablets_mode_for_new_keyspaces": "disabled"}


def until(what: str, probe: Callable[[], T | None], seconds: float = 600) -> T:
    """Returns the first true result of `probe`. A failed connection counts as not yet."""
    end, last = time.monotonic() + seconds, ""
    while time.monotonic() < end:
        try:
            if result := probe():
                return result
        except (OSError, record.LoginRefused) as error:
            last = f": {error!r}"
        time.sleep(1)
    raise TimeoutError(f"waited {seconds} s for {what}{last}")


class Ended(Exception):
    """A node has ended by itself. The text is the error in its log."""


class Node:
    def __init__(self, cluster: "Cluster", number: int, data_center: str, rack: str | None) -> None:
        self.cluster, self.address = cluster, f"{cluster.net}.{number}"
        self.folder = cluster.folder / f"node{number}"
        self.process: subprocess.Popen[bytes] | None = None
        self.settings: dict[str, Any] = {}
        self.has_served = False
        self.folder.mkdir()
        (self.folder / "cassandra-rackdc.properties").write_text(f"dc={data_center}\nrack={rack or f'rack{number}'}\n")
        # The steps of ScyllaDB's manual: a certificate without extensions, named in CN only.
        cluster.openssl(f"req -newkey rsa:2048 -nodes -subj /CN=node{number} -keyout {number}.key -out {number}.csr")
        cluster.openssl(f"x509 -req -in {number}.csr -CA ca.crt -CAkey ca.key -CAcreateserial -out {number}.crt")
        self.tls = {"enabled": True, "certificate": str(cluster.folder / f"{number}.crt"),
                    "keyfile": str(cluster.folder / f"{number}.key")}

    def spawn(self, program: str) -> None:
        addresses = {f"{name}_address": self.address for name in ("listen", "rpc", "api", "prometheus")}
        seeds = {"class_name": "org.apache.cassandra.locator.SimpleSeedProvider",
                 "parameters": [{"seeds": next((it for it in self.cluster.nodes if it.runs()), self).address}]}
        settings = addresses | {
            "cluster_name": "real", "workdir": str(self.folder / "data"), "seed_provider": [seeds],
            "endpoint_snitch": "GossipingPropertyFileSnitch", "client_encryption_options": self.tls,
            "authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer",
            "auth_superuser_name": SUPERUSER[0], "auth_superuser_salted_password": SALTED,
            "abort_on_internal_error": True, "ring_delay_ms": 0, "skip_wait_for_gossip_to_settle": 0,
            "maintenance_socket": "ignore", "commitlog_segment_size_in_mb": 8, "schema_commitlog_segment_size_in_mb": 32,
        }
        (self.folder / "scylla.yaml").write_text(json.dumps(settings | self.cluster.settings | self.settings, indent=1))
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([program, "--options-file", str(self.folder / "scylla.yaml"), *SMALL],
                                            env=os.environ | {"SCYLLA_CONF": str(self.folder)}, stdout=log, stderr=log)

    def start(self, program: str, needs_login: bool = True) -> None:
        def serves() -> bool:
            if not self.runs():
                lines = (self.folder / "log").read_text(errors="replace").splitlines()
                errors = [line for line in lines if "Startup failed" in line or "Aborting" in line]
                raise Ended(f"{self.address}: {(errors or lines)[-1]}")
            try:
                return "rows" in self.try_cql("SELECT key FROM system.local")
            except record.LoginRefused:
                return not needs_login

        self.spawn(program)
        until(f"{self.address} to serve CQL", serves)
        self.has_served = True

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, how: int = signal.SIGTERM) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait(300)

    def restart(self, program: str) -> None:
        self.stop()
        self.start(program)

    def connect(self) -> record.Cql:
        return record.Cql(self.address, 120, SUPERUSER, record.context(self.cluster.folder / "ca.crt"))

    def try_cql(self, statement: str, level: str = "ONE") -> dict[str, Any]:
        link = self.connect()
        with link.link, link.file:
            return link.select(statement, level)

    def cql(self, statement: str, level: str = "ONE") -> list[list[Any]]:
        answer = self.try_cql(statement, level)
        assert "rows" in answer, f"{statement}: {answer}"
        return answer["rows"]

    def rest(self, method: str, path: str, body: object = None) -> Any:
        request = urllib.request.Request(f"http://{self.address}:10000{path}", json.dumps(body).encode() if body else None, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=300) as answer:
            return json.loads(answer.read() or "null")

    def inject(self, name: str, is_on: bool = True, **parameters: str) -> None:
        self.rest("POST" if is_on else "DELETE", f"/v2/error_injection/injection/{name}?one_shot=false", parameters)

    def host_id(self) -> str:
        return self.rest("GET", "/storage_service/hostid/local")


class Cluster:
    """`net` is 127.a.b. Leaving the `with` block kills every node."""

    def __init__(self, folder: Path, net: str) -> None:
        self.folder, self.net = folder, net
        self.nodes: list[Node] = []
        self.settings: dict[str, Any] = {}
        self.openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=authority -keyout ca.key -out ca.crt")
        (folder / "password").write_text(SUPERUSER[1] + "\n")
        self.access = ["--user", SUPERUSER[0], "--password-file", str(folder / "password"), "--ca", str(folder / "ca.crt")]

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes:
            node.stop(signal.SIGKILL)

    def openssl(self, arguments: str) -> None:
        subprocess.run(["openssl", *arguments.split()], cwd=self.folder, check=True, capture_output=True)

    def add(self, data_center: str = "dc1", rack: str | None = None) -> Node:
        self.nodes.append(Node(self, len(self.nodes) + 1, data_center, rack))
        return self.nodes[-1]

    def found(self, program: str, data_centers: list[str], settings: dict[str, Any]) -> None:
        """Starts one node in each of these data centres, and stores a table, a view and a row on all of them."""
        self.settings = dict(settings)
        for name in data_centers:
            # On gossip topology, a login needs a replica of system_auth in the node's data centre.
            self.add(name).start(program, needs_login=name == data_centers[0])
        first = self.nodes[0]
        copies = ", ".join(f"'{name}': {data_centers.count(name)}" for name in set(data_centers))
        replication = f"replication = {{'class': 'NetworkTopologyStrategy', {copies}}}"
        if "force_gossip_topology_changes" in settings:
            first.cql(f"ALTER KEYSPACE system_auth WITH {replication}")
            for node in self.nodes:
                job = node.rest("POST", "/storage_service/repair_async/system_auth")
                node.rest("GET", f"/storage_service/repair_status?id={job}")
        first.cql(f"CREATE KEYSPACE shop WITH {replication}")
        first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY, item text)")
        first.cql("CREATE MATERIALIZED VIEW shop.by_item AS SELECT * FROM shop.orders "
                  "WHERE item IS NOT NULL AND id IS NOT NULL PRIMARY KEY (item, id)")
        first.cql("INSERT INTO shop.orders (id, item) VALUES (1, 'tea')")

    def allow_the_move(self, program: str) -> None:
        del self.settings["force_gossip_topology_changes"]
        for node in self.nodes:
            if node.runs():
                node.restart(program)

    def record(self, scene: Path, note: str) -> None:
        scene.parent.mkdir(parents=True, exist_ok=True)
        nodes = [node.address for node in self.nodes if node.has_served]
        setting = "UPDATE system.config SET value = '{}' WHERE name = 'abort_on_internal_error'"
        serving = [node for node in self.nodes if node.runs() and node.has_served]
        for node in serving:
            node.cql(setting.format("false"))
        subprocess.run([sys.executable, SCENES / "record.py", scene, *nodes, "--note", note, "--gap", "3", *self.access], check=True)
        for node in serving:
            node.cql(setting.format("true"))
