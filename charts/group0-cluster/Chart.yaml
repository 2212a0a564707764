apiVersion: v2
name: group0-cluster
description: A cluster of group0 nodes, which keep schema and speak CQL
type: application
version: 0.7.0
# The release of group0-node. Also the default tag of its image.
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
