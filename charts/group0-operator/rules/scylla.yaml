# To reach the REST API of ScyllaDB nodes, which listens only inside their pods. This permission
# covers every port of every pod in the namespace.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
# To read scylla.yaml, and the certificate authority of the nodes (clusterRef.scylla.caConfigMapRef).
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
# To see whether scylla-operator may replace nodes during the upgrade.
- apiGroups: [scylla.scylladb.com]
  resources: [scyllaclusters, scylladbdatacenters]
  verbs: [get]
# To find the host of a lost pod, and to tell scylla-operator which host a new node replaces.
# In a plain StatefulSet, a Service is the seed during the replacements. And to see where a seed leads.
- apiGroups: [""]
  resources: [services]
  verbs: [list, create, patch, delete]
# To see whether a lost pod is isolated.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list]
# To open the readiness gate by which spec.rollout holds scylla-operator.
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch]
