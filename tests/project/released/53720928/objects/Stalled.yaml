# Written by `group0-operator local` on real nodes.
# remembered: run 8ea43109-1ceb-94af-0108-391e7bf87150
# remembered: epoch 2
# remembered: started at 2027-01-10T02:31:22.877726406Z
# remembered: preflight passed at 2027-01-10T02:31:50.90290004Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-10T02:31:51.767927756Z
# remembered: backed up at 2027-01-10T02:31:52.504499589Z
# remembered: point of no return at 2027-01-10T02:31:52.504499589Z
# remembered: committed 5 in fec870ca-0c9d-11f2-8f20-b8f80e3d44ad
# remembered: host f4f4d15f-3683-4166-b9da-105cea167e26 in db-0, copied false, restarted 0
# remembered: host 7b356789-901d-4026-954f-25ab72966327 in db-1, copied false, restarted 0
# remembered: host 1461076c-33ca-4e76-90ed-3be64640c0c2 in db-2, copied false, restarted 0
# remembered: silent 1461076c-33ca-4e76-90ed-3be64640c0c2, since Some(2027-01-10T02:31:54.59288855Z), replaced false
# remembered: plan 1 5a1c62c5c670bc244b8977ff481806eaff40318f2cd28e8c9d9414de2ded93e3
# remembered: plan is in Approve
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "66"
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
  phase: Stalled
  progress: 0/3
  step: "waiting: AwaitingApproval"
  blockedBy: AwaitingApproval
  message: "permanently lost: db-2; lost voters of group 0: 1 of 3. The recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 5a1c62c5c670bc244b8977ff481806eaff40318f2cd28e8c9d9414de2ded93e3 to approve it; see node/recovery-steps#approve in the manual"
  cluster:
  - "db-0: ask_members, voter, ProcedureRunning"
  - "db-1: await_members, leader, ProcedureRunning"
  - "db-2: down, voter, PodDown"
  leader: db-1
  runID: 8ea43109-1ceb-94af-0108-391e7bf87150
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-10T02:31:22Z"
  preflightPassedAt: "2027-01-10T02:31:50Z"
  lastRestartAt: "2027-01-10T02:31:51Z"
  gateHeldSince: "2027-01-10T02:31:52Z"
  lastProgressAt: "2027-01-10T02:31:54Z"
  deadlineAt: "2027-01-10T02:31:57Z"
  backedUpAt: "2027-01-10T02:31:52Z"
  pointOfNoReturnAt: "2027-01-10T02:31:52Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: f4f4d15f-3683-4166-b9da-105cea167e26
    podUID: 16280 74448
    bootID: "1799548311"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: fec870ca-0c9d-11f2-8f20-b8f80e3d44ad
      voter: true
      leader: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    doesNotSee:
    - 1461076c-33ca-4e76-90ed-3be64640c0c2
    step: ask_members
    since: "2027-01-10T02:31:52Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: "the upgrade of db-0 is in step ask_members, waiting for answer of 1461076c-33ca-4e76-90ed-3be64640c0c2 to GetGroup0UpgradeState; the next attempt, because the last one failed: 1461076c-33ca-4e76-90ed-3be64640c0c2: connection closed: Unavailable: Connection"
  - podName: db-1
    hostID: 7b356789-901d-4026-954f-25ab72966327
    podUID: 16273 74407
    bootID: "1799548311"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: fec870ca-0c9d-11f2-8f20-b8f80e3d44ad
      voter: true
      leader: true
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    doesNotSee:
    - 1461076c-33ca-4e76-90ed-3be64640c0c2
    step: await_members
    since: "2027-01-10T02:31:52Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-1 is in step await_members, waiting for
      1461076c-33ca-4e76-90ed-3be64640c0c2 to enter synchronize; f4f4d15f-3683-4166-b9da-105cea167e26 to
      enter synchronize
  - podName: db-2
    hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podUID: 16266 74363
    bootID: "1799548311"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: fec870ca-0c9d-11f2-8f20-b8f80e3d44ad
      voter: true
      leader: false
    schemaVersion: 44372491-0d85-3f07-bf37-3bf844565e03
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  stall:
    class: NodeLost
    evidence: "permanently lost: db-2; lost voters of group 0: 1 of 3"
    since: "2027-01-10T02:31:54Z"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1461076c-33ca-4e76-90ed-3be64640c0c2
    podName: db-2
    since: "2027-01-10T02:31:54Z"
    gone: Volume
    gonePodUID: 16266 74363
    goneAt: "2027-01-10T02:31:52Z"
    givenUp: false
  recovery:
    step: Approve
    plan:
    - "known: db-2 (host 1461076c-33ca-4e76-90ed-3be64640c0c2) has been unresponsive since 2027-01-10T02:31:54Z; its volume is gone"
    - "known: db-0 (host f4f4d15f-3683-4166-b9da-105cea167e26) answers and is in upgrade state use_pre_raft_procedures; its Raft log ends at term 3 index 5 and is committed up to index 5"
    - "known: db-1 (host 7b356789-901d-4026-954f-25ab72966327) answers and is in upgrade state synchronize; its Raft log ends at term 3 index 5 and is committed up to index 5"
    - "recovery plan 1: survivors: db-1 (host 7b356789-901d-4026-954f-25ab72966327), db-0 (host f4f4d15f-3683-4166-b9da-105cea167e26)"
    - "recovery plan 1: permanently removed, can never rejoin: db-2 (host 1461076c-33ca-4e76-90ed-3be64640c0c2)"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that have reached only the lost nodes"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: Approve, Fence, EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 5a1c62c5c670bc244b8977ff481806eaff40318f2cd28e8c9d9414de2ded93e3
    blockedBy: []
    startedAt: "2027-01-10T02:31:57Z"
  conditions:
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: "the operator cannot continue: see the condition Stalled"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-10T02:31:57Z"
    message: the operator has no step that it could take now
    observedGeneration: 4
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-10T02:31:57Z"
    message: "permanently lost: db-2; lost voters of group 0: 1 of 3. The recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 5a1c62c5c670bc244b8977ff481806eaff40318f2cd28e8c9d9414de2ded93e3 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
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
    message: without an answer from db-2, it is unknown whether every node is in a Raft group
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: >-
      without an answer from db-2, it is unknown whether every node uses Raft for the
      schema
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-10T02:31:22Z"
    message: the phase is Stalled
    observedGeneration: 4
    reason: Stalled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-10T02:31:57Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 5a1c62c5c670bc244b8977ff481806eaff40318f2cd28e8c9d9414de2ded93e3 to approve it"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-10T02:31:50Z"
    message: spec.paused is not in effect
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-10T02:31:52Z"
    message: a majority of group 0's voters answers
    observedGeneration: 4
    reason: MajorityAnswers
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-10T02:31:57Z"
    message: the recovery in status.recovery has not ended yet
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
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
    message: no node serves clients in db-2
    observedGeneration: 4
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  release: "0.6.0"
  schemaOutage:
    millis: 0
    beforePlanMillis: 0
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
    nodes:
      0/db-0:
        host: f4f4d15f-3683-4166-b9da-105cea167e26
        podVersion: 1799548282862
        sequence: 7729001143317037087
        hostPodUID: 16280 74448
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 7b356789-901d-4026-954f-25ab72966327
        podVersion: 1799548282865
        sequence: 7729001143317037086
        hostPodUID: 16273 74407
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1461076c-33ca-4e76-90ed-3be64640c0c2
        podVersion: 1799548282880
        sequence: 7729001143317037083
        hostPodUID: 16266 74363
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 11b32eb1fd94614c
      since: "2027-01-10T02:31:54.554384138Z"
    commit:
      group: fec870ca-0c9d-11f2-8f20-b8f80e3d44ad
      index: 5
    unresponsive:
      1461076c-33ca-4e76-90ed-3be64640c0c2:
        pod: 0/db-2
        since: "2027-01-10T02:31:54.59288855Z"
        evidence:
          loss: Volume
          podUID: 16266 74363
          at: "2027-01-10T02:31:52.71927786Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 7b356789-901d-4026-954f-25ab72966327
        - f4f4d15f-3683-4166-b9da-105cea167e26
        excluded:
        - 1461076c-33ca-4e76-90ed-3be64640c0c2
        text: |
          plan: 1
          survivor: 7b356789-901d-4026-954f-25ab72966327
          survivor: f4f4d15f-3683-4166-b9da-105cea167e26
          excluded: 1461076c-33ca-4e76-90ed-3be64640c0c2
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        1461076c-33ca-4e76-90ed-3be64640c0c2: 0/db-2
      step: Approve
      stepSince: "2027-01-10T02:31:57.601394433Z"
      frozenAt: "2027-01-10T02:31:57.601394433Z"
      lostAt: "2027-01-10T02:31:54.59288855Z"
      provenAt: "2027-01-10T02:31:57.59288855Z"
      needsHuman: false
      forwardOnly: false
    rolloutDefault: Active
