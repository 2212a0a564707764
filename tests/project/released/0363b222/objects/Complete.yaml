# Written by `group0-operator local` on real nodes.
# remembered: run 3b2435c9-113a-2327-de20-44bf86e2615c
# remembered: epoch 2
# remembered: started at 2027-01-03T09:10:06.632101649Z
# remembered: preflight passed at 2027-01-03T09:10:35.444466607Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-03T09:10:36.933071171Z
# remembered: backed up at 2027-01-03T09:10:37.720278223Z
# remembered: point of no return at 2027-01-03T09:10:37.720278223Z
# remembered: completed at 2027-01-03T09:10:38.597979012Z
# remembered: committed 4 in 8a866a48-0755-11f2-93b0-196c882d2812
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied true, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied true, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied true, restarted 0
# remembered: ended 3b2435c9-113a-2327-de20-44bf86e2615c Complete at 2027-01-03T09:10:38Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "57"
  uid: d9ec17fa-a862-e598-d64e-2ae4076230d7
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
    carryOut: false
status:
  phase: Complete
  progress: 3/3
  step: ""
  blockedBy: ""
  message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
  leader: db-2
  runID: 3b2435c9-113a-2327-de20-44bf86e2615c
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-03T09:10:06Z"
  preflightPassedAt: "2027-01-03T09:10:35Z"
  lastRestartAt: "2027-01-03T09:10:36Z"
  gateHeldSince: "2027-01-03T09:10:37Z"
  lastProgressAt: "2027-01-03T09:10:38Z"
  backedUpAt: "2027-01-03T09:10:37Z"
  pointOfNoReturnAt: "2027-01-03T09:10:37Z"
  completedAt: "2027-01-03T09:10:38Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 116
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podUID: 1392 120866
    bootID: "1798967437"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 8a866a48-0755-11f2-93b0-196c882d2812
      voter: true
      leader: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podUID: 1386 120793
    bootID: "1798967436"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 8a866a48-0755-11f2-93b0-196c882d2812
      voter: true
      leader: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podUID: 1380 120722
    bootID: "1798967435"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 8a866a48-0755-11f2-93b0-196c882d2812
      voter: true
      leader: true
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    startedAt: "2027-01-03T09:10:06Z"
    endedAt: "2027-01-03T09:10:38Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:10:35Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:10:37Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:10:35Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:38Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:10:37Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    epoch: 2
    startedAt: "2027-01-03T09:10:06.632101649Z"
    preflightPassedAt: "2027-01-03T09:10:35.444466607Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-03T09:10:36.933071171Z"
    gateHeldSince: "2027-01-03T09:10:37.577202924Z"
    backedUpAt: "2027-01-03T09:10:37.720278223Z"
    pointOfNoReturnAt: "2027-01-03T09:10:37.720278223Z"
    completedAt: "2027-01-03T09:10:38.597979012Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406590
        sequence: 7726506308483940379
        hostPodUID: 1392 120866
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406613
        sequence: 7726506304188973088
        hostPodUID: 1386 120793
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406633
        sequence: 7726506299894005793
        hostPodUID: 1380 120722
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 15ba9aead08d5e93
      since: "2027-01-03T09:10:38.597979012Z"
    commit:
      group: 8a866a48-0755-11f2-93b0-196c882d2812
      index: 4
