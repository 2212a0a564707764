"""A ScyllaDB cluster on test machines, as its packages install it."""
import json
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import quote

from scylla.real.harness import settings
from scylla.real.harness.logins import Logins
from scylla.scenes import record
from support.hosts.hosts import Machine, Network
from support.hosts.sites import Site
from support.paths import SCENES

SUPERUSER = ("admin", "it's a $ecret")
# The hash of that password, with which the first node creates the role.
SALTED = subprocess.check_output(["openssl", "passwd", "-6", SUPERUSER[1]], text=True).strip()


def until[T](what: str, probe: Callable[[], T | None], seconds: float = 600) -> T:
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


class Node(Machine):
    def __init__(self, cluster: Cluster, number: int, data_center: str, rack: str | None) -> None:
        super().__init__(cluster, number)
        self.cluster, self.number, self.data_center = cluster, number, data_center
        if data_center in cluster.sites:
            cluster.sites[data_center].take(self)
        self.settings: dict[str, Any] = {}
        self.written = ""
        self.has_served = False
        (self.folder / "cassandra-rackdc.properties").write_text(f"dc={data_center}\nrack={rack or f'rack{number}'}\n")
        self.own = settings.SMALL | settings.placed(self.address, f"{cluster.net}.1", self.folder / "data")
        self.logins = Logins(lambda: self.connect(seconds=5))
        self.own |= settings.authenticated(SUPERUSER[0], SALTED)
        if cluster.has_tls:
            # The steps of ScyllaDB's manual: a certificate without extensions, named in CN only.
            cluster.openssl(f"req -newkey rsa:2048 -nodes -subj /CN=node{number} -keyout {number}.key -out {number}.csr")
            cluster.openssl(f"x509 -req -in {number}.csr -CA ca.crt -CAkey ca.key -CAcreateserial -out {number}.crt")
            self.run(f"chown scylla {cluster.folder}/{number}.key")
            self.own |= settings.encrypted(cluster.folder / f"{number}.crt")
        if cluster.offers_rest:
            self.forward(10000)

    def configure(self, program: str) -> None:
        """Writes scylla.yaml only if the test has changed it, so that the changes of `recover` stay."""
        text = settings.text(program, self.own | self.cluster.settings | self.settings)
        if text != self.written:
            self.written = text
            (self.folder / "scylla.yaml").write_text(text)

    def spawn(self, program: str) -> None:
        self.configure(program)
        self.install(program, settings.options(self.number, self.cluster.shard_mebibytes))
        self.run("mkdir -p /etc/scylla/data; chown -Rf scylla /etc/scylla/data || true; systemctl start --no-block scylla-server")
        if self.cluster.keeps_logging_in and self.logins.ident is None:
            self.logins.start()

    def serves(self, needs_login: bool = True) -> bool:
        """Fails if the server has ended."""
        if self.is_on() and int(self.run("systemctl show -P NRestarts scylla-server")):
            self.stop(signal.SIGKILL)
        if not self.runs():
            lines = self.log().splitlines()
            errors = [line for line in lines if "Startup failed" in line or "Aborting" in line]
            raise Ended(f"{self.address}: {(errors or lines)[-1]}")
        try:
            return "rows" in self.try_cql("SELECT key FROM system.local")
        except record.LoginRefused:
            return not needs_login

    def start(self, program: str, needs_login: bool = True) -> None:
        self.spawn(program)
        until(f"{self.address} to serve CQL", lambda: self.serves(needs_login), self.cluster.start_seconds)
        self.has_served = True

    def runs(self) -> bool:
        return self.is_on() and self.run("systemctl show -P ActiveState scylla-server").strip() not in ("inactive", "failed")

    def stop(self, how: int = signal.SIGTERM) -> None:
        if self.runs():
            # systemd would start a killed server again. A restart by the program under test can cancel the first stop.
            once = "/run/units/scylla-server.service.d"
            self.run(f"mkdir -p {once}; printf '[Service]\\nRestart=no\\n' >{once}/once.conf; systemctl daemon-reload;"
                     f"systemctl kill -s {int(how)} scylla-server || true; systemctl stop scylla-server || systemctl stop scylla-server;"
                     f"rm -r {once}; systemctl daemon-reload")

    def successor(self) -> Node:
        """Returns an empty node in this one's rack. If the seed is lost, the administrator gives it another."""
        new = self.cluster.add(self.data_center)
        shutil.copy(self.folder / "cassandra-rackdc.properties", new.folder)
        new.own["seeds"] = next(it.address for it in self.cluster.nodes if it.runs())
        return new

    def restart(self, program: str) -> None:
        self.stop()
        self.start(program)

    def connect(self, seconds: float = 120) -> record.Cql:
        tls = record.context(self.cluster.folder / "ca.crt") if self.cluster.has_tls else None
        return record.Cql(self.address, seconds, SUPERUSER, tls, self.cluster.client_port)

    def try_cql(self, statement: str, level: str = "ONE") -> dict[str, Any]:
        link = self.connect()
        with link.link, link.file:
            return link.select(statement, level)

    def cql(self, statement: str, level: str = "ONE") -> list[list[Any]]:
        answer = self.try_cql(statement, level)
        assert "rows" in answer, f"{statement}: {answer}"
        return answer["rows"]

    def rest(self, method: str, path: str, body: object = None) -> Any:
        curl = ["curl", "-sS", "--fail-with-body", "--noproxy", "*", "-m", "300", "-X", method, f"http://127.0.0.1:10000{path}"]
        result = subprocess.run(self.inside(*curl, *(["--json", json.dumps(body)] if body else [])), capture_output=True, text=True)
        if result.returncode:
            raise OSError(result.stderr + result.stdout)
        return json.loads(result.stdout or "null")

    def inject(self, name: str, is_on: bool = True, **parameters: str) -> None:
        self.rest("POST" if is_on else "DELETE", f"/v2/error_injection/injection/{quote(name, safe='')}?one_shot=false", parameters)

    def host_id(self) -> str:
        return self.rest("GET", "/storage_service/hostid/local")


