# Written by `group0-operator local` on real nodes.
# remembered: run 8ea43109-1ceb-94af-0108-391e7bf87150
# remembered: epoch 2
# remembered: started at 2027-01-10T02:31:22.877726406Z
# remembered: preflight passed at 2027-01-10T02:31:50.90290004Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-10T02:31:51.767927756Z
# remembered: backed up at 2027-01-10T02:31:52.504499589Z
# remembered: point of no return at 2027-01-10T02:31:52.504499589Z
# remembered: begun Proceed db-0 of epoch 2 at 2027-01-10T02:31:52.504499589Z
# remembered: begun Proceed db-1 of epoch 2 at 2027-01-10T02:31:52.504499589Z
# remembered: begun Proceed db-2 of epoch 2 at 2027-01-10T02:31:52.504499589Z
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied true, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied true, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied true, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "50"
  uid: 2617c3ee-2f24-d72e-b73d-abfa9d989223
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
  approvedRunID: 8ea43109-1ceb-94af-0108-391e7bf87150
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
  phase: Forming
  progress: 0/3
  step: allow all nodes to begin the upgrade (Proceed)
  blockedBy: FeatureNotEnabled
  message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  cluster:
  - "db-0: held, FeatureNotEnabled"
  - "db-1: held, FeatureNotEnabled"
  - "db-2: held, FeatureNotEnabled"
  runID: 8ea43109-1ceb-94af-0108-391e7bf87150
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-10T02:31:22Z"
  preflightPassedAt: "2027-01-10T02:31:50Z"
  lastRestartAt: "2027-01-10T02:31:51Z"
  gateHeldSince: "2027-01-10T02:31:52Z"
  lastProgressAt: "2027-01-10T02:31:52Z"
  deadlineAt: "2027-01-10T02:31:55Z"
  backedUpAt: "2027-01-10T02:31:52Z"
  intents:
  - verb: Proceed
    target: db-0
    version: 0
    epoch: 2
    at: "2027-01-10T02:31:52Z"
  - verb: Proceed
    target: db-1
    version: 0
    epoch: 2
    at: "2027-01-10T02:31:52Z"
  - verb: Proceed
    target: db-2
    version: 0
    epoch: 2
    at: "2027-01-10T02:31:52Z"
  pointOfNoReturnAt: "2027-01-10T02:31:52Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16280 74448
    bootID: "1799548311"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    podUID: 16273 74407
    bootID: "1799548311"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: held
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: FeatureNotEnabled
    message: "db-1 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podUID: 16266 74363
    bootID: "1799548311"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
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
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:31:50Z"
    message: "db-0 has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does so once every node supports it"
    observedGeneration: 4
    reason: FeatureNotEnabled
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 4
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:31:50Z"
    message: the safety checks before this run have passed
    observedGeneration: 4
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:31:51Z"
    message: no pod needs a restart for the upgrade to Raft
    observedGeneration: 4
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: not every node is in a Raft group yet
    observedGeneration: 4
    reason: NodesWithoutGroup
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: not every node uses Raft for the schema yet
    observedGeneration: 4
    reason: SchemaNotOnRaft
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Forming
    observedGeneration: 4
    reason: Forming
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: nothing waits for an approval
    observedGeneration: 4
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:50Z"
    message: spec.paused is not in effect
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 4
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 4
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 4
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 4
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 4
    reason: NoNodeDown
    status: "False"
    type: Degraded
  release: "0.6.0"
  journal:
    runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    epoch: 2
    startedAt: "2027-01-10T02:31:22.877726406Z"
    preflightPassedAt: "2027-01-10T02:31:50.90290004Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-10T02:31:51.767927756Z"
    gateHeldSince: "2027-01-10T02:31:52.073168186Z"
    backedUpAt: "2027-01-10T02:31:52.504499589Z"
    pointOfNoReturnAt: "2027-01-10T02:31:52.504499589Z"
    intents:
    - action:
        Proceed:
          node: 0/db-0
      epoch: 2
      at: "2027-01-10T02:31:52.504499589Z"
    - action:
        Proceed:
          node: 0/db-1
      epoch: 2
      at: "2027-01-10T02:31:52.504499589Z"
    - action:
        Proceed:
          node: 0/db-2
      epoch: 2
      at: "2027-01-10T02:31:52.504499589Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282862
        sequence: 7729001143317037062
        hostPodUID: 16280 74448
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282865
        sequence: 7729001143317037067
        hostPodUID: 16273 74407
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282880
        sequence: 7729001143317037072
        hostPodUID: 16266 74363
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 18dae03451994454
      since: "2027-01-10T02:31:52.504499589Z"
    rolloutDefault: Active
