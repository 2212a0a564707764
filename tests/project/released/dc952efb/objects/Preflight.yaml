# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 2
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: begun ClaimEpoch db-0 of epoch 2 at 2026-12-26T15:16:16.370773858Z
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied false, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied false, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied false, restarted 0
# remembered: silent 51b226b9-1d9a-41be-ad0b-c28adb17ee4e, since Some(2026-12-26T15:16:16.347001061Z), replaced false
# remembered: silent 6fa335df-2d87-4872-b6c3-26b3ba7134a8, since Some(2026-12-26T15:16:16.347001061Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "19"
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
  phase: Preflight
  progress: 0/3
  step: make db-0 refuse requests from earlier operator processes
  blockedBy: NodeUnknown
  message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-26T15:15:44Z"
  lastProgressAt: "2026-12-26T15:16:16Z"
  deadlineAt: "2026-12-26T15:16:19Z"
  intents:
  - verb: ClaimEpoch
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-26T15:16:16Z"
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 28522 2761644
    bootID: "1798298176"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    doesNotSee:
    - 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    - 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 28527 2761646
    bootID: "1798298144"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 28528 2761647
    bootID: "1798298144"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 00000000-0000-3000-8000-000000000000
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: it has not answered yet"
  plan:
  - "safety check ClusterTaken: passed"
  - "safety check OnDelete: passed"
  - "safety check OrderedReady: passed"
  - "safety check TemplateChanged: passed"
  - "safety check Scaling: passed"
  - "safety check OneBudget: passed"
  - "safety check NodesReachable: failed: the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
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
    since: "2026-12-26T15:16:16Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podName: db-2
    since: "2026-12-26T15:16:16Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 2
    startedAt: "2026-12-26T15:15:44.226632602Z"
    intents:
    - action:
        ClaimEpoch:
          node: 0/db-0
      epoch: 2
      at: "2026-12-26T15:16:16.370773858Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144160
        sequence: 7723631854376452097
        hostPodUID: 28522 2761644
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
      db: 2
    progress:
      marker: f6591c2b6f93ed55
      since: "2026-12-26T15:16:16.370773858Z"
    unresponsive:
      51b226b9-1d9a-41be-ad0b-c28adb17ee4e:
        pod: 0/db-1
        since: "2026-12-26T15:16:16.347001061Z"
        replaced: false
      6fa335df-2d87-4872-b6c3-26b3ba7134a8:
        pod: 0/db-2
        since: "2026-12-26T15:16:16.347001061Z"
        replaced: false
