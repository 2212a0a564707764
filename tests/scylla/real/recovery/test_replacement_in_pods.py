"""The tests of `test_replacement.py`, in which the operator replaces a pod."""
import re
import shlex
import signal
import subprocess
import threading
import time
from contextlib import suppress

import pytest

from scylla.qualify.catalogue import Job, qualifies
from scylla.real.harness import pods
from scylla.real.harness.cluster import Ended, Node, until
from scylla.real.harness.loss import lose, verify
from scylla.real.harness.replacement import PATIENCE, REPORTED_WITHIN, build, kill_during_join, pending_writes, throttle, with_filling
from support.kube.status import journal_of
from support.paths import TOOLS


class PodReplacement(pods.OperatedCluster):
    """The seed is a Service, as the runbook demands."""
    container = {"image": "scylla:2026.1.11", "args": ["--seeds=db-seed"]}

    def begin(self, loss):
        """Declares the loss, and approves the plan."""
        kubelet, start = self.kubelet, self.kubelet.start
        kubelet.notice(loss)

        def start_apart(pod):
            node = kubelet.nodes[pod]
            node.own["seeds"] = next(it.address for it in loss.survivors if it is not node)
            with suppress(Ended):
                start(pod)

        kubelet.start = lambda pod: threading.Thread(target=start_apart, args=[pod], daemon=True).start()
        threading.Thread(target=kubelet.run, daemon=True).start()

        self.edit(confirmDead=[{"hostID": host, "reason": "lost"} for host in loss.lost])
        self.approve()

    def approve(self):
        until("the plan", lambda: self.status().get("blockedBy") == "AwaitingApproval")
        recovery = self.status()["recovery"]
        self.user.say("\n".join(recovery["plan"][:6]))
        self.edit(approvedPlanHash=recovery["planHash"])
        until("the approval to count", lambda: self.status().get("blockedBy") != "AwaitingApproval")

    def person(self, command):
        self.user.say(f"person: {command}")
        subprocess.run([TOOLS / "kubectl", *shlex.split(command)[1:]], env=self.api.environment, check=True)

    def restart_holders(self, message):
        """Accepts the cost that the status names."""
        example, commands = re.search(r"On (\S+), that is: (.*)", message).groups()
        [deletion] = re.findall("kubectl delete pod [^;]*", commands)
        for pod in re.search("Audit writes of logins on (.*?) wait", message)[1].split(", "):
            count, node = self.kubelet.started.count(pod), self.kubelet.nodes[pod]

            # These two need a kubelet.
            if "nodetool disablegossip" in commands:
                node.run("nodetool disablegossip")
            if "--grace-period=1" in deletion:
                node.stop(signal.SIGKILL)

            self.person(deletion.replace(example, pod))
            until("the pod to serve", lambda pod=pod, count=count: self.kubelet.started.count(pod) > count)

    def follow(self, is_end):
        def step():
            status = self.status()
            holders = [node for node in self.kubelet.nodes.values() if node.has_served and node.runs() and pending_writes(node)]
            if "that is: " in status.get("message", "") and holders:
                assert status["blockedBy"] == "RecoveryAwaitsAuditWrites" and re.search(r"time out by \d{4}", status["message"])
                self.restart_holders(status["message"])
            return status if is_end(status) else None

        return until("the recovery", step, PATIENCE / 4)

    def finish(self, loss):
        status = self.follow(lambda status: status["recovery"]["step"] == "Done")
        ended_at = time.monotonic()
        self.kubelet.is_running = False
        assert self.api.get(self.user.name, "configmap", pods.MAP)["data"]["scylla.yaml"] == pods.SETTINGS
        verify(self.user, loss, journal_of(status)["databaseRecovery"]["loss"])
        self.operator.terminate()
        return ended_at


@pytest.mark.parametrize(("count", "has_logins"), [
    pytest.param(3, True, id="three", marks=qualifies(Job.RECOVERY, "2026.1")),
    pytest.param(3, False, id="three_without_logins"),
    pytest.param(5, True, id="five"),
    pytest.param(5, False, id="five_without_logins"),
])
def test_replacement(user, kubernetes, program, count, has_logins):
    operated = PodReplacement(user, kubernetes)
    tables = build(user, program, count, has_logins=has_logins, watch=operated.watch)
    lost_at = time.monotonic()
    loss = lose(user, program, tables, user.cluster.nodes[1:2])

    holders = [it for it in loss.survivors if pending_writes(it)]
    user.say(f"{len(holders)} of {len(loss.survivors)} survivors have audit writes")
    assert has_logins or not holders, "a login of the operator has become an audit write"

    operated.begin(loss)
    user.say(f"complete {operated.finish(loss) - lost_at:.0f} s after the loss")


@qualifies(Job.RECOVERY, "2026.1")
@pytest.mark.seeds([1])
def test_new_node_killed(user, kubernetes, program, seed):
    operated = PodReplacement(user, kubernetes)
    tables = build(user, program, 3, watch=operated.watch)
    with_filling(user)
    loss = lose(user, program, [*tables, "shop.large", "ring.large"], user.cluster.nodes[1:2], end=Node.stop)
    operated.begin(loss)

    until("the new node", lambda: operated.status() and len(user.cluster.nodes) == 4 and user.cluster.nodes[3].runs())
    throttle(user.cluster.nodes[3])
    killed_at = kill_during_join(user, loss.survivors[0], user.cluster.nodes[3], seed)

    status = until("the report", lambda: (it := operated.status()) and re.search("has failed|is down", it["message"]) and it)
    user.say(f"reported {time.monotonic() - killed_at:.0f} s after the kill: {status['message']}")
    assert time.monotonic() - killed_at < REPORTED_WITHIN

    [due] = operated.follow(lambda status: status.get("blockedBy") == "RecoveryStepFailed" and status["recovery"].get("due"))["recovery"]["due"]
    operated.person(due["command"])
    if "confirmDead" in due["command"]:
        operated.approve()
    operated.finish(loss)
