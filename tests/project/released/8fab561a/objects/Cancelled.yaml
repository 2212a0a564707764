# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 3
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: preflight passed at 2027-01-05T13:52:06.9402615Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-05T13:52:46.503797181Z
# remembered: cancelled at 2027-01-05T13:52:46.680113157Z
# remembered: begun Disown of epoch 3 at 2027-01-05T13:52:46.680113157Z
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied false, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied false, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: silent 735d4c35-1aab-4f89-83fd-72c17c42882b, since Some(2027-01-05T13:52:46.680113157Z), replaced false
# remembered: ended 17a63a6d-d59a-384d-74b1-17d53b78081c Cancelled at 2027-01-05T13:52:46Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "62"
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
    carryOut: false
status:
  phase: Cancelled
  progress: 0/3
  step: remove this Group0Upgrade as the owner of the StatefulSet db
  blockedBy: Cancelled
  message: "the upgrade was cancelled: unset spec.cancel to begin it again"
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 3
  observedGeneration: 4
  startedAt: "2027-01-05T13:51:46Z"
  preflightPassedAt: "2027-01-05T13:52:06Z"
  lastRestartAt: "2027-01-05T13:52:46Z"
  lastProgressAt: "2027-01-05T13:52:46Z"
  cancelledAt: "2027-01-05T13:52:46Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2027-01-05T13:52:46Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13701 108504
    bootID: "1799157164"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: starting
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
    doesNotSee:
    - 735d4c35-1aab-4f89-83fd-72c17c42882b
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
    doesNotSee:
    - 735d4c35-1aab-4f89-83fd-72c17c42882b
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podName: db-0
    since: "2027-01-05T13:52:46Z"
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
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:46Z"
    message: the operator has no step that it could take now
    observedGeneration: 4
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 4
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:06Z"
    message: the safety checks before this run have passed
    observedGeneration: 4
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 4
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:46Z"
    message: without an answer from db-0, it is unknown whether every node is in a Raft group
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:46Z"
    message: >-
      without an answer from db-0, it is unknown whether every node uses Raft for the
      schema
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Cancelled
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:45Z"
    message: nothing waits for an approval
    observedGeneration: 4
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:06Z"
    message: spec.paused holds no run
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 4
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 4
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 4
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 4
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:46Z"
    message: no node serves clients in db-0
    observedGeneration: 4
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  journal:
    runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    epoch: 3
    startedAt: "2027-01-05T13:51:46.725024548Z"
    preflightPassedAt: "2027-01-05T13:52:06.9402615Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-05T13:52:46.503797181Z"
    cancelledAt: "2027-01-05T13:52:46.680113157Z"
    intents:
    - action:
        Disown:
          set: db
          version: 4
      epoch: 3
      at: "2027-01-05T13:52:46.680113157Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106656
        sequence: 7727321179744108562
        hostPodUID: 13652 108246
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106688
        sequence: 7727321188334043145
        hostPodUID: 13689 108447
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106720
        sequence: 7727321184039075853
        hostPodUID: 13681 108395
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: e261872a262966e3
      since: "2027-01-05T13:52:46.680113157Z"
    unresponsive:
      735d4c35-1aab-4f89-83fd-72c17c42882b:
        pod: 0/db-0
        since: "2027-01-05T13:52:46.680113157Z"
        replaced: false
