# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 2
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: preflight passed at 2027-01-05T13:52:26.617170567Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-05T13:52:28.188320631Z
# remembered: backed up at 2027-01-05T13:52:29.724955154Z
# remembered: point of no return at 2027-01-05T13:52:29.724955154Z
# remembered: begun Proceed db-0 of epoch 2 at 2027-01-05T13:52:29.724955154Z
# remembered: begun Proceed db-1 of epoch 2 at 2027-01-05T13:52:29.724955154Z
# remembered: begun Proceed db-2 of epoch 2 at 2027-01-05T13:52:29.724955154Z
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied true, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied true, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "44"
  uid: 87eab2ed-7e5e-957f-7d9c-1a71b80d0360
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
  approvedRunID: 17a63a6d-d59a-384d-74b1-17d53b78081c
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
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-05T13:51:46Z"
  preflightPassedAt: "2027-01-05T13:52:26Z"
  lastRestartAt: "2027-01-05T13:52:28Z"
  gateHeldSince: "2027-01-05T13:52:28Z"
  lastProgressAt: "2027-01-05T13:52:29Z"
  deadlineAt: "2027-01-05T13:52:32Z"
  backedUpAt: "2027-01-05T13:52:29Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2027-01-05T13:52:29Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2027-01-05T13:52:29Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2027-01-05T13:52:29Z"
  pointOfNoReturnAt: "2027-01-05T13:52:29Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13276 106675
    bootID: "1799157148"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 13257 106599
    bootID: "1799157147"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podUID: 13246 106534
    bootID: "1799157147"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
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
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no step is stuck
    observedGeneration: 4
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: the safety checks before this run have passed
    observedGeneration: 4
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:28Z"
    message: no pod needs a restart for the move to Raft
    observedGeneration: 4
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:28Z"
    message: not every node is in a Raft group yet
    observedGeneration: 4
    reason: NodesWithoutGroup
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:28Z"
    message: not every node uses Raft for the schema yet
    observedGeneration: 4
    reason: SchemaNotOnRaft
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Forming
    observedGeneration: 4
    reason: Forming
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:29Z"
    message: nothing waits for an approval
    observedGeneration: 4
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: spec.paused holds no run
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 4
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no known loss of a node requires a recovery
    observedGeneration: 4
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 4
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no recovery is running
    observedGeneration: 4
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:28Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 4
    reason: NoNodeDown
    status: "False"
    type: Degraded
  journal:
    runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
    epoch: 2
    startedAt: "2027-01-05T13:51:46.725024548Z"
    preflightPassedAt: "2027-01-05T13:52:26.617170567Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-05T13:52:28.188320631Z"
    gateHeldSince: "2027-01-05T13:52:28.851162317Z"
    backedUpAt: "2027-01-05T13:52:29.724955154Z"
    pointOfNoReturnAt: "2027-01-05T13:52:29.724955154Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2027-01-05T13:52:29.724955154Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2027-01-05T13:52:29.724955154Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2027-01-05T13:52:29.724955154Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106654
        sequence: 7727321111024631814
        hostPodUID: 13276 106675
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106686
        sequence: 7727321106729664523
        hostPodUID: 13257 106599
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106718
        sequence: 7727321106729664528
        hostPodUID: 13246 106534
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 72b1de668e941ec8
      since: "2027-01-05T13:52:29.724955154Z"
