# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 3
# remembered: started at 2026-12-19T00:48:18Z
# remembered: preflight passed at 2026-12-19T00:48:29Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-19T00:48:48Z
# remembered: cancelled at 2026-12-19T00:48:48Z
# remembered: begun Disown of epoch 3 at 2026-12-19T00:48:48Z
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied false, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied false, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied false, restarted 0
# remembered: silent b69af53e-310f-4ada-8305-9d9b29f4666e, since Some(2026-12-19T00:48:48Z), replaced false
# remembered: ended d1da47b4-adc3-c129-7ebd-e9acff568ecc Cancelled at 2026-12-19T00:48:48Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "61"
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
  phase: Cancelled
  progress: 0/3
  step: disown db
  blockedBy: Cancelled
  message: the run is cancelled; take spec.cancel away to begin another one
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-19T00:48:18Z"
  preflightPassedAt: "2026-12-19T00:48:29Z"
  lastRestartAt: "2026-12-19T00:48:48Z"
  lastProgressAt: "2026-12-19T00:48:48Z"
  cancelledAt: "2026-12-19T00:48:48Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2026-12-19T00:48:48Z"
  sets:
  - name: db
    version: 4
  progressMarker: 39053eeb1c323609
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14681 284425
    bootID: "1797641328"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: c4a9b5ae-221a-3af2-a1ec-273adb305961
    step: starting
    attempts: 0
    restarts: 0
    podVersion: 1797641298055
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
    doesNotSee:
    - b69af53e-310f-4ada-8305-9d9b29f4666e
    step: serving
    attempts: 0
    restarts: 0
    podVersion: 1797641298066
    statusSeq: 7720810717992976392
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
    doesNotSee:
    - b69af53e-310f-4ada-8305-9d9b29f4666e
    step: serving
    attempts: 0
    restarts: 0
    podVersion: 1797641298079
    statusSeq: 7720810717992976397
    hostPodUID: 14669 284378
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podName: db-0
    since: "2026-12-19T00:48:48Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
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
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:29Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:48Z"
    message: the run is cancelled; take spec.cancel away to begin another one
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Degraded
