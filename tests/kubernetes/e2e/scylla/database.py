"""A ScyllaDB cluster of three or five pods in its own namespace, with a login and some rows."""
import contextlib
import json
import re
import subprocess

from kubernetes.e2e.kind import kubectl, run, say
from scylla.real.harness.cluster import SALTED, SUPERUSER, until
from scylla.real.harness.loss import ROWS, await_rest, exposure, read, write
from scylla.real.harness.settings import SMALL, WITHOUT_RAFT, changed
from scylla.scenes import record
from support.kube.status import journal_of

SETTINGS = SMALL | {"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer",
                    "auth_superuser_name": SUPERUSER[0], "auth_superuser_salted_password": SALTED}
# The sidecars hold up to 400 connections to the REST API.
OPTIONS = "--memory=800M --max-networking-io-control-blocks=2000 --task-quota-ms=20 --unsafe-bypass-fsync=1 --kernel-page-cache=1"
FORCED = "force_gossip_topology_changes: true\n"
TABLETS = "'enabled': true, 'initial': 8"
SPREAD = {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": {
    "topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "scylla"}}}}]}}

# The layouts that a recovery refuses at first.
AWKWARD = {"automaticOrphanedNodeCleanup": True, "exposeOptions": {
    "nodeService": {"type": "Headless"}, "broadcastOptions": {"nodes": {"type": "PodIP"}, "clients": {"type": "PodIP"}}}}


class Database:
    def __init__(self, namespace, image, program):
        self.namespace, self.image = namespace, image
        self.plugin = [program, "kubectl", "-n", namespace]
        self.set = "db" if namespace.endswith(("plain", "seeded", "old", "members", "usual", "lasting", "foreign", "jump", "jump5", "life")) else "db-dc-a"
        self.pods = [f"{self.set}-{ordinal}" for ordinal in range(5 if namespace.endswith(("five", "jump5")) else 3)]
        self.racks = "abc" if namespace.endswith("racks") else "a"
        if len(self.racks) > 1:
            self.pods = [f"db-dc-{rack}-0" for rack in self.racks]
        self.lost, self.shown = self.pods[:2], None
        is_foreign = namespace.endswith("foreign")
        self.container = "database" if is_foreign else "scylla"
        self.dc = "datacenter1" if is_foreign else "dc"
        self.access = [] if is_foreign else ["--credentials-secret", "login"]
        self.is_old = namespace.endswith("old")

    def kubectl(self, *words, given=None):
        return kubectl(self.namespace, *words, given=given)

    def get(self, name):
        return json.loads(self.kubectl("get", name, "-o", "json"))

    def apply(self, version, kind, name, **fields):
        self.kubectl("apply", "-f", "-", given={"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields})

    def status(self, holds):
        """Waits for a status of the Group0Upgrade, and prints each change."""
        def probe():
            found = self.get("g0u/db")
            it = found.get("status", {})
            it["steps"] = [node["step"] for node in it.get("nodes", [])]
            if self.shown != (line := f"{it.get('phase')} {it['steps']}: {it.get('message', '')[:500]}"):
                self.shown = line
                say(line)
            return it.get("observedGeneration") == found["metadata"]["generation"] and holds(it) and it
        return until("the status", probe, 1800)

    def inside(self, pod, script):
        return self.kubectl("exec", pod, "-c", self.container, "--", "bash", "-c", script)

    def configure(self, text=""):
        self.settings = changed(text, SETTINGS)
        self.apply("v1", "ConfigMap", "scylla-config", data={"scylla.yaml": self.settings})
        self.apply("v1", "Secret", "login", stringData=dict(zip(["username", "password"], SUPERUSER, strict=True)))

    def ready(self):
        until("ready pods", lambda: sum(it["status"].get("readyReplicas", 0) for it in self.get("sts")["items"]) == len(self.pods), 1200)

    def managed(self, agent, is_on_gossip, **more):
        self.configure(FORCED + "tablets_mode_for_new_keyspaces: disabled\n" if is_on_gossip else "")
        (repository, version), (agents, agent_version) = self.image.rsplit(":", 1), agent.rsplit(":", 1)
        # Seastar keeps 1.5 GiB of the limit back.
        rack = {"members": len(self.pods) // len(self.racks), "storage": {"capacity": "1Gi"}, "placement": SPREAD,
                "resources": {"limits": {"cpu": 1, "memory": "3Gi"}, "requests": {"cpu": "100m", "memory": "1Gi"}}}
        self.apply("scylla.scylladb.com/v1", "ScyllaCluster", "db", spec=more | (AWKWARD if len(self.racks) > 1 else {}) | {
            "repository": repository, "version": version, "agentRepository": agents, "agentVersion": agent_version,
            "developerMode": True, "scyllaArgs": OPTIONS, "datacenter": {"name": "dc", "racks": [rack | {"name": it} for it in self.racks]}})
        self.ready()

    def shipped(self):
        self.kubectl("run", "shipped", f"--image={self.image}", "--restart=Never", "--command", "--", "cat", "/etc/scylla/scylla.yaml")
        self.kubectl("wait", "pod/shipped", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=10m")
        return self.kubectl("logs", "shipped")

    def plain(self, is_seed_in_template, is_on_gossip=False):
        """Pod 0 is the only seed, and each container keeps the scylla.yaml of its start. That is the file of the image."""
        seed = f"db-0.db.{self.namespace}.svc.cluster.local"
        own = {"endpoint_snitch": "GossipingPropertyFileSnitch"} | ({} if is_seed_in_template else {"seeds": seed})
        if is_on_gossip:
            own |= {"force_gossip_topology_changes": True, "tablets_mode_for_new_keyspaces": "disabled"}
        self.configure(changed(self.shipped(), own | (WITHOUT_RAFT if self.is_old else {})))
        joins_singly = is_on_gossip or self.is_old
        labels = {"app": "scylla"}
        self.apply("v1", "Service", "db", spec={"clusterIP": "None", "selector": labels, "publishNotReadyAddresses": True})
        start = ("printf 'dc=dc\\nrack=a\\n' >/etc/scylla/cassandra-rackdc.properties; SCYLLA_CONF=/etc/scylla exec scylla --smp=1 "
                 f"--overprovisioned --developer-mode=1 --listen-address=$IP --rpc-address=0.0.0.0 --broadcast-rpc-address=$IP {OPTIONS}")
        start += f" --seed-provider-parameters=seeds={seed}" if is_seed_in_template else ""
        if self.is_old:
            start = f"service=DB_${{HOSTNAME##*-}}_SERVICE_HOST; {start} --broadcast-address=${{!service:-$IP}}"
        container = {"name": "scylla", "image": self.image, "command": ["bash", "-c", start], "readinessProbe": {"tcpSocket": {"port": 9042}},
                     "env": [{"name": "IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                     "volumeMounts": [{"name": "data", "mountPath": "/var/lib/scylla"},
                                      {"name": "settings", "mountPath": "/etc/scylla/scylla.yaml", "subPath": "scylla.yaml"}]}
        pod = {"affinity": SPREAD, "containers": [container], "volumes": [{"name": "settings", "configMap": {"name": "scylla-config"}}]}
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        self.apply("apps/v1", "StatefulSet", "db", spec={
            "replicas": 1 if joins_singly else 3, "serviceName": "db", "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod}, "volumeClaimTemplates": [claim]})
        self.apply("policy/v1", "PodDisruptionBudget", "db", spec={"maxUnavailable": 1, "selector": {"matchLabels": labels}})
        # On gossip, only one node may join at a time.
        for count in (1, 2) if joins_singly else ():
            self.kubectl("wait", "sts/db", f"--for=jsonpath={{.status.readyReplicas}}={count}", "--timeout=20m")
            self.kubectl("scale", "sts/db", f"--replicas={count + 1}")
        self.ready()

    @contextlib.contextmanager
    def client(self, pod=None, limit=120):
        if self.namespace.endswith(("members", "usual", "lasting", "foreign", "jump", "jump5")):
            # No port-forward reaches the pod's IP. This route is in the network namespace of kind's engine.
            status = self.get(f"pod/{pod or self.pods[2]}")["status"]
            run("ip", "route", "replace", status["podIP"], "via", status["hostIP"])
            try:
                yield Client(9042, limit, status["podIP"])
            finally:
                run("ip", "route", "delete", status["podIP"])
            return
        with subprocess.Popen(["kubectl", "-n", self.namespace, "port-forward", pod or self.pods[2], ":9042"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as forward:
            try:
                if not (port := re.search(r":(\d+)", forward.stdout.readline())):
                    raise ConnectionRefusedError(pod)
                yield Client(int(port[1]), limit)
            finally:
                forward.kill()

    def fill(self, has_tablets=False):
        """Writes rows at ALL, and remembers their tokens."""
        self.tokens = {}
        with self.client() as client:
            release = [int(it) for it in client.cql("SELECT version FROM system.versions")[0][0].split(".")[:2]]
            # Earlier releases recover tablets only by a jump.
            usual = TABLETS if has_tablets or release >= [2025, 2] else "'enabled': false"
            for name, copies, tablets in ("shop", 3, usual), ("single", 1, usual), ("ring", 2, "'enabled': false"):
                client.cql(f"CREATE KEYSPACE IF NOT EXISTS {name} WITH replication = {{'class': 'NetworkTopologyStrategy', '{self.dc}': {copies}}} "
                           + ("" if release < [6] else f"AND tablets = {{{tablets}}}"))
                client.cql(f"CREATE TABLE IF NOT EXISTS {name}.rows (id int PRIMARY KEY)")
                write(client, f"{name}.rows", range(ROWS), "ALL")
                self.tokens[f"{name}.rows"] = read(client, f"{name}.rows")

            if release >= [6]:
                await_rest(client)

    def verify(self, *survivors):
        """The cluster is healthy, exactly the predicted rows are missing, and nothing of the recovery is left."""
        self.ready()
        until("a healthy cluster", lambda: run(*self.plugin, "health"), 180)
        status = self.get("g0u/db")["status"]
        with self.client() as client:
            for table, before in self.tokens.items():
                doomed = {key for key, token in before.items() if exposure(journal_of(status)["databaseRecovery"]["loss"], table, token) == "LOST"}
                assert before.keys() - read(client, table).keys() == doomed, table
                say(f"{table}: of {len(before)} rows, the {len(doomed)} predicted are missing")
        assert "single.rows" in status["recovery"]["toRestore"] and "RestoreNeeded" in self.kubectl("get", "events")
        assert not status.get("silent") and not status["recovery"].get("due"), status
        # A plain pod that has started during the replacements keeps that file. A member ignores the key.
        keys = "recovery_leader" if self.set == "db" else "recovery_leader|replace_node"
        assert not any(re.search(f"^({keys})", self.inside(it, "cat /etc/scylla/scylla.yaml"), re.MULTILINE) for it in survivors)
        assert self.get("configmap/scylla-config")["data"]["scylla.yaml"] == self.settings
        assert not re.search("replacing-node|g0-seed", self.kubectl("get", "services", "--show-labels")) and not self.get("networkpolicies")["items"]


class Client(record.Cql):
    def __init__(self, port, limit, address="127.0.0.1"):
        super().__init__(address, limit, SUPERUSER, port=port)

    def cql(self, statement, level="ONE"):
        answer = self.select(statement, level)
        assert "rows" in answer, f"{statement}: {answer}"
        return answer["rows"]
