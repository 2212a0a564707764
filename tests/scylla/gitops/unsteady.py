"""A kubelet whose pods start and stop slowly, fail probes, and have containers that crash."""
import random
import time
from dataclasses import dataclass

from scylla.gitops.kubelet import Kubelet
from support.kube.kubelet_api import now

BACK_OFF_SECONDS = 4
FAILS = "--no-such-option"
VOLUMES = "/api/v1/persistentvolumes"


@dataclass
class Life:
    """The server of one pod. Times are those of the monotonic clock."""
    disk: str
    settings: str
    next_start: float | None
    crashed_at: str = ""


class UnsteadyKubelet(Kubelet):
    def __init__(self, box, servers, seed, is_supervised):
        self.dice, self.is_supervised = random.Random(seed), is_supervised
        self.lives, self.ends, self.unready, self.needed_memory = {}, {}, set(), {}
        super().__init__(box, servers)
        box.background(self.reclaim)

    def disk(self, claim):
        """Provisions a volume, unless one waits for this claim."""
        plane, name = self.box.plane, claim["metadata"]["name"]
        for volume in self.volumes():
            if volume["spec"]["claimRef"]["name"] == name and volume["spec"]["claimRef"].get("uid") in (None, claim["metadata"]["uid"]):
                break
        else:
            spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Delete",
                    "csi": {"driver": "test", "volumeHandle": claim["metadata"]["uid"]},
                    "claimRef": {"namespace": self.box.name, "name": name, "uid": claim["metadata"]["uid"]}}
            metadata = {"name": f"pv-{claim['metadata']['uid']}", "labels": {"test": self.box.name}}
            volume = plane.call("POST", VOLUMES, {"metadata": metadata, "spec": spec})

        self.box.call("PATCH", f"persistentvolumeclaims/{name}", {"spec": {"volumeName": volume["metadata"]["name"]}})
        return volume["metadata"]["name"]

    def volumes(self):
        return self.box.plane.call("GET", f"{VOLUMES}?labelSelector=test={self.box.name}")["items"]

    def reclaim(self):
        """Deletes each released volume, as its driver would."""
        while not self.box.ended.wait(2):
            for volume in self.volumes():
                if volume["status"]["phase"] in ("Released", "Failed") and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
                    self.box.plane.request("DELETE", f"{VOLUMES}/{volume['metadata']['name']}")
                    with self.servers.changing():
                        self.servers.cluster.lose(volume["metadata"]["name"])

    def launch(self, name, disk):
        self.lives[name] = Life(disk, self.settings(name), time.monotonic() + self.dice.uniform(1, 6))

    def reconcile(self, name, pod):
        uid = pod["metadata"]["uid"]
        is_running = name in self.running and self.running[name].uid == uid

        if is_running and "deletionTimestamp" in pod["metadata"] and not pod["isGone"]:
            if not self.has_ended(name, uid):
                return
        elif is_running:
            self.start_server(name, self.lives[name])
        super().reconcile(name, pod)

    def has_ended(self, name, uid):
        """A server may serve for a while after the deletion of its pod, and the pod outlasts it."""
        signal = time.monotonic() + self.dice.choice([0, 0, 6])
        signal, gone = self.ends.setdefault(uid, (signal, signal + self.dice.choice([1, 3, 8])))

        if time.monotonic() >= signal and self.serves(name):
            self.servers.stop(self.address(name))
        self.report(name, self.running[name])
        return time.monotonic() >= gone

    def start_server(self, name, life):
        if life.next_start is None or time.monotonic() < life.next_start:
            return

        server, database = self.pods[name]["spec"]["containers"][0], self.servers.cluster
        if FAILS in server["args"] or int(server["env"][0]["value"]) < self.needed_memory.get(name, 0):
            return self.crash(name)

        # The founders start together, and a further node waits for all of them.
        address = self.address(name)
        is_new = all(it.address != address for it in database.members())
        if is_new and not all(it.serves for it in database.members()):
            return
        if database.is_bad_disk(address, life.disk, life.settings):
            return self.crash(name)

        life.next_start = None
        self.servers.start(address, life.disk, life.settings, self.release(name))
        if is_new:
            with self.servers.changing():
                database.finish_join(database.nodes[-1])
        if not self.is_supervised:
            self.running[name].started = now()

    def crash(self, name):
        life = self.lives[name]
        if self.serves(name):
            self.servers.stop(self.address(name))
        life.crashed_at, life.next_start = now(), time.monotonic() + BACK_OFF_SECONDS

    def serves(self, name):
        return self.servers.is_ready(self.address(name))

    def container_status(self, name, container, spec):
        status, life = super().container_status(name, container, spec), self.lives[name]
        backs_off = {"ready": False, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}

        if spec["name"] != "scylla":
            return status | backs_off
        if name in self.unready:
            status["ready"] = False
        if life.crashed_at and not self.is_supervised:
            status["lastState"] = {"terminated": {"exitCode": 1, "finishedAt": life.crashed_at}}
            return status if self.serves(name) else status | backs_off
        return status

    def log(self, name):
        life = self.lives.get(name)
        if not (life and life.crashed_at and self.is_supervised):
            return ""
        return f"{life.crashed_at} 2026-01-01 00:00:00,000 WARN exited: scylla (exit status 1; not expected)\n"
