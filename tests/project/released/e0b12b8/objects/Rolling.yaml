# Written by `group0-operator local` on real nodes.
# remembered: run 54ec94ce-eec2-5e44-134a-92fd5c0f967a
# remembered: epoch 3
# remembered: started at 2026-12-19T00:48:48Z
# remembered: preflight passed at 2026-12-19T00:48:49Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2026-12-19T00:48:49Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2026-12-19T00:48:49Z
# remembered: last taken Recreate db-2 of epoch 3 at 2026-12-19T00:48:49Z
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied false, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied false, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied false, restarted 0
# remembered: ended d1da47b4-adc3-c129-7ebd-e9acff568ecc Cancelled at 2026-12-19T00:48:48Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "69"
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
  phase: Rolling
  progress: 0/3
  step: recreate db-2
  blockedBy: ""
  message: recreate db-2
  runID: 54ec94ce-eec2-5e44-134a-92fd5c0f967a
  epoch: 3
  observedGeneration: 5
  startedAt: "2026-12-19T00:48:48Z"
  preflightPassedAt: "2026-12-19T00:48:49Z"
  lastRestartAt: "2026-12-19T00:48:49Z"
  lastProgressAt: "2026-12-19T00:48:49Z"
  deadlineAt: "2026-12-19T00:48:52Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 14669 284378
    version: 1797641298079
    epoch: 3
    at: "2026-12-19T00:48:49Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 14669 284378
    version: 1797641298079
    epoch: 3
    at: "2026-12-19T00:48:49Z"
  sets:
  - name: db
    version: 7
  progressMarker: 1ec2bd1ce3f21e8d
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14681 284425
    bootID: "1797641329"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: serving
    attempts: 0
    restarts: 0
    podVersion: 1797641298055
    statusSeq: 7720810717992976390
    hostPodUID: 14681 284425
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podUID: 14675 284410
    bootID: "1797641329"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: serving
    attempts: 0
    restarts: 0
    podVersion: 1797641298066
    statusSeq: 7720810717992976395
    hostPodUID: 14675 284410
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podUID: 14669 284378
    bootID: "1797641329"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: restarting
    attempts: 0
    restarts: 0
    podVersion: 1797641298079
    statusSeq: 7720810717992976400
    hostPodUID: 14669 284378
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
  - recreate db-2, then wait for the gate
  - recreate db-1, then wait for the gate
  - recreate db-0, then wait for the gate
  - "wait for spec.approvedRunID: 54ec94ce-eec2-5e44-134a-92fd5c0f967a"
  - back up the schema of every node
  - "pass the point of no return: proceed on every node"
  - follow every node until it is final and a voter of one group
  history:
  - runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
    startedAt: "2026-12-19T00:48:18Z"
    endedAt: "2026-12-19T00:48:48Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:49Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Degraded
