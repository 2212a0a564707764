# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 2
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:36.128311908Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:36.67159456Z
# remembered: backed up at 2026-12-28T11:31:37.229447178Z
# remembered: point of no return at 2026-12-28T11:31:37.229447178Z
# remembered: to be ended Restart db-1 of epoch 2 at 2026-12-28T11:31:42.971039002Z
# remembered: last taken Restart db-1 of epoch 2 at 2026-12-28T11:31:42.971039002Z
# remembered: committed 4 in 3e3c46aa-02b2-11f2-86cf-19528336a9a0
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied true, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied true, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
# remembered: silent d6ee1c51-2252-41d8-856b-1c2b6719b500, since Some(2026-12-28T11:31:39.47150092Z), replaced false
# remembered: plan 1 bf88c975b25949556b3ae0622df745ef3ced3c614c57e22e59c6951a9c294ea8
# remembered: plan is in EnterRecovery
# remembered: plan was approved at 2026-12-28T11:31:42.751129707Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "68"
  uid: d800224d-de9b-35e0-85af-8c0211278421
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
  approvedRunID: 12c07bcb-1e24-411a-5743-b0a551758409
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
    approvedPlanHash: bf88c975b25949556b3ae0622df745ef3ced3c614c57e22e59c6951a9c294ea8
    replaceLostNodes: true
    carryOut: false
status:
  phase: Recovering
  progress: 0/3
  step: restart the process of db-1 in its pod
  blockedBy: ""
  message: restart the process of db-1 in its pod
  leader: db-1
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 2
  observedGeneration: 5
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:36Z"
  lastRestartAt: "2026-12-28T11:31:36Z"
  gateHeldSince: "2026-12-28T11:31:36Z"
  lastProgressAt: "2026-12-28T11:31:42Z"
  deadlineAt: "2026-12-28T11:31:45Z"
  backedUpAt: "2026-12-28T11:31:37Z"
  intents:
  - verb: Restart
    target: db-1
    version: 1798457496
    epoch: 2
    at: "2026-12-28T11:31:42Z"
  taken:
    verb: Restart
    target: db-1
    version: 1798457496
    epoch: 2
    at: "2026-12-28T11:31:42Z"
  pointOfNoReturnAt: "2026-12-28T11:31:37Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25177 417424
    bootID: "1798457496"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      voter: true
      leader: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    doesNotSee:
    - d6ee1c51-2252-41d8-856b-1c2b6719b500
    step: failed in await_members
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25171 417399
    bootID: "1798457496"
    upgradeState: recovery
    flag: true
    raft:
      groupID: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      voter: true
      leader: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    doesNotSee:
    - d6ee1c51-2252-41d8-856b-1c2b6719b500
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25162 417374
    bootID: "1798457496"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      voter: true
      leader: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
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
  - hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podName: db-2
    since: "2026-12-28T11:31:39Z"
    gone: Volume
    gonePodUID: 25162 417374
    goneAt: "2026-12-28T11:31:37Z"
    givenUp: false
  recovery:
    step: EnterRecovery
    plan:
    - "known: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2 has been unresponsive since 2026-12-28T11:31:39.47150092Z; its volume is gone"
    - "known: db-0 (host ec62b702-9835-45e5-b982-d6a8a934dd1d) answers and is in upgrade state recovery; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host 94493da2-760a-4421-bebe-f33577638a4b) answers and is in upgrade state recovery; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: 94493da2-760a-4421-bebe-f33577638a4b, ec62b702-9835-45e5-b982-d6a8a934dd1d"
    - "recovery plan 1: permanently removed, can never rejoin: d6ee1c51-2252-41d8-856b-1c2b6719b500"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that only the removed hosts have"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: bf88c975b25949556b3ae0622df745ef3ced3c614c57e22e59c6951a9c294ea8
    blockedBy: []
    startedAt: "2026-12-28T11:31:42Z"
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:42Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: restart the process of db-1 in its pod
    observedGeneration: 5
    reason: Recovering
    status: "True"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 2
    startedAt: "2026-12-28T11:31:07.279904067Z"
    preflightPassedAt: "2026-12-28T11:31:36.128311908Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-28T11:31:36.67159456Z"
    gateHeldSince: "2026-12-28T11:31:36.933764966Z"
    backedUpAt: "2026-12-28T11:31:37.229447178Z"
    pointOfNoReturnAt: "2026-12-28T11:31:37.229447178Z"
    intents:
    - action:
        Restart:
          node: 0/db-1
          generation: 1798457496
      epoch: 2
      at: "2026-12-28T11:31:42.971039002Z"
    lastRestart:
      action:
        Restart:
          node: 0/db-1
          generation: 1798457496
      epoch: 2
      at: "2026-12-28T11:31:42.971039002Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467242
        sequence: 7724316128566050842
        hostPodUID: 25177 417424
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467255
        sequence: 7724316128566050844
        hostPodUID: 25171 417399
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467280
        sequence: 7724316128566050848
        hostPodUID: 25162 417374
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: d123b1d08038a3b8
      since: "2026-12-28T11:31:42.971039002Z"
    commit:
      group: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      index: 4
    unresponsive:
      d6ee1c51-2252-41d8-856b-1c2b6719b500:
        pod: 0/db-2
        since: "2026-12-28T11:31:39.47150092Z"
        evidence:
          loss: Volume
          podUID: 25162 417374
          at: "2026-12-28T11:31:37.546436561Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 94493da2-760a-4421-bebe-f33577638a4b
        - ec62b702-9835-45e5-b982-d6a8a934dd1d
        excluded:
        - d6ee1c51-2252-41d8-856b-1c2b6719b500
        text: |
          plan: 1
          survivor: 94493da2-760a-4421-bebe-f33577638a4b
          survivor: ec62b702-9835-45e5-b982-d6a8a934dd1d
          excluded: d6ee1c51-2252-41d8-856b-1c2b6719b500
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        d6ee1c51-2252-41d8-856b-1c2b6719b500: 0/db-2
      step: EnterRecovery
      stepSince: "2026-12-28T11:31:42.924664348Z"
      frozenAt: "2026-12-28T11:31:42.482949006Z"
      lostAt: "2026-12-28T11:31:39.47150092Z"
      provenAt: "2026-12-28T11:31:42.47150092Z"
      needsHuman: false
      forwardOnly: false
      approvedAt: "2026-12-28T11:31:42.751129707Z"
