# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 2
# remembered: started at 2026-12-19T00:48:18Z
# remembered: preflight passed at 2026-12-19T00:48:38Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-19T00:48:38Z
# remembered: point of no return at 2026-12-19T00:48:38Z
# remembered: to be ended Restart db-1 of epoch 2 at 2026-12-19T00:48:43Z
# remembered: last taken Restart db-1 of epoch 2 at 2026-12-19T00:48:43Z
# remembered: committed 4 in ee04e3c2-fb45-11f1-95c8-62f8f65a9b71
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied true, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied true, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied false, restarted 0
# remembered: silent 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1, since Some(2026-12-19T00:48:40Z), replaced false
# remembered: plan 1 7a6e4cd4ea9d4b7f56fbe828cd8ea1261a1769f4d0ab7bf75cb61638b5fe7091
# remembered: plan is in EnterRecovery
# remembered: plan was approved at 2026-12-19T00:48:43Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "58"
  uid: d580655d-e46f-174c-ea14-54c8ad201f3a
spec:
  clusterRef:
    statefulSets:
    - db
    container: node
    adminPort: 7001
  mode: Supervised
  paused: false
  dryRun: false
  cancel: false
  approvedRunID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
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
    approvedPlanHash: 7a6e4cd4ea9d4b7f56fbe828cd8ea1261a1769f4d0ab7bf75cb61638b5fe7091
    replaceLostNodes: true
status:
  phase: Recovering
  progress: 0/3
  step: restart db-1 in place
  blockedBy: ""
  message: restart db-1 in place
  leader: db-1
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 2
  observedGeneration: 5
  startedAt: "2026-12-19T00:48:18Z"
  preflightPassedAt: "2026-12-19T00:48:38Z"
  lastRestartAt: "2026-12-19T00:48:38Z"
  gateHeldSince: "2026-12-19T00:48:38Z"
  lastProgressAt: "2026-12-19T00:48:43Z"
  deadlineAt: "2026-12-19T00:48:46Z"
  intents:
  - verb: Restart
    target: db-1
    version: 1797641319
    epoch: 2
    at: "2026-12-19T00:48:43Z"
  taken:
    verb: Restart
    target: db-1
    version: 1797641319
    epoch: 2
    at: "2026-12-19T00:48:43Z"
  sets:
  - name: db
    version: 3
  progressMarker: b9b4701805ee24b2
  pointOfNoReturnAt: "2026-12-19T00:48:38Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14554 283405
    bootID: "1797641319"
    upgradeState: recovery
    flag: true
    raft:
      groupID: ee04e3c2-fb45-11f1-95c8-62f8f65a9b71
      voter: true
      leader: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    doesNotSee:
    - 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    step: failed in await_members
    attempts: 0
    restarts: 0
    podVersion: 1797641298053
    statusSeq: 7720810675043303448
    hostPodUID: 14554 283405
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podUID: 14548 283386
    bootID: "1797641319"
    upgradeState: recovery
    flag: true
    raft:
      groupID: ee04e3c2-fb45-11f1-95c8-62f8f65a9b71
      voter: true
      leader: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    doesNotSee:
    - 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    step: restarting
    attempts: 0
    restarts: 0
    podVersion: 1797641298064
    statusSeq: 7720810675043303452
    hostPodUID: 14548 283386
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podUID: 14542 283370
    bootID: "1797641319"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: ee04e3c2-fb45-11f1-95c8-62f8f65a9b71
      voter: true
      leader: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: down
    attempts: 0
    restarts: 0
    podVersion: 1797641298077
    statusSeq: 7720810675043303452
    hostPodUID: 14542 283370
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
  - back up the schema of every node
  - "pass the point of no return: proceed on every node"
  - follow every node until it is final and a voter of one group
  knownCommit:
    groupID: ee04e3c2-fb45-11f1-95c8-62f8f65a9b71
    index: 4
  silent:
  - hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podName: db-2
    since: "2026-12-19T00:48:40Z"
    gone: Volume
    gonePodUID: 14542 283370
    goneAt: "2026-12-19T00:48:39Z"
    givenUp: false
  recovery:
    step: EnterRecovery
    plan:
    - "known: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2 is silent since 2026-12-19T00:48:40.693357667Z; its volume is gone"
    - "known: db-0 (host b69af53e-310f-4ada-8305-9d9b29f4666e) answers, in recovery, its log ends at term 2 index 4, of which 4 is committed"
    - "known: db-1 (host 414d4578-faae-4a85-a132-d75c716aabf8) answers, in recovery, its log ends at term 2 index 4, of which 4 is committed"
    - "plan 1: these go on: 414d4578-faae-4a85-a132-d75c716aabf8, b69af53e-310f-4ada-8305-9d9b29f4666e"
    - "plan 1: these are given up, for ever: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1"
    - "plan 1: whose log is kept: the survivor with the longest log, once all are in recovery"
    - "would be lost: schema changes that only those had who are given up"
    - "expected: each survivor is restarted twice, one after the other; until the end schema changes may fail"
    - "to come: EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 7a6e4cd4ea9d4b7f56fbe828cd8ea1261a1769f4d0ab7bf75cb61638b5fe7091
    blockedBy: []
    startedAt: "2026-12-19T00:48:43Z"
    frozen:
      number: 1
      trigger: NodeLost
      survivors:
      - 414d4578-faae-4a85-a132-d75c716aabf8
      - b69af53e-310f-4ada-8305-9d9b29f4666e
      excluded:
      - hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
        podName: db-2
      text: |
        plan: 1
        survivor: 414d4578-faae-4a85-a132-d75c716aabf8
        survivor: b69af53e-310f-4ada-8305-9d9b29f4666e
        excluded: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
        donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
        steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      stepSince: "2026-12-19T00:48:43Z"
      frozenAt: "2026-12-19T00:48:43Z"
      lostAt: "2026-12-19T00:48:40Z"
      provenAt: "2026-12-19T00:48:43Z"
      needsHuman: false
      forwardOnly: false
      approvedAt: "2026-12-19T00:48:43Z"
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:39Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:39Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:43Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:39Z"
    message: restart db-1 in place
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Degraded
