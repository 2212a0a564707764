# Written by `group0-operator local` on real nodes.
# remembered: run 17a63a6d-d59a-384d-74b1-17d53b78081c
# remembered: epoch 2
# remembered: started at 2027-01-05T13:51:46.725024548Z
# remembered: preflight passed at 2027-01-05T13:52:26.617170567Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-05T13:52:28.188320631Z
# remembered: backed up at 2027-01-05T13:52:29.724955154Z
# remembered: point of no return at 2027-01-05T13:52:29.724955154Z
# remembered: to be ended Restart db-1 of epoch 2 at 2027-01-05T13:52:36.493099058Z
# remembered: last taken Restart db-1 of epoch 2 at 2027-01-05T13:52:36.493099058Z
# remembered: committed 4 in 3fb261d2-090f-11f2-bf55-2045ae202be4
# remembered: host 735d4c35-1aab-4f89-83fd-72c17c42882b in db-0, copied true, restarted 0
# remembered: host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa in db-1, copied true, restarted 0
# remembered: host b0d94cf7-1731-4231-9af1-92f3f69f71da in db-2, copied false, restarted 0
# remembered: silent b0d94cf7-1731-4231-9af1-92f3f69f71da, since Some(2027-01-05T13:52:32.013622638Z), replaced false
# remembered: plan 1 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787
# remembered: plan is in EnterRecovery
# remembered: plan was approved at 2027-01-05T13:52:35.717435597Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "69"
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
    approvedPlanHash: 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787
    replaceLostNodes: true
    carryOut: false
status:
  phase: Recovering
  progress: 0/3
  step: restart the process of db-1 in its pod
  blockedBy: ""
  message: restart the process of db-1 in its pod
  leader: db-0
  runID: 17a63a6d-d59a-384d-74b1-17d53b78081c
  epoch: 2
  observedGeneration: 5
  startedAt: "2027-01-05T13:51:46Z"
  preflightPassedAt: "2027-01-05T13:52:26Z"
  lastRestartAt: "2027-01-05T13:52:28Z"
  gateHeldSince: "2027-01-05T13:52:28Z"
  lastProgressAt: "2027-01-05T13:52:36Z"
  deadlineAt: "2027-01-05T13:52:39Z"
  backedUpAt: "2027-01-05T13:52:29Z"
  intents:
  - verb: Restart
    target: db-1
    version: 1799157147
    epoch: 2
    at: "2027-01-05T13:52:36Z"
  taken:
    verb: Restart
    target: db-1
    version: 1799157147
    epoch: 2
    at: "2027-01-05T13:52:36Z"
  pointOfNoReturnAt: "2027-01-05T13:52:29Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 735d4c35-1aab-4f89-83fd-72c17c42882b
    podUID: 13276 106675
    bootID: "1799157148"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 3fb261d2-090f-11f2-bf55-2045ae202be4
      voter: true
      leader: true
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    doesNotSee:
    - b0d94cf7-1731-4231-9af1-92f3f69f71da
    step: failed in await_members
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
    podUID: 13257 106599
    bootID: "1799157147"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 3fb261d2-090f-11f2-bf55-2045ae202be4
      voter: true
      leader: false
    schemaVersion: a6dda4f8-4fce-398d-bec9-a41263c9887a
    doesNotSee:
    - b0d94cf7-1731-4231-9af1-92f3f69f71da
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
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
    blockedBy: ""
    message: ""
  plan:
  - back up the schema of every node
  - "pass the point of no return: let every node move its schema to Raft"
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
    step: EnterRecovery
    plan:
    - "known: db-2 (host b0d94cf7-1731-4231-9af1-92f3f69f71da) has been unresponsive since 2027-01-05T13:52:32Z; its volume is gone"
    - "known: db-0 (host 735d4c35-1aab-4f89-83fd-72c17c42882b) answers and is in upgrade state recovery; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa) answers and is in upgrade state recovery; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: db-0 (host 735d4c35-1aab-4f89-83fd-72c17c42882b), db-1 (host 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa)"
    - "recovery plan 1: permanently removed, can never rejoin: db-2 (host b0d94cf7-1731-4231-9af1-92f3f69f71da)"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that have reached only the lost nodes"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 243cf4f4e2034decb4724e569fc3400a9e5f790fa0496cb26a50d77d693b0787
    blockedBy: []
    startedAt: "2027-01-05T13:52:35Z"
  conditions:
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: "the operator has work left: see status.message"
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: no step is stuck
    observedGeneration: 5
    reason: NotStalled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: the safety checks before this run have passed
    observedGeneration: 5
    reason: ChecksPassed
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: no pod needs a restart for the move to Raft
    observedGeneration: 5
    reason: AllPodsConfigured
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: without an answer from db-2, it is unknown whether every node is in a Raft group
    observedGeneration: 5
    reason: NoAnswer
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: >-
      without an answer from db-2, it is unknown whether every node uses Raft for the
      schema
    observedGeneration: 5
    reason: NoAnswer
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: the phase is Recovering
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: nothing waits for an approval
    observedGeneration: 5
    reason: NoApprovalDue
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-05T13:52:26Z"
    message: spec.paused holds no run
    observedGeneration: 5
    reason: NotPaused
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-05T13:52:36Z"
    message: the operator sees no voters of a group 0
    observedGeneration: 5
    reason: NoGroupSeen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: the recovery in status.recovery has not ended yet
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-05T13:51:46Z"
    message: no safety check refuses a recovery
    observedGeneration: 5
    reason: NoRefusal
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-05T13:52:35Z"
    message: the recovery is in the step EnterRecovery
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Recovering
  - lastTransitionTime: "2027-01-05T13:52:30Z"
    message: no node serves clients in db-2
    observedGeneration: 5
    reason: NodeUnavailable
    status: "True"
    type: Degraded
  schemaOutage:
    millis: 6000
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
    intents:
    - action:
        Restart:
          node: 0/db-1
          generation: 1799157147
      epoch: 2
      at: "2027-01-05T13:52:36.493099058Z"
    lastRestart:
      action:
        Restart:
          node: 0/db-1
          generation: 1799157147
      epoch: 2
      at: "2027-01-05T13:52:36.493099058Z"
    nodes:
      0/db-0:
        host: 735d4c35-1aab-4f89-83fd-72c17c42882b
        podVersion: 1799157106654
        sequence: 7727321111024631831
        hostPodUID: 13276 106675
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 9f1036a5-e1a9-44d9-97f5-cdb5f3c7f8fa
        podVersion: 1799157106686
        sequence: 7727321106729664546
        hostPodUID: 13257 106599
        backedUp: true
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
      marker: c71ef978055b6b75
      since: "2027-01-05T13:52:36.493099058Z"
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
      step: EnterRecovery
      stepSince: "2027-01-05T13:52:36.232217381Z"
      frozenAt: "2027-01-05T13:52:35.036024641Z"
      lostAt: "2027-01-05T13:52:32.013622638Z"
      provenAt: "2027-01-05T13:52:35.013622638Z"
      needsHuman: false
      forwardOnly: false
      approvedAt: "2027-01-05T13:52:35.717435597Z"
