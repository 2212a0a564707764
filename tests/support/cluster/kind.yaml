# Three workers, so that each of three database pods has its own Kubernetes node. A node that is cut
# off becomes NotReady after 19 s instead of 50 s. The kubelet also starts on a machine with cgroup v1.
# All workers share the folder /movable, for volumes that can move.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches:
- |
  kind: KubeletConfiguration
  failCgroupV1: false
- |
  kind: ClusterConfiguration
  apiVersion: kubeadm.k8s.io/v1beta4
  controllerManager: {extraArgs: [{name: node-monitor-grace-period, value: 16s}]}
  etcd: {local: {extraArgs: [{name: unsafe-no-fsync, value: "true"}]}}
nodes:
- role: control-plane
- role: worker
  extraMounts: &shared [{hostPath: /tmp/group0-kind, containerPath: /movable}]
- role: worker
  extraMounts: *shared
- role: worker
  extraMounts: *shared
