# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 2
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: preflight passed at 2026-12-26T15:16:01.677336868Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-26T15:16:02.068806765Z
# remembered: backed up at 2026-12-26T15:16:02.223524694Z
# remembered: point of no return at 2026-12-26T15:16:02.223524694Z
# remembered: completed at 2026-12-26T15:16:02.535803914Z
# remembered: committed 4 in 4324bb62-013f-11f2-b357-36ff3497115d
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied true, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied true, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied true, restarted 0
# remembered: ended 9769c1ba-35df-2ccd-7dc1-56687e6153f1 Complete at 2026-12-26T15:16:02Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "54"
  uid: db4f4a60-2f1c-6e7a-9c4a-ad460919ba09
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
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-26T15:15:44Z"
  preflightPassedAt: "2026-12-26T15:16:01Z"
  lastRestartAt: "2026-12-26T15:16:02Z"
  gateHeldSince: "2026-12-26T15:16:02Z"
  lastProgressAt: "2026-12-26T15:16:02Z"
  backedUpAt: "2026-12-26T15:16:02Z"
  pointOfNoReturnAt: "2026-12-26T15:16:02Z"
  completedAt: "2026-12-26T15:16:02Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 49
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 27767 2760226
    bootID: "1798298162"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 4324bb62-013f-11f2-b357-36ff3497115d
      voter: true
      leader: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 27761 2760211
    bootID: "1798298162"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 4324bb62-013f-11f2-b357-36ff3497115d
      voter: true
      leader: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 27746 2760188
    bootID: "1798298162"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 4324bb62-013f-11f2-b357-36ff3497115d
      voter: true
      leader: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    startedAt: "2026-12-26T15:15:44Z"
    endedAt: "2026-12-26T15:16:02Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:16:01Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:16:01Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:02Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 2
    startedAt: "2026-12-26T15:15:44.226632602Z"
    preflightPassedAt: "2026-12-26T15:16:01.677336868Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-26T15:16:02.068806765Z"
    gateHeldSince: "2026-12-26T15:16:02.186420463Z"
    backedUpAt: "2026-12-26T15:16:02.223524694Z"
    pointOfNoReturnAt: "2026-12-26T15:16:02.223524694Z"
    completedAt: "2026-12-26T15:16:02.535803914Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144161
        sequence: 7723631794246909977
        hostPodUID: 27767 2760226
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144184
        sequence: 7723631794246909978
        hostPodUID: 27761 2760211
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144228
        sequence: 7723631794246909988
        hostPodUID: 27746 2760188
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 8f3785335b0a19c0
      since: "2026-12-26T15:16:02.535803914Z"
    commit:
      group: 4324bb62-013f-11f2-b357-36ff3497115d
      index: 4
