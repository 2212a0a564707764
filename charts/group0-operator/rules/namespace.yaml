# In each watched namespace.
- apiGroups: [group0.dev]
  resources: [group0upgrades]
  verbs: [get, list, watch]
# To write the journal, by compare-and-swap.
- apiGroups: [group0.dev]
  resources: [group0upgrades/status]
  verbs: [update]
# To set the flag in the template, and the owner of the cluster.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list, watch, patch]
# To find the template from which a pod was created.
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [list, watch]
# To write the epoch on a pod, so that a late eviction fails, to delete lost pods after a
# recovery, and to restart an unready pod that a disruption budget holds.
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, patch, delete]
# Only for a dry run of the replacement pod before each stop.
- apiGroups: [""]
  resources: [pods]
  verbs: [create]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# To detect lost volumes, and to delete the PVCs of lost nodes after a recovery.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list, watch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list, watch]
# To read the client certificate that an upgrade refers to.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
# To store copies of the schema before the point of no return, and to set keys of scylla.yaml in a
# recovery or a rolling restart.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [create, patch]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
# To quote why a node does not serve, and to see a crash under supervisord.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
