"""Plays a history against a real API server and its controllers. A stage provides the nodes and their kubelets.

At the end Git is made right, the faults end, and a person does only what the status prints.
"""
import re
import time
from dataclasses import replace

from scylla.histories.history import RACK, Git, number_of, parts
from scylla.histories.members import Members
from scylla.histories.referee import Referee
from support.kube.status import journal_of

LABELS = {"app": "db"}
# A pause ends early once the operator has stood still at one of these for so many seconds.
RESTS = {"", "AwaitingApproval", "RolloutHalted", "RolloutRefused", "StopRefused"}
REST_SECONDS = 15


class Player:
    def __init__(self, stage, history):
        self.stage, self.start, self.events = stage, history["start"], history["events"]
        self.git, self.referee, self.members = Git(self.start.get("flaw")), Referee(self), Members(self)
        self.policy, self.needed_memory = "Parallel", 0
        self.object, self.line, self.since, self.approved = {}, "", time.monotonic(), None
        # The steps that the person had to take.
        self.steps, self.has_overruled = [], False

    def play(self):
        self.found()
        for pause, event in self.events:
            self.pause(pause)
            self.stage.say(f"event: {event}")
            self.happen(*parts(event))
        self.pause(60)

        self.stage.set_unready(set())
        if self.git.head.flaws or self.git.head.memory < self.needed_memory:
            self.stage.say("the team commits the cure")
            self.happen("Commit", "Fix")
        self.heal()

        assert not self.referee.violations, self.referee.violations

    def manifests(self):
        stage, head = self.stage, self.git.head
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}

        def stateful_set(name, replicas):
            labels = LABELS | {"rack": name}
            template = {"metadata": {"labels": labels, "annotations": {"commit": str(head.label)}}, "spec": stage.pod(head)}
            return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": {
                "replicas": replicas, "serviceName": "db", "podManagementPolicy": self.policy, "selector": {"matchLabels": labels},
                "updateStrategy": {"type": "OnDelete"}, "template": template, "volumeClaimTemplates": [claim]}}

        return [
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"scylla.yaml": stage.file(head)}},
            stateful_set("db", self.members.replicas),
            *[stateful_set(RACK, 1)] * self.members.has_rack,
        ]

    def sync(self):
        self.stage.apply(self.manifests())
        self.since = time.monotonic()

    def create_object(self):
        rollout = {"enabled": True, "watchSeconds": self.stage.watch_seconds, "requireClients": bool(self.start.get("requiresClients"))}
        spec = {"clusterRef": {"dialect": "ScyllaDB", "statefulSets": self.members.listed}, "rollout": rollout} | self.stage.pace
        if self.start.get("isAutomatic"):
            spec["recovery"] = {"mode": "Automatic", "deadAfter": "10s"}
        self.stage.apply([{"apiVersion": "group0.dev/v1alpha1", "kind": "Group0Upgrade", "metadata": {"name": "db"}, "spec": spec}])

    def found(self):
        """With OrderedReady, no sick cluster could begin. So the pods get that policy once they run."""
        stage = self.stage
        stage.watch("pods", self.referee.notice)
        stage.watch("group0upgrades", self.notice)
        self.sync()
        stage.await_founders()

        if self.start.get("isOrdered"):
            self.set_policy("OrderedReady")
        if self.start.get("hasBudget"):
            spec = {"maxUnavailable": 1, "selector": {"matchLabels": LABELS}}
            stage.apply([{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "db"}, "spec": spec}])

        stage.set_clients(bool(self.start.get("hasClients")))
        if self.start.get("starved") is not None:
            self.happen("Starve", self.start["starved"])
        self.create_object()
        self.until("the first reading", lambda: journal_of(self.status()).get("rollout", {}).get("wanted"))

    def set_policy(self, policy):
        self.policy = policy
        self.stage.kubectl("delete", "statefulset", "--all", "--cascade=orphan")
        self.sync()

    def notice(self, kind, found):
        self.object = {} if kind == "DELETED" else found
        status = self.status()
        line = f"status: {status.get('phase')} {status.get('blockedBy', '')}: {status.get('message', '')[:400]}"
        if line != self.line:
            self.stage.say(line)
        if line.split(":")[1] != self.line.partition(":")[2].partition(":")[0]:
            self.since = time.monotonic()
        self.line = line
        self.referee.demand("PassesAudit", status.get("blockedBy") != "AuditFailed", line)

    def status(self):
        return self.object.get("status", {})

    def until(self, what, holds):
        deadline = time.monotonic() + self.stage.heals_within
        while not holds():
            assert time.monotonic() < deadline, f"waited in vain for {what}: {self.line}"
            self.stage.check()
            time.sleep(0.5)

    def rests_for(self, seconds):
        status = self.status()
        reason = status.get("blockedBy", "")
        is_resting = reason in RESTS and (reason or status.get("phase") == "Complete")
        return is_resting and time.monotonic() - self.since >= seconds

    def pause(self, seconds):
        began = time.monotonic()
        end = began + seconds * self.stage.time_scale
        while time.monotonic() < end and not (self.rests_for(REST_SECONDS) and time.monotonic() - began >= REST_SECONDS):
            self.stage.check()
            time.sleep(0.5)

    def has(self, kind):
        return any(parts(event)[0] == kind for _, event in self.events)

    def is_watched(self):
        """Whether clients, or the demand for them, must keep a harm at one node."""
        has_clients = self.start.get("hasClients") and not self.has("ClientsGo")
        is_excused = self.has_overruled or self.start.get("flaw") == "FailingWrites"
        return (has_clients or self.start.get("requiresClients")) and not is_excused

    def happen(self, kind, argument):
        stage = self.stage
        match kind:
            case "Commit":
                self.git.commit(argument, self.needed_memory)
                self.sync()
            case "Revert":
                self.git.revert()
                self.sync()
            case "Drain":
                self.drain(argument)
            case "Delete":
                self.delete(argument)
            case "Unready":
                stage.set_unready(stage.unready | {argument})
            case "Crash" if stage.serves(argument):
                stage.crash(argument)
            case "Starve" if stage.serves(argument):
                self.needed_memory += 1
                stage.starve(argument, self.needed_memory)
            case "EndFaults":
                stage.set_unready(set())
            case "RecreateObject":
                stage.kubectl("delete", "group0upgrade/db")
                self.create_object()
            case "RestartOperator":
                stage.restart_operator()
            case "ClientsCome" | "ClientsGo":
                stage.set_clients(kind == "ClientsCome")
            case "Approve" if self.status().get("blockedBy") == "AwaitingApproval":
                self.approve()
            case "Hurry" if self.status():
                self.accept(f"urgent@{self.status()['runID']}")
            case _:
                self.members.happen(kind, argument)

    def drain(self, number):
        pod = self.referee.pods[number]
        self.referee.excused.add(pod.uid)
        if refusal := self.stage.evict(f"db-{number}"):
            self.referee.excused.discard(pod.uid)
            self.stage.say(f"the drain is refused: {refusal}")

    def delete(self, number):
        self.referee.excused.add(self.referee.pods[number].uid)
        self.stage.kubectl("delete", f"pod/{self.members.pod(number)}", "--wait=false", "--ignore-not-found")

    def patch(self, spec):
        self.stage.patch("group0upgrade/db", {"spec": spec})
        self.since = time.monotonic()

    def approve(self):
        self.approved = self.status()["runID"]
        self.patch({"approvedRunID": self.approved})

    def accept(self, consent):
        self.has_overruled = True
        self.patch({"rollout": {"accept": [*self.object["spec"]["rollout"].get("accept", []), consent]}})

    def is_healed(self):
        status = self.status()
        return status.get("phase") == "Complete" and not status.get("blockedBy") and self.rests_for(5) and self.members.is_sound(status)

    def heal(self):
        deadline = time.monotonic() + self.stage.heals_within
        while not self.is_healed():
            assert time.monotonic() < deadline, f"breaks Heals: {self.line}"
            self.stage.check()
            time.sleep(0.5)

            if self.status().get("blockedBy") == "AwaitingApproval" and self.rests_for(2):
                self.approve()
            elif time.monotonic() - self.since >= self.stage.patience:
                self.follow(self.status())

        self.verify()

    def follow(self, status):
        message, releases = status.get("message", ""), self.stage.releases

        if step := self.members.cure(status):
            self.take_step(step)
        elif deletion := re.search(r"`kubectl delete -n \S+ pod/(db-\S+)`", message):
            self.take_step(deletion[0])
            self.delete(number_of(deletion[1]))
        elif consent := re.search(rf"([\w-]+)@{status.get('runID')}", message):
            self.referee.demand("NoFalseHalt", self.has_cause(consent[1]), message)
            self.take_step(f"accept {consent[1]}")
            self.accept(consent[0])
        elif commit := re.search(r"Commit (\S+) again", message):
            self.take_step(commit[0])
            self.git.head = replace(self.git.head, release=releases.index(commit[1]))
            self.sync()

    def take_step(self, step):
        self.stage.say(f"person: {step}")
        self.steps.append(step)
        self.since = time.monotonic()

    def has_cause(self, risk):
        return {
            "client-errors": self.has("ClientsGo"),
            "unwatched": self.has("ClientsGo") or not self.start.get("hasClients"),
            "crash": any(map(self.has, ["Crash", "Starve", "LoseVolume", "DeleteClaim"])) or self.start.get("starved") is not None,
            "earlier-patch": True,
        }.get(risk)

    def verify(self):
        """Complete means that each pod is Ready, and that its server runs what Git says."""
        head, demand = self.git.head, self.referee.demand

        for number in self.members.wanted():
            name = self.members.pod(number).rpartition("-")[0]
            template = self.stage.kubectl("get", f"statefulset/{name}", "-o", "jsonpath={.status.updateRevision}")
            pod = self.referee.pods[number]
            demand("CompleteIsTrue", pod.is_available and pod.template == template, f"db-{number} is not Ready, or has another template")
            running = self.stage.running(number)
            demand("CompleteIsTrue", running == (self.stage.releases[head.release], head.settings()), f"db-{number} runs {running}")

        last = (self.status().get("history") or [{}])[-1]
        if last.get("result") == "RolledOut" and not self.start.get("hasClients") and not self.has("ClientsCome"):
            demand("NamesUnwatched", last.get("unwatched"), str(last))
