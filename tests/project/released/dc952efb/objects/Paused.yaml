# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 2
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied false, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied false, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied false, restarted 0
# remembered: silent 51b226b9-1d9a-41be-ad0b-c28adb17ee4e, since Some(2026-12-26T15:16:06.436415575Z), replaced false
# remembered: silent 6fa335df-2d87-4872-b6c3-26b3ba7134a8, since Some(2026-12-26T15:16:06.436415575Z), replaced false
# remembered: silent fbb5ad99-e82e-4fa2-a145-9dc972fd7306, since Some(2026-12-26T15:16:06.436415575Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 1
  name: released
  resourceVersion: "18"
  uid: db4f4a60-2f1c-6e7a-9c4a-ad460919ba09
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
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
    carryOut: false
status:
  phase: Paused
  progress: 0/3
  step: "waiting: Paused"
  blockedBy: Paused
  message: "spec.paused is set, so the operator begins no action: unset it to continue"
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 2
  observedGeneration: 1
  startedAt: "2026-12-26T15:15:44Z"
  lastProgressAt: "2026-12-26T15:16:06Z"
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 27998 2760644
    bootID: "1798298144"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: it has not answered yet"
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 28004 2760647
    bootID: "1798298144"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: it has not answered yet"
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 28010 2760654
    bootID: "1798298144"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: 127.9.9.3:7001: Connection refused (os error 111)"
  plan:
  - "safety check ClusterTaken: passed"
  - "safety check OnDelete: passed"
  - "safety check OrderedReady: passed"
  - "safety check TemplateChanged: passed"
  - "safety check Scaling: passed"
  - "safety check OneBudget: passed"
  - "safety check NodesReachable: failed: the state of db-0 is not known: it has not answered yet"
  - "safety check UpgradeState: passed"
  - "safety check LeftoverRun: passed"
  - "safety check ClockOff: passed"
  - "safety check OneRelease: passed"
  - "safety check DiskFull: passed"
  - "safety check ForeignMembers: passed"
  - >-
    set consistent_cluster_management and consistent_cluster_management_hold in the
    pod template of db
  - >-
    recreate pod db-2, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-1, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-0, then wait until all nodes see each other up and have
    compared schemas
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podName: db-1
    since: "2026-12-26T15:16:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podName: db-2
    since: "2026-12-26T15:16:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podName: db-0
    since: "2026-12-26T15:16:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "True"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "spec.paused is set, so the operator begins no action: unset it to continue"
    observedGeneration: 1
    reason: Paused
    status: "True"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 2
    startedAt: "2026-12-26T15:15:44.226632602Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144160
        sequence: 7723631716937498637
        hostPodUID: 5000001 2758431
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144183
        sequence: 7723631716937498640
        hostPodUID: 5000002 2758432
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144227
        sequence: 7723631716937498639
        hostPodUID: 5000000 2758435
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: fe2d05c82356282c
      since: "2026-12-26T15:16:06.436415575Z"
    unresponsive:
      51b226b9-1d9a-41be-ad0b-c28adb17ee4e:
        pod: 0/db-1
        since: "2026-12-26T15:16:06.436415575Z"
        replaced: false
      6fa335df-2d87-4872-b6c3-26b3ba7134a8:
        pod: 0/db-2
        since: "2026-12-26T15:16:06.436415575Z"
        replaced: false
      fbb5ad99-e82e-4fa2-a145-9dc972fd7306:
        pod: 0/db-0
        since: "2026-12-26T15:16:06.436415575Z"
        replaced: false
