# Protects a ScyllaDB cluster: upgrades it to Raft, and rolls each new image or setting out.
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata: {name: db, namespace: scylla}
spec:
  clusterRef:
    dialect: ScyllaDB
    statefulSets: [db]                        # one for each rack
    scylla: {credentialsSecretRef: db-ops}    # leave it out without authentication
