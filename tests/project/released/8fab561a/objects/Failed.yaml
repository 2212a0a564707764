# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 160979ce-49e4-9aaf-fbd1-e9a92fda5467
# remembered: epoch 4
# remembered: started at 2027-01-05T13:52:47.581485609Z
# remembered: preflight passed at 2027-01-05T13:52:47.657685785Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2027-01-05T13:52:47.719827689Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2027-01-05T13:52:47.719827689Z
# remembered: last taken Recreate db-2 of epoch 3 at 2027-01-05T13:52:47.719827689Z
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied false, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied false, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: silent 735d4c35-1aab-4f89-83fd-72c17c42882b, since Some(2027-01-05T13:52:50.144960604Z), replaced false
# remembered: silent 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa, since Some(2027-01-05T13:52:50.144960604Z), replaced false
# remembered: silent b0d94cf7-1731-4231-9af1-92f3f69f71da, since Some(2027-01-05T13:52:50.144960604Z), replaced false
# remembered: ended 17a63a6d-d59a-384d-74b1-17d53b78081c Cancelled at 2027-01-05T13:52:46Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "73"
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
  phase: Rolling
  progress: 0/3
  step: "waiting: IntentOpen"
  blockedBy: IntentOpen
  message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
  runID: 160979ce-49e4-9aaf-fbd1-e9a92fda5467
  epoch: 4
  observedGeneration: 0
  startedAt: "2027-01-05T13:52:47Z"
  preflightPassedAt: "2027-01-05T13:52:47Z"
  lastRestartAt: "2027-01-05T13:52:47Z"
  lastProgressAt: "2027-01-05T13:52:50Z"
  deadlineAt: "2027-01-05T13:52:53Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 13681 108395
    version: 1799157106720
    epoch: 3
    at: "2027-01-05T13:52:47Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 13681 108395
    version: 1799157106720
    epoch: 3
    at: "2027-01-05T13:52:47Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    bootID: "1799157166"
    upgradeState: use_pre_raft_procedures
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    bootID: "1799157166"
    upgradeState: use_pre_raft_procedures
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    bootID: "1799157165"
    upgradeState: use_pre_raft_procedures
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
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
  - "wait for approval: spec.approvedRunID must be 160979ce-49e4-9aaf-fbd1-e9a92fda5467"
  - back up the schema of every node
  - "pass the point of no return: let every node move its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podName: db-0
    since: "2027-01-05T13:52:50Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podName: db-1
    since: "2027-01-05T13:52:50Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podName: db-2
    since: "2027-01-05T13:52:50Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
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
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 0
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:47Z"
    message: the safety checks before this run have passed
    observedGeneration: 0
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 0
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:50Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node is in
      a Raft group
    observedGeneration: 0
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:50Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node uses
      Raft for the schema
    observedGeneration: 0
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Rolling
    observedGeneration: 0
    reason: Rolling
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: nothing waits for an approval
    observedGeneration: 0
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:06Z"
    message: spec.paused holds no run
    observedGeneration: 0
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 0
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 0
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 0
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 0
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:50Z"
    message: no node serves clients in db-0, db-1, db-2
    observedGeneration: 0
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  schemaOutage:
    since: "2027-01-05T13:52:50Z"
    millis: 0
  journal:
    runID: 160979ce-49e4-9aaf-fbd1-e9a92fda5467
    epoch: 4
    startedAt: "2027-01-05T13:52:47.581485609Z"
    preflightPassedAt: "2027-01-05T13:52:47.657685785Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2027-01-05T13:52:47.719827689Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 13681 108395
          version: 1799157106720
      epoch: 3
      at: "2027-01-05T13:52:47.719827689Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 13681 108395
          version: 1799157106720
      epoch: 3
      at: "2027-01-05T13:52:47.719827689Z"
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
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2027-01-05T13:52:50.144960604Z"
    unresponsive:
      735d4c35-1aab-4f89-83fd-72c17c42882b:
        pod: 0/db-0
        since: "2027-01-05T13:52:50.144960604Z"
        replaced: false
      9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa:
        pod: 0/db-1
        since: "2027-01-05T13:52:50.144960604Z"
        replaced: false
      b0d94cf7-1731-4231-9af1-92f3f69f71da:
        pod: 0/db-2
        since: "2027-01-05T13:52:50.144960604Z"
        replaced: false
