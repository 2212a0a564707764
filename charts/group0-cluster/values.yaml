# Stands for the name of the release in all names and labels. Two dependencies of one chart need it.
# Set it only when you create the cluster: another name means other volumes.
fullnameOverride: ""

# The number of nodes. Not used if the cluster has racks. Run `kubectl group0 decommission POD` before
# you lower it, or that node stays a voter that is down (docs/tasks/add-or-remove-node.md).
replicas: 3

# Racks. Each gets its own StatefulSet, named RELEASE-RACK. The first rack contains the first seed,
# so it must stay the first one.
# Example: [{name: a, replicas: 2, nodeSelector: {topology.kubernetes.io/zone: a}}]
racks: []

image:
  repository: group0-node
  # Default: the chart's appVersion.
  tag: ""
  # Pins the image, such as sha256:0123…. The container runtime then ignores the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the cluster. Nodes refuse connections from clusters with another name. Default: the
# name of the release.
clusterName: ""
# Further configuration keys for all nodes, for example failure_detector_timeout_in_ms: 10000.
# api_address and rpc_address are 0.0.0.0 by default, so that `kubectl port-forward` reaches them.
# On Kubernetes clusters with only IPv6, set {api_address: "::", rpc_address: "::"}.
config: {}

# The node settings consistent_cluster_management, which lets a node join the upgrade to group 0, and
# consistent_cluster_management_hold, which delays that. Leave both unset: the operator sets them. If
# they are set here, the operator and `helm upgrade` overwrite each other's value.
consistentClusterManagement: null
consistentClusterManagementHold: null

# The password of CQL clients (docs/node/password.md).
auth:
  # null: a new release asks for a password, and an existing release stays as it is. A change takes
  # effect when the pods restart, so pause a Group0Upgrade until the clients have the password.
  enabled: null
  # Your own Secret with the keys username and password. It switches the password on. Argo CD and
  # `helm template` need it, because they generate another password each time. Default: the chart
  # creates the Secret RELEASE-credentials.
  existingSecret: ""

# Mutual TLS between nodes and for the Admin service. Decide this when you create the cluster: nodes
# with TLS and nodes without it cannot connect to each other. Without TLS, a node accepts changes
# only from its own pod, so the operator cannot upgrade the cluster.
tls:
  enabled: true
  # Your own Secret with tls.crt, tls.key and ca.crt for the nodes. The certificate must have the
  # DNS name group0-node. You must then also provide the operator's Secret. Default: the chart
  # creates the Secrets RELEASE-tls and RELEASE-operator-tls.
  existingSecret: ""
  # Whether the certificate of the nodes may give orders to the Admin service. Every node has its key.
  allowNodeCertificate: false
  certManager:
    # Whether cert-manager issues and renews the certificates. null: yes, if cert-manager is
    # installed and the chart has not created certificates for this cluster before.
    enabled: null
  # TLS for CQL clients, on the usual port. Independent of `enabled` if it has a Secret of its own.
  cql:
    enabled: false
    # A Secret with tls.crt and tls.key, whose certificate has the names by which clients connect,
    # and with ca.crt if clients must present a certificate. Default: the certificate of the nodes,
    # which has the name group0-node only.
    existingSecret: ""
    requireClientAuth: false

storage:
  size: 1Gi
  # Default: the default storage class.
  className: ""

resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 512Mi}

# Whether nodes of the cluster may run on the same Kubernetes node: ScheduleAnyway permits it if
# there are too few Kubernetes nodes, DoNotSchedule never permits it.
spread: ScheduleAnyway
nodeSelector: {}
tolerations: []
# Default: without racks, pods are spread over zones, by the label topology.kubernetes.io/zone of
# the Kubernetes nodes.
affinity: {}
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# The time limit for a node to announce its shutdown and stop.
terminationGracePeriodSeconds: 60
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# Creates a PodMonitor for the Prometheus operator (monitoring.coreos.com). `labels` are the labels
# by which your Prometheus selects it.
podMonitor:
  enabled: false
  labels: {}

# Creates a NetworkPolicy that restricts connections to the nodes. It has an effect only if the
# network plugin of the Kubernetes cluster supports it. The nodes can always connect to each other.
# Each list below is the `from` of a rule; an empty list permits no connections. The kubelet's
# probes and `kubectl port-forward` need no rule.
networkPolicy:
  # null: a new release gets the NetworkPolicy, and an existing release stays as it is.
  enabled: null
  # Clients of the Admin service, port 7001, which also need a certificate. Default: the operator,
  # in any namespace.
  operators:
    - namespaceSelector: {}
      podSelector: {matchLabels: {app.kubernetes.io/name: group0-operator}}
  # CQL clients, port 9042. Default: all pods of the same namespace.
  clients:
    - podSelector: {}
  # Readers of metrics, port 9180. Default: all pods. This port also answers the GET requests of
  # the REST API.
  metrics:
    - namespaceSelector: {}
