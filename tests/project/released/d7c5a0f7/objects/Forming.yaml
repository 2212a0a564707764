# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 2
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:36.128311908Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:36.67159456Z
# remembered: backed up at 2026-12-28T11:31:37.229447178Z
# remembered: point of no return at 2026-12-28T11:31:37.229447178Z
# remembered: begun Proceed db-0 of epoch 2 at 2026-12-28T11:31:37.229447178Z
# remembered: begun Proceed db-1 of epoch 2 at 2026-12-28T11:31:37.229447178Z
# remembered: begun Proceed db-2 of epoch 2 at 2026-12-28T11:31:37.229447178Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied true, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied true, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "47"
  uid: d800224d-de9b-35e0-85af-8c0211278421
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
    container: node
    adminPort: 7001
  mode: Supervised
  paused: false
  dryRun: false
  cancel: false
  approvedRunID: 12c07bcb-1e24-411a-5743-b0a551758409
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
  phase: Forming
  progress: 0/3
  step: allow all nodes to begin the upgrade (Proceed)
  blockedBy: FeatureNotEnabled
  message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:36Z"
  lastRestartAt: "2026-12-28T11:31:36Z"
  gateHeldSince: "2026-12-28T11:31:36Z"
  lastProgressAt: "2026-12-28T11:31:37Z"
  deadlineAt: "2026-12-28T11:31:40Z"
  backedUpAt: "2026-12-28T11:31:37Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-28T11:31:37Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2026-12-28T11:31:37Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2026-12-28T11:31:37Z"
  pointOfNoReturnAt: "2026-12-28T11:31:37Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25177 417424
    bootID: "1798457496"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25171 417399
    bootID: "1798457496"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25162 417374
    bootID: "1798457496"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-2 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 2
    startedAt: "2026-12-28T11:31:07.279904067Z"
    preflightPassedAt: "2026-12-28T11:31:36.128311908Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-28T11:31:36.67159456Z"
    gateHeldSince: "2026-12-28T11:31:36.933764966Z"
    backedUpAt: "2026-12-28T11:31:37.229447178Z"
    pointOfNoReturnAt: "2026-12-28T11:31:37.229447178Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2026-12-28T11:31:37.229447178Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2026-12-28T11:31:37.229447178Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2026-12-28T11:31:37.229447178Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467242
        sequence: 7724316128566050822
        hostPodUID: 25177 417424
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467255
        sequence: 7724316128566050827
        hostPodUID: 25171 417399
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467280
        sequence: 7724316128566050832
        hostPodUID: 25162 417374
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 1e6a9ac2480f3d37
      since: "2026-12-28T11:31:37.229447178Z"
