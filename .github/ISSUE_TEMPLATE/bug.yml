name: Bug report
description: A command or the operator does something wrong. For a vulnerability, read SECURITY.md instead.
body:
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: Give the command and its output. With `-v`, it also logs its requests.
    validations: {required: true}
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `group0-operator --version`
    validations: {required: true}
  - type: input
    id: cluster
    attributes:
      label: Cluster
      description: The release of ScyllaDB, or group0-node; on machines, or in Kubernetes
    validations: {required: true}
  - type: textarea
    id: facts
    attributes:
      label: Facts of the cluster
      description: >-
        Run `group0-operator health --save facts.json` with your connection options, and attach that file.
        It has names and addresses, but no password, key or user data. In Kubernetes, also attach the archive of
        `kubectl group0 report`. Read both before you publish them.
