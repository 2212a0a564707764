# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 2
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: preflight passed at 2026-12-26T15:16:06.93643255Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-26T15:16:07.265207366Z
# remembered: backed up at 2026-12-26T15:16:07.670134633Z
# remembered: point of no return at 2026-12-26T15:16:07.670134633Z
# remembered: begun Proceed db-0 of epoch 2 at 2026-12-26T15:16:07.670134633Z
# remembered: begun Proceed db-1 of epoch 2 at 2026-12-26T15:16:07.670134633Z
# remembered: begun Proceed db-2 of epoch 2 at 2026-12-26T15:16:07.670134633Z
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied true, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied true, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 3
  name: released
  resourceVersion: "46"
  uid: db4f4a60-2f1c-6e7a-9c4a-ad460919ba09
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
  approvedRunID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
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
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 2
  observedGeneration: 3
  startedAt: "2026-12-26T15:15:44Z"
  preflightPassedAt: "2026-12-26T15:16:06Z"
  lastRestartAt: "2026-12-26T15:16:07Z"
  gateHeldSince: "2026-12-26T15:16:07Z"
  lastProgressAt: "2026-12-26T15:16:07Z"
  deadlineAt: "2026-12-26T15:16:10Z"
  backedUpAt: "2026-12-26T15:16:07Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-26T15:16:07Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2026-12-26T15:16:07Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2026-12-26T15:16:07Z"
  pointOfNoReturnAt: "2026-12-26T15:16:07Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 28060 2760746
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 28051 2760734
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 28045 2760717
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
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
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 3
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 2
    startedAt: "2026-12-26T15:15:44.226632602Z"
    preflightPassedAt: "2026-12-26T15:16:06.93643255Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-26T15:16:07.265207366Z"
    gateHeldSince: "2026-12-26T15:16:07.479394939Z"
    backedUpAt: "2026-12-26T15:16:07.670134633Z"
    pointOfNoReturnAt: "2026-12-26T15:16:07.670134633Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2026-12-26T15:16:07.670134633Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2026-12-26T15:16:07.670134633Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2026-12-26T15:16:07.670134633Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144161
        sequence: 7723631815721746438
        hostPodUID: 28060 2760746
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144184
        sequence: 7723631815721746443
        hostPodUID: 28051 2760734
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144228
        sequence: 7723631815721746448
        hostPodUID: 28045 2760717
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: e4a9f7aa184320b2
      since: "2026-12-26T15:16:07.670134633Z"
