# Written by `group0-operator local` on real nodes.
# remembered: run d1da47b4-adc3-c129-7ebd-e9acff568ecc
# remembered: epoch 2
# remembered: started at 2026-12-19T00:48:18Z
# remembered: host b69af53e-310f-4ada-8305-9d9b29f4666e in db-0, copied false, restarted 0
# remembered: host 414d4578-faae-4a85-a132-d75c716aabf8 in db-1, copied false, restarted 0
# remembered: host 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1 in db-2, copied false, restarted 0
# remembered: silent 414d4578-faae-4a85-a132-d75c716aabf8, since Some(2026-12-19T00:48:38Z), replaced false
# remembered: silent 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1, since Some(2026-12-19T00:48:38Z), replaced false
# remembered: silent b69af53e-310f-4ada-8305-9d9b29f4666e, since Some(2026-12-19T00:48:38Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 1
  name: released
  resourceVersion: "17"
  uid: d580655d-e46f-174c-ea14-54c8ad201f3a
spec:
  clusterRef:
    statefulSets:
    - db
    container: node
    adminPort: 7001
  mode: Automatic
  paused: true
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
  phase: Paused
  progress: 0/3
  step: "waiting: Paused"
  blockedBy: Paused
  message: spec.paused is set; take it away to go on
  runID: d1da47b4-adc3-c129-7ebd-e9acff568ecc
  epoch: 2
  observedGeneration: 1
  startedAt: "2026-12-19T00:48:18Z"
  lastProgressAt: "2026-12-19T00:48:38Z"
  sets:
  - name: db
    version: 1
  progressMarker: ea6a040f837b28c8
  nodes:
  - podName: db-0
    hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podUID: 14522 283331
    bootID: "1797641298"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: f9d56583-8c7d-3ba6-b5b6-d11f3dfed43b
    step: starting
    attempts: 0
    restarts: 0
    podVersion: 1797641298052
    statusSeq: 7720810584848990225
    hostPodUID: 5000001 281337
    backedUp: false
    blockedBy: NodeUnknown
    message: "db-0 cannot be asked: it has not been asked yet"
  - podName: db-1
    hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podUID: 14523 283332
    bootID: "1797641298"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: f9d56583-8c7d-3ba6-b5b6-d11f3dfed43b
    step: starting
    attempts: 0
    restarts: 0
    podVersion: 1797641298063
    statusSeq: 7720810584848990229
    hostPodUID: 5000002 281342
    backedUp: false
    blockedBy: NodeUnknown
    message: "db-1 cannot be asked: it has not been asked yet"
  - podName: db-2
    hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podUID: 14528 283334
    bootID: "1797641298"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    podVersion: 1797641298076
    statusSeq: 7720810584848990226
    hostPodUID: 5000000 281343
    backedUp: false
    blockedBy: NodeUnknown
    message: "db-2 cannot be asked: it has not been asked yet"
  plan:
  - "guard ClusterTaken: passes"
  - "guard OnDelete: passes"
  - "guard OrderedReady: passes"
  - "guard TemplateChanged: passes"
  - "guard Scaling: passes"
  - "guard OneBudget: passes"
  - "guard NodesReachable: refuses: db-0 cannot be asked: it has not been asked yet"
  - "guard UpgradeState: passes"
  - "guard LeftoverRun: passes"
  - "guard ClockOff: passes"
  - "guard OneRelease: passes"
  - "guard DiskFull: passes"
  - "guard ForeignMembers: passes"
  - put flag and hold into the template of db
  - recreate db-2, then wait for the gate
  - recreate db-1, then wait for the gate
  - recreate db-0, then wait for the gate
  - back up the schema of every node
  - "pass the point of no return: proceed on every node"
  - follow every node until it is final and a voter of one group
  silent:
  - hostID: 414d4578-faae-4a85-a132-d75c716aabf8
    podName: db-1
    since: "2026-12-19T00:48:38Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 86a567a9-e5a6-4e8f-b5f5-0f554f3b21a1
    podName: db-2
    since: "2026-12-19T00:48:38Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: b69af53e-310f-4ada-8305-9d9b29f4666e
    podName: db-0
    since: "2026-12-19T00:48:38Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "True"
    type: Paused
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-19T00:48:18Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-19T00:48:38Z"
    message: spec.paused is set; take it away to go on
    observedGeneration: 1
    reason: Paused
    status: "True"
    type: Degraded
