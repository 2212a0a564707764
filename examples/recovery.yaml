# Upgrades the cluster `db` to group 0, and recovers it when nodes are permanently lost.
# `make demo-recovery` runs it on this computer.
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  name: demo-recovery
spec:
  clusterRef:
    statefulSets: [db]
    tlsSecretRef: db-operator-tls
  # The upgrade waits for approval before the point of no return. To approve, set approvedRunID.
  mode: Supervised
  deadlines:
    # The upgrade counts as stalled after this time without progress. Use minutes in production.
    noProgress: 10s
  recovery:
    # The operator prepares a recovery plan and waits for approval. To approve, set
    # approvedPlanHash.
    mode: Approve
    # A host whose data is lost counts as dead after this time without a sign of life. Use minutes
    # in production.
    deadAfter: 3s
    # Replace lost nodes by new members.
    replaceLostNodes: true
