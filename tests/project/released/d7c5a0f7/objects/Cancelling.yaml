# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 3
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:22.792107825Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:49.255551981Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2026-12-28T11:31:49.255551981Z
# remembered: last taken Recreate db-0 of epoch 3 at 2026-12-28T11:31:49.255551981Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied false, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied false, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "65"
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
  cancel: true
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
  phase: Cancelling
  progress: 1/3
  step: recreate pod db-0
  blockedBy: ""
  message: recreate pod db-0
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:22Z"
  lastRestartAt: "2026-12-28T11:31:49Z"
  lastProgressAt: "2026-12-28T11:31:49Z"
  deadlineAt: "2026-12-28T11:31:52Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 25386 418544
    version: 1798457467243
    epoch: 3
    at: "2026-12-28T11:31:49Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 25386 418544
    version: 1798457467243
    epoch: 3
    at: "2026-12-28T11:31:49Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25386 418544
    bootID: "1798457508"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podUID: 25436 418655
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podUID: 25429 418624
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
  - >-
    recreate pod db-0, then wait until all nodes see each other up and have
    compared schemas
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 3
    startedAt: "2026-12-28T11:31:07.279904067Z"
    preflightPassedAt: "2026-12-28T11:31:22.792107825Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-28T11:31:49.255551981Z"
    intents:
    - action:
        Recreate:
          node: 0/db-0
          uid: 25386 418544
          version: 1798457467243
      epoch: 3
      at: "2026-12-28T11:31:49.255551981Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-0
          uid: 25386 418544
          version: 1798457467243
      epoch: 3
      at: "2026-12-28T11:31:49.255551981Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467243
        sequence: 7724316180105658386
        hostPodUID: 25386 418544
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467257
        sequence: 7724316184400625670
        hostPodUID: 25436 418655
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467282
        sequence: 7724316184400625675
        hostPodUID: 25429 418624
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: 76f31631ca6bc137
      since: "2026-12-28T11:31:49.255551981Z"
