# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 2
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: preflight passed at 2026-12-26T15:16:06.93643255Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-26T15:16:07.265207366Z
# remembered: backed up at 2026-12-26T15:16:07.670134633Z
# remembered: point of no return at 2026-12-26T15:16:07.670134633Z
# remembered: committed 4 in 466abee8-013f-11f2-9877-150020520fb9
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied false, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied false, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied false, restarted 0
# remembered: silent 6fa335df-2d87-4872-b6c3-26b3ba7134a8, since Some(2026-12-26T15:16:09.437887418Z), replaced false
# remembered: plan 1 ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd
# remembered: plan is in Approve
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 3
  name: released
  resourceVersion: "63"
  uid: db4f4a60-2f1c-6e7a-9c4a-ad460919ba09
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
  approvedRunID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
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
  message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
  leader: db-1
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 2
  observedGeneration: 3
  startedAt: "2026-12-26T15:15:44Z"
  preflightPassedAt: "2026-12-26T15:16:06Z"
  lastRestartAt: "2026-12-26T15:16:07Z"
  gateHeldSince: "2026-12-26T15:16:07Z"
  lastProgressAt: "2026-12-26T15:16:08Z"
  deadlineAt: "2026-12-26T15:16:11Z"
  backedUpAt: "2026-12-26T15:16:07Z"
  pointOfNoReturnAt: "2026-12-26T15:16:07Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 28060 2760746
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 466abee8-013f-11f2-9877-150020520fb9
      voter: true
      leader: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    doesNotSee:
    - 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    step: ask_members
    since: "2026-12-26T15:16:08Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: "the upgrade of db-0 is in step ask_members, waiting for answer of 6fa335df-2d87-4872-b6c3-26b3ba7134a8 to GetGroup0UpgradeState; the next attempt, because the last one failed: 6fa335df-2d87-4872-b6c3-26b3ba7134a8: connection closed: Unavailable: Connection"
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 28051 2760734
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 466abee8-013f-11f2-9877-150020520fb9
      voter: true
      leader: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    doesNotSee:
    - 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    step: ask_members
    since: "2026-12-26T15:16:07Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: "the upgrade of db-1 is in step ask_members, waiting for answer of 6fa335df-2d87-4872-b6c3-26b3ba7134a8 to GetGroup0UpgradeState; the next attempt, because the last one failed: 6fa335df-2d87-4872-b6c3-26b3ba7134a8: connection closed: Unavailable: Connection"
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 28045 2760717
    bootID: "1798298167"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 466abee8-013f-11f2-9877-150020520fb9
      voter: true
      leader: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  stall:
    class: NodeLost
    evidence: "permanently lost: db-2; lost voters of group 0: 1 of 3"
    since: "2026-12-26T15:16:08Z"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podName: db-2
    since: "2026-12-26T15:16:09Z"
    gone: Volume
    gonePodUID: 28045 2760717
    goneAt: "2026-12-26T15:16:08Z"
    givenUp: false
  recovery:
    step: Approve
    plan:
    - "known: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2 has been unresponsive since 2026-12-26T15:16:09.437887418Z; its volume is gone"
    - "known: db-0 (host fbb5ad99-e82e-4fa2-a145-9dc972fd7306) answers and is in upgrade state use_pre_raft_procedures; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e) answers and is in upgrade state use_pre_raft_procedures; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e, fbb5ad99-e82e-4fa2-a145-9dc972fd7306"
    - "recovery plan 1: permanently removed, can never rejoin: 6fa335df-2d87-4872-b6c3-26b3ba7134a8"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that only the removed hosts have"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: Approve, Fence, EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd
    blockedBy: []
    startedAt: "2026-12-26T15:16:12Z"
  conditions:
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:16:11Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:16:11Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:16:08Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:16:12Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:16:06Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:16:12Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:07Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to ef5391f274f6df9e5d9f9adcc79d6a6b862bc23b69a0086534a4e225cc862fdd to approve it; see troubleshooting/approve in the manual"
    observedGeneration: 3
    reason: AwaitingApproval
    status: "True"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 2
    startedAt: "2026-12-26T15:15:44.226632602Z"
    preflightPassedAt: "2026-12-26T15:16:06.93643255Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-26T15:16:07.265207366Z"
    gateHeldSince: "2026-12-26T15:16:07.479394939Z"
    backedUpAt: "2026-12-26T15:16:07.670134633Z"
    pointOfNoReturnAt: "2026-12-26T15:16:07.670134633Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144161
        sequence: 7723631815721746460
        hostPodUID: 28060 2760746
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144184
        sequence: 7723631815721746460
        hostPodUID: 28051 2760734
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144228
        sequence: 7723631815721746461
        hostPodUID: 28045 2760717
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 09b40c68ceda9eb1
      since: "2026-12-26T15:16:08.03689489Z"
    commit:
      group: 466abee8-013f-11f2-9877-150020520fb9
      index: 4
    unresponsive:
      6fa335df-2d87-4872-b6c3-26b3ba7134a8:
        pod: 0/db-2
        since: "2026-12-26T15:16:09.437887418Z"
        evidence:
          loss: Volume
          podUID: 28045 2760717
          at: "2026-12-26T15:16:08.019561796Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        - fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        excluded:
        - 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        text: |
          plan: 1
          survivor: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
          survivor: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
          excluded: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        6fa335df-2d87-4872-b6c3-26b3ba7134a8: 0/db-2
      step: Approve
      stepSince: "2026-12-26T15:16:12.44772473Z"
      frozenAt: "2026-12-26T15:16:12.44772473Z"
      lostAt: "2026-12-26T15:16:09.437887418Z"
      provenAt: "2026-12-26T15:16:12.437887418Z"
      needsHuman: false
      forwardOnly: false
