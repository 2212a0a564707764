"""The stories of `replacement.py`, in which the operator replaces a pod."""
import re
import shlex
import signal
import subprocess
import threading
import time
from contextlib import suppress

import pods
from cluster import Ended, Node, until
from kubernetes import TOOLS
from loss import lose, verify
from replacement import PATIENCE, REPORTED_WITHIN, build, kill_during_join, pending_writes, throttle, with_filling


class Story(pods.Story):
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
        verify(self.user, loss, status["journal"]["databaseRecovery"]["loss"])
        self.operator.terminate()
        return ended_at


def story(user, api, program, count, has_logins=True):
    told = Story(user, api)
    tables = build(user, program, count, has_logins=has_logins, watch=told.watch)
    lost_at = time.monotonic()
    loss = lose(user, program, tables, user.cluster.nodes[1:2])

    holders = [it for it in loss.survivors if pending_writes(it)]
    user.say(f"{len(holders)} of {len(loss.survivors)} survivors have audit writes")
    assert has_logins or not holders, "a login of the operator has become an audit write"

    told.begin(loss)
    user.say(f"complete {told.finish(loss) - lost_at:.0f} s after the loss")


def killed(user, api, program, seed):
    told = Story(user, api)
    tables = build(user, program, 3, watch=told.watch)
    with_filling(user)
    loss = lose(user, program, [*tables, "shop.large", "ring.large"], user.cluster.nodes[1:2], end=Node.stop)
    told.begin(loss)

    until("the new node", lambda: told.status() and len(user.cluster.nodes) == 4 and user.cluster.nodes[3].runs())
    throttle(user.cluster.nodes[3])
    killed_at = kill_during_join(user, loss.survivors[0], user.cluster.nodes[3], seed)

    status = until("the report", lambda: (it := told.status()) and re.search("has failed|is down", it["message"]) and it)
    user.say(f"reported {time.monotonic() - killed_at:.0f} s after the kill: {status['message']}")
    assert time.monotonic() - killed_at < REPORTED_WITHIN

    [due] = told.follow(lambda status: status.get("blockedBy") == "RecoveryStepFailed" and status["recovery"].get("due"))["recovery"]["due"]
    told.person(due["command"])
    if "confirmDead" in due["command"]:
        told.approve()
    told.finish(loss)