class Cluster(Network):
    """Its first node is the seed. Leaving the `with` block switches every machine off."""

    def __init__(self, folder: Path, number: int) -> None:
        super().__init__(folder, number)
        self.nodes: list[Node] = []
        self.settings: dict[str, Any] = {}
        # The data centres that are far away, by name.
        self.sites: dict[str, Site] = {}
        (folder / "password").write_text(SUPERUSER[1] + "\n")
        self.access = ["--user", SUPERUSER[0], "--password-file", str(folder / "password")]
        self.has_tls = False
        # Only a test about the absence of logins may switch them off.
        self.keeps_logging_in = True
        self.client_port = 9042
        self.shard_mebibytes, self.start_seconds = 800, 600
        # Each machine's firewall then offers its REST API. For pods that stands in for the kubelet's port-forward.
        self.offers_rest = False

    def secure(self) -> None:
        """Gives the nodes TLS."""
        if not self.has_tls:
            self.openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=authority -keyout ca.key -out ca.crt")
            self.access += ["--ca", str(self.folder / "ca.crt")]
            self.has_tls = True

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes:
            node.logins.ended.set()
        self.close()

    def openssl(self, arguments: str) -> None:
        subprocess.run(["openssl", *arguments.split()], cwd=self.folder, check=True, capture_output=True)

    def add(self, data_center: str = "dc1", rack: str | None = None) -> Node:
        self.nodes.append(Node(self, len(self.machines) + 1, data_center, rack))
        return self.nodes[-1]

    def found(self, program: str, data_centers: list[str], about: dict[str, Any]) -> None:
        """Starts one node in each of these data centres, and stores a table, a view and a row on all of them."""
        self.settings |= about
        for name in data_centers:
            # On gossip topology, a login needs a replica of system_auth in the node's data centre.
            self.add(name).start(program, needs_login=name == data_centers[0])
        first = self.nodes[0]
        copies = ", ".join(f"'{name}': {data_centers.count(name)}" for name in set(data_centers))
        replication = f"replication = {{'class': 'NetworkTopologyStrategy', {copies}}}"
        self.replicate_roles()
        first.cql(f"CREATE KEYSPACE shop WITH {replication}")
        first.cql("CREATE TABLE shop.orders (id int PRIMARY KEY, item text)")
        first.cql("CREATE MATERIALIZED VIEW shop.by_item AS SELECT * FROM shop.orders "
                  "WHERE item IS NOT NULL AND id IS NOT NULL PRIMARY KEY (item, id)")
        first.cql("INSERT INTO shop.orders (id, item) VALUES (1, 'tea')")

    def replicate_roles(self) -> None:
        """On gossip topology, ScyllaDB's manual gives system_auth a replica on each node."""
        if not self.settings.keys() & {"force_gossip_topology_changes", "consistent_cluster_management"}:
            return

        places = [node.data_center for node in self.nodes]
        copies = ", ".join(f"'{name}': {places.count(name)}" for name in set(places))
        self.nodes[0].cql(f"ALTER KEYSPACE system_auth WITH replication = {{'class': 'NetworkTopologyStrategy', {copies}}}")
        for node in self.nodes:
            job = node.rest("POST", "/storage_service/repair_async/system_auth")
            node.rest("GET", f"/storage_service/repair_status?id={job}")

    def open_to_clients(self) -> None:
        """Lets the test's own connections pass every firewall, on the shard-aware port."""
        self.client_port = 19042
        for node in self.nodes:
            node.run(f"nft insert rule ip wall input tcp dport {self.client_port} accept")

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
            node.cql(setting.format("0"))
            node.forward(10000)
        subprocess.run([sys.executable, SCENES / "record.py", scene, *nodes, "--note", note, "--gap", "3", *self.access], check=True)
        for node in serving:
            node.cql(setting.format(int("abort_on_internal_error" in self.settings)))
            if not self.offers_rest:
                node.reset_firewall()
