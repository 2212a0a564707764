# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 8c630b0a-0223-d5cf-3b9c-290c0949af1c
# remembered: epoch 4
# remembered: started at 2027-01-01T22:37:19.511480188Z
# remembered: preflight passed at 2027-01-01T22:37:19.767253772Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2027-01-01T22:37:19.937893836Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2027-01-01T22:37:19.937893836Z
# remembered: last taken Recreate db-2 of epoch 3 at 2027-01-01T22:37:19.937893836Z
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied false, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied false, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied false, restarted 0
# remembered: silent 50de8cdf-09b6-4099-9098-4a6fb62b32d9, since Some(2027-01-01T22:37:25.638848426Z), replaced false
# remembered: silent e0602458-3260-41b7-a161-2d623f8cb934, since Some(2027-01-01T22:37:25.638848426Z), replaced false
# remembered: silent f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78, since Some(2027-01-01T22:37:25.638848426Z), replaced false
# remembered: ended 426dbda0-8464-7f0a-dcc6-e6c059a604e8 Cancelled at 2027-01-01T22:37:17Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "80"
  uid: ef475f3f-64c5-24fb-a516-8a80b2c459c0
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
  runID: 8c630b0a-0223-d5cf-3b9c-290c0949af1c
  epoch: 4
  observedGeneration: 0
  startedAt: "2027-01-01T22:37:19Z"
  preflightPassedAt: "2027-01-01T22:37:19Z"
  lastRestartAt: "2027-01-01T22:37:19Z"
  lastProgressAt: "2027-01-01T22:37:25Z"
  deadlineAt: "2027-01-01T22:37:28Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 15724 243960
    version: 1798842918750
    epoch: 3
    at: "2027-01-01T22:37:19Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 15724 243960
    version: 1798842918750
    epoch: 3
    at: "2027-01-01T22:37:19Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    bootID: "1798843037"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    bootID: "1798843036"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    bootID: "1798843035"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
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
  - "wait for approval: spec.approvedRunID must be 8c630b0a-0223-d5cf-3b9c-290c0949af1c"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podName: db-0
    since: "2027-01-01T22:37:25Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podName: db-1
    since: "2027-01-01T22:37:25Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podName: db-2
    since: "2027-01-01T22:37:25Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    startedAt: "2027-01-01T22:35:18Z"
    endedAt: "2027-01-01T22:37:17Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:37:19Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:37:19Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:37:14Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:37:25Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:37:25Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:37:13Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:35:58Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:37:25Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: 8c630b0a-0223-d5cf-3b9c-290c0949af1c
    epoch: 4
    startedAt: "2027-01-01T22:37:19.511480188Z"
    preflightPassedAt: "2027-01-01T22:37:19.767253772Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2027-01-01T22:37:19.937893836Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 15724 243960
          version: 1798842918750
      epoch: 3
      at: "2027-01-01T22:37:19.937893836Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 15724 243960
          version: 1798842918750
      epoch: 3
      at: "2027-01-01T22:37:19.937893836Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918494
        sequence: 7725972014552317958
        hostPodUID: 15753 244219
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918558
        sequence: 7725972010257350667
        hostPodUID: 15738 244094
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918750
        sequence: 7725972005962383377
        hostPodUID: 15724 243960
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2027-01-01T22:37:25.638848426Z"
    unresponsive:
      50de8cdf-09b6-4099-9098-4a6fb62b32d9:
        pod: 0/db-0
        since: "2027-01-01T22:37:25.638848426Z"
        replaced: false
      e0602458-3260-41b7-a161-2d623f8cb934:
        pod: 0/db-1
        since: "2027-01-01T22:37:25.638848426Z"
        replaced: false
      f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78:
        pod: 0/db-2
        since: "2027-01-01T22:37:25.638848426Z"
        replaced: false
