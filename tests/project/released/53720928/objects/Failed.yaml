# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run bba86e97-9a0b-5699-c36f-95fbb6714479
# remembered: epoch 4
# remembered: started at 2027-01-10T02:32:05.344246144Z
# remembered: preflight passed at 2027-01-10T02:32:05.380208828Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2027-01-10T02:32:05.402047027Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2027-01-10T02:32:05.402047027Z
# remembered: last taken Recreate db-2 of epoch 3 at 2027-01-10T02:32:05.402047027Z
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied false, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied false, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied false, restarted 0
# remembered: silent 1461076c-33ca-4e76-90ed-3be64640c0c2, since Some(2027-01-10T02:32:06.53754313Z), replaced false
# remembered: silent 7b356789-901d-4026-954f-25ab72966327, since Some(2027-01-10T02:32:06.53754313Z), replaced false
# remembered: silent f4f4d15f-3683-4166-b9da-105cea167e26, since Some(2027-01-10T02:32:06.53754313Z), replaced false
# remembered: ended 8ea43109-1ceb-94af-0108-391e7bf87150 Cancelled at 2027-01-10T02:32:05Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "75"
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
  phase: Rolling
  progress: 0/3
  step: "waiting: IntentOpen"
  blockedBy: IntentOpen
  message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
  cluster:
  - "db-0: starting, NodeUnknown"
  - "db-1: starting, NodeUnknown"
  - "db-2: starting, NodeUnknown"
  runID: bba86e97-9a0b-5699-c36f-95fbb6714479
  epoch: 4
  observedGeneration: 0
  startedAt: "2027-01-10T02:32:05Z"
  preflightPassedAt: "2027-01-10T02:32:05Z"
  lastRestartAt: "2027-01-10T02:32:05Z"
  lastProgressAt: "2027-01-10T02:32:06Z"
  deadlineAt: "2027-01-10T02:32:09Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 16406 75712
    version: 1799548282882
    epoch: 3
    at: "2027-01-10T02:32:05Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 16406 75712
    version: 1799548282882
    epoch: 3
    at: "2027-01-10T02:32:05Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    bootID: "1799548325"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    bootID: "1799548325"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    bootID: "1799548324"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: nothing can be seen"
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
  - "wait for approval: spec.approvedRunID must be bba86e97-9a0b-5699-c36f-95fbb6714479"
  - back up the schema of every node
  - "pass the point of no return: let every node upgrade its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podName: db-2
    since: "2027-01-10T02:32:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 7b356789-901d-4026-954f-25ab72966327
    podName: db-1
    since: "2027-01-10T02:32:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podName: db-0
    since: "2027-01-10T02:32:06Z"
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
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 0
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:32:05Z"
    message: the safety checks before this run have passed
    observedGeneration: 0
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 0
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:32:06Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node is in
      a Raft group
    observedGeneration: 0
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:32:06Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node uses
      Raft for the schema
    observedGeneration: 0
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Rolling
    observedGeneration: 0
    reason: Rolling
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:32:04Z"
    message: nothing waits for an approval
    observedGeneration: 0
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:37Z"
    message: spec.paused is not in effect
    observedGeneration: 0
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 0
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 0
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 0
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 0
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:32:06Z"
    message: no node serves clients in db-0, db-1, db-2
    observedGeneration: 0
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  release: "0.6.0"
  schemaOutage:
    since: "2027-01-10T02:32:06Z"
    millis: 0
  journal:
    runID: bba86e97-9a0b-5699-c36f-95fbb6714479
    epoch: 4
    startedAt: "2027-01-10T02:32:05.344246144Z"
    preflightPassedAt: "2027-01-10T02:32:05.380208828Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2027-01-10T02:32:05.402047027Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 16406 75712
          version: 1799548282882
      epoch: 3
      at: "2027-01-10T02:32:05.402047027Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 16406 75712
          version: 1799548282882
      epoch: 3
      at: "2027-01-10T02:32:05.402047027Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282864
        sequence: 7729001203446579206
        hostPodUID: 16422 75772
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282867
        sequence: 7729001203446579211
        hostPodUID: 16415 75753
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282882
        sequence: 7729001199151611920
        hostPodUID: 16406 75712
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2027-01-10T02:32:06.53754313Z"
    unresponsive:
      1461076c-33ca-4e76-90ed-3be64640c0c2:
        pod: 0/db-2
        since: "2027-01-10T02:32:06.53754313Z"
        replaced: false
      7b356789-901d-4026-954f-25ab72966327:
        pod: 0/db-1
        since: "2027-01-10T02:32:06.53754313Z"
        replaced: false
      f4f4d15f-3683-4166-b9da-105cea167e26:
        pod: 0/db-0
        since: "2027-01-10T02:32:06.53754313Z"
        replaced: false
    rolloutDefault: Active
