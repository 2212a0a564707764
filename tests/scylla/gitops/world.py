"""Three database pods from Git and their operator, as a user sees and steers them."""
import json
import re
from collections.abc import Callable

from scylla.gitops.git import FLUX, Git
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.release import Release
from support.fake_scylla.clients import Clients
from support.fake_scylla.cluster import Cluster
from support.fake_scylla.cluster_server import ClusterServer
from support.fake_scylla.node import GOSSIP_KEY, RELEASE
from support.kube.plane import CHART, Json
from support.kube.sandbox import Sandbox


def condition(status: Json, kind: str) -> str | None:
    return next((it["status"] for it in status.get("conditions", []) if it["type"] == kind), None)


def findings(status: Json) -> list[str]:
    return [it["code"] for it in status.get("health", {}).get("findings", [])]


def expect(text: str, *parts: str) -> None:
    for part in parts:
        assert part in " ".join(text.split()), f"{part!r} is missing in: {text}"


def printed_annotation(text: str) -> str:
    commands: list[str] = re.findall(r"`(kubectl annotate [^`]+)`", text)
    assert commands, f"no `kubectl annotate` in: {text}"
    return commands[0]


def fake_scylla(box: Sandbox, on_gossip: bool) -> ClusterServer:
    server = ClusterServer(Cluster(box.net, on_gossip=on_gossip, say=box.say, failures=box.failures))
    server.clients = Clients()
    box.callback(server.close)
    return server


class World:
    kubelet_type: Callable[..., Kubelet] = Kubelet
    git_type: Callable[..., Git] = Git
    has_operator = True

    def __init__(self, box: Sandbox, spec: Json, settings: str = "", tool: list[str] = FLUX, release: str = RELEASE) -> None:
        self.box, self.line = box, ""
        self.object: Json = {}
        self.servers = fake_scylla(box, on_gossip=GOSSIP_KEY in settings or release == "5.4.9")
        self.database = self.servers.cluster
        self.kubelet, self.release, self.git = self.kubelet_type(box, self.servers), Release(box), self.git_type(box, spec, settings, tool, release)
        self.servers.after_write = lambda write: self.git.after_write(write.text)
        self.kubelet.before_start = lambda pod: self.git.after_write(f"the scheduling of {pod}")
        box.watch("group0upgrades", self.notice)
        self.git.watch_writes()
        self.git.sync()
        self.kubelet.await_ready()
        self.kubelet.starts.clear()
        if self.has_operator:
            self.release.start()

    def notice(self, _: str, found: Json) -> None:
        self.object, status = found, found.get("status", {})
        line = f"status: {status.get('phase')} {status.get('blockedBy')} stalled={condition(status, 'Stalled')} {findings(status)} {status.get('message')}"
        line += "".join(f" | to do: {step['kind']}: {step['text']}" for step in status.get("nextSteps", []))
        if line != self.line:
            self.line = line
            self.box.say(line)
        assert "defect of the operator" not in line, line

    def until(self, what: str, holds: Callable[[Json], object], seconds: float = 120) -> Json:
        """Returns the object once its status is current, and meets the condition."""
        generation = self.box.call("GET", "group0upgrades/db")["metadata"]["generation"]

        def probe() -> Json | None:
            found = self.object
            is_current = found.get("status", {}).get("observedGeneration", 0) >= max(generation, found["metadata"]["generation"])
            return found if is_current and holds(found["status"]) else None

        return self.box.until(what, probe, seconds, every=0.2)

    def blocked_by(self, reason: str, seconds: float = 120) -> Json:
        return self.until(reason, lambda it: it.get("blockedBy") == reason, seconds)

    def healthy(self) -> Json:
        return self.until("a healthy cluster", lambda it: condition(it, "Healthy") == "True" and condition(it, "Stalled") != "True")

    def expect_verdicts(self, found: Json, kstatus: str, argocd: str) -> None:
        run, text = self.box.plane.run, json.dumps(found)
        verdicts = run("gitops", "kstatus", stdin=text).strip(), run("gitops", "argocd", str(CHART / "argocd-health.lua"), stdin=text).strip()
        self.box.say(f"verdicts: {verdicts}")
        assert verdicts[0] == kstatus and verdicts[1].startswith(argocd), f"{verdicts} instead of {kstatus} and {argocd}: {found['status']['conditions']}"

    def plugin(self, *arguments: str, code: int = 0) -> str:
        result = self.box.plane.attempt("kubectl-group0", "-n", self.box.name, *arguments)
        text = result.stdout + result.stderr
        self.box.say(f"$ kubectl group0 {' '.join(arguments)}\n{text}")
        assert result.returncode == code, f"{arguments} has exit code {result.returncode}: {text}"
        return text

    def shell(self, command: str) -> None:
        self.box.say(f"$ {command}")
        self.box.plane.run("bash", "-ec", command)

    def lose_two_nodes(self) -> None:
        with self.servers.changing():
            for node in self.database.nodes[:2]:
                node.lose()

    def file(self) -> str:
        return str(self.box.call("GET", "configmaps/settings")["data"]["scylla.yaml"])

    def orphan_pods(self) -> None:
        """Deletes the StatefulSet alone, as for a change of an immutable field."""
        self.box.plane.run("kubectl", "delete", "-n", self.box.name, "statefulset/db", "--cascade=orphan")

    def add_budget(self, unavailable: int) -> None:
        self.box.call("POST", "poddisruptionbudgets", {"metadata": {"name": "db"}, "spec": {"maxUnavailable": unavailable, "selector": {"matchLabels": {"app": "db"}}}})
        self.box.until("the budget's status", lambda: self.box.call("GET", "poddisruptionbudgets/db")["status"]["expectedPods"])
