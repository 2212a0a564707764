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
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied true, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied true, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied true, restarted 0
# remembered: silent 53b0f3c5-abc1-4e99-8e6d-ef3524756eec, since Some(2026-12-30T01:22:57.014509958Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "63"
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
  phase: Synchronizing
  progress: 0/3
  step: "waiting: PodDown"
  blockedBy: PodDown
  message: "db-2 does not run: signal: 9 (SIGKILL)"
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
    backedUp: true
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
    backedUp: true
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
    backedUp: true
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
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
  conditions:
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:22:51Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:51Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:22:54Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:51Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:54Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:22:55Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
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
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729417
        sequence: 7724901429529280543
        hostPodUID: 15486 219775
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729535
        sequence: 7724901425234313248
        hostPodUID: 15480 219712
        backedUp: true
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
