"""Plays the histories of the simulator against the real controllers of StatefulSets and disruption budgets."""
import json
import time

import pytest

from scylla.gitops.release import Release
from scylla.gitops.unsteady import FAILS, UnsteadyKubelet
from scylla.gitops.world import fake_scylla
from scylla.histories import history
from scylla.histories.player import Player
from support.fake_scylla.node import RELEASE

HISTORIES = history.load()
IN_CI = "more-memory", "lost-volume", "seed-01"


class Stage:
    releases = [RELEASE, "2026.1.12", "2026.2.5"]
    time_scale, patience, heals_within, watch_seconds = 0.4, 25, 420, 2
    pace = {"pacing": {"bakeSeconds": 2}, "deadlines": {"podReady": "15s"}}

    def __init__(self, box, played):
        self.box, self.say, self.watch, self.check = box, box.say, box.watch, box.check
        self.servers = fake_scylla(box, on_gossip=False)
        self.database = self.servers.cluster
        self.kubelet = UnsteadyKubelet(box, self.servers, played["seed"], played["start"].get("isSupervised"))
        self.release, self.unready = Release(box, bool(played["start"].get("guardsMembers"))), set()

    def pod(self, revision):
        mounts = [{"name": "settings", "mountPath": "/etc/scylla/scylla.yaml", "subPath": "scylla.yaml"}, {"name": "data", "mountPath": "/var/lib/scylla"}]
        server = {"name": "scylla", "image": f"scylla:{revision.tag(self.releases)}", "volumeMounts": mounts,
                  "env": [{"name": "MEMORY", "value": str(revision.memory)}], "args": [FAILS if "CrashingServer" in revision.flaws else "--smp=1"]}
        sidecars = [{"name": "agent", "image": "agent"}] if "CrashingSidecar" in revision.flaws else []
        return {"containers": [server, *sidecars], "volumes": [{"name": "settings", "configMap": {"name": "settings"}}]}

    def file(self, revision):
        lines = [f"{key}: {value}\n" for key, value in revision.settings().items()]
        return f'cluster_name: test\nseed_provider:\n  - parameters:\n      - seeds: "db-seed"\n{"".join(lines)}'

    def kubectl(self, *words, stdin=""):
        return self.box.plane.run("kubectl", "-n", self.box.name, *words, stdin=stdin)

    def refusal(self, *words):
        result = self.box.plane.attempt("kubectl", "-n", self.box.name, *words)
        return result.stderr if result.returncode else ""

    def recover(self, *options):
        result = self.box.plane.attempt("kubectl-group0", "-n", self.box.name, "recover", *options)
        self.say(f"recover has exit code {result.returncode}: {result.stdout}{result.stderr}")
        return result.stdout

    def apply(self, objects):
        self.kubectl("apply", "--server-side", "--validate=false", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def patch(self, name, patch):
        self.kubectl("patch", name, "--type=merge", "-p", json.dumps(patch))

    def evict(self, pod):
        status, message = self.release.evict(pod)
        return "" if status == 201 else message

    def await_founders(self):
        self.box.until("the founders", lambda: all(it.serves for it in self.database.members()))
        self.release.start()

    def restart_operator(self):
        self.release.replicas.pop().process.kill()
        time.sleep(1)
        self.release.start()

    def serves(self, number):
        return self.kubelet.serves(f"db-{number}")

    def is_member(self, number):
        return any(it.address == self.kubelet.address(f"db-{number}") for it in self.database.members())

    def lose_data(self, number):
        with self.servers.changing():
            self.database.lose(self.kubelet.lives[f"db-{number}"].disk)

    def running(self, number):
        [node] = [it for it in self.database.members() if it.address == self.kubelet.address(f"db-{number}")]
        return node.release, {key: int(node.settings[key]) for key in (history.SETTING_KEY, history.TIMEOUT_KEY) if key in node.settings}

    def set_clients(self, has_clients):
        self.servers.clients.switch(has_clients)

    def set_unready(self, numbers):
        self.unready, self.kubelet.unready = numbers, {f"db-{it}" for it in numbers}

    def crash(self, number):
        self.kubelet.crash(f"db-{number}")

    def starve(self, number, memory):
        self.kubelet.needed_memory[f"db-{number}"] = memory
        self.crash(number)

    def decommission(self, number):
        with self.servers.changing():
            self.database.decommission(self.kubelet.address(f"db-{number}"))


@pytest.mark.parametrize("name", [pytest.param(name, marks=[] if name in IN_CI else pytest.mark.on_request) for name in HISTORIES])
def test_history(box, name):
    player = Player(Stage(box, HISTORIES[name]), HISTORIES[name])
    player.play()
    box.say(f"held, with these steps of a person: {player.steps}")
