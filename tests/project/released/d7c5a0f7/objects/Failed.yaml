# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run f862c11a-dbd8-d778-39e8-579774a6f8ac
# remembered: epoch 4
# remembered: started at 2026-12-28T11:31:49.588110791Z
# remembered: preflight passed at 2026-12-28T11:31:49.648920196Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2026-12-28T11:31:49.693707488Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2026-12-28T11:31:49.693707488Z
# remembered: last taken Recreate db-2 of epoch 3 at 2026-12-28T11:31:49.693707488Z
# remembered: host ec62b702-9835-45e5-b982-d6a8a934dd1d in db-0, copied false, restarted 0
# remembered: host 94493da2-760a-4421-bebe-f33577638a4b in db-1, copied false, restarted 0
# remembered: host d6ee1c51-2252-41d8-856b-1c2b6719b500 in db-2, copied false, restarted 0
# remembered: silent 94493da2-760a-4421-bebe-f33577638a4b, since Some(2026-12-28T11:31:50.938314292Z), replaced false
# remembered: silent d6ee1c51-2252-41d8-856b-1c2b6719b500, since Some(2026-12-28T11:31:50.938314292Z), replaced false
# remembered: silent ec62b702-9835-45e5-b982-d6a8a934dd1d, since Some(2026-12-28T11:31:50.938314292Z), replaced false
# remembered: ended 12c07bcb-1e24-411a-5743-b0a551758409 Cancelled at 2026-12-28T11:31:49Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "77"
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
  phase: Rolling
  progress: 0/3
  step: "waiting: IntentOpen"
  blockedBy: IntentOpen
  message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
  runID: f862c11a-dbd8-d778-39e8-579774a6f8ac
  epoch: 4
  observedGeneration: 0
  startedAt: "2026-12-28T11:31:49Z"
  preflightPassedAt: "2026-12-28T11:31:49Z"
  lastRestartAt: "2026-12-28T11:31:49Z"
  lastProgressAt: "2026-12-28T11:31:50Z"
  deadlineAt: "2026-12-28T11:31:53Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 25429 418624
    version: 1798457467282
    epoch: 3
    at: "2026-12-28T11:31:49Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 25429 418624
    version: 1798457467282
    epoch: 3
    at: "2026-12-28T11:31:49Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: 94493da2-760a-4421-bebe-f33577638a4b
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    bootID: "1798457509"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 398ed771-69fd-392e-b766-078abd82a4b1
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: nothing can be seen"
  plan:
  - >-
    set consistent_cluster_management and consistent_cluster_management_hold in the
    pod template of db
  - >-
    recreate pod db-2, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-1, then wait until all nodes see each other up and have
    compared schemas
  - >-
    recreate pod db-0, then wait until all nodes see each other up and have
    compared schemas
  - "wait for approval: spec.approvedRunID must be f862c11a-dbd8-d778-39e8-579774a6f8ac"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 94493da2-760a-4421-bebe-f33577638a4b
    podName: db-1
    since: "2026-12-28T11:31:50Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: d6ee1c51-2252-41d8-856b-1c2b6719b500
    podName: db-2
    since: "2026-12-28T11:31:50Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: ec62b702-9835-45e5-b982-d6a8a934dd1d
    podName: db-0
    since: "2026-12-28T11:31:50Z"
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
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-28T11:31:49Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-28T11:31:50Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-28T11:31:50Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-28T11:31:48Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-28T11:31:22Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-28T11:31:07Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-28T11:31:50Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: f862c11a-dbd8-d778-39e8-579774a6f8ac
    epoch: 4
    startedAt: "2026-12-28T11:31:49.588110791Z"
    preflightPassedAt: "2026-12-28T11:31:49.648920196Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2026-12-28T11:31:49.693707488Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 25429 418624
          version: 1798457467282
      epoch: 3
      at: "2026-12-28T11:31:49.693707488Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 25429 418624
          version: 1798457467282
      epoch: 3
      at: "2026-12-28T11:31:49.693707488Z"
    nodes:
      0/db-0:
        host: ec62b702-9835-45e5-b982-d6a8a934dd1d
        podVersion: 1798457467244
        sequence: 7724316184400625670
        hostPodUID: 25445 418683
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 94493da2-760a-4421-bebe-f33577638a4b
        podVersion: 1798457467257
        sequence: 7724316184400625675
        hostPodUID: 25436 418655
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: d6ee1c51-2252-41d8-856b-1c2b6719b500
        podVersion: 1798457467282
        sequence: 7724316184400625680
        hostPodUID: 25429 418624
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2026-12-28T11:31:50.938314292Z"
    unresponsive:
      94493da2-760a-4421-bebe-f33577638a4b:
        pod: 0/db-1
        since: "2026-12-28T11:31:50.938314292Z"
        replaced: false
      d6ee1c51-2252-41d8-856b-1c2b6719b500:
        pod: 0/db-2
        since: "2026-12-28T11:31:50.938314292Z"
        replaced: false
      ec62b702-9835-45e5-b982-d6a8a934dd1d:
        pod: 0/db-0
        since: "2026-12-28T11:31:50.938314292Z"
        replaced: false
