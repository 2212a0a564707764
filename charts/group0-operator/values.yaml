# Required: the namespaces of your clusters, or ["*"] for all. There, the operator may read Secrets,
# change StatefulSets and pods, and delete PVCs.
watchNamespaces: []

# Stands for the name of the release in all names and labels.
fullnameOverride: ""

# The number of operator pods. One of them is the leader, the others take over if it fails.
replicas: 2

image:
  repository: group0-operator
  # Default: the chart's appVersion.
  tag: ""
  # Pins the image, such as sha256:0123…. The container runtime then ignores the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Whether the API server demands that the author of a Group0Upgrade has the permissions that it uses
# (docs/operator/install.md, "Who may upgrade"). Without it, every author of a Group0Upgrade acts with
# the operator's permissions in that namespace.
admissionPolicy:
  enabled: true

# Whether this release installs the CRD. Only one release in a Kubernetes cluster may do that; set
# it to false for all others.
crd:
  install: true

scylla:
  # ScyllaDB's REST API listens only inside its pod, so the operator may forward ports in watchNamespaces.
  # That covers every port of every pod there. Set it to false if you run only group0-node.
  portForward: true
  # The service account of scylla-operator, as NAMESPACE/NAME. It may delete the PVCs and lower the replicas of the
  # clusters that it manages, because it replaces and decommissions nodes that way. No other account may do so.
  operatorServiceAccount: scylla-operator/scylla-operator

# Makes the eviction of a pod wait until its node may stop (docs/scylladb/drains.md). It covers only the
# clusters that have a Group0Upgrade. Set it to false only if the API server cannot reach any pod.
evictionWebhook:
  enabled: true
  # The API server must reach this port of the operator's pods. The default is one that the firewall of a private
  # GKE cluster admits.
  port: 10250

# The groups that may read the operator's Lease. `kubectl group0` sees by it whether an operator runs.
leaseReaders: ["system:authenticated"]

# A usual cluster needs less than the request. The limit leaves room for the recovery of a large one.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}

# The address that serves /live, /ready and /metrics, on port 8080. On Kubernetes clusters with only
# IPv6, set "::".
httpAddress: 0.0.0.0

# The log levels, in the format of RUST_LOG.
log: info
# Where the manual is published, such as https://docs.example.org/{page}.html. Status messages,
# alerts and the dashboard then link to its pages. Default: they name the page, which is a file under
# docs/ of the sources.
docsUrl: ""
nodeSelector: {}
# The operator is needed most when Kubernetes nodes fail. Its pods are therefore replaced after
# their node has been unreachable for 30 s, instead of the usual five minutes.
tolerations:
  - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
affinity: {}
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# Creates a PodMonitor for the Prometheus operator (monitoring.coreos.com). `labels` are the labels
# by which your Prometheus selects it.
podMonitor:
  enabled: false
  labels: {}
# The alerts that docs/operator/troubleshooting.md explains. Alerts on nodes also need podMonitor.enabled of
# the chart group0-cluster.
alerts:
  enabled: false
  labels: {}
# A Grafana dashboard, as a ConfigMap. `labels` are those by which Grafana's sidecar finds dashboards.
# One release is enough: the dashboard shows all upgrades.
dashboard:
  enabled: false
  labels: {grafana_dashboard: "1"}
