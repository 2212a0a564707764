# Written by `group0-operator local` on real nodes.
# remembered: run 5a761a78-e70f-f93c-990b-972576fbd816
# remembered: epoch 3
# remembered: started at 2026-12-30T01:22:09.53407244Z
# remembered: preflight passed at 2026-12-30T01:22:31.258869403Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-30T01:23:10.667961733Z
# remembered: cancelled at 2026-12-30T01:23:10.902298087Z
# remembered: begun Disown of epoch 3 at 2026-12-30T01:23:10.902298087Z
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied false, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied false, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied false, restarted 0
# remembered: silent 13c5c1a4-af5f-4938-aa6b-c15cec4222d2, since Some(2026-12-30T01:23:10.902298087Z), replaced false
# remembered: ended 5a761a78-e70f-f93c-990b-972576fbd816 Cancelled at 2026-12-30T01:23:10Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "76"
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
  phase: Cancelled
  progress: 0/3
  step: remove this Group0Upgrade as the owner of the StatefulSet db
  blockedBy: Cancelled
  message: "the upgrade was cancelled: unset spec.cancel to begin it again"
  runID: 5a761a78-e70f-f93c-990b-972576fbd816
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-30T01:22:09Z"
  preflightPassedAt: "2026-12-30T01:22:31Z"
  lastRestartAt: "2026-12-30T01:23:10Z"
  lastProgressAt: "2026-12-30T01:23:10Z"
  cancelledAt: "2026-12-30T01:23:10Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2026-12-30T01:23:10Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podUID: 15585 221650
    bootID: "1798593788"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: starting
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
    doesNotSee:
    - 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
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
    doesNotSee:
    - 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podName: db-0
    since: "2026-12-30T01:23:10Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 5a761a78-e70f-f93c-990b-972576fbd816
    startedAt: "2026-12-30T01:22:09Z"
    endedAt: "2026-12-30T01:23:10Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:31Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:30Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:23:10Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Degraded
  journal:
    runID: 5a761a78-e70f-f93c-990b-972576fbd816
    epoch: 3
    startedAt: "2026-12-30T01:22:09.53407244Z"
    preflightPassedAt: "2026-12-30T01:22:31.258869403Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-30T01:23:10.667961733Z"
    cancelledAt: "2026-12-30T01:23:10.902298087Z"
    intents:
    - action:
        Disown:
          set: db
          version: 4
      epoch: 3
      at: "2026-12-30T01:23:10.902298087Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729377
        sequence: 7724901498248757266
        hostPodUID: 15554 221378
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729419
        sequence: 7724901506838691848
        hostPodUID: 15579 221598
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729537
        sequence: 7724901502543724557
        hostPodUID: 15573 221536
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: 9f5bba634182665e
      since: "2026-12-30T01:23:10.902298087Z"
    unresponsive:
      13c5c1a4-af5f-4938-aa6b-c15cec4222d2:
        pod: 0/db-0
        since: "2026-12-30T01:23:10.902298087Z"
        replaced: false
