# Written by `group0-operator local` on real nodes.
# remembered: run 426dbda0-8464-7f0a-dcc6-e6c059a604e8
# remembered: epoch 2
# remembered: started at 2027-01-01T22:35:18.746625191Z
# remembered: begun ClaimEpoch db-1 of epoch 2 at 2027-01-01T22:37:07.560418385Z
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied false, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied false, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied false, restarted 0
# remembered: silent 50de8cdf-09b6-4099-9098-4a6fb62b32d9, since Some(2027-01-01T22:37:06.424996599Z), replaced false
# remembered: silent f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78, since Some(2027-01-01T22:37:06.424996599Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "26"
  uid: ef475f3f-64c5-24fb-a516-8a80b2c459c0
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
    container: node
    adminPort: 7001
  mode: Automatic
  paused: false
  dryRun: false
  cancel: false
  pacing:
    minSecondsBetweenNodes: 0
    bakeSeconds: 0
  deadlines:
    podReady: 300s
    noProgress: 3s
    rpc: 5s
  backup:
    enabled: true
  recovery:
    mode: Approve
    deadAfter: 3s
    replaceLostNodes: true
    carryOut: false
status:
  phase: Preflight
  progress: 0/3
  step: make db-1 refuse requests from earlier operator processes
  blockedBy: NodeUnknown
  message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
  runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-01T22:35:18Z"
  lastProgressAt: "2027-01-01T22:37:07Z"
  deadlineAt: "2027-01-01T22:37:10Z"
  intents:
  - verb: ClaimEpoch
    target: db-1
    version: 0
    epoch: 2
    at: "2027-01-01T22:37:07Z"
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podUID: 15587 243140
    bootID: "1798842919"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 379ea6d1-eb3d-3886-bf76-4d39449eaac6
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podUID: 15588 243148
    bootID: "1798843027"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    doesNotSee:
    - 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    - f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podUID: 15591 243153
    bootID: "1798842919"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 379ea6d1-eb3d-3886-bf76-4d39449eaac6
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: 127.9.9.3:7001: Connection refused (os error 111)"
  plan:
  - "safety check ClusterTaken: passed"
  - "safety check OnDelete: passed"
  - "safety check OrderedReady: passed"
  - "safety check TemplateChanged: passed"
  - "safety check Scaling: passed"
  - "safety check OneBudget: passed"
  - "safety check NodesReachable: failed: the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
  - "safety check UpgradeState: passed"
  - "safety check LeftoverRun: passed"
  - "safety check ClockOff: passed"
  - "safety check OneRelease: passed"
  - "safety check DiskFull: passed"
  - "safety check ForeignMembers: passed"
  - >-
    set consistent_cluster_management and consistent_cluster_management_hold in the
    pod template of db
  - >-
    recreate pod db-2, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-1, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-0, then wait until all nodes see each other up and have
    compared schemas
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podName: db-0
    since: "2027-01-01T22:37:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podName: db-2
    since: "2027-01-01T22:37:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:37:06Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:37:06Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:37:06Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:37:06Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:37:06Z"
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    epoch: 2
    startedAt: "2027-01-01T22:35:18.746625191Z"
    intents:
    - action:
        ClaimEpoch:
          node: 0/db-1
      epoch: 2
      at: "2027-01-01T22:37:07.560418385Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918491
        sequence: 7725971507746177077
        hostPodUID: 5000001 232371
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918555
        sequence: 7725971971602644993
        hostPodUID: 15588 243148
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918747
        sequence: 7725971507746177082
        hostPodUID: 5000000 232383
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 2
    progress:
      marker: 810a6661f941fb1e
      since: "2027-01-01T22:37:07.560418385Z"
    unresponsive:
      50de8cdf-09b6-4099-9098-4a6fb62b32d9:
        pod: 0/db-0
        since: "2027-01-01T22:37:06.424996599Z"
        replaced: false
      f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78:
        pod: 0/db-2
        since: "2027-01-01T22:37:06.424996599Z"
        replaced: false
