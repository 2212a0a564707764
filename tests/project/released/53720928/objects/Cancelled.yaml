# Written by `group0-operator local` on real nodes.
# remembered: run 8ea43109-1ceb-94af-0108-391e7bf87150
# remembered: epoch 3
# remembered: started at 2027-01-10T02:31:22.877726406Z
# remembered: preflight passed at 2027-01-10T02:31:37.104790457Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-10T02:32:05.024073069Z
# remembered: cancelled at 2027-01-10T02:32:05.075266383Z
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied false, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied false, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied false, restarted 0
# remembered: silent f4f4d15f-3683-4166-b9da-105cea167e26, since Some(2027-01-10T02:32:05.075266383Z), replaced false
# remembered: ended 8ea43109-1ceb-94af-0108-391e7bf87150 Cancelled at 2027-01-10T02:32:05Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "68"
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
  cancel: true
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
  phase: Cancelled
  progress: 0/3
  step: "waiting: Cancelled"
  blockedBy: Cancelled
  message: "the upgrade was cancelled: unset spec.cancel to begin it again"
  cluster:
  - "db-0: starting"
  - "db-1: serving"
  - "db-2: serving"
  runID: 8ea43109-1ceb-94af-0108-391e7bf87150
  epoch: 3
  observedGeneration: 4
  startedAt: "2027-01-10T02:31:22Z"
  preflightPassedAt: "2027-01-10T02:31:37Z"
  lastRestartAt: "2027-01-10T02:32:05Z"
  lastProgressAt: "2027-01-10T02:32:05Z"
  cancelledAt: "2027-01-10T02:32:05Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16422 75772
    bootID: "1799548324"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: starting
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
    doesNotSee:
    - f4f4d15f-3683-4166-b9da-105cea167e26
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
    doesNotSee:
    - f4f4d15f-3683-4166-b9da-105cea167e26
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podName: db-0
    since: "2027-01-10T02:32:05Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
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
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: the operator has no step that it could take now
    observedGeneration: 4
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 4
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:31:37Z"
    message: the safety checks before this run have passed
    observedGeneration: 4
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 4
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: without an answer from db-0, it is unknown whether every node is in a Raft group
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: >-
      without an answer from db-0, it is unknown whether every node uses Raft for the
      schema
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Cancelled
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: nothing waits for an approval
    observedGeneration: 4
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:37Z"
    message: spec.paused is not in effect
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 4
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 4
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 4
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 4
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: no node serves clients in db-0
    observedGeneration: 4
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  release: "0.6.0"
  journal:
    runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    epoch: 3
    startedAt: "2027-01-10T02:31:22.877726406Z"
    preflightPassedAt: "2027-01-10T02:31:37.104790457Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-10T02:32:05.024073069Z"
    cancelledAt: "2027-01-10T02:32:05.075266383Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282864
        sequence: 7729001199151611922
        hostPodUID: 16386 75640
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282867
        sequence: 7729001203446579208
        hostPodUID: 16415 75753
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282882
        sequence: 7729001199151611917
        hostPodUID: 16406 75712
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 5
    progress:
      marker: 8983d08893abfe77
      since: "2027-01-10T02:32:05.101022154Z"
    unresponsive:
      f4f4d15f-3683-4166-b9da-105cea167e26:
        pod: 0/db-0
        since: "2027-01-10T02:32:05.075266383Z"
        replaced: false
    rolloutDefault: Active
