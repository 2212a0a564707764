# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 2381581a-11b7-8cde-7593-5a18336b9fe8
# remembered: epoch 4
# remembered: started at 2027-01-03T09:11:07.413287664Z
# remembered: preflight passed at 2027-01-03T09:11:07.470886744Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2027-01-03T09:11:07.572272278Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2027-01-03T09:11:07.572272278Z
# remembered: last taken Recreate db-2 of epoch 3 at 2027-01-03T09:11:07.572272278Z
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied false, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied false, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied false, restarted 0
# remembered: silent 1b476632-616f-4c7a-95b6-b277b234107b, since Some(2027-01-03T09:11:09.910872688Z), replaced false
# remembered: silent 229e2b7a-ddee-42d4-9d0a-dcd7e3611652, since Some(2027-01-03T09:11:09.910872688Z), replaced false
# remembered: silent f5080b28-ec85-4610-9095-4dfe3261f8a5, since Some(2027-01-03T09:11:09.910872688Z), replaced false
# remembered: ended 3b2435c9-113a-2327-de20-44bf86e2615c Cancelled at 2027-01-03T09:11:06Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "82"
  uid: d9ec17fa-a862-e598-d64e-2ae4076230d7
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
  runID: 2381581a-11b7-8cde-7593-5a18336b9fe8
  epoch: 4
  observedGeneration: 0
  startedAt: "2027-01-03T09:11:07Z"
  preflightPassedAt: "2027-01-03T09:11:07Z"
  lastRestartAt: "2027-01-03T09:11:07Z"
  lastProgressAt: "2027-01-03T09:11:09Z"
  deadlineAt: "2027-01-03T09:11:12Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 1546 123672
    version: 1798967406635
    epoch: 3
    at: "2027-01-03T09:11:07Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 1546 123672
    version: 1798967406635
    epoch: 3
    at: "2027-01-03T09:11:07Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    bootID: "1798967466"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    bootID: "1798967466"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    bootID: "1798967465"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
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
  - "wait for approval: spec.approvedRunID must be 2381581a-11b7-8cde-7593-5a18336b9fe8"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podName: db-2
    since: "2027-01-03T09:11:09Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podName: db-0
    since: "2027-01-03T09:11:09Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podName: db-1
    since: "2027-01-03T09:11:09Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    startedAt: "2027-01-03T09:10:06Z"
    endedAt: "2027-01-03T09:11:06Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:11:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:11:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:11:05Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:11:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:11:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:11:04Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:10:26Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:11:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: 2381581a-11b7-8cde-7593-5a18336b9fe8
    epoch: 4
    startedAt: "2027-01-03T09:11:07.413287664Z"
    preflightPassedAt: "2027-01-03T09:11:07.470886744Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2027-01-03T09:11:07.572272278Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 1546 123672
          version: 1798967406635
      epoch: 3
      at: "2027-01-03T09:11:07.572272278Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 1546 123672
          version: 1798967406635
      epoch: 3
      at: "2027-01-03T09:11:07.572272278Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406592
        sequence: 7726506433037991942
        hostPodUID: 1558 123799
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406615
        sequence: 7726506433037991947
        hostPodUID: 1552 123738
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406635
        sequence: 7726506428743024656
        hostPodUID: 1546 123672
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2027-01-03T09:11:09.910872688Z"
    unresponsive:
      1b476632-616f-4c7a-95b6-b277b234107b:
        pod: 0/db-2
        since: "2027-01-03T09:11:09.910872688Z"
        replaced: false
      229e2b7a-ddee-42d4-9d0a-dcd7e3611652:
        pod: 0/db-0
        since: "2027-01-03T09:11:09.910872688Z"
        replaced: false
      f5080b28-ec85-4610-9095-4dfe3261f8a5:
        pod: 0/db-1
        since: "2027-01-03T09:11:09.910872688Z"
        replaced: false
