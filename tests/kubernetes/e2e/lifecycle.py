"""The life of a cluster, with the same commands for both databases. The administrator runs only these, and what they print."""
import json
import re
import subprocess
import time

from kubernetes.e2e.kind import kubectl, run, say

REFUSED = 3
# A fence, and the suspension of another writer, each end one run.
RUNS_MAX = 3


class Administrator:
    """Looks after the StatefulSet db, and its Group0Upgrade of this name."""

    def __init__(self, program, namespace, name, patience):
        """`patience` is the longest time of one step, in seconds."""
        self.plugin = [program, "kubectl", "--namespace", namespace]
        self.namespace = namespace
        self.name = name
        self.patience = patience

    def kubectl(self, *words):
        return kubectl(self.namespace, *words)

    def group0(self, *words, interrupt_at=None):
        """Returns the exit code and the screen."""
        say(f"$ kubectl group0 {' '.join(words)}")
        line = ["timeout", str(self.patience), *self.plugin, *words]
        screen = ""

        with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            for printed in process.stdout:
                print(printed, end="", flush=True)
                screen += printed
                if interrupt_at and re.search(interrupt_at, printed):
                    process.terminate()
        return process.returncode, screen

    def obey(self, screen):
        commands = re.findall(r"^    (kubectl .*)", screen, re.MULTILINE)
        assert commands, "the screen has no command"

        for command in commands:
            say(f"$ {command}")
            run("bash", "-ec", command)

    def status(self):
        upgrade = json.loads(self.kubectl("get", f"g0u/{self.name}", "--output=json"))
        status = upgrade.get("status", {})
        return status if status.get("observedGeneration") == upgrade["metadata"]["generation"] else {}

    def await_status(self, what, holds):
        """Prints each change of the message."""
        end = time.monotonic() + self.patience
        shown = None

        while not ((status := self.status()) and holds(status)):
            assert time.monotonic() < end, f"waited {self.patience} s for {what}"
            if status and shown != (line := f"{status['phase']}: {status['message'][:400]}"):
                say(shown := line)
            time.sleep(1)
        return status

    def await_whole(self, count, without=()):
        """Returns the hosts once the object is Ready with so many members."""
        def is_whole(status):
            is_ready = any((it["type"], it["status"]) == ("Ready", "True") for it in status["conditions"])
            members = [it for it in status.get("members", []) if it["answers"] and it["hostID"] not in without]
            return is_ready and len(members) == len(status.get("members", [])) == count

        return {it["podName"]: it["hostID"] for it in self.await_status(f"{count} members", is_whole)["members"]}

    def pod_uids(self):
        pods = json.loads(self.kubectl("get", "pods", "--output=json"))["items"]
        return {pod["metadata"]["uid"] for pod in pods if re.fullmatch(r"db-\d+", pod["metadata"]["name"])}

    def upgrade(self):
        self.await_status("the question", lambda status: status.get("blockedBy") == "AwaitingApproval")
        assert self.group0("approve")[0] == REFUSED, "without a terminal, an option must answer the question"
        assert self.group0("approve", "--confirm", self.name)[0] == 0
        self.await_whole(3)

    def roll_out(self, change):
        before = self.pod_uids()
        change()

        self.await_status("new pods", lambda _: not self.pod_uids() & before)
        self.await_whole(3)

    def decommission(self, pod):
        code, screen = self.group0("decommission", "db-1", "--yes")
        assert code == REFUSED and f"begin with {pod}" in screen
        assert self.group0("decommission", pod)[0] == REFUSED, "without a terminal, an option must answer the question"

        self.group0("decommission", pod, "--confirm", pod, interrupt_at=r"^\d\d:\d\d:\d\d ")
        code, screen = self.group0("decommission", pod, "--confirm", pod)
        assert code == 0
        self.obey(screen)

    def destroy_volumes(self, *pods):
        pvcs = [f"pvc/data-{pod}" for pod in pods]
        self.kubectl("annotate", *pvcs, "group0.dev/allow-member-loss=true")
        self.kubectl("delete", "--wait=false", *pvcs)
        self.kubectl("delete", "--grace-period=1", *(f"pod/{pod}" for pod in pods))

    def lose_and_recover(self, *pods):
        hosts = self.await_whole(3)
        self.destroy_volumes(*pods)

        for _ in range(RUNS_MAX):
            code, screen = self.group0("recover", "--lost", ",".join(pods), "--confirm", self.name)
            if code != REFUSED:
                break
            self.obey(screen)
        assert code == 0

        self.await_whole(3, without=[hosts[pod] for pod in pods])

    def live(self, set_image, scale):
        """Both functions change the cluster's source, such as the values of its chart."""
        steps = {
            "the upgrade": self.upgrade,
            "a new image": lambda: self.roll_out(set_image),
            "a fourth node": lambda: (scale(4), self.await_whole(4)),
            "its decommission": lambda: (self.decommission("db-3"), self.await_whole(3)),
            "a lost volume": lambda: self.lose_and_recover("db-2"),
            "a lost majority": lambda: self.lose_and_recover("db-1", "db-2"),
        }

        for name, step in steps.items():
            began = time.monotonic()
            step()
            say(f"{name} took {time.monotonic() - began:.0f} s")
