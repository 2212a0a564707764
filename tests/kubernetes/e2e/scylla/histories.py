"""Plays the histories of the simulator on real pods, under a client that writes at QUORUM. Each has a namespace."""
import contextlib
import json
import subprocess
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from kubernetes.e2e.kind import kubectl, run, say
from kubernetes.e2e.scylla import outages
from kubernetes.e2e.scylla.database import OPTIONS, Client
from scylla.histories import history
from scylla.histories.player import LABELS, Player
from scylla.real.harness.cluster import until
from scylla.real.harness.settings import SMALL, changed
from scylla.scenes import record

# members.py has the histories with racks and volumes.
ELSEWHERE = {"AddRack", "Decommission", "Shrink", "LoseVolume", "DeleteClaim"}
ALL = {name: it for name, it in history.load().items() if not ELSEWHERE & {history.parts(event)[0] for _, event in it["events"]}}
GATE = "test.group0.dev/well"
NEEDED = "/var/lib/scylla/needed-memory"
# A pod whose volume asks for more memory than its template has, gets too little to start.
SCRIPT = """printf 'dc=dc\\nrack=a\\n' >/etc/scylla/cassandra-rackdc.properties
if [ "$(cat {needed} 2>/dev/null || echo 0)" -gt {memory} ]; then size=8M; else size={size}M; fi
exec {server} --smp=1 --memory=$size {options}"""
SUPERVISED = "/docker-entrypoint.py --seeds={seed}"
DIRECT = ("env SCYLLA_CONF=/etc/scylla scylla --overprovisioned --developer-mode=1 --listen-address=$IP --rpc-address=$IP "
          "--seed-provider-parameters=seeds={seed}")


def namespace_of(name):
    return f"e2e-history-{name}"


