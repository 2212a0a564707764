# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 2
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: preflight passed at 2027-01-05T13:52:16.000781984Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-05T13:52:17.023805829Z
# remembered: backed up at 2027-01-05T13:52:17.659694535Z
# remembered: point of no return at 2027-01-05T13:52:17.659694535Z
# remembered: completed at 2027-01-05T13:52:18.48796442Z
# remembered: committed 4 in 387dc910-090f-11f2-a27a-a691f4cbdab5
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied true, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied true, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied true, restarted 0
# remembered: ended 17a63a6d-d59a-384d-74b1-17d53b78081c Complete at 2027-01-05T13:52:18Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "52"
  uid: 87eab2ed-7e5e-957f-7d9c-1a71b80d0360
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
  leader: db-0
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-05T13:51:46Z"
  preflightPassedAt: "2027-01-05T13:52:16Z"
  lastRestartAt: "2027-01-05T13:52:17Z"
  gateHeldSince: "2027-01-05T13:52:17Z"
  lastProgressAt: "2027-01-05T13:52:18Z"
  backedUpAt: "2027-01-05T13:52:17Z"
  pointOfNoReturnAt: "2027-01-05T13:52:17Z"
  completedAt: "2027-01-05T13:52:18Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 117
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 12938 105555
    bootID: "1799157137"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 387dc910-090f-11f2-a27a-a691f4cbdab5
      voter: true
      leader: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 12924 105507
    bootID: "1799157136"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 387dc910-090f-11f2-a27a-a691f4cbdab5
      voter: true
      leader: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podUID: 12902 105460
    bootID: "1799157136"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 387dc910-090f-11f2-a27a-a691f4cbdab5
      voter: true
      leader: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    startedAt: "2027-01-05T13:51:46Z"
    endedAt: "2027-01-05T13:52:18Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: the cluster works, and the operator has no work left
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: the operator has no step that it could take now
    observedGeneration: 2
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 2
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:16Z"
    message: the safety checks before this run have passed
    observedGeneration: 2
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:17Z"
    message: no pod needs a restart for the move to Raft
    observedGeneration: 2
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: every node is in a Raft group
    observedGeneration: 2
    reason: AllNodesInGroup
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: every node changes the schema through Raft
    observedGeneration: 2
    reason: SchemaOnRaft
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: the phase is Complete
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: nothing waits for an approval
    observedGeneration: 2
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:15Z"
    message: spec.paused holds no run
    observedGeneration: 2
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:52:18Z"
    message: a majority of group 0's voters answers
    observedGeneration: 2
    reason: MajorityAnswers
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 2
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 2
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 2
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:17Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 2
    reason: NoNodeDown
    status: "False"
    type: Degraded
  journal:
    runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    epoch: 2
    startedAt: "2027-01-05T13:51:46.725024548Z"
    preflightPassedAt: "2027-01-05T13:52:16.000781984Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-05T13:52:17.023805829Z"
    gateHeldSince: "2027-01-05T13:52:17.523042624Z"
    backedUpAt: "2027-01-05T13:52:17.659694535Z"
    pointOfNoReturnAt: "2027-01-05T13:52:17.659694535Z"
    completedAt: "2027-01-05T13:52:18.48796442Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106654
        sequence: 7727321063779991576
        hostPodUID: 12938 105555
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106686
        sequence: 7727321059485024290
        hostPodUID: 12924 105507
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106718
        sequence: 7727321059485024293
        hostPodUID: 12902 105460
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: d1ca1eaad38c0a13
      since: "2027-01-05T13:52:18.48796442Z"
    commit:
      group: 387dc910-090f-11f2-a27a-a691f4cbdab5
      index: 4
