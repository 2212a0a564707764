# Written by `group0-operator local` on real nodes.
# remembered: run 5a761a78-e70f-f93c-990b-972576fbd816
# remembered: epoch 3
# remembered: started at 2026-12-30T01:22:09.53407244Z
# remembered: preflight passed at 2026-12-30T01:22:31.258869403Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-30T01:23:10.667961733Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2026-12-30T01:23:10.667961733Z
# remembered: last taken Recreate db-0 of epoch 3 at 2026-12-30T01:23:10.667961733Z
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied false, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied false, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "74"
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
  runID: 5a761a78-e70f-f93c-990b-972576fbd816
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-30T01:22:09Z"
  preflightPassedAt: "2026-12-30T01:22:31Z"
  lastRestartAt: "2026-12-30T01:23:10Z"
  lastProgressAt: "2026-12-30T01:23:10Z"
  deadlineAt: "2026-12-30T01:23:13Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 15554 221378
    version: 1798593729376
    epoch: 3
    at: "2026-12-30T01:23:10Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 15554 221378
    version: 1798593729376
    epoch: 3
    at: "2026-12-30T01:23:10Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podUID: 15554 221378
    bootID: "1798593788"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podUID: 15579 221598
    bootID: "1798593790"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podUID: 15573 221536
    bootID: "1798593789"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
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
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:22:30Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:31Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:30Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Degraded
  journal:
    runID: 5a761a78-e70f-f93c-990b-972576fbd816
    epoch: 3
    startedAt: "2026-12-30T01:22:09.53407244Z"
    preflightPassedAt: "2026-12-30T01:22:31.258869403Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-30T01:23:10.667961733Z"
    intents:
    - action:
        Recreate:
          node: 0/db-0
          uid: 15554 221378
          version: 1798593729376
      epoch: 3
      at: "2026-12-30T01:23:10.667961733Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-0
          uid: 15554 221378
          version: 1798593729376
      epoch: 3
      at: "2026-12-30T01:23:10.667961733Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729376
        sequence: 7724901498248757266
        hostPodUID: 15554 221378
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729419
        sequence: 7724901506838691846
        hostPodUID: 15579 221598
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729537
        sequence: 7724901502543724555
        hostPodUID: 15573 221536
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: ddf49225df57212e
      since: "2026-12-30T01:23:10.667961733Z"
