# Written by `group0-operator local` on real nodes.
# remembered: run f862c11a-dbd8-d778-39e8-579774a6f8ac
# remembered: epoch 3
# remembered: started at 2026-12-28T11:31:49.588110791Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied false, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied false, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
# remembered: ended 12c07bcb-1e24-411a-5743-b0a551758409 Cancelled at 2026-12-28T11:31:49Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "72"
  uid: d800224d-de9b-35e0-85af-8c0211278421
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
  runID: f862c11a-dbd8-d778-39e8-579774a6f8ac
  epoch: 3
  observedGeneration: 5
  startedAt: "2026-12-28T11:31:49Z"
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25445 418683
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25436 418655
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25429 418624
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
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
  - "wait for approval: spec.approvedRunID must be 12c07bcb-1e24-411a-5743-b0a551758409"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  history:
  - runID: 12c07bcb-1e24-411a-5743-b0a551758409
    startedAt: "2026-12-28T11:31:07Z"
    endedAt: "2026-12-28T11:31:49Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Degraded
  journal:
    runID: f862c11a-dbd8-d778-39e8-579774a6f8ac
    epoch: 3
    startedAt: "2026-12-28T11:31:49.588110791Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467244
        sequence: 7724316184400625670
        hostPodUID: 25445 418683
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467257
        sequence: 7724316184400625675
        hostPodUID: 25436 418655
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467282
        sequence: 7724316184400625680
        hostPodUID: 25429 418624
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 5
