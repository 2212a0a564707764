# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 2
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied false, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied false, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: silent 735d4c35-1aab-4f89-83fd-72c17c42882b, since Some(2027-01-05T13:52:24.847467038Z), replaced false
# remembered: silent 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa, since Some(2027-01-05T13:52:24.847467038Z), replaced false
# remembered: silent b0d94cf7-1731-4231-9af1-92f3f69f71da, since Some(2027-01-05T13:52:24.847467038Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 1
  name: released
  resourceVersion: "16"
  uid: 87eab2ed-7e5e-957f-7d9c-1a71b80d0360
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
    container: node
    adminPort: 7001
  mode: Automatic
  paused: true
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
  phase: Paused
  progress: 0/3
  step: "waiting: Paused"
  blockedBy: Paused
  message: "spec.paused is set, so the operator begins no action: unset it to continue"
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 2
  observedGeneration: 1
  startedAt: "2027-01-05T13:51:46Z"
  lastProgressAt: "2027-01-05T13:52:24Z"
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13144 106302
    bootID: "1799157107"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 230481e9-d0a5-35fc-ac5e-bcc8438b8170
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: 127.9.9.1:7001: Connection refused (os error 111)"
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 13145 106304
    bootID: "1799157107"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 230481e9-d0a5-35fc-ac5e-bcc8438b8170
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podUID: 13146 106305
    bootID: "1799157107"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 230481e9-d0a5-35fc-ac5e-bcc8438b8170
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
  - "pass the point of no return: let every node move its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podName: db-0
    since: "2027-01-05T13:52:24Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podName: db-1
    since: "2027-01-05T13:52:24Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podName: db-2
    since: "2027-01-05T13:52:24Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator has no step that it could take now
    observedGeneration: 1
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 1
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no run has passed its safety checks
    observedGeneration: 1
    reason: ChecksNotPassed
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 1
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:24Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node is in
      a Raft group
    observedGeneration: 1
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:24Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node uses
      Raft for the schema
    observedGeneration: 1
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Paused
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: nothing waits for an approval
    observedGeneration: 1
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator begins no action until spec.paused is unset
    observedGeneration: 1
    reason: Paused
    status: "True"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 1
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 1
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 1
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 1
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:24Z"
    message: no node serves clients in db-0, db-1, db-2
    observedGeneration: 1
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  schemaOutage:
    since: "2027-01-05T13:52:24Z"
    millis: 0
  journal:
    runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    epoch: 2
    startedAt: "2027-01-05T13:51:46.725024548Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106653
        sequence: 7727320934930972736
        hostPodUID: 5000001 102506
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106685
        sequence: 7727320934930972741
        hostPodUID: 5000002 102509
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106717
        sequence: 7727320934930972737
        hostPodUID: 5000000 102513
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: fc753251b225d4e3
      since: "2027-01-05T13:52:24.847467038Z"
    unresponsive:
      735d4c35-1aab-4f89-83fd-72c17c42882b:
        pod: 0/db-0
        since: "2027-01-05T13:52:24.847467038Z"
        replaced: false
      9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa:
        pod: 0/db-1
        since: "2027-01-05T13:52:24.847467038Z"
        replaced: false
      b0d94cf7-1731-4231-9af1-92f3f69f71da:
        pod: 0/db-2
        since: "2027-01-05T13:52:24.847467038Z"
        replaced: false
