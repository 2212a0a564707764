# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 3
# remembered: started at 2026-12-19T00:48:18Z
# remembered: preflight passed at 2026-12-19T00:48:29Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-19T00:48:48Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2026-12-19T00:48:48Z
# remembered: last taken Recreate db-0 of epoch 3 at 2026-12-19T00:48:48Z
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied false, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied false, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "59"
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
  cancel: true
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
  phase: Cancelling
  progress: 1/3
  step: recreate db-0
  blockedBy: ""
  message: recreate db-0
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-19T00:48:18Z"
  preflightPassedAt: "2026-12-19T00:48:29Z"
  lastRestartAt: "2026-12-19T00:48:48Z"
  lastProgressAt: "2026-12-19T00:48:48Z"
  deadlineAt: "2026-12-19T00:48:51Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 14650 284345
    version: 1797641298054
    epoch: 3
    at: "2026-12-19T00:48:48Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 14650 284345
    version: 1797641298054
    epoch: 3
    at: "2026-12-19T00:48:48Z"
  sets:
  - name: db
    version: 4
  progressMarker: 79eb3c06308ec6ae
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14650 284345
    bootID: "1797641328"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: restarting
    attempts: 0
    restarts: 0
    podVersion: 1797641298054
    statusSeq: 7720810713698009106
    hostPodUID: 14650 284345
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
    statusSeq: 7720810717992976390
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
    step: serving
    attempts: 0
    restarts: 0
    podVersion: 1797641298079
    statusSeq: 7720810717992976395
    hostPodUID: 14669 284378
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
  - recreate db-0, then wait for the gate
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: recreate db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Degraded
