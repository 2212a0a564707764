# Written by `group0-operator local` on real nodes.
# remembered: run 3b2435c9-113a-2327-de20-44bf86e2615c
# remembered: epoch 2
# remembered: started at 2027-01-03T09:10:06.632101649Z
# remembered: preflight passed at 2027-01-03T09:10:46.028423473Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-03T09:10:47.282659184Z
# remembered: backed up at 2027-01-03T09:10:48.992107507Z
# remembered: point of no return at 2027-01-03T09:10:48.992107507Z
# remembered: begun Proceed db-0 of epoch 2 at 2027-01-03T09:10:48.992107507Z
# remembered: begun Proceed db-1 of epoch 2 at 2027-01-03T09:10:48.992107507Z
# remembered: begun Proceed db-2 of epoch 2 at 2027-01-03T09:10:48.992107507Z
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied true, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied true, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "51"
  uid: d9ec17fa-a862-e598-d64e-2ae4076230d7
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
  approvedRunID: 3b2435c9-113a-2327-de20-44bf86e2615c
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
  runID: 3b2435c9-113a-2327-de20-44bf86e2615c
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-03T09:10:06Z"
  preflightPassedAt: "2027-01-03T09:10:46Z"
  lastRestartAt: "2027-01-03T09:10:47Z"
  gateHeldSince: "2027-01-03T09:10:48Z"
  lastProgressAt: "2027-01-03T09:10:48Z"
  deadlineAt: "2027-01-03T09:10:51Z"
  backedUpAt: "2027-01-03T09:10:48Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2027-01-03T09:10:48Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2027-01-03T09:10:48Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2027-01-03T09:10:48Z"
  pointOfNoReturnAt: "2027-01-03T09:10:48Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podUID: 1463 121901
    bootID: "1798967447"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podUID: 1457 121846
    bootID: "1798967447"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podUID: 1451 121782
    bootID: "1798967446"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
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
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:10:45Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:10:46Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:10:47Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:10:48Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:10:48Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:10:48Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:10:45Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:10:48Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Degraded
  journal:
    runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    epoch: 2
    startedAt: "2027-01-03T09:10:06.632101649Z"
    preflightPassedAt: "2027-01-03T09:10:46.028423473Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-03T09:10:47.282659184Z"
    gateHeldSince: "2027-01-03T09:10:48.03121939Z"
    backedUpAt: "2027-01-03T09:10:48.992107507Z"
    pointOfNoReturnAt: "2027-01-03T09:10:48.992107507Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2027-01-03T09:10:48.992107507Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2027-01-03T09:10:48.992107507Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2027-01-03T09:10:48.992107507Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406590
        sequence: 7726506351433613318
        hostPodUID: 1463 121901
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406613
        sequence: 7726506351433613323
        hostPodUID: 1457 121846
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406633
        sequence: 7726506347138646032
        hostPodUID: 1451 121782
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: b0c99f82feb3a62a
      since: "2027-01-03T09:10:48.992107507Z"
