# Written by `group0-operator local` on real nodes.
# remembered: run 160979ce-49e4-9aaf-fbd1-e9a92fda5467
# remembered: epoch 3
# remembered: started at 2027-01-05T13:52:47.581485609Z
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied false, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied false, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: ended 17a63a6d-d59a-384d-74b1-17d53b78081c Cancelled at 2027-01-05T13:52:46Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "68"
  uid: 87eab2ed-7e5e-957f-7d9c-1a71b80d0360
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
  runID: 160979ce-49e4-9aaf-fbd1-e9a92fda5467
  epoch: 3
  observedGeneration: 5
  startedAt: "2027-01-05T13:52:47Z"
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13701 108504
    bootID: "1799157166"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 13689 108447
    bootID: "1799157166"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podUID: 13681 108395
    bootID: "1799157165"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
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
  - "wait for approval: spec.approvedRunID must be 17a63a6d-d59a-384d-74b1-17d53b78081c"
  - back up the schema of every node
  - "pass the point of no return: let every node move its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  history:
  - runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    startedAt: "2027-01-05T13:51:46Z"
    endedAt: "2027-01-05T13:52:46Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 5
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: no run has passed its safety checks
    observedGeneration: 5
    reason: ChecksNotPassed
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 5
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: not every node is in a Raft group yet
    observedGeneration: 5
    reason: NodesWithoutGroup
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: not every node uses Raft for the schema yet
    observedGeneration: 5
    reason: SchemaNotOnRaft
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Pending
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: nothing waits for an approval
    observedGeneration: 5
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:06Z"
    message: spec.paused holds no run
    observedGeneration: 5
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 5
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 5
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 5
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 5
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 5
    reason: NoNodeDown
    status: "False"
    type: Degraded
  journal:
    runID: 160979ce-49e4-9aaf-fbd1-e9a92fda5467
    epoch: 3
    startedAt: "2027-01-05T13:52:47.581485609Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106656
        sequence: 7727321188334043142
        hostPodUID: 13701 108504
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106688
        sequence: 7727321188334043148
        hostPodUID: 13689 108447
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106720
        sequence: 7727321184039075856
        hostPodUID: 13681 108395
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 5
