"""The release `db` of the chart group0-cluster, its client, and the Group0Upgrade `demo`."""
import collections
import contextlib
import json
import re
import subprocess
import time

from kubernetes.e2e.kind import OPERATOR_NAMESPACE, install_operator, kubectl, run, say, worker
from support.paths import ROOT

PODS = ["db-0", "db-1", "db-2"]
SELECTOR = "--selector=app.kubernetes.io/name=group0-node"
CLIENT = "/usr/bin/group0-e2e-client"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
READY = '{.status.conditions[?(@.type=="Ready")].status}'
GROUP = "nodes[0].raft.groupID"

# Changes to the spec of examples/upgrade.yaml.
SUPERVISED = {"mode": "Supervised"}
APPROVED_RECOVERY = {"deadlines": {"noProgress": "15s"}, "recovery": {"deadAfter": "10s"}}
AUTOMATIC_RECOVERY = {"deadlines": {"noProgress": "15s"}, "recovery": {"mode": "Automatic", "deadAfter": "10s"}}


def until(what, probe, seconds, pause=0.5):
    """Returns the first true result of `probe`. A failed command counts as not yet."""
    end = time.monotonic() + seconds
    last_error = ""
    while True:
        try:
            if result := probe():
                return result
        except OSError as error:
            last_error = f": {error}"

        if time.monotonic() > end:
            raise AssertionError(f"waited {seconds} s for {what}{last_error}")
        time.sleep(pause)


def operator(*words):
    return kubectl(OPERATOR_NAMESPACE, *words)


def leader():
    return operator("get", "lease", "group0-operator", "--output=jsonpath={.spec.holderIdentity}")


def signal(name, program, namespace, pod):
    """Sends a signal to a process of a pod."""
    node, uid = kubectl(namespace, "get", "pod", pod, "--output=jsonpath={.spec.nodeName} {.metadata.uid}").split()

    # The name of the control group contains the pod's UID, with - or _ depending on the cgroup driver.
    pattern = uid.replace("-", ".")
    run("docker", "exec", node, "sh", "-c", f"for pid in $(pgrep {program}); do ! grep -q {pattern} /proc/$pid/cgroup || kill -{name} $pid; done")


def drain(node):
    run("kubectl", "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=120s")


