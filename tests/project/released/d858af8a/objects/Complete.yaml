# Written by `group0-operator local` on real nodes.
# remembered: run 426dbda0-8464-7f0a-dcc6-e6c059a604e8
# remembered: epoch 2
# remembered: started at 2027-01-01T22:35:18.746625191Z
# remembered: preflight passed at 2027-01-01T22:36:16.061981883Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-01T22:36:19.827640524Z
# remembered: backed up at 2027-01-01T22:36:21.841610267Z
# remembered: point of no return at 2027-01-01T22:36:21.841610267Z
# remembered: completed at 2027-01-01T22:36:24.275493252Z
# remembered: committed 4 in c5264ee8-0633-11f2-9f3c-972f2abba5bc
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied true, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied true, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied true, restarted 0
# remembered: ended 426dbda0-8464-7f0a-dcc6-e6c059a604e8 Complete at 2027-01-01T22:36:24Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "59"
  uid: ef475f3f-64c5-24fb-a516-8a80b2c459c0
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
  runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-01T22:35:18Z"
  preflightPassedAt: "2027-01-01T22:36:16Z"
  lastRestartAt: "2027-01-01T22:36:19Z"
  gateHeldSince: "2027-01-01T22:36:20Z"
  lastProgressAt: "2027-01-01T22:36:24Z"
  backedUpAt: "2027-01-01T22:36:21Z"
  pointOfNoReturnAt: "2027-01-01T22:36:21Z"
  completedAt: "2027-01-01T22:36:24Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 891
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podUID: 15133 238536
    bootID: "1798842980"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: c5264ee8-0633-11f2-9f3c-972f2abba5bc
      voter: true
      leader: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podUID: 15112 238327
    bootID: "1798842979"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: c5264ee8-0633-11f2-9f3c-972f2abba5bc
      voter: true
      leader: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podUID: 15095 238173
    bootID: "1798842977"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: c5264ee8-0633-11f2-9f3c-972f2abba5bc
      voter: true
      leader: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    startedAt: "2027-01-01T22:35:18Z"
    endedAt: "2027-01-01T22:36:24Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-01T22:36:24Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:36:24Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:36:16Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:36:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:36:22Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:36:24Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:36:24Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:36:15Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:36:22Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:36:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    epoch: 2
    startedAt: "2027-01-01T22:35:18.746625191Z"
    preflightPassedAt: "2027-01-01T22:36:16.061981883Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-01T22:36:19.827640524Z"
    gateHeldSince: "2027-01-01T22:36:20.950134586Z"
    backedUpAt: "2027-01-01T22:36:21.841610267Z"
    pointOfNoReturnAt: "2027-01-01T22:36:21.841610267Z"
    completedAt: "2027-01-01T22:36:24.275493252Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918492
        sequence: 7725971769739182103
        hostPodUID: 15133 238536
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918556
        sequence: 7725971765444214816
        hostPodUID: 15112 238327
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918748
        sequence: 7725971756854280228
        hostPodUID: 15095 238173
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 615262257d1da39e
      since: "2027-01-01T22:36:24.275493252Z"
    commit:
      group: c5264ee8-0633-11f2-9f3c-972f2abba5bc
      index: 4
