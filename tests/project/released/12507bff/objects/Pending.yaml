# Written by `group0-operator local` on real nodes.
# remembered: run 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
# remembered: epoch 3
# remembered: started at 2026-12-31T19:28:40.120920312Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
# remembered: ended acafa305-a02f-4bee-ad56-a6697745b35b Cancelled at 2026-12-31T19:28:39Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "74"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
    container: node
    adminPort: 7001
  mode: Supervised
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
  phase: Pending
  progress: 0/3
  step: ""
  blockedBy: ""
  message: ""
  runID: 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
  epoch: 3
  observedGeneration: 5
  startedAt: "2026-12-31T19:28:40Z"
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14807 80054
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14801 80033
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14795 80005
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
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
  - "wait for approval: spec.approvedRunID must be acafa305-a02f-4bee-ad56-a6697745b35b"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  history:
  - runID: acafa305-a02f-4bee-ad56-a6697745b35b
    startedAt: "2026-12-31T19:27:51Z"
    endedAt: "2026-12-31T19:28:39Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:40Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:40Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Degraded
  journal:
    runID: 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
    epoch: 3
    startedAt: "2026-12-31T19:28:40.120920312Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271662
        sequence: 7725552318938087430
        hostPodUID: 14807 80054
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271693
        sequence: 7725552318938087435
        hostPodUID: 14801 80033
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271733
        sequence: 7725552318938087440
        hostPodUID: 14795 80005
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 5
