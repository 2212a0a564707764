"""Pods with local volumes. Each volume has a Kubernetes node of its own."""
from scylla.gitops.kubelet import Kubelet
from scylla.gitops.world import World
from support.kube.plane import Json

VOLUMES = "/api/v1/persistentvolumes"


class LocalDiskKubelet(Kubelet):
    def __init__(self, box, servers):
        # The Kubernetes nodes that start no pod, and report nothing.
        self.failed = set()
        super().__init__(box, servers)

    def machine(self, name, claim):
        return f"node-{claim['metadata']['uid']}"

    def may_start_on(self, machine):
        return machine not in self.failed

    def disk(self, claim):
        name, uid = claim["metadata"]["name"], claim["metadata"]["uid"]
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [f"node-{uid}"]}]}
        spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Delete",
                "csi": {"driver": "test", "volumeHandle": uid}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
                "claimRef": {"namespace": self.box.name, "name": name, "uid": uid}}

        # The volume of a restarted pod exists already.
        self.box.plane.request("POST", VOLUMES, {"metadata": {"name": f"pv-{uid}"}, "spec": spec})
        self.box.call("PATCH", f"persistentvolumeclaims/{name}", {"spec": {"volumeName": f"pv-{uid}"}})
        return uid


class WorldOnLocalDisks(World):
    kubelet_type = LocalDiskKubelet

    def claim(self, pod) -> Json:
        return self.box.call("GET", f"persistentvolumeclaims/data-{pod}")

    def retain_volume(self, pod):
        self.box.plane.call("PATCH", f"{VOLUMES}/{self.claim(pod)['spec']['volumeName']}", {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})

    def cut_off(self, pod):
        """Neither its peers nor the operator reach its node."""
        self.servers.stop(self.kubelet.address(pod))

    def delete_kubernetes_node(self, pod):
        machine = self.kubelet.machine(pod, self.claim(pod))
        self.kubelet.failed.add(machine)
        self.box.plane.call("DELETE", f"/api/v1/nodes/{machine}")

    def register_kubernetes_node(self, pod):
        machine = self.kubelet.machine(pod, self.claim(pod))
        self.kubelet.failed.remove(machine)
        self.kubelet.api.nodes.remove(machine)
        self.kubelet.api.register(machine)

    def destroy_kubernetes_node(self, pod):
        """Kubernetes deletes the pods of a Node that is gone."""
        with self.servers.changing():
            self.database.lose(self.claim(pod)["metadata"]["uid"])
        self.delete_kubernetes_node(pod)
        self.box.plane.request("DELETE", self.box.path(f"pods/{pod}"), {"gracePeriodSeconds": 0})
