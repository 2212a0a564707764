# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 2
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:29.253163259Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:29.792004815Z
# remembered: backed up at 2026-12-28T11:31:30.161069066Z
# remembered: point of no return at 2026-12-28T11:31:30.161069066Z
# remembered: completed at 2026-12-28T11:31:30.597871068Z
# remembered: committed 4 in 3a0c00a2-02b2-11f2-a284-e705b714a79c
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied true, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied true, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied true, restarted 0
# remembered: ended 12c07bcb-1e24-411a-5743-b0a551758409 Complete at 2026-12-28T11:31:30Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "53"
  uid: d800224d-de9b-35e0-85af-8c0211278421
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
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:29Z"
  lastRestartAt: "2026-12-28T11:31:29Z"
  gateHeldSince: "2026-12-28T11:31:30Z"
  lastProgressAt: "2026-12-28T11:31:30Z"
  backedUpAt: "2026-12-28T11:31:30Z"
  pointOfNoReturnAt: "2026-12-28T11:31:30Z"
  completedAt: "2026-12-28T11:31:30Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 62
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25025 416736
    bootID: "1798457489"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 3a0c00a2-02b2-11f2-a284-e705b714a79c
      voter: true
      leader: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25015 416712
    bootID: "1798457489"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 3a0c00a2-02b2-11f2-a284-e705b714a79c
      voter: true
      leader: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25006 416687
    bootID: "1798457489"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: 3a0c00a2-02b2-11f2-a284-e705b714a79c
      voter: true
      leader: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 12c07bcb-1e24-411a-5743-b0a551758409
    startedAt: "2026-12-28T11:31:07Z"
    endedAt: "2026-12-28T11:31:30Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:29Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:29Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:29Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:30Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:29Z"
    message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 2
    startedAt: "2026-12-28T11:31:07.279904067Z"
    preflightPassedAt: "2026-12-28T11:31:29.253163259Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-28T11:31:29.792004815Z"
    gateHeldSince: "2026-12-28T11:31:30.063721478Z"
    backedUpAt: "2026-12-28T11:31:30.161069066Z"
    pointOfNoReturnAt: "2026-12-28T11:31:30.161069066Z"
    completedAt: "2026-12-28T11:31:30.597871068Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467242
        sequence: 7724316098501279771
        hostPodUID: 25025 416736
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467255
        sequence: 7724316098501279772
        hostPodUID: 25015 416712
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467280
        sequence: 7724316098501279779
        hostPodUID: 25006 416687
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 7fecd954d047b4d0
      since: "2026-12-28T11:31:30.597871068Z"
    commit:
      group: 3a0c00a2-02b2-11f2-a284-e705b714a79c
      index: 4
