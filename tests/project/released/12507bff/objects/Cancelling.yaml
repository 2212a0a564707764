# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 3
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: preflight passed at 2026-12-31T19:28:09.909819919Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-31T19:28:39.606815674Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2026-12-31T19:28:39.606815674Z
# remembered: last taken Recreate db-0 of epoch 3 at 2026-12-31T19:28:39.606815674Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "67"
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
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-31T19:27:51Z"
  preflightPassedAt: "2026-12-31T19:28:09Z"
  lastRestartAt: "2026-12-31T19:28:39Z"
  lastProgressAt: "2026-12-31T19:28:39Z"
  deadlineAt: "2026-12-31T19:28:42Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 14776 79932
    version: 1798745271661
    epoch: 3
    at: "2026-12-31T19:28:39Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 14776 79932
    version: 1798745271661
    epoch: 3
    at: "2026-12-31T19:28:39Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14776 79932
    bootID: "1798745318"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14801 80033
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14795 80005
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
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
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 3
    startedAt: "2026-12-31T19:27:51.7325163Z"
    preflightPassedAt: "2026-12-31T19:28:09.909819919Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-31T19:28:39.606815674Z"
    intents:
    - action:
        Recreate:
          node: 0/db-0
          uid: 14776 79932
          version: 1798745271661
      epoch: 3
      at: "2026-12-31T19:28:39.606815674Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-0
          uid: 14776 79932
          version: 1798745271661
      epoch: 3
      at: "2026-12-31T19:28:39.606815674Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271661
        sequence: 7725552314643120146
        hostPodUID: 14776 79932
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271693
        sequence: 7725552318938087430
        hostPodUID: 14801 80033
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271733
        sequence: 7725552318938087435
        hostPodUID: 14795 80005
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: e257c99b3a5c609e
      since: "2026-12-31T19:28:39.606815674Z"
