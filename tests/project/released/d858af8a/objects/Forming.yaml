# Written by `group0-operator local` on real nodes.
# remembered: run 426dbda0-8464-7f0a-dcc6-e6c059a604e8
# remembered: epoch 2
# remembered: started at 2027-01-01T22:35:18.746625191Z
# remembered: preflight passed at 2027-01-01T22:36:42.024089068Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-01T22:36:45.323108546Z
# remembered: backed up at 2027-01-01T22:36:48.144126668Z
# remembered: point of no return at 2027-01-01T22:36:48.144126668Z
# remembered: begun Proceed db-0 of epoch 2 at 2027-01-01T22:36:48.144126668Z
# remembered: begun Proceed db-1 of epoch 2 at 2027-01-01T22:36:48.144126668Z
# remembered: begun Proceed db-2 of epoch 2 at 2027-01-01T22:36:48.144126668Z
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied true, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied true, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "52"
  uid: ef475f3f-64c5-24fb-a516-8a80b2c459c0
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
  approvedRunID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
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
  runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-01T22:35:18Z"
  preflightPassedAt: "2027-01-01T22:36:42Z"
  lastRestartAt: "2027-01-01T22:36:45Z"
  gateHeldSince: "2027-01-01T22:36:46Z"
  lastProgressAt: "2027-01-01T22:36:48Z"
  deadlineAt: "2027-01-01T22:36:51Z"
  backedUpAt: "2027-01-01T22:36:48Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2027-01-01T22:36:48Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2027-01-01T22:36:48Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2027-01-01T22:36:48Z"
  pointOfNoReturnAt: "2027-01-01T22:36:48Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podUID: 15391 241086
    bootID: "1798843006"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podUID: 15368 240949
    bootID: "1798843005"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podUID: 15340 240779
    bootID: "1798843003"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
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
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:36:41Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:36:42Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:36:45Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:36:46Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:36:46Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:36:47Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:36:41Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:36:46Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
  journal:
    runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    epoch: 2
    startedAt: "2027-01-01T22:35:18.746625191Z"
    preflightPassedAt: "2027-01-01T22:36:42.024089068Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-01T22:36:45.323108546Z"
    gateHeldSince: "2027-01-01T22:36:46.737645093Z"
    backedUpAt: "2027-01-01T22:36:48.144126668Z"
    pointOfNoReturnAt: "2027-01-01T22:36:48.144126668Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2027-01-01T22:36:48.144126668Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2027-01-01T22:36:48.144126668Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2027-01-01T22:36:48.144126668Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918492
        sequence: 7725971881408331782
        hostPodUID: 15391 241086
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918556
        sequence: 7725971877113364491
        hostPodUID: 15368 240949
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918748
        sequence: 7725971868523429904
        hostPodUID: 15340 240779
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 44aad258477878ac
      since: "2027-01-01T22:36:48.144126668Z"
