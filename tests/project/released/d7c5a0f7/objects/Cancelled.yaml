# Written by `group0-operator local` on real nodes.
# remembered: run 12c07bcb-1e24-411a-5743-b0a551758409
# remembered: epoch 3
# remembered: started at 2026-12-28T11:31:07.279904067Z
# remembered: preflight passed at 2026-12-28T11:31:22.792107825Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-28T11:31:49.255551981Z
# remembered: cancelled at 2026-12-28T11:31:49.32789761Z
# remembered: begun Disown of epoch 3 at 2026-12-28T11:31:49.32789761Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied false, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied false, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
# remembered: silent ec62b702-9835-45e5-b982-d6a8a934dd1d, since Some(2026-12-28T11:31:49.32789761Z), replaced false
# remembered: ended 12c07bcb-1e24-411a-5743-b0a551758409 Cancelled at 2026-12-28T11:31:49Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "67"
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
  phase: Cancelled
  progress: 0/3
  step: remove this Group0Upgrade as the owner of the StatefulSet db
  blockedBy: Cancelled
  message: "the upgrade was cancelled: unset spec.cancel to begin it again"
  runID: 12c07bcb-1e24-411a-5743-b0a551758409
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-28T11:31:07Z"
  preflightPassedAt: "2026-12-28T11:31:22Z"
  lastRestartAt: "2026-12-28T11:31:49Z"
  lastProgressAt: "2026-12-28T11:31:49Z"
  cancelledAt: "2026-12-28T11:31:49Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2026-12-28T11:31:49Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podUID: 25445 418683
    bootID: "1798457508"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: starting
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
    doesNotSee:
    - ec62b702-9835-45e5-b982-d6a8a934dd1d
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
    doesNotSee:
    - ec62b702-9835-45e5-b982-d6a8a934dd1d
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podName: db-0
    since: "2026-12-28T11:31:49Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 12c07bcb-1e24-411a-5743-b0a551758409
    startedAt: "2026-12-28T11:31:07Z"
    endedAt: "2026-12-28T11:31:49Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Degraded
  journal:
    runID: 12c07bcb-1e24-411a-5743-b0a551758409
    epoch: 3
    startedAt: "2026-12-28T11:31:07.279904067Z"
    preflightPassedAt: "2026-12-28T11:31:22.792107825Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-28T11:31:49.255551981Z"
    cancelledAt: "2026-12-28T11:31:49.32789761Z"
    intents:
    - action:
        Disown:
          set: db
          version: 4
      epoch: 3
      at: "2026-12-28T11:31:49.32789761Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467244
        sequence: 7724316180105658386
        hostPodUID: 25386 418544
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467257
        sequence: 7724316184400625672
        hostPodUID: 25436 418655
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467282
        sequence: 7724316184400625677
        hostPodUID: 25429 418624
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: 24d4584875b529bb
      since: "2026-12-28T11:31:49.32789761Z"
    unresponsive:
      ec62b702-9835-45e5-b982-d6a8a934dd1d:
        pod: 0/db-0
        since: "2026-12-28T11:31:49.32789761Z"
        replaced: false
