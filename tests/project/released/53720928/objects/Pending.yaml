# Written by `group0-operator local` on real nodes.
# remembered: run bba86e97-9a0b-5699-c36f-95fbb6714479
# remembered: epoch 3
# remembered: started at 2027-01-10T02:32:05.344246144Z
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied false, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied false, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied false, restarted 0
# remembered: ended 8ea43109-1ceb-94af-0108-391e7bf87150 Cancelled at 2027-01-10T02:32:05Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "70"
  uid: 2617c3ee-2f24-d72e-b73d-abfa9d989223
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
status:
  phase: Pending
  progress: 0/3
  step: ""
  blockedBy: ""
  message: ""
  cluster:
  - "db-0: serving"
  - "db-1: serving"
  - "db-2: serving"
  runID: bba86e97-9a0b-5699-c36f-95fbb6714479
  epoch: 3
  observedGeneration: 5
  startedAt: "2027-01-10T02:32:05Z"
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16422 75772
    bootID: "1799548325"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    podUID: 16415 75753
    bootID: "1799548325"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podUID: 16406 75712
    bootID: "1799548324"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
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
  - "wait for approval: spec.approvedRunID must be 8ea43109-1ceb-94af-0108-391e7bf87150"
  - back up the schema of every node
  - "pass the point of no return: let every node upgrade its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  history:
  - runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    startedAt: "2027-01-10T02:31:22Z"
    endedAt: "2027-01-10T02:32:05Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: ""
    observedGeneration: 5
    reason: Pending
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 5
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: no run has passed its safety checks
    observedGeneration: 5
    reason: ChecksNotPassed
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 5
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: not every node is in a Raft group yet
    observedGeneration: 5
    reason: NodesWithoutGroup
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: not every node uses Raft for the schema yet
    observedGeneration: 5
    reason: SchemaNotOnRaft
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Pending
    observedGeneration: 5
    reason: Pending
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: nothing waits for an approval
    observedGeneration: 5
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:37Z"
    message: spec.paused is not in effect
    observedGeneration: 5
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 5
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 5
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 5
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 5
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 5
    reason: NoNodeDown
    status: "False"
    type: Degraded
  release: "0.6.0"
  journal:
    runID: bba86e97-9a0b-5699-c36f-95fbb6714479
    epoch: 3
    startedAt: "2027-01-10T02:32:05.344246144Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282864
        sequence: 7729001203446579204
        hostPodUID: 16422 75772
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282867
        sequence: 7729001203446579210
        hostPodUID: 16415 75753
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282882
        sequence: 7729001199151611919
        hostPodUID: 16406 75712
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 5
    rolloutDefault: Active
