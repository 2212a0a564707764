apiVersion: v2
name: group0-operator
description: Moves live clusters of group0 nodes to group 0, and guards it
type: application
version: 0.6.0
# The release of group0-operator. Also the default tag of its image.
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0"
