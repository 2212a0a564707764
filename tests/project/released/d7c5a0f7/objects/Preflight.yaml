# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 2
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: begun ClaimEpoch db-0 of epoch 2 at 2026-12-28T11:31:47.363140631Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied false, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied false, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
# remembered: silent 94493da2-760a-4421-bebe-f33577638a4b, since Some(2026-12-28T11:31:47.247110967Z), replaced false
# remembered: silent d6ee1c51-2252-41d8-856b-1c2b6719b500, since Some(2026-12-28T11:31:47.247110967Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "21"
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
  phase: Preflight
  progress: 0/3
  step: make db-0 refuse requests from earlier operator processes
  blockedBy: NodeUnknown
  message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-28T11:31:07Z"
  lastProgressAt: "2026-12-28T11:31:47Z"
  deadlineAt: "2026-12-28T11:31:50Z"
  intents:
  - verb: ClaimEpoch
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-28T11:31:47Z"
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25357 418472
    bootID: "1798457507"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    doesNotSee:
    - 94493da2-760a-4421-bebe-f33577638a4b
    - d6ee1c51-2252-41d8-856b-1c2b6719b500
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25363 418473
    bootID: "1798457467"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 564c7d8a-ddeb-333b-a4f4-126011a23a81
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25366 418474
    bootID: "1798457467"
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
  - hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podName: db-1
    since: "2026-12-28T11:31:47Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podName: db-2
    since: "2026-12-28T11:31:47Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:47Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:47Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:47Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:47Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:47Z"
    message: "the state of db-1 is not known: 127.9.9.2:7001: Connection refused (os error 111)"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 2
    startedAt: "2026-12-28T11:31:07.279904067Z"
    intents:
    - action:
        ClaimEpoch:
          node: 0/db-0
      epoch: 2
      at: "2026-12-28T11:31:47.363140631Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467241
        sequence: 7724316175810691073
        hostPodUID: 25357 418472
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467254
        sequence: 7724316004011999250
        hostPodUID: 5000002 414477
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467279
        sequence: 7724316004011999251
        hostPodUID: 5000000 414478
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 2
    progress:
      marker: 58667f74bb8f125c
      since: "2026-12-28T11:31:47.363140631Z"
    unresponsive:
      94493da2-760a-4421-bebe-f33577638a4b:
        pod: 0/db-1
        since: "2026-12-28T11:31:47.247110967Z"
        replaced: false
      d6ee1c51-2252-41d8-856b-1c2b6719b500:
        pod: 0/db-2
        since: "2026-12-28T11:31:47.247110967Z"
        replaced: false
