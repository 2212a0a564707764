# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 2
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: preflight passed at 2026-12-31T19:28:26.683821956Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-31T19:28:27.445607398Z
# remembered: backed up at 2026-12-31T19:28:28.1774797Z
# remembered: point of no return at 2026-12-31T19:28:28.1774797Z
# remembered: committed 4 in 5afe3654-0550-11f2-9eaa-eba01b7286f9
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
# remembered: silent ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b, since Some(2026-12-31T19:28:30.009170556Z), replaced false
# remembered: plan 1 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224
# remembered: plan is in Approve
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "61"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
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
  approvedRunID: acafa305-a02f-4bee-ad56-a6697745b35b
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
  message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
  leader: db-1
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-31T19:27:51Z"
  preflightPassedAt: "2026-12-31T19:28:26Z"
  lastRestartAt: "2026-12-31T19:28:27Z"
  gateHeldSince: "2026-12-31T19:28:27Z"
  lastProgressAt: "2026-12-31T19:28:28Z"
  deadlineAt: "2026-12-31T19:28:31Z"
  backedUpAt: "2026-12-31T19:28:28Z"
  pointOfNoReturnAt: "2026-12-31T19:28:28Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14676 78839
    bootID: "1798745307"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 5afe3654-0550-11f2-9eaa-eba01b7286f9
      voter: true
      leader: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    doesNotSee:
    - ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    step: await_members
    since: "2026-12-31T19:28:28Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-0 is in step await_members, waiting for
      ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b to enter synchronize
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14670 78802
    bootID: "1798745307"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 5afe3654-0550-11f2-9eaa-eba01b7286f9
      voter: true
      leader: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    doesNotSee:
    - ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    step: await_members
    since: "2026-12-31T19:28:28Z"
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-1 is in step await_members, waiting for
      ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b to enter synchronize
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14664 78769
    bootID: "1798745306"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: 5afe3654-0550-11f2-9eaa-eba01b7286f9
      voter: true
      leader: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: down
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  stall:
    class: NodeLost
    evidence: "permanently lost: db-2; lost voters of group 0: 1 of 3"
    since: "2026-12-31T19:28:28Z"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podName: db-2
    since: "2026-12-31T19:28:30Z"
    gone: Volume
    gonePodUID: 14664 78769
    goneAt: "2026-12-31T19:28:28Z"
    givenUp: false
  recovery:
    step: Approve
    plan:
    - "known: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2 has been unresponsive since 2026-12-31T19:28:30.009170556Z; its volume is gone"
    - "known: db-0 (host bff28b72-da5b-4056-970a-4c145dffa27e) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "known: db-1 (host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b) answers and is in upgrade state synchronize; its Raft log ends at term 2 index 4 and is committed up to index 4"
    - "recovery plan 1: survivors: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b, bff28b72-da5b-4056-970a-4c145dffa27e"
    - "recovery plan 1: permanently removed, can never rejoin: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b"
    - "recovery plan 1: once all survivors are in recovery mode, the survivor with the longest Raft log becomes the source of the schema. Every survivor then merges the source's schema into its own"
    - "would be lost: schema changes that only the removed hosts have"
    - "expected: each survivor is restarted twice, one at a time; schema changes may fail until the recovery ends"
    - "steps to come: Approve, Fence, EnterRecovery, RollForward, ResetGroup0, RemoveLost, AgreeSchema, LeaveRecovery, Verify, Replace"
    planHash: 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224
    blockedBy: []
    startedAt: "2026-12-31T19:28:33Z"
  conditions:
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:31Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:28:31Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:26Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:33Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:26Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:28:33Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:28Z"
    message: "recovery plan 1 is ready: read status.recovery.plan, then set spec.recovery.approvedPlanHash to 3fa48f6e627ecee22c0fde5f1d0a8280ea106d94bcb478cc679538b5a0ef9224 to approve it; see node/recovery-steps#approve in the manual"
    observedGeneration: 4
    reason: AwaitingApproval
    status: "True"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 2
    startedAt: "2026-12-31T19:27:51.7325163Z"
    preflightPassedAt: "2026-12-31T19:28:26.683821956Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-31T19:28:27.445607398Z"
    gateHeldSince: "2026-12-31T19:28:27.768011638Z"
    backedUpAt: "2026-12-31T19:28:28.1774797Z"
    pointOfNoReturnAt: "2026-12-31T19:28:28.1774797Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271660
        sequence: 7725552267398479895
        hostPodUID: 14676 78839
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271691
        sequence: 7725552267398479897
        hostPodUID: 14670 78802
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271731
        sequence: 7725552263103512606
        hostPodUID: 14664 78769
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: d98367a58ceef12b
      since: "2026-12-31T19:28:28.63818324Z"
    commit:
      group: 5afe3654-0550-11f2-9eaa-eba01b7286f9
      index: 4
    unresponsive:
      ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b:
        pod: 0/db-2
        since: "2026-12-31T19:28:30.009170556Z"
        evidence:
          loss: Volume
          podUID: 14664 78769
          at: "2026-12-31T19:28:28.63818324Z"
        replaced: false
    recovery:
      plan:
        number: 1
        survivors:
        - 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        - bff28b72-da5b-4056-970a-4c145dffa27e
        excluded:
        - ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        text: |
          plan: 1
          survivor: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
          survivor: bff28b72-da5b-4056-970a-4c145dffa27e
          excluded: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
          donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
          steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
      trigger: NodeLost
      pods:
        ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b: 0/db-2
      step: Approve
      stepSince: "2026-12-31T19:28:33.017131692Z"
      frozenAt: "2026-12-31T19:28:33.017131692Z"
      lostAt: "2026-12-31T19:28:30.009170556Z"
      provenAt: "2026-12-31T19:28:33.009170556Z"
      needsHuman: false
      forwardOnly: false
