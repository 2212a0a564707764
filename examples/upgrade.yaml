# Upgrades the cluster `db` to group 0. To try it on processes of this computer:
#   group0-operator local -f examples/upgrade.yaml --dir demo --nodes 3
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  name: demo
spec:
  clusterRef:
    # The StatefulSets of the cluster: one, or one for each rack. With `group0-operator local` there
    # is exactly one, whose name is the prefix of the nodes: db-0, db-1, db-2.
    statefulSets: [db]
    # The Secret with the operator's client certificate. The chart group0-cluster creates it for the
    # release `db`. `group0-operator local` ignores it.
    tlsSecretRef: db-operator-tls
  # Automatic passes the point of no return without approval, once every safety check passes.
  # Supervised waits for approval.
  mode: Automatic
  pacing:
    # The minimum time between two restarts. 0 is safe: before each restart the operator checks that
    # all nodes are healthy and see each other.
    minSecondsBetweenNodes: 0
    # These checks must have passed for this time before the next restart.
    bakeSeconds: 0
  deadlines:
    # The time limit for a node to become ready after its restart.
    podReady: 5m
    # The upgrade counts as stalled after this time without progress.
    noProgress: 2m
    # The time limit of a call to a node. The operator ignores a node's status that is more than a
    # second older than this.
    rpc: 5s
