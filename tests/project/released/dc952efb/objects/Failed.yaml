# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 1c88517d-ef11-80e1-2270-b09e366af5dc
# remembered: epoch 4
# remembered: started at 2026-12-26T15:16:17.177444964Z
# remembered: preflight passed at 2026-12-26T15:16:17.203259123Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2026-12-26T15:16:17.224608695Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2026-12-26T15:16:17.224608695Z
# remembered: last taken Recreate db-2 of epoch 3 at 2026-12-26T15:16:17.224608695Z
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied false, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied false, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied false, restarted 0
# remembered: silent 51b226b9-1d9a-41be-ad0b-c28adb17ee4e, since Some(2026-12-26T15:16:17.704368612Z), replaced false
# remembered: silent 6fa335df-2d87-4872-b6c3-26b3ba7134a8, since Some(2026-12-26T15:16:17.704368612Z), replaced false
# remembered: silent fbb5ad99-e82e-4fa2-a145-9dc972fd7306, since Some(2026-12-26T15:16:17.704368612Z), replaced false
# remembered: ended 9769c1ba-35df-2ccd-7dc1-56687e6153f1 Cancelled at 2026-12-26T15:16:17Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "72"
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
  runID: 1c88517d-ef11-80e1-2270-b09e366af5dc
  epoch: 4
  observedGeneration: 0
  startedAt: "2026-12-26T15:16:17Z"
  preflightPassedAt: "2026-12-26T15:16:17Z"
  lastRestartAt: "2026-12-26T15:16:17Z"
  lastProgressAt: "2026-12-26T15:16:17Z"
  deadlineAt: "2026-12-26T15:16:20Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 28563 2761694
    version: 1798298144230
    epoch: 3
    at: "2026-12-26T15:16:17Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 28563 2761694
    version: 1798298144230
    epoch: 3
    at: "2026-12-26T15:16:17Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    bootID: "1798298177"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    bootID: "1798298177"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    bootID: "1798298177"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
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
  - "wait for approval: spec.approvedRunID must be 1c88517d-ef11-80e1-2270-b09e366af5dc"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podName: db-1
    since: "2026-12-26T15:16:17Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podName: db-2
    since: "2026-12-26T15:16:17Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podName: db-0
    since: "2026-12-26T15:16:17Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    startedAt: "2026-12-26T15:15:44Z"
    endedAt: "2026-12-26T15:16:17Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:16:17Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:16:17Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:17Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:17Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:15:57Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:17Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: 1c88517d-ef11-80e1-2270-b09e366af5dc
    epoch: 4
    startedAt: "2026-12-26T15:16:17.177444964Z"
    preflightPassedAt: "2026-12-26T15:16:17.203259123Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2026-12-26T15:16:17.224608695Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 28563 2761694
          version: 1798298144230
      epoch: 3
      at: "2026-12-26T15:16:17.224608695Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 28563 2761694
          version: 1798298144230
      epoch: 3
      at: "2026-12-26T15:16:17.224608695Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144163
        sequence: 7723631858671419396
        hostPodUID: 28576 2761716
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144186
        sequence: 7723631858671419402
        hostPodUID: 28569 2761705
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144230
        sequence: 7723631858671419406
        hostPodUID: 28563 2761694
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2026-12-26T15:16:17.704368612Z"
    unresponsive:
      51b226b9-1d9a-41be-ad0b-c28adb17ee4e:
        pod: 0/db-1
        since: "2026-12-26T15:16:17.704368612Z"
        replaced: false
      6fa335df-2d87-4872-b6c3-26b3ba7134a8:
        pod: 0/db-2
        since: "2026-12-26T15:16:17.704368612Z"
        replaced: false
      fbb5ad99-e82e-4fa2-a145-9dc972fd7306:
        pod: 0/db-0
        since: "2026-12-26T15:16:17.704368612Z"
        replaced: false
