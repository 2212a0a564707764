# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 2
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: preflight passed at 2027-01-05T13:52:26.617170567Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-05T13:52:28.188320631Z
# remembered: backed up at 2027-01-05T13:52:29.724955154Z
# remembered: point of no return at 2027-01-05T13:52:29.724955154Z
# remembered: committed 4 in 3fb261d2-090f-11f2-bf55-2045ae202be4
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied false, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied false, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: silent b0d94cf7-1731-4231-9af1-92f3f69f71da, since Some(2027-01-05T13:52:32.013622638Z), replaced false
# remembered: plan 1 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787
# remembered: plan is in Approve
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "58"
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
  phase: Stalled
  progress: 0/3
  step: "waiting: AwaitingApproval"
  blockedBy: AwaitingApproval
  message: "permanently lost: db-2; lost voters of group 0: 1 of 3. The recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787 to approve it; see node/recovery-steps#approve in the manual"
  leader: db-0
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-05T13:51:46Z"
  preflightPassedAt: "2027-01-05T13:52:26Z"
  lastRestartAt: "2027-01-05T13:52:28Z"
  gateHeldSince: "2027-01-05T13:52:28Z"
  lastProgressAt: "2027-01-05T13:52:30Z"
  deadlineAt: "2027-01-05T13:52:33Z"
  backedUpAt: "2027-01-05T13:52:29Z"
  pointOfNoReturnAt: "2027-01-05T13:52:29Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13276 106675
    bootID: "1799157148"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 3fb261d2-090f-11f2-bf55-2045ae202be4
      voter: true
      leader: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    doesNotSee:
    - b0d94cf7-1731-4231-9af1-92f3f69f71da
    step: await_members
    since: "2027-01-05T13:52:30Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-0 is in step await_members, waiting for
      b0d94cf7-1731-4231-9af1-92f3f69f71da to enter synchronize
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 13257 106599
    bootID: "1799157147"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 3fb261d2-090f-11f2-bf55-2045ae202be4
      voter: true
      leader: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    doesNotSee:
    - b0d94cf7-1731-4231-9af1-92f3f69f71da
    step: await_members
    since: "2027-01-05T13:52:30Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-1 is in step await_members, waiting for
      b0d94cf7-1731-4231-9af1-92f3f69f71da to enter synchronize
  - podName: db-2
    hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podUID: 13246 106534
    bootID: "1799157147"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 3fb261d2-090f-11f2-bf55-2045ae202be4
      voter: true
      leader: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  stall:
    class: NodeLost
    evidence: "permanently lost: db-2; lost voters of group 0: 1 of 3"
    since: "2027-01-05T13:52:30Z"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: b0d94cf7-1731-4231-9af1-92f3f69f71da
    podName: db-2
    since: "2027-01-05T13:52:32Z"
    gone: Volume
    gonePodUID: 13246 106534
    goneAt: "2027-01-05T13:52:30Z"
    givenUp: false
  recovery:
    step: Approve
    plan:
    - "known: db-2 (host b0d94cf7-1731-4231-9af1-92f3f69f71da) has been unresponsive since 2027-01-05T13:52:32Z; its volume is gone"
    - "known: db-0 (host 735d4c35-1aab-4f89-83fd-72c17c42882b) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: db-0 (host 735d4c35-1aab-4f89-83fd-72c17c42882b), db-1 (host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa)"
    - "recovery plan 1: permanently removed, can never rejoin: db-2 (host b0d94cf7-1731-4231-9af1-92f3f69f71da)"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that have reached only the lost nodes"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: Approve, Fence, EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787
    blockedBy: []
    startedAt: "2027-01-05T13:52:35Z"
  conditions:
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: "the operator cannot go on: see the condition Stalled"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:33Z"
    message: the operator has no step that it could take now
    observedGeneration: 4
    reason: Idle
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:52:33Z"
    message: "permanently lost: db-2; lost voters of group 0: 1 of 3. The recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: the safety checks before this run have passed
    observedGeneration: 4
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: no pod needs a restart for the move to Raft
    observedGeneration: 4
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: without an answer from db-2, it is unknown whether every node is in a Raft group
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: >-
      without an answer from db-2, it is unknown whether every node uses Raft for the
      schema
    observedGeneration: 4
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Stalled
    observedGeneration: 4
    reason: Stalled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787 to approve it"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: spec.paused holds no run
    observedGeneration: 4
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: a majority of group 0's voters answers
    observedGeneration: 4
    reason: MajorityAnswers
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: the recovery in status.recovery has not ended yet
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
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
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: no node serves clients in db-2
    observedGeneration: 4
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  schemaOutage:
    since: "2027-01-05T13:52:30Z"
    millis: 0
    beforePlanMillis: 5000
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
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106654
        sequence: 7727321111024631828
        hostPodUID: 13276 106675
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106686
        sequence: 7727321106729664543
        hostPodUID: 13257 106599
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: b0d94cf7-1731-4231-9af1-92f3f69f71da
        podVersion: 1799157106718
        sequence: 7727321106729664543
        hostPodUID: 13246 106534
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: a9fe394379600573
      since: "2027-01-05T13:52:30.624234612Z"
    commit:
      group: 3fb261d2-090f-11f2-bf55-2045ae202be4
      index: 4
    unresponsive:
      b0d94cf7-1731-4231-9af1-92f3f69f71da:
        pod: 0/db-2
        since: "2027-01-05T13:52:32.013622638Z"
        evidence:
          loss: Volume
          podUID: 13246 106534
          at: "2027-01-05T13:52:30.624234612Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 735d4c35-1aab-4f89-83fd-72c17c42882b
        - 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        excluded:
        - b0d94cf7-1731-4231-9af1-92f3f69f71da
        text: |
          plan: 1
          survivor: 735d4c35-1aab-4f89-83fd-72c17c42882b
          survivor: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
          excluded: b0d94cf7-1731-4231-9af1-92f3f69f71da
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        b0d94cf7-1731-4231-9af1-92f3f69f71da: 0/db-2
      step: Approve
      stepSince: "2027-01-05T13:52:35.036024641Z"
      frozenAt: "2027-01-05T13:52:35.036024641Z"
      lostAt: "2027-01-05T13:52:32.013622638Z"
      provenAt: "2027-01-05T13:52:35.013622638Z"
      needsHuman: false
      forwardOnly: false
