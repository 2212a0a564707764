# Written by `group0-operator local` on real nodes.
# remembered: run 9769c1ba-35df-2ccd-7dc1-56687e6153f1
# remembered: epoch 3
# remembered: started at 2026-12-26T15:15:44.226632602Z
# remembered: preflight passed at 2026-12-26T15:15:57.215350223Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-26T15:16:16.97095537Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2026-12-26T15:16:16.97095537Z
# remembered: last taken Recreate db-0 of epoch 3 at 2026-12-26T15:16:16.97095537Z
# remembered: host fbb5ad99-e82e-4fa2-a145-9dc972fd7306 in db-0, copied false, restarted 0
# remembered: host 51b226b9-1d9a-41be-ad0b-c28adb17ee4e in db-1, copied false, restarted 0
# remembered: host 6fa335df-2d87-4872-b6c3-26b3ba7134a8 in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 3
  name: released
  resourceVersion: "60"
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
  runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
  epoch: 3
  observedGeneration: 3
  startedAt: "2026-12-26T15:15:44Z"
  preflightPassedAt: "2026-12-26T15:15:57Z"
  lastRestartAt: "2026-12-26T15:16:16Z"
  lastProgressAt: "2026-12-26T15:16:16Z"
  deadlineAt: "2026-12-26T15:16:19Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 28544 2761671
    version: 1798298144162
    epoch: 3
    at: "2026-12-26T15:16:16Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 28544 2761671
    version: 1798298144162
    epoch: 3
    at: "2026-12-26T15:16:16Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
    podUID: 28544 2761671
    bootID: "1798298176"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
    podUID: 28569 2761705
    bootID: "1798298177"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
    podUID: 28563 2761694
    bootID: "1798298177"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 03669c42-b4e6-30bb-ae6e-802f06db7104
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
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-26T15:15:57Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-26T15:15:57Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-26T15:15:57Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-26T15:15:44Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-26T15:16:16Z"
    message: recreate pod db-0
    observedGeneration: 3
    reason: Cancelling
    status: "False"
    type: Degraded
  journal:
    runID: 9769c1ba-35df-2ccd-7dc1-56687e6153f1
    epoch: 3
    startedAt: "2026-12-26T15:15:44.226632602Z"
    preflightPassedAt: "2026-12-26T15:15:57.215350223Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-26T15:16:16.97095537Z"
    intents:
    - action:
        Recreate:
          node: 0/db-0
          uid: 28544 2761671
          version: 1798298144162
      epoch: 3
      at: "2026-12-26T15:16:16.97095537Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-0
          uid: 28544 2761671
          version: 1798298144162
      epoch: 3
      at: "2026-12-26T15:16:16.97095537Z"
    nodes:
      0/db-0:
        host: fbb5ad99-e82e-4fa2-a145-9dc972fd7306
        podVersion: 1798298144162
        sequence: 7723631854376452114
        hostPodUID: 28544 2761671
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 51b226b9-1d9a-41be-ad0b-c28adb17ee4e
        podVersion: 1798298144186
        sequence: 7723631858671419397
        hostPodUID: 28569 2761705
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 6fa335df-2d87-4872-b6c3-26b3ba7134a8
        podVersion: 1798298144230
        sequence: 7723631858671419401
        hostPodUID: 28563 2761694
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: a9ff65b3ba3eb215
      since: "2026-12-26T15:16:16.97095537Z"
