# Values of the chart group0-operator, for ScyllaDB in the namespace `scylla`.

# The operator may read Secrets and change pods only here.
watchNamespaces: [scylla]
scylla:
  # ScyllaDB's REST API listens only inside its pod.
  portForward: true
evictionWebhook:
  # A drain then evicts a pod only if its node may stop.
  enabled: true
  # A scale-down then removes a pod only after its node has left.
  guardMembers: true
