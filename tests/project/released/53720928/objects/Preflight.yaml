# Written by `group0-operator local` on real nodes.
# remembered: run 8ea43109-1ceb-94af-0108-391e7bf87150
# remembered: epoch 2
# remembered: started at 2027-01-10T02:31:22.877726406Z
# remembered: begun Own of epoch 2 at 2027-01-10T02:32:02.661112751Z
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied false, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied false, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied false, restarted 0
# remembered: silent 1461076c-33ca-4e76-90ed-3be64640c0c2, since Some(2027-01-10T02:32:02.661112751Z), replaced false
# remembered: silent 7b356789-901d-4026-954f-25ab72966327, since Some(2027-01-10T02:32:02.661112751Z), replaced false
# remembered: silent f4f4d15f-3683-4166-b9da-105cea167e26, since Some(2027-01-10T02:32:02.661112751Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "19"
  uid: 2617c3ee-2f24-d72e-b73d-abfa9d989223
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
status:
  phase: Preflight
  progress: 0/3
  step: record this Group0Upgrade as the owner of the StatefulSet db
  blockedBy: NodeUnknown
  message: "the state of db-0 is not known: it has not answered yet"
  cluster:
  - "db-0: starting, NodeUnknown"
  - "db-1: starting, NodeUnknown"
  - "db-2: starting, NodeUnknown"
  runID: 8ea43109-1ceb-94af-0108-391e7bf87150
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-10T02:31:22Z"
  lastProgressAt: "2027-01-10T02:32:02Z"
  deadlineAt: "2027-01-10T02:32:05Z"
  intents:
  - verb: Own
    target: db
    version: 1
    epoch: 2
    at: "2027-01-10T02:32:02Z"
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16362 75527
    bootID: "1799548283"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: it has not answered yet"
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    podUID: 16363 75528
    bootID: "1799548283"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: it has not answered yet"
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podUID: 16364 75528
    bootID: "1799548283"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: it has not answered yet"
  plan:
  - "safety check ClusterTaken: passed"
  - "safety check OnDelete: passed"
  - "safety check OrderedReady: passed"
  - "safety check TemplateChanged: passed"
  - "safety check Scaling: passed"
  - "safety check OneBudget: passed"
  - "safety check NodesReachable: failed: the state of db-0 is not known: it has not answered yet"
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
  - "pass the point of no return: let every node upgrade its schema to Raft"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podName: db-2
    since: "2027-01-10T02:32:02Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 7b356789-901d-4026-954f-25ab72966327
    podName: db-1
    since: "2027-01-10T02:32:02Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podName: db-0
    since: "2027-01-10T02:32:02Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:32:02Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 2
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no run has passed its safety checks
    observedGeneration: 2
    reason: ChecksNotPassed
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator has not given every pod the Raft flag
    observedGeneration: 2
    reason: RollNotComplete
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:32:02Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node is in
      a Raft group
    observedGeneration: 2
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:32:02Z"
    message: >-
      without an answer from db-0, db-1, db-2, it is unknown whether every node uses
      Raft for the schema
    observedGeneration: 2
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Preflight
    observedGeneration: 2
    reason: Preflight
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: nothing waits for an approval
    observedGeneration: 2
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:32:02Z"
    message: spec.paused is not in effect
    observedGeneration: 2
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 2
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 2
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 2
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 2
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:32:02Z"
    message: no node serves clients in db-0, db-1, db-2
    observedGeneration: 2
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  release: "0.6.0"
  schemaOutage:
    since: "2027-01-10T02:32:02Z"
    millis: 0
  journal:
    runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    epoch: 2
    startedAt: "2027-01-10T02:31:22.877726406Z"
    intents:
    - action:
        Own:
          set: db
          version: 1
      epoch: 2
      at: "2027-01-10T02:32:02.661112751Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282861
        sequence: 7729001023057952782
        hostPodUID: 5000001 71551
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282864
        sequence: 7729001023057952786
        hostPodUID: 5000002 71552
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282879
        sequence: 7729001023057952786
        hostPodUID: 5000000 71552
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: 30bff3b4ee8cba44
      since: "2027-01-10T02:32:02.661112751Z"
    unresponsive:
      1461076c-33ca-4e76-90ed-3be64640c0c2:
        pod: 0/db-2
        since: "2027-01-10T02:32:02.661112751Z"
        replaced: false
      7b356789-901d-4026-954f-25ab72966327:
        pod: 0/db-1
        since: "2027-01-10T02:32:02.661112751Z"
        replaced: false
      f4f4d15f-3683-4166-b9da-105cea167e26:
        pod: 0/db-0
        since: "2027-01-10T02:32:02.661112751Z"
        replaced: false
    rolloutDefault: Active
