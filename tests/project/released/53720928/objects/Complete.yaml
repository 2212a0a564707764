# Written by `group0-operator local` on real nodes.
# remembered: run 8ea43109-1ceb-94af-0108-391e7bf87150
# remembered: epoch 2
# remembered: started at 2027-01-10T02:31:22.877726406Z
# remembered: preflight passed at 2027-01-10T02:31:43.610226708Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-10T02:31:44.489828506Z
# remembered: backed up at 2027-01-10T02:31:44.86850955Z
# remembered: point of no return at 2027-01-10T02:31:44.86850955Z
# remembered: completed at 2027-01-10T02:31:45.091504675Z
# remembered: committed 4 in fa3841ca-0c9d-11f2-90c4-52b5e05ef381
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied true, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied true, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied true, restarted 0
# remembered: ended 8ea43109-1ceb-94af-0108-391e7bf87150 Complete at 2027-01-10T02:31:45Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "53"
  uid: 2617c3ee-2f24-d72e-b73d-abfa9d989223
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
status:
  phase: Complete
  progress: 3/3
  step: ""
  blockedBy: ""
  message: "every node has completed the upgrade and belongs to the same group 0: the operator has nothing left to do"
  cluster:
  - "db-0: final, voter"
  - "db-1: final, voter"
  - "db-2: final, leader"
  leader: db-2
  runID: 8ea43109-1ceb-94af-0108-391e7bf87150
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-10T02:31:22Z"
  preflightPassedAt: "2027-01-10T02:31:43Z"
  lastRestartAt: "2027-01-10T02:31:44Z"
  gateHeldSince: "2027-01-10T02:31:44Z"
  lastProgressAt: "2027-01-10T02:31:45Z"
  backedUpAt: "2027-01-10T02:31:44Z"
  pointOfNoReturnAt: "2027-01-10T02:31:44Z"
  completedAt: "2027-01-10T02:31:45Z"
  templateHash: /usr/bin/group0-node
  synchronizeWindowMillis: 39
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16192 73720
    bootID: "1799548304"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: fa3841ca-0c9d-11f2-90c4-52b5e05ef381
      voter: true
      leader: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    podUID: 16185 73675
    bootID: "1799548304"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: fa3841ca-0c9d-11f2-90c4-52b5e05ef381
      voter: true
      leader: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podUID: 16176 73638
    bootID: "1799548303"
    upgradeState: use_post_raft_procedures
    flag: true
    raft:
      groupID: fa3841ca-0c9d-11f2-90c4-52b5e05ef381
      voter: true
      leader: true
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: final
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  history:
  - runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    startedAt: "2027-01-10T02:31:22Z"
    endedAt: "2027-01-10T02:31:45Z"
    result: Complete
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-10T02:31:45Z"
    message: the cluster works, and the operator has no work left
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:31:45Z"
    message: the operator has no step that it could take now
    observedGeneration: 2
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no step is stuck
    observedGeneration: 2
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-10T02:31:43Z"
    message: the safety checks before this run have passed
    observedGeneration: 2
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-10T02:31:44Z"
    message: no pod needs a restart for the upgrade to Raft
    observedGeneration: 2
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-10T02:31:44Z"
    message: every node is in a Raft group
    observedGeneration: 2
    reason: AllNodesInGroup
    status: "True"
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:31:45Z"
    message: every node changes the schema through Raft
    observedGeneration: 2
    reason: SchemaOnRaft
    status: "True"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:45Z"
    message: the phase is Complete
    observedGeneration: 2
    reason: Complete
    status: "True"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: nothing waits for an approval
    observedGeneration: 2
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:43Z"
    message: spec.paused is not in effect
    observedGeneration: 2
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:44Z"
    message: a majority of group 0's voters answers
    observedGeneration: 2
    reason: MajorityAnswers
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no known node loss requires a recovery
    observedGeneration: 2
    reason: NoRecoveryDue
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no safety check refuses a recovery
    observedGeneration: 2
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: no recovery is running
    observedGeneration: 2
    reason: NotRecovering
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-10T02:31:44Z"
    message: no pod is down, and each node serves clients
    observedGeneration: 2
    reason: NoNodeDown
    status: "False"
    type: Degraded
  release: "0.6.0"
  completedRelease: "0.6.0"
  journal:
    runID: 8ea43109-1ceb-94af-0108-391e7bf87150
    epoch: 2
    startedAt: "2027-01-10T02:31:22.877726406Z"
    preflightPassedAt: "2027-01-10T02:31:43.610226708Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-10T02:31:44.489828506Z"
    gateHeldSince: "2027-01-10T02:31:44.800018867Z"
    backedUpAt: "2027-01-10T02:31:44.86850955Z"
    pointOfNoReturnAt: "2027-01-10T02:31:44.86850955Z"
    completedAt: "2027-01-10T02:31:45.091504675Z"
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282862
        sequence: 7729001113252266010
        hostPodUID: 16192 73720
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282865
        sequence: 7729001113252266014
        hostPodUID: 16185 73675
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282880
        sequence: 7729001108957298721
        hostPodUID: 16176 73638
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: b7fd3db6054c3676
      since: "2027-01-10T02:31:45.091504675Z"
    commit:
      group: fa3841ca-0c9d-11f2-90c4-52b5e05ef381
      index: 4
    rollout:
      work: Nothing
      wanted: /usr/bin/group0-node
      former: /usr/bin/group0-node
      formerKeys: []
      files: []
      loaded: {}
      suspects: []
      hasCheckedSettings: false
      generation: 0
      probe: {}
      owesViews: false
    rolloutDefault: Active
