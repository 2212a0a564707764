# Values of the chart group0-operator, for ScyllaDB in the namespace `scylla`.

# The operator may read Secrets and change pods only here.
watchNamespaces: [scylla]
scylla:
  # ScyllaDB's REST API listens only inside its pod.
  portForward: true
evictionWebhook:
  # A drain then evicts a pod only if its node may stop.
  enabled: true
