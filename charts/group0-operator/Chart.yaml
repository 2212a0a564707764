apiVersion: v2
name: group0-operator
description: Upgrades live ScyllaDB and group0-node clusters from gossip to Raft (group 0), and recovers them
type: application
version: 0.7.0
# The release of group0-operator. Also the default tag of its image.
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
