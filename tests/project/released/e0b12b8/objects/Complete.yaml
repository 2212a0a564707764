# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 2
# remembered: started at 2026-12-19T00:48:18Z
# remembered: preflight passed at 2026-12-19T00:48:33Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-19T00:48:33Z
# remembered: point of no return at 2026-12-19T00:48:34Z
# remembered: completed at 2026-12-19T00:48:34Z
# remembered: committed 4 in eb253152-fb45-11f1-9c7c-7b015e90c763
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied true, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied true, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied true, restarted 0
# remembered: ended d1da47b4-adc3-c129-7ebd-e9acff568ecc Complete at 2026-12-19T00:48:34Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "46"
  uid: d580655d-e46f-174c-ea14-54c8ad201f3a
spec:
  clusterRef:
    statefulSets:
    - db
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
  phase: Complete
  progress: 3/3
  step: ""
  blockedBy: ""
  message: >-
    every node is final and a voter of one group; from here on the operator
    restarts nothing
  leader: db-1
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-19T00:48:18Z"
  preflightPassedAt: "2026-12-19T00:48:33Z"
  lastRestartAt: "2026-12-19T00:48:33Z"
  gateHeldSince: "2026-12-19T00:48:34Z"
  lastProgressAt: "2026-12-19T00:48:34Z"
  sets:
  - name: db
    version: 3
  progressMarker: 5fa6563845c6db3b
  pointOfNoReturnAt: "2026-12-19T00:48:34Z"
  completedAt: "2026-12-19T00:48:34Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 14
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14421 282940
    bootID: "1797641314"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: eb253152-fb45-11f1-9c7c-7b015e90c763
      voter: true
      leader: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: final
    attempts: 0
    restarts: 0
    podVersion: 1797641298053
    statusSeq: 7720810653568466966
    hostPodUID: 14421 282940
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podUID: 14415 282923
    bootID: "1797641314"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: eb253152-fb45-11f1-9c7c-7b015e90c763
      voter: true
      leader: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: final
    attempts: 0
    restarts: 0
    podVersion: 1797641298064
    statusSeq: 7720810653568466972
    hostPodUID: 14415 282923
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podUID: 14409 282905
    bootID: "1797641314"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: eb253152-fb45-11f1-9c7c-7b015e90c763
      voter: true
      leader: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: final
    attempts: 0
    restarts: 0
    podVersion: 1797641298077
    statusSeq: 7720810653568466979
    hostPodUID: 14409 282905
    backedUp: true
    blockedBy: ""
    message: ""
  knownCommit:
    groupID: eb253152-fb45-11f1-9c7c-7b015e90c763
    index: 4
  history:
  - runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
    startedAt: "2026-12-19T00:48:18Z"
    endedAt: "2026-12-19T00:48:34Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:33Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:33Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:34Z"
    message: >-
      every node is final and a voter of one group; from here on the operator
      restarts nothing
    observedGeneration: 2
    reason: Complete
    status: "False"
    type: Degraded
