# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 166def3e-866b-6e4b-028c-843af279958e
# remembered: epoch 4
# remembered: started at 2026-12-30T01:23:11.706132563Z
# remembered: preflight passed at 2026-12-30T01:23:11.80768824Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2026-12-30T01:23:11.869855455Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2026-12-30T01:23:11.869855455Z
# remembered: last taken Recreate db-2 of epoch 3 at 2026-12-30T01:23:11.869855455Z
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied false, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied false, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied false, restarted 0
# remembered: silent 13c5c1a4-af5f-4938-aa6b-c15cec4222d2, since Some(2026-12-30T01:23:14.463266228Z), replaced false
# remembered: silent 53b0f3c5-abc1-4e99-8e6d-ef3524756eec, since Some(2026-12-30T01:23:14.463266228Z), replaced false
# remembered: silent f59f90f1-7e51-4302-9272-28b844cd2b4a, since Some(2026-12-30T01:23:14.463266228Z), replaced false
# remembered: ended 5a761a78-e70f-f93c-990b-972576fbd816 Cancelled at 2026-12-30T01:23:10Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "86"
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
  runID: 166def3e-866b-6e4b-028c-843af279958e
  epoch: 4
  observedGeneration: 0
  startedAt: "2026-12-30T01:23:11Z"
  preflightPassedAt: "2026-12-30T01:23:11Z"
  lastRestartAt: "2026-12-30T01:23:11Z"
  lastProgressAt: "2026-12-30T01:23:14Z"
  deadlineAt: "2026-12-30T01:23:17Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 15573 221536
    version: 1798593729537
    epoch: 3
    at: "2026-12-30T01:23:11Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 15573 221536
    version: 1798593729537
    epoch: 3
    at: "2026-12-30T01:23:11Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    bootID: "1798593791"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    bootID: "1798593790"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    bootID: "1798593789"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 89e18784-0d2a-3ed1-8504-8b059b59afa0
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
  - "wait for approval: spec.approvedRunID must be 166def3e-866b-6e4b-028c-843af279958e"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podName: db-0
    since: "2026-12-30T01:23:14Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podName: db-2
    since: "2026-12-30T01:23:14Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podName: db-1
    since: "2026-12-30T01:23:14Z"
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
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:23:11Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:23:11Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:23:14Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:23:14Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:23:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:22:30Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:23:14Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: 166def3e-866b-6e4b-028c-843af279958e
    epoch: 4
    startedAt: "2026-12-30T01:23:11.706132563Z"
    preflightPassedAt: "2026-12-30T01:23:11.80768824Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2026-12-30T01:23:11.869855455Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 15573 221536
          version: 1798593729537
      epoch: 3
      at: "2026-12-30T01:23:11.869855455Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 15573 221536
          version: 1798593729537
      epoch: 3
      at: "2026-12-30T01:23:11.869855455Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729377
        sequence: 7724901511133659142
        hostPodUID: 15585 221650
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729419
        sequence: 7724901506838691851
        hostPodUID: 15579 221598
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729537
        sequence: 7724901502543724560
        hostPodUID: 15573 221536
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2026-12-30T01:23:14.463266228Z"
    unresponsive:
      13c5c1a4-af5f-4938-aa6b-c15cec4222d2:
        pod: 0/db-0
        since: "2026-12-30T01:23:14.463266228Z"
        replaced: false
      53b0f3c5-abc1-4e99-8e6d-ef3524756eec:
        pod: 0/db-2
        since: "2026-12-30T01:23:14.463266228Z"
        replaced: false
      f59f90f1-7e51-4302-9272-28b844cd2b4a:
        pod: 0/db-1
        since: "2026-12-30T01:23:14.463266228Z"
        replaced: false
