# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 2
# remembered: started at 2026-12-19T00:48:18Z
# remembered: preflight passed at 2026-12-19T00:48:38Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-19T00:48:38Z
# remembered: point of no return at 2026-12-19T00:48:38Z
# remembered: begun Proceed db-0 of epoch 2 at 2026-12-19T00:48:38Z
# remembered: begun Proceed db-1 of epoch 2 at 2026-12-19T00:48:38Z
# remembered: begun Proceed db-2 of epoch 2 at 2026-12-19T00:48:38Z
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied true, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied true, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "38"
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
    replaceLostNodes: true
status:
  phase: Forming
  progress: 0/3
  step: proceed on all nodes
  blockedBy: FeatureNotEnabled
  message: db-0 has not enabled the feature yet
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-19T00:48:18Z"
  preflightPassedAt: "2026-12-19T00:48:38Z"
  lastRestartAt: "2026-12-19T00:48:38Z"
  gateHeldSince: "2026-12-19T00:48:38Z"
  lastProgressAt: "2026-12-19T00:48:38Z"
  deadlineAt: "2026-12-19T00:48:41Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-19T00:48:38Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2026-12-19T00:48:38Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2026-12-19T00:48:38Z"
  sets:
  - name: db
    version: 3
  progressMarker: deb02b33500e68db
  pointOfNoReturnAt: "2026-12-19T00:48:38Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14554 283405
    bootID: "1797641319"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: held
    attempts: 0
    restarts: 0
    podVersion: 1797641298053
    statusSeq: 7720810675043303430
    hostPodUID: 14554 283405
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: db-0 has not enabled the feature yet
  - podName: db-1
    hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podUID: 14548 283386
    bootID: "1797641319"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: held
    attempts: 0
    restarts: 0
    podVersion: 1797641298064
    statusSeq: 7720810675043303435
    hostPodUID: 14548 283386
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: db-1 has not enabled the feature yet
  - podName: db-2
    hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podUID: 14542 283370
    bootID: "1797641319"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: held
    attempts: 0
    restarts: 0
    podVersion: 1797641298077
    statusSeq: 7720810675043303440
    hostPodUID: 14542 283370
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: db-2 has not enabled the feature yet
  plan:
  - follow every node until it is final and a voter of one group
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: db-0 has not enabled the feature yet
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
