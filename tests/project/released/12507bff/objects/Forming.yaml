# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 2
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: preflight passed at 2026-12-31T19:28:26.683821956Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-31T19:28:27.445607398Z
# remembered: backed up at 2026-12-31T19:28:28.1774797Z
# remembered: point of no return at 2026-12-31T19:28:28.1774797Z
# remembered: begun Proceed db-0 of epoch 2 at 2026-12-31T19:28:28.1774797Z
# remembered: begun Proceed db-1 of epoch 2 at 2026-12-31T19:28:28.1774797Z
# remembered: begun Proceed db-2 of epoch 2 at 2026-12-31T19:28:28.1774797Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied true, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied true, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "46"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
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
  approvedRunID: acafa305-a02f-4bee-ad56-a6697745b35b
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
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-31T19:27:51Z"
  preflightPassedAt: "2026-12-31T19:28:26Z"
  lastRestartAt: "2026-12-31T19:28:27Z"
  gateHeldSince: "2026-12-31T19:28:27Z"
  lastProgressAt: "2026-12-31T19:28:28Z"
  deadlineAt: "2026-12-31T19:28:31Z"
  backedUpAt: "2026-12-31T19:28:28Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2026-12-31T19:28:28Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2026-12-31T19:28:28Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2026-12-31T19:28:28Z"
  pointOfNoReturnAt: "2026-12-31T19:28:28Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14676 78839
    bootID: "1798745307"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14670 78802
    bootID: "1798745307"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14664 78769
    bootID: "1798745306"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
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
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:26Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:26Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:27Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:27Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:27Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:26Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:27Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 2
    startedAt: "2026-12-31T19:27:51.7325163Z"
    preflightPassedAt: "2026-12-31T19:28:26.683821956Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-31T19:28:27.445607398Z"
    gateHeldSince: "2026-12-31T19:28:27.768011638Z"
    backedUpAt: "2026-12-31T19:28:28.1774797Z"
    pointOfNoReturnAt: "2026-12-31T19:28:28.1774797Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2026-12-31T19:28:28.1774797Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2026-12-31T19:28:28.1774797Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2026-12-31T19:28:28.1774797Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271660
        sequence: 7725552267398479878
        hostPodUID: 14676 78839
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271691
        sequence: 7725552267398479883
        hostPodUID: 14670 78802
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271731
        sequence: 7725552263103512592
        hostPodUID: 14664 78769
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: edf4590ff0e17d37
      since: "2026-12-31T19:28:28.1774797Z"
