"""Measures the plugin, the eviction webhook and the operator on a real API server. The pods are replayed nodes."""
import os
import re
import signal
import time
from pathlib import Path

from project.growth import process, replay, table
from project.growth.clusters import processor_seconds
from project.growth.facts import Json, Shape
from scylla.gitops.bench import ReplayedServers, peak_megabytes
from scylla.gitops.git import Git
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.release import Release, Replica
from scylla.gitops.world import condition
from support.kube.plane import Plane, control_plane
from support.kube.sandbox import Sandbox

# The operator's limit. Further nodes are members without a pod.
PODS_MAX = 100
WAIT_SECONDS = 240
POLL_SECONDS = 4
REPEATS = 3
DONE, PROBLEM, REFUSED = [0], [1], [3]


class Cluster:
    def __init__(self, box: Sandbox, nodes: replay.Replay, folder: Path, shape: Shape) -> None:
        self.box, self.nodes, self.folder = box, nodes, folder
        self.costs: dict[str, table.Cost] = {}

        kubelet = Kubelet(box, ReplayedServers())
        self.release = Release(box)
        # One Python process answers for all nodes.
        spec = {"dryRun": True, "deadlines": {"rpc": "1m"}}
        git = Git(box, spec, tool=["kubectl", "apply", "--server-side", "-f", "-"])
        git.replicas = self.pods = min(len(nodes.addresses), PODS_MAX)
        # Each pod lists all nodes, and the other sizes grow as the tables do.
        self.size = self.pods * shape.nodes * shape.tables
        git.sync()
        kubelet.await_ready(self.pods)

        # The replay encodes each answer on its first use, which takes longer than the operator waits.
        box.plane.run(box.plane.program, "ok-to-stop", nodes.addresses[1], "--hosts", nodes.addresses[0], "--timeout", "120")
        self.leader = self.release.start()

    def status(self) -> Json:
        return dict(self.box.call("GET", "group0upgrades/db").get("status", {}))

    def await_condition(self, kind: str, value: str) -> None:
        self.box.until(f"{kind}={value}", lambda: condition(self.status(), kind) == value, WAIT_SECONDS)

    def declare_loss(self) -> None:
        """Returns once the operator plans the recovery in each reconcile."""
        declared = [{"hostID": host, "reason": "benchmark"} for host in self.nodes.lost.values()]
        self.box.call("PATCH", "group0upgrades/db", {"spec": {"recovery": {"confirmDead": declared}}})

        def is_judged() -> bool:
            status = self.status()
            recovery = status.get("recovery", {})
            return len(status.get("declaredLost", [])) == len(declared) and bool(recovery.get("planHash") or recovery.get("blockedBy"))

        self.box.until("a plan or a refusal", is_judged, WAIT_SECONDS)

    def note(self, name: str, replica: Replica, seconds: float) -> None:
        self.costs[name] = table.Cost(seconds, peak_megabytes(replica.process.pid), self.size)

    def plugin(self, name: str, codes: list[int], *arguments: str) -> None:
        """The words of `name` before a comma begin the command."""
        command = ["kubectl-group0", "-n", self.box.name, *name.partition(",")[0].split(), *arguments]
        self.costs[name] = process.measure(command, self.folder, self.size, codes, self.box.plane.environment)

    def webhook(self) -> None:
        """A replica that does not lead answers, so that no poll counts."""
        standby = self.release.start()
        self.release.route_to_second_replica("db-1")

        def answer(pod: str, replica: Replica) -> float:
            before = processor_seconds(replica.process.pid)
            status, _ = self.release.evict(pod, "?dryRun=All")
            return processor_seconds(replica.process.pid) - before if status == 201 else 0

        def yes(pod: str, replica: Replica) -> float:
            return self.box.until("a yes of the webhook", lambda: answer(pod, replica), WAIT_SECONDS, every=2)

        # The leader's answer counts in its peak memory.
        yes("db-0", self.leader)
        self.note("webhook, first answer", standby, yes("db-1", standby))
        self.note("webhook, further answer", standby, sum(yes("db-1", standby) for _ in range(REPEATS)) / REPEATS)
        standby.process.kill()

    def polls(self, name: str) -> None:
        before, began = processor_seconds(self.leader.process.pid), time.monotonic()
        time.sleep(POLL_SECONDS)
        self.note(name, self.leader, (processor_seconds(self.leader.process.pid) - before) / (time.monotonic() - began))

    def reconciles(self) -> int:
        return sum(map(int, re.findall(r"(?m)^group0\w*_looks_total\S* (\d+)", self.leader.get("/metrics")[1])))

    def reconcile(self, name: str) -> None:
        """The nodes stand still meanwhile, so that no poll counts. Their last answers stay valid for some seconds."""
        os.kill(self.nodes.pid, signal.SIGSTOP)
        try:
            self.cause_reconcile()
            first, before = self.reconciles(), processor_seconds(self.leader.process.pid)
            for _ in range(REPEATS):
                self.cause_reconcile()
            self.note(name, self.leader, (processor_seconds(self.leader.process.pid) - before) / (self.reconciles() - first))
        finally:
            os.kill(self.nodes.pid, signal.SIGCONT)

    def cause_reconcile(self) -> None:
        count = self.reconciles()
        self.box.call("PATCH", "group0upgrades/db", {"metadata": {"annotations": {"growth": str(count)}}})
        self.box.until("a reconcile", lambda: self.reconciles() > count, WAIT_SECONDS, every=0.1)