class Cluster:
    """A test calls `install`, `begin`, `complete` and `verify`, and causes its events between these."""

    def __init__(self, namespace, folder):
        self.namespace = namespace
        self.folder = folder
        self.charts = ROOT / "charts"
        self.processes = []
        self.failed_nodes = []

    def kubectl(self, *words, given=None):
        return kubectl(self.namespace, *words, given=given)

    # The steps of each test.

    def create_namespace(self):
        run("kubectl", "create", "namespace", self.namespace)
        run("kubectl", "label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")

    def install(self, *values, replicas=3):
        """Installs both charts, and starts the client. `values` are arguments for the chart of the cluster."""
        self.values = ["--set", f"replicas={replicas}", *values]
        self.operator_chart()
        self.cluster_chart("--wait")

        # With the chart of 0.5.0, Helm returns at once.
        self.await_ready(replicas, 0 if self.charts == ROOT / "charts" else 120)

        manifest = (ROOT / "tests/kubernetes/e2e/client.yaml").read_text().replace("NODES", self.contact_points())
        run("kubectl", "--namespace", self.namespace, "apply", "--filename=-", given=manifest)
        self.kubectl("wait", "--for=condition=Ready", "pod/client", "--timeout=20s")
        say(f"{replicas} pods are Ready, and a client changes the schema")

    def begin(self, spec=None):
        """Watches the pods from now on, and creates the upgrade."""
        columns = "{.metadata.name},{.metadata.uid}," + READY + r',{.metadata.deletionTimestamp}{"\n"}'
        self.changes = self.spawn("pods", "kubectl", "--namespace", self.namespace, "get", "pods", SELECTOR, "--watch", f"--output=jsonpath={columns}")

        self.spec = spec or {}
        self.began = time.monotonic()
        self.create_upgrade()

    def complete(self):
        """Returns the seconds since `begin`."""
        self.kubectl("wait", "--for=condition=Complete", "g0u/demo", "--timeout=300s")
        seconds = time.monotonic() - self.began
        say(f"Complete after {seconds:.0f} s")
        return seconds

    def verify(self, restarts=1, faults=0):
        """The operator restarts each pod `restarts` times. Other causes may add `faults` restarts."""
        time.sleep(2)

        replicas = len(self.pods())
        final = self.kubectl("get", "g0u/demo", r'--output=jsonpath={range .status.nodes[*]}{.upgradeState} {.raft.groupID}{"\n"}{end}').splitlines()
        assert len(set(final)) == 1, "the nodes are in several groups or states"
        assert len(final) == replicas and re.match("use_post_raft_procedures .", final[0]), "not all are final in one group"

        most = self.most_unavailable()
        assert faults or most <= 1, f"{most} pods were unavailable at once"

        counts = self.restarts()
        assert counts, "the watch has seen no pod"
        for pod, count in counts.items():
            assert count <= restarts + faults, f"{pod} was restarted {count} times, with {faults} faults"
            assert faults or count == restarts, f"{pod} was restarted {count} times"

        say(self.kubectl("exec", "client", "--", CLIENT, "check", "--nodes", self.contact_points()))
        say(f"one group {final[0].split()[1]} of {replicas}, at most {most} pods unavailable at once, restarts: {counts}")

    def stop_processes(self):
        for process in self.processes:
            process.terminate()
            process.wait()

    def show_state(self):
        for words in ["get", "pods,g0u", "--output=wide"], ["logs", "client", "--tail=20"], ["get", "g0u/demo", "--output=yaml"]:
            subprocess.run(["kubectl", "--namespace", self.namespace, *words])
        subprocess.run(["kubectl", "--namespace", OPERATOR_NAMESPACE, "logs", "--selector=app.kubernetes.io/name=group0-operator", "--tail=40"])

    def remove(self):
        """Goes on after each failure, so that the next test finds as much in order as possible."""
        for node in self.failed_nodes:
            with contextlib.suppress(OSError):
                self.restore(node)
        if self.failed_nodes:
            subprocess.run(["kubectl", "wait", "--for=condition=Ready", "node", *self.failed_nodes, "--timeout=120s"])
        subprocess.run(["kubectl", "delete", "namespace", self.namespace, "--wait=false"])

    def spawn(self, name, *line):
        """Runs a command until the end of the test. Returns the file with its standard output."""
        path = self.folder / name
        with path.open("w") as output:
            self.processes.append(subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=output))
        return path

    # Helm.

    def operator_chart(self, *options):
        install_operator({"watchNamespaces": [self.namespace]}, *options, charts=self.charts)

    def cluster_chart(self, *options):
        run("helm", "upgrade", "--install", "db", self.charts / "group0-cluster", "--namespace", self.namespace, *self.values, *options)

    # The Group0Upgrade.

    def create_upgrade(self):
        patch = json.dumps({"spec": self.spec})
        manifest = run("kubectl", "patch", "--local", "--filename", ROOT / "examples/upgrade.yaml", "--type=merge", "--patch", patch, "--output=json")
        self.kubectl("apply", "--filename=-", given=json.loads(manifest))

    def edit(self, **spec):
        self.kubectl("patch", "g0u/demo", "--type=merge", "--patch", json.dumps({"spec": spec}))

    def status(self, path):
        """`path` is a JSONPath below the status. A missing field is an empty text."""
        return self.kubectl("get", "g0u/demo", f"--output=jsonpath={{.status.{path}}}")

    def await_status(self, path, value, seconds):
        until(f"{path} to be {value!r}", lambda: self.status(path) == value, seconds)

    def approve_run(self):
        self.edit(approvedRunID=self.status("runID"))

    def approve_plan(self):
        self.edit(recovery={"approvedPlanHash": self.status("recovery.planHash")})

    def has_recovered(self):
        return "Recovered" in self.status("history[*].result").split()

    def await_recovery(self):
        """Waits until the cluster has recovered, and has three members again."""
        until("the recovery", self.has_recovered, 240)
        self.await_status("phase", "Complete", 120)
        self.await_ready(3, 180)
        self.await_status("progress", "3/3", 60)

    # The pods.

    def of_pod(self, pod, path):
        return self.kubectl("get", "pod", pod, f"--output=jsonpath={{.{path}}}")

    def of_pods(self, template, *options):
        """Returns one line for each pod of the cluster."""
        return self.kubectl("get", "pods", SELECTOR, *options, "--output=jsonpath={range .items[*]}" + template + r'{"\n"}{end}').splitlines()

    def pods(self, *options):
        return self.of_pods("{.metadata.name}", *options)

    def uids(self):
        return dict(line.split() for line in self.of_pods("{.metadata.name} {.metadata.uid}"))

    def contact_points(self):
        return ",".join(f"{pod}.db-peers:9042" for pod in self.pods())

    def is_ready(self, pod):
        return self.kubectl("get", "pod", pod, "--ignore-not-found", f"--output=jsonpath={READY}") == "True"

    def await_ready(self, count, seconds):
        until(f"{count} Ready pods", lambda: self.of_pods(READY).count("True") == count, seconds)

    def await_pod_phase(self, pod, phase, seconds):
        until(f"{pod} to be {phase}", lambda: self.of_pod(pod, "status.phase") == phase, seconds)

    def lose_disks(self, *pods):
        """Overrules the protection of their PVCs, and deletes these with the pods."""
        pvcs = [f"pvc/data-{pod}" for pod in pods]
        self.kubectl("annotate", *pvcs, "group0.dev/allow-member-loss=true")
        self.kubectl("delete", "--wait=false", *pvcs, *(f"pod/{pod}" for pod in pods))

    def pod_changes(self):
        """Returns each change since `begin`: the pod, its UID, whether it is Ready, and the time of its deletion."""
        *lines, _unfinished = self.changes.read_text().split("\n")
        return [line.split(",") for line in lines]

    def restarts(self):
        """Returns how often each pod was recreated."""
        uids = collections.defaultdict(set)
        for pod, uid, _, _ in self.pod_changes():
            uids[pod].add(uid)
        return {pod: len(seen) - 1 for pod, seen in sorted(uids.items())}

    def most_unavailable(self):
        is_unavailable = {}
        most = 0
        for pod, _, ready, deleted_at in self.pod_changes():
            is_unavailable[pod] = ready != "True" or deleted_at != ""
            most = max(most, sum(is_unavailable.values()))
        return most

    # The Kubernetes nodes.

    def node_of(self, pod):
        return self.of_pod(pod, "spec.nodeName")

    def other_pods(self):
        """The pods of the cluster on other Kubernetes nodes than the client."""
        return self.pods(f"--field-selector=spec.nodeName!={self.node_of('client')}")

    def other_nodes(self):
        return sorted({self.node_of(pod) for pod in self.other_pods()})

    def fail(self, how, node):
        """`how` is cut, kill or lose."""
        say(f"{node}: {how}")
        self.failed_nodes.append(node)
        worker(how, node)

    def declare_lost(self, node):
        run("kubectl", "taint", "node", node, f"{OUT_OF_SERVICE}=nodeshutdown:NoExecute")

    def fail_permanently(self, how, node):
        self.fail(how, node)
        self.declare_lost(node)

    def partition(self, pod, *peers):
        """Drops the packets between this pod and each peer. Returns the Kubernetes node whose `restore` ends that."""
        node = self.node_of(pod)
        self.failed_nodes.append(node)
        for peer in peers:
            worker("part", node, self.of_pod(pod, "status.podIP"), self.of_pod(peer, "status.podIP"))
        return node

    def restore(self, node):
        worker("back", node)
        # The node may not have that taint.
        with contextlib.suppress(OSError):
            run("kubectl", "taint", "node", node, f"{OUT_OF_SERVICE}-")
