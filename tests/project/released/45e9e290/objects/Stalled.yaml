# Written by `group0-operator local` on real nodes.
# remembered: run 5a761a78-e70f-f93c-990b-972576fbd816
# remembered: epoch 2
# remembered: started at 2026-12-30T01:22:09.53407244Z
# remembered: preflight passed at 2026-12-30T01:22:51.245029774Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-30T01:22:52.672473321Z
# remembered: backed up at 2026-12-30T01:22:54.316433456Z
# remembered: point of no return at 2026-12-30T01:22:54.316433456Z
# remembered: committed 4 in 89cc5680-03ef-11f2-b240-7dcd3517466a
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied false, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied false, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied false, restarted 0
# remembered: silent 53b0f3c5-abc1-4e99-8e6d-ef3524756eec, since Some(2026-12-30T01:22:57.014509958Z), replaced false
# remembered: plan 1 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c
# remembered: plan is in Approve
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "65"
  uid: 27b7a911-5da8-c941-43b5-5dbb9cfacf51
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
  approvedRunID: 5a761a78-e70f-f93c-990b-972576fbd816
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
  phase: Stalled
  progress: 0/3
  step: "waiting: AwaitingApproval"
  blockedBy: AwaitingApproval
  message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
  leader: db-0
  runID: 5a761a78-e70f-f93c-990b-972576fbd816
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-30T01:22:09Z"
  preflightPassedAt: "2026-12-30T01:22:51Z"
  lastRestartAt: "2026-12-30T01:22:52Z"
  gateHeldSince: "2026-12-30T01:22:53Z"
  lastProgressAt: "2026-12-30T01:22:55Z"
  deadlineAt: "2026-12-30T01:22:58Z"
  backedUpAt: "2026-12-30T01:22:54Z"
  pointOfNoReturnAt: "2026-12-30T01:22:54Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podUID: 15492 219848
    bootID: "1798593773"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 89cc5680-03ef-11f2-b240-7dcd3517466a
      voter: true
      leader: true
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    doesNotSee:
    - 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    step: await_members
    since: "2026-12-30T01:22:55Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-0 is in step await_members, waiting for
      53b0f3c5-abc1-4e99-8e6d-ef3524756eec to enter synchronize
  - podName: db-1
    hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podUID: 15486 219775
    bootID: "1798593772"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 89cc5680-03ef-11f2-b240-7dcd3517466a
      voter: true
      leader: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    doesNotSee:
    - 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    step: await_members
    since: "2026-12-30T01:22:55Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-1 is in step await_members, waiting for
      53b0f3c5-abc1-4e99-8e6d-ef3524756eec to enter synchronize
  - podName: db-2
    hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podUID: 15480 219712
    bootID: "1798593771"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 89cc5680-03ef-11f2-b240-7dcd3517466a
      voter: true
      leader: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  stall:
    class: NodeLost
    evidence: "permanently lost: db-2; lost voters of group 0: 1 of 3"
    since: "2026-12-30T01:22:55Z"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podName: db-2
    since: "2026-12-30T01:22:57Z"
    gone: Volume
    gonePodUID: 15480 219712
    goneAt: "2026-12-30T01:22:55Z"
    givenUp: false
  recovery:
    step: Approve
    plan:
    - "known: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2 has been unresponsive since 2026-12-30T01:22:57.014509958Z; its volume is gone"
    - "known: db-0 (host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host f59f90f1-7e51-4302-9272-28b844cd2b4a) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2, f59f90f1-7e51-4302-9272-28b844cd2b4a"
    - "recovery plan 1: permanently removed, can never rejoin: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that only the removed hosts have"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: Approve, Fence, EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c
    blockedBy: []
    startedAt: "2026-12-30T01:23:00Z"
  conditions:
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:22:58Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:58Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:23:00Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:54Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:23:00Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 308bd208bdcb9d7b7c934295cb8b4163036237bb4b35c8e641d3a6272950ee9c to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: Degraded
  journal:
    runID: 5a761a78-e70f-f93c-990b-972576fbd816
    epoch: 2
    startedAt: "2026-12-30T01:22:09.53407244Z"
    preflightPassedAt: "2026-12-30T01:22:51.245029774Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-30T01:22:52.672473321Z"
    gateHeldSince: "2026-12-30T01:22:53.348029706Z"
    backedUpAt: "2026-12-30T01:22:54.316433456Z"
    pointOfNoReturnAt: "2026-12-30T01:22:54.316433456Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729375
        sequence: 7724901433824247828
        hostPodUID: 15492 219848
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729417
        sequence: 7724901429529280543
        hostPodUID: 15486 219775
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729535
        sequence: 7724901425234313248
        hostPodUID: 15480 219712
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 7a380eb37d33c671
      since: "2026-12-30T01:22:55.152027937Z"
    commit:
      group: 89cc5680-03ef-11f2-b240-7dcd3517466a
      index: 4
    unresponsive:
      53b0f3c5-abc1-4e99-8e6d-ef3524756eec:
        pod: 0/db-2
        since: "2026-12-30T01:22:57.014509958Z"
        evidence:
          loss: Volume
          podUID: 15480 219712
          at: "2026-12-30T01:22:55.152027937Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        - f59f90f1-7e51-4302-9272-28b844cd2b4a
        excluded:
        - 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        text: |
          plan: 1
          survivor: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
          survivor: f59f90f1-7e51-4302-9272-28b844cd2b4a
          excluded: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        53b0f3c5-abc1-4e99-8e6d-ef3524756eec: 0/db-2
      step: Approve
      stepSince: "2026-12-30T01:23:00.02491653Z"
      frozenAt: "2026-12-30T01:23:00.02491653Z"
      lostAt: "2026-12-30T01:22:57.014509958Z"
      provenAt: "2026-12-30T01:23:00.014509958Z"
      needsHuman: false
      forwardOnly: false