def measure_healthy(cluster: Cluster) -> None:
    cluster.await_condition("Healthy", "True")
    last = f"db-{cluster.pods - 1}"

    cluster.polls("operator, a second")
    cluster.webhook()
    for name in "status", "plan", "health", "check", "pause --dry-run", "resume --dry-run":
        cluster.plugin(name, DONE)
    for name in "approve --dry-run", "cancel --dry-run", "retry --dry-run":
        cluster.plugin(name, DONE + REFUSED)
    cluster.plugin("override --dry-run", DONE + REFUSED, "ClockOff", "--for", "30m", "--reason", "growth")
    cluster.plugin("ok-to-stop", DONE, last)
    cluster.plugin("ok-to-remove", DONE + PROBLEM, last)
    cluster.plugin("decommission --dry-run", DONE + REFUSED, last)
    cluster.plugin("report", DONE, "--file", f"{cluster.box.name}.tar.gz")
    cluster.plugin("explain", DONE, "QuorumLost")
    cluster.plugin("completion", DONE, "bash")
    cluster.reconcile("a reconcile")


def measure_outage(cluster: Cluster) -> None:
    cluster.nodes.lose_majority()
    cluster.await_condition("QuorumHealthy", "False")
    lost = [f"db-{number}" for number in cluster.nodes.lost]

    cluster.plugin("status, without a majority", DONE)
    cluster.plugin("health, without a majority", PROBLEM)
    cluster.plugin("confirm-dead --dry-run", DONE, lost[0], "--reason", "growth")
    cluster.plugin("confirm-alive --dry-run", DONE + REFUSED, lost[0])
    cluster.plugin("recover --dry-run", DONE + REFUSED, "--lost", ",".join(lost))

    # The command ends before the approval, and withdraws its declaration.
    cluster.plugin("recover", REFUSED, "--lost", ",".join(lost))

    cluster.declare_loss()
    cluster.plugin("plan, of a recovery", DONE)
    cluster.plugin("approve --dry-run, of a recovery", DONE + REFUSED)
    cluster.polls("operator, a second of a recovery")
    cluster.reconcile("a reconcile of a recovery")


def measure_all(plane: Plane, folder: Path, shape: Shape, seed: int) -> dict[str, table.Cost]:
    name = f"growth-{shape.nodes}-{shape.tables}"
    with Sandbox(plane, name, folder / f"{name}.log") as box, replay.started(shape, seed, box.net, PODS_MAX) as nodes:
        cluster = Cluster(box, nodes, folder, shape)
        measure_healthy(cluster)
        measure_outage(cluster)
        box.check()
        return cluster.costs


def run(program: Path, folder: Path, seed: int) -> None:
    with control_plane(program) as plane:
        replay.tabulate("pods", lambda shape: measure_all(plane, folder, shape, seed))
