# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 2
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:36.128311908Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:36.67159456Z
# remembered: backed up at 2026-12-28T11:31:37.229447178Z
# remembered: point of no return at 2026-12-28T11:31:37.229447178Z
# remembered: committed 4 in 3e3c46aa-02b2-11f2-86cf-19528336a9a0
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied true, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied true, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied true, restarted 0
# remembered: silent d6ee1c51-2252-41d8-856b-1c2b6719b500, since Some(2026-12-28T11:31:39.47150092Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "57"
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
    replaceLostNodes: true
    carryOut: false
status:
  phase: Synchronizing
  progress: 0/3
  step: "waiting: PodDown"
  blockedBy: PodDown
  message: "db-2 does not run: signal: 9 (SIGKILL)"
  leader: db-1
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 2
  observedGeneration: 4
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:36Z"
  lastRestartAt: "2026-12-28T11:31:36Z"
  gateHeldSince: "2026-12-28T11:31:36Z"
  lastProgressAt: "2026-12-28T11:31:37Z"
  deadlineAt: "2026-12-28T11:31:40Z"
  backedUpAt: "2026-12-28T11:31:37Z"
  pointOfNoReturnAt: "2026-12-28T11:31:37Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25177 417424
    bootID: "1798457496"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      voter: true
      leader: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    doesNotSee:
    - d6ee1c51-2252-41d8-856b-1c2b6719b500
    step: await_members
    since: "2026-12-28T11:31:37Z"
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-0 is in step await_members, waiting for
      d6ee1c51-2252-41d8-856b-1c2b6719b500 to enter synchronize
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25171 417399
    bootID: "1798457496"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: 3e3c46aa-02b2-11f2-86cf-19528336a9a0
      voter: true
      leader: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    doesNotSee:
    - d6ee1c51-2252-41d8-856b-1c2b6719b500
    step: await_members
    since: "2026-12-28T11:31:37Z"
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-1 is in step await_members, waiting for
      d6ee1c51-2252-41d8-856b-1c2b6719b500 to enter synchronize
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
    backedUp: true
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  plan:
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
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:36Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:37Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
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
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467242
        sequence: 7724316128566050839
        hostPodUID: 25177 417424
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467255
        sequence: 7724316128566050841
        hostPodUID: 25171 417399
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467280
        sequence: 7724316128566050848
        hostPodUID: 25162 417374
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: b017b7877267c9de
      since: "2026-12-28T11:31:37.546436561Z"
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