class Stage(contextlib.ExitStack):
    time_scale, patience, heals_within, watch_seconds = 1, 60, 1500, 5
    pace = {"pacing": {"bakeSeconds": 5}, "deadlines": {"podReady": "60s"}}

    def __init__(self, name, images, shipped):
        super().__init__()
        self.name, self.namespace, self.shipped = name, namespace_of(name), shipped
        self.repository, self.releases = images[0].rpartition(":")[0], [it.rpartition(":")[2] for it in images]
        self.is_supervised = ALL[name]["start"].get("isSupervised")
        self.pods, self.unready, self.failures = {}, set(), []
        self.has_clients, self.written, self.errors, self.ended = False, set(), 0, threading.Event()

        self.callback(self.kubectl, "delete", "statefulset,group0upgrade,pod,pvc", "--all", "--wait=false", "--grace-period=1")
        self.callback(self.ended.set)
        self.watch("pods", self.notice)
        self.apply([{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"},
                     "spec": {"clusterIP": "None", "selector": LABELS, "publishNotReadyAddresses": True}}])

    def say(self, text):
        say(f"{self.name}: {text}")

    def check(self):
        assert not self.failures, self.failures[0]

    def background(self, function, *arguments):
        def guarded():
            try:
                function(*arguments)
            except Exception:
                self.failures.append(traceback.format_exc())

        threading.Thread(target=guarded, daemon=True).start()

    def watch(self, resource, notice):
        group = "apis/group0.dev/v1alpha1" if resource == "group0upgrades" else "api/v1"
        path = f"/{group}/namespaces/{self.namespace}/{resource}?watch=true&timeoutSeconds=7200"
        process = self.enter_context(subprocess.Popen(["kubectl", "get", "--raw", path], stdout=subprocess.PIPE, text=True))
        self.callback(process.kill)

        def follow():
            for event in map(json.loads, process.stdout):
                if not self.ended.is_set():
                    notice(event["type"], event["object"])

        self.background(follow)

    def kubectl(self, *words, given=None):
        return kubectl(self.namespace, *words, given=given)

    def refusal(self, *words):
        try:
            self.kubectl(*words)
        except OSError as refusal:
            return str(refusal)
        return ""

    def apply(self, objects):
        self.kubectl("apply", "--server-side", "--validate=false", "-f", "-", given={"apiVersion": "v1", "kind": "List", "items": objects})

    def patch(self, name, patch):
        self.kubectl("patch", name, "--type=merge", "-p", json.dumps(patch))

    def evict(self, pod):
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        try:
            self.kubectl("create", "--raw", f"/api/v1/namespaces/{self.namespace}/pods/{pod}/eviction", "-f", "-", given=eviction)
        except OSError as refusal:
            return str(refusal)
        return ""

    def pod(self, revision):
        image = f"{self.repository}:{revision.tag(self.releases)}"
        start = (SUPERVISED if self.is_supervised else DIRECT).format(seed=f"db-0.db.{self.namespace}.svc.cluster.local")
        options = OPTIONS.replace("--memory=800M ", "") + (" --no-such-option=1" if "CrashingServer" in revision.flaws else "")
        script = SCRIPT.format(needed=NEEDED, memory=revision.memory, size=800 + 10 * revision.memory, server=start, options=options)

        server = {"name": "scylla", "image": image, "imagePullPolicy": "Never", "command": ["bash", "-c", script], "securityContext": {"runAsUser": 0},
                  "readinessProbe": {"tcpSocket": {"port": 9042}, "periodSeconds": 3},
                  "env": [{"name": "IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                  "volumeMounts": [{"name": "data", "mountPath": "/var/lib/scylla"},
                                   {"name": "settings", "mountPath": "/etc/scylla/scylla.yaml", "subPath": "scylla.yaml"}]}
        agent = {"name": "agent", "image": f"{self.repository}:{self.releases[0]}", "command": ["bash", "-c", "exit 1"]}
        return {"containers": [server, agent] if "CrashingSidecar" in revision.flaws else [server], "readinessGates": [{"conditionType": GATE}],
                "volumes": [{"name": "settings", "configMap": {"name": "settings"}}]}

    def file(self, revision):
        return changed(self.shipped, SMALL | {"endpoint_snitch": "GossipingPropertyFileSnitch"} | revision.settings())

    def notice(self, kind, pod):
        number = int(pod["metadata"]["name"].removeprefix("db-"))
        self.pods[number] = pod
        if kind != "DELETED":
            self.set_gate(number)

    def set_gate(self, number):
        """A gate stands for a probe that fails for a cause outside of Git."""
        condition = {"type": GATE, "status": str(number not in self.unready)}
        if not any(condition.items() <= it.items() for it in self.pods[number]["status"].get("conditions", [])):
            # The pod may be gone by now.
            with contextlib.suppress(OSError):
                self.kubectl("patch", f"pod/db-{number}", "--subresource=status", "-p", json.dumps({"status": {"conditions": [condition]}}))

    def set_unready(self, numbers):
        self.unready = numbers
        for number in list(self.pods):
            self.set_gate(number)

    def connect(self, number, limit=20):
        status = self.pods[number]["status"]
        # This route is in the network namespace of kind's engine.
        run("ip", "route", "replace", status["podIP"], "via", status["hostIP"])
        return Client(9042, limit, status["podIP"])

    def serves(self, number):
        try:
            return bool(self.connect(number, 5))
        except (OSError, KeyError):
            return False

    def is_member(self, number):
        return number in self.pods and self.serves(number)

    def await_founders(self):
        until("the founders", lambda: all(map(self.serves, range(history.FOUNDERS))), 1200)
        client = self.connect(0, 120)
        client.cql("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc': 3} AND tablets = {'initial': 4}")
        client.cql("CREATE TABLE shop.rows (id int PRIMARY KEY)")
        for number in range(history.FOUNDERS + 1):
            self.background(self.write, number)

    def write(self, number):
        """Like a driver, the client keeps one connection to each node."""
        keys = iter(range(number, 10**9, history.FOUNDERS + 1))
        while not self.ended.wait(3):
            with contextlib.suppress(OSError, KeyError, record.LoginRefused):
                client = self.has_clients and self.connect(number)
                while client and self.has_clients and not self.ended.wait(0.15):
                    if "rows" in client.select(f"INSERT INTO shop.rows (id) VALUES ({(key := next(keys))})", "QUORUM"):
                        self.written.add(key)
                    else:
                        self.errors += 1

    def set_clients(self, has_clients):
        self.has_clients = has_clients

    def inside(self, number, script):
        return self.kubectl("exec", f"db-{number}", "-c", "scylla", "--", "bash", "-c", script)

    def crash(self, number, before=""):
        # Only a signal with a handler reaches process 1, and the end of the container also ends this command.
        with contextlib.suppress(OSError):
            self.inside(number, before + (outages.CRASH if self.is_supervised else "kill -SEGV 1"))

    def starve(self, number, memory):
        self.crash(number, f"echo {memory} >{NEEDED}; sed -i -E 's/(--memory[= ])[0-9]+M/\\18M/' /etc/scylla.d/*.conf; ")

    def decommission(self, number):
        self.inside(number, "nodetool decommission")

    def restart_operator(self):
        run("kubectl", "-n", "group0-system", "delete", "pods", "--all", "--grace-period=0", "--force")

    def running(self, number):
        client, settings = self.connect(number), {}
        for key in history.SETTING_KEY, history.TIMEOUT_KEY:
            [[source, value]] = client.cql(f"SELECT source, value FROM system.config WHERE name = '{key}'")
            # The shipped file has the default of the timeout.
            if source == "config" and value != "2000":
                settings[key] = int(float(value))
        return client.cql("SELECT version FROM system.versions")[0][0].partition("-")[0], settings

    def lost_rows(self):
        self.has_clients = False
        written = set(self.written)
        return written - {key for key, in self.connect(0, 600).cql("SELECT id FROM shop.rows USING TIMEOUT 10m", "QUORUM")}


def play(name, images, shipped):
    began = time.monotonic()
    try:
        with Stage(name, images, shipped) as stage:
            player = Player(stage, ALL[name])
            player.play()
            assert not stage.lost_rows(), "acknowledged rows are lost"
    except Exception:
        say(f"{name}: FAILED after {time.monotonic() - began:.0f} s\n{traceback.format_exc()}")
        return False

    say(f"{name}: held in {time.monotonic() - began:.0f} s; {len(stage.written)} writes, {stage.errors} errors; steps of a person: {player.steps}")
    return True


def play_all(names, images, shipped, at_once):
    """`images` are those of a release, of its next patch level, and of the next series."""
    with ThreadPoolExecutor(at_once) as pool:
        results = list(pool.map(lambda name: play(name, images, shipped), names))
    assert all(results), f"{sum(results)} of {len(results)} histories have held"
