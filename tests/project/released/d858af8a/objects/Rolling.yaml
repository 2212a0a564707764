# Written by `group0-operator local` on real nodes.
# remembered: run 8c630b0a-0223-d5cf-3b9c-290c0949af1c
# remembered: epoch 3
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
  step: recreate pod db-2
  blockedBy: ""
  message: recreate pod db-2
  runID: 8c630b0a-0223-d5cf-3b9c-290c0949af1c
  epoch: 3
  observedGeneration: 5
  startedAt: "2027-01-01T22:37:19Z"
  preflightPassedAt: "2027-01-01T22:37:19Z"
  lastRestartAt: "2027-01-01T22:37:19Z"
  lastProgressAt: "2027-01-01T22:37:19Z"
  deadlineAt: "2027-01-01T22:37:22Z"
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
    podUID: 15753 244219
    bootID: "1798843037"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podUID: 15738 244094
    bootID: "1798843036"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podUID: 15724 243960
    bootID: "1798843035"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: restarting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  plan:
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
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:37:19Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:37:19Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:37:14Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:37:17Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:37:17Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:37:13Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:35:58Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:37:17Z"
    message: recreate pod db-2
    observedGeneration: 5
    reason: Rolling
    status: "False"
    type: Degraded
  journal:
    runID: 8c630b0a-0223-d5cf-3b9c-290c0949af1c
    epoch: 3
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
      marker: 3804cc0d6a41df19
      since: "2027-01-01T22:37:19.937893836Z"
