# Upgrades the cluster `db` after your approval. docs/tasks/try-it.md applies it.
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  name: demo
spec:
  clusterRef: {statefulSets: [db], tlsSecretRef: db-operator-tls}
  mode: Supervised
  # Short times for the tour. Keep the defaults in production.
  pacing: {minSecondsBetweenNodes: 0, bakeSeconds: 0}
  recovery: {deadAfter: 10s}
