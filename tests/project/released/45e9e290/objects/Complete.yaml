# Written by `group0-operator local` on real nodes.
# remembered: run 5a761a78-e70f-f93c-990b-972576fbd816
# remembered: epoch 2
# remembered: started at 2026-12-30T01:22:09.53407244Z
# remembered: preflight passed at 2026-12-30T01:22:40.400091653Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-30T01:22:41.651932013Z
# remembered: backed up at 2026-12-30T01:22:42.716338412Z
# remembered: point of no return at 2026-12-30T01:22:42.716338412Z
# remembered: completed at 2026-12-30T01:22:43.598077549Z
# remembered: committed 4 in 82e73b6e-03ef-11f2-8f6c-105a9e8fa479
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied true, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied true, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied true, restarted 0
# remembered: ended 5a761a78-e70f-f93c-990b-972576fbd816 Complete at 2026-12-30T01:22:43Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "58"
  uid: 27b7a911-5da8-c941-43b5-5dbb9cfacf51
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
  runID: 5a761a78-e70f-f93c-990b-972576fbd816
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-30T01:22:09Z"
  preflightPassedAt: "2026-12-30T01:22:40Z"
  lastRestartAt: "2026-12-30T01:22:41Z"
  gateHeldSince: "2026-12-30T01:22:42Z"
  lastProgressAt: "2026-12-30T01:22:43Z"
  backedUpAt: "2026-12-30T01:22:42Z"
  pointOfNoReturnAt: "2026-12-30T01:22:42Z"
  completedAt: "2026-12-30T01:22:43Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 97
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podUID: 15422 218754
    bootID: "1798593762"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 82e73b6e-03ef-11f2-8f6c-105a9e8fa479
      voter: true
      leader: true
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podUID: 15416 218693
    bootID: "1798593761"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 82e73b6e-03ef-11f2-8f6c-105a9e8fa479
      voter: true
      leader: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podUID: 15410 218626
    bootID: "1798593760"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 82e73b6e-03ef-11f2-8f6c-105a9e8fa479
      voter: true
      leader: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 5a761a78-e70f-f93c-990b-972576fbd816
    startedAt: "2026-12-30T01:22:09Z"
    endedAt: "2026-12-30T01:22:43Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:40Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:22:41Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:40Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:43Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:22:42Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: 5a761a78-e70f-f93c-990b-972576fbd816
    epoch: 2
    startedAt: "2026-12-30T01:22:09.53407244Z"
    preflightPassedAt: "2026-12-30T01:22:40.400091653Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-30T01:22:41.651932013Z"
    gateHeldSince: "2026-12-30T01:22:42.479279584Z"
    backedUpAt: "2026-12-30T01:22:42.716338412Z"
    pointOfNoReturnAt: "2026-12-30T01:22:42.716338412Z"
    completedAt: "2026-12-30T01:22:43.598077549Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729375
        sequence: 7724901386579607575
        hostPodUID: 15422 218754
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729417
        sequence: 7724901382284640287
        hostPodUID: 15416 218693
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729535
        sequence: 7724901377989672998
        hostPodUID: 15410 218626
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 6415ba7ceb3b5de9
      since: "2026-12-30T01:22:43.598077549Z"
    commit:
      group: 82e73b6e-03ef-11f2-8f6c-105a9e8fa479
      index: 4
