# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 2
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: preflight passed at 2026-12-31T19:28:18.050776854Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-31T19:28:18.980194038Z
# remembered: backed up at 2026-12-31T19:28:19.513033618Z
# remembered: point of no return at 2026-12-31T19:28:19.513033618Z
# remembered: completed at 2026-12-31T19:28:20.064137579Z
# remembered: committed 4 in 55c6e320-0550-11f2-99d8-e98ba78773f1
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied true, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied true, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied true, restarted 0
# remembered: ended acafa305-a02f-4bee-ad56-a6697745b35b Complete at 2026-12-31T19:28:20Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "59"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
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
  leader: db-1
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-31T19:27:51Z"
  preflightPassedAt: "2026-12-31T19:28:18Z"
  lastRestartAt: "2026-12-31T19:28:18Z"
  gateHeldSince: "2026-12-31T19:28:19Z"
  lastProgressAt: "2026-12-31T19:28:20Z"
  backedUpAt: "2026-12-31T19:28:19Z"
  pointOfNoReturnAt: "2026-12-31T19:28:19Z"
  completedAt: "2026-12-31T19:28:20Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 114
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14599 77998
    bootID: "1798745299"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 55c6e320-0550-11f2-99d8-e98ba78773f1
      voter: true
      leader: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14593 77948
    bootID: "1798745298"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 55c6e320-0550-11f2-99d8-e98ba78773f1
      voter: true
      leader: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14587 77904
    bootID: "1798745298"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 55c6e320-0550-11f2-99d8-e98ba78773f1
      voter: true
      leader: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: acafa305-a02f-4bee-ad56-a6697745b35b
    startedAt: "2026-12-31T19:27:51Z"
    endedAt: "2026-12-31T19:28:20Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-31T19:28:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:18Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:19Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:19Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:28:20Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:17Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:28:19Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:19Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 2
    startedAt: "2026-12-31T19:27:51.7325163Z"
    preflightPassedAt: "2026-12-31T19:28:18.050776854Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-31T19:28:18.980194038Z"
    gateHeldSince: "2026-12-31T19:28:19.412079443Z"
    backedUpAt: "2026-12-31T19:28:19.513033618Z"
    pointOfNoReturnAt: "2026-12-31T19:28:19.513033618Z"
    completedAt: "2026-12-31T19:28:20.064137579Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271660
        sequence: 7725552233038741532
        hostPodUID: 14599 77998
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271691
        sequence: 7725552228743774236
        hostPodUID: 14593 77948
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271731
        sequence: 7725552228743774245
        hostPodUID: 14587 77904
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 55fa2e610633dae7
      since: "2026-12-31T19:28:20.064137579Z"
    commit:
      group: 55c6e320-0550-11f2-99d8-e98ba78773f1
      index: 4
