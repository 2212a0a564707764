# Written by `group0-operator local` on real nodes.
# remembered: run 3b2435c9-113a-2327-de20-44bf86e2615c
# remembered: epoch 2
# remembered: started at 2027-01-03T09:10:06.632101649Z
# remembered: preflight passed at 2027-01-03T09:10:46.028423473Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-03T09:10:47.282659184Z
# remembered: backed up at 2027-01-03T09:10:48.992107507Z
# remembered: point of no return at 2027-01-03T09:10:48.992107507Z
# remembered: to be ended Restart db-1 of epoch 2 at 2027-01-03T09:10:56.011577685Z
# remembered: last taken Restart db-1 of epoch 2 at 2027-01-03T09:10:56.011577685Z
# remembered: committed 5 in 91414b3c-0755-11f2-9bfa-027b5dc2c332
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied true, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied true, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied false, restarted 0
# remembered: silent 1b476632-616f-4c7a-95b6-b277b234107b, since Some(2027-01-03T09:10:51.643782168Z), replaced false
# remembered: plan 1 53fdace83d312574b16803fcd7aa3506d858e22b0129aa10303eaa658047e9b5
# remembered: plan is in EnterRecovery
# remembered: plan was approved at 2027-01-03T09:10:55.376130757Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "79"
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
    approvedPlanHash: 53fdace83d312574b16803fcd7aa3506d858e22b0129aa10303eaa658047e9b5
    replaceLostNodes: true
    carryOut: false
status:
  phase: Recovering
  progress: 0/3
  step: restart the process of db-1 in its pod
  blockedBy: ""
  message: restart the process of db-1 in its pod
  leader: db-1
  runID: 3b2435c9-113a-2327-de20-44bf86e2615c
  epoch: 2
  observedGeneration: 5
  startedAt: "2027-01-03T09:10:06Z"
  preflightPassedAt: "2027-01-03T09:10:46Z"
  lastRestartAt: "2027-01-03T09:10:47Z"
  gateHeldSince: "2027-01-03T09:10:48Z"
  lastProgressAt: "2027-01-03T09:10:56Z"
  deadlineAt: "2027-01-03T09:10:59Z"
  backedUpAt: "2027-01-03T09:10:48Z"
  intents:
  - verb: Restart
    target: db-1
    version: 1798967447
    epoch: 2
    at: "2027-01-03T09:10:56Z"
  taken:
    verb: Restart
    target: db-1
    version: 1798967447
    epoch: 2
    at: "2027-01-03T09:10:56Z"
  pointOfNoReturnAt: "2027-01-03T09:10:48Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podUID: 1463 121901
    bootID: "1798967447"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 91414b3c-0755-11f2-9bfa-027b5dc2c332
      voter: true
      leader: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    doesNotSee:
    - 1b476632-616f-4c7a-95b6-b277b234107b
    step: failed in await_members
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podUID: 1457 121846
    bootID: "1798967447"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 91414b3c-0755-11f2-9bfa-027b5dc2c332
      voter: true
      leader: true
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    doesNotSee:
    - 1b476632-616f-4c7a-95b6-b277b234107b
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podUID: 1451 121782
    bootID: "1798967446"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 91414b3c-0755-11f2-9bfa-027b5dc2c332
      voter: true
      leader: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podName: db-2
    since: "2027-01-03T09:10:51Z"
    gone: Volume
    gonePodUID: 1451 121782
    goneAt: "2027-01-03T09:10:49Z"
    givenUp: false
  recovery:
    step: EnterRecovery
    plan:
    - "known: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2 has been unresponsive since 2027-01-03T09:10:51.643782168Z; its volume is gone"
    - "known: db-0 (host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652) answers and is in upgrade state recovery; its Raft log ends at term 3 index 5 and is committed up to index 5"
    - "known: db-1 (host f5080b28-ec85-4610-9095-4dfe3261f8a5) answers and is in upgrade state recovery; its Raft log ends at term 3 index 5 and is committed up to index 5"
    - "recovery plan 1: survivors: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652, f5080b28-ec85-4610-9095-4dfe3261f8a5"
    - "recovery plan 1: permanently removed, can never rejoin: 1b476632-616f-4c7a-95b6-b277b234107b"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that only the removed hosts have"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 53fdace83d312574b16803fcd7aa3506d858e22b0129aa10303eaa658047e9b5
    blockedBy: []
    startedAt: "2027-01-03T09:10:54Z"
  conditions:
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:10:55Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:55Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:10:46Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:10:49Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:10:49Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:10:49Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:10:55Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:10:45Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:56Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:54Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:55Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:10:49Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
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
        Restart:
          node: 0/db-1
          generation: 1798967447
      epoch: 2
      at: "2027-01-03T09:10:56.011577685Z"
    lastRestart:
      action:
        Restart:
          node: 0/db-1
          generation: 1798967447
      epoch: 2
      at: "2027-01-03T09:10:56.011577685Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406590
        sequence: 7726506351433613342
        hostPodUID: 1463 121901
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406613
        sequence: 7726506351433613350
        hostPodUID: 1457 121846
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406633
        sequence: 7726506347138646044
        hostPodUID: 1451 121782
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 44c06bfef5e20824
      since: "2027-01-03T09:10:56.011577685Z"
    commit:
      group: 91414b3c-0755-11f2-9bfa-027b5dc2c332
      index: 5
    unresponsive:
      1b476632-616f-4c7a-95b6-b277b234107b:
        pod: 0/db-2
        since: "2027-01-03T09:10:51.643782168Z"
        evidence:
          loss: Volume
          podUID: 1451 121782
          at: "2027-01-03T09:10:49.833701622Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        - f5080b28-ec85-4610-9095-4dfe3261f8a5
        excluded:
        - 1b476632-616f-4c7a-95b6-b277b234107b
        text: |
          plan: 1
          survivor: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
          survivor: f5080b28-ec85-4610-9095-4dfe3261f8a5
          excluded: 1b476632-616f-4c7a-95b6-b277b234107b
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        1b476632-616f-4c7a-95b6-b277b234107b: 0/db-2
      step: EnterRecovery
      stepSince: "2027-01-03T09:10:55.880231708Z"
      frozenAt: "2027-01-03T09:10:54.652655614Z"
      lostAt: "2027-01-03T09:10:51.643782168Z"
      provenAt: "2027-01-03T09:10:54.643782168Z"
      needsHuman: false
      forwardOnly: false
      approvedAt: "2027-01-03T09:10:55.376130757Z"
