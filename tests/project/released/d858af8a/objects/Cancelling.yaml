# Written by `group0-operator local` on real nodes.
# remembered: run 426dbda0-8464-7f0a-dcc6-e6c059a604e8
# remembered: epoch 3
# remembered: started at 2027-01-01T22:35:18.746625191Z
# remembered: preflight passed at 2027-01-01T22:35:59.129733569Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-01T22:37:16.700293012Z
# remembered: to be ended Recreate db-0 of epoch 3 at 2027-01-01T22:37:16.700293012Z
# remembered: last taken Recreate db-0 of epoch 3 at 2027-01-01T22:37:16.700293012Z
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied false, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied false, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied false, restarted 0
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "67"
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
  runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
  epoch: 3
  observedGeneration: 4
  startedAt: "2027-01-01T22:35:18Z"
  preflightPassedAt: "2027-01-01T22:35:59Z"
  lastRestartAt: "2027-01-01T22:37:16Z"
  lastProgressAt: "2027-01-01T22:37:16Z"
  deadlineAt: "2027-01-01T22:37:19Z"
  intents:
  - verb: Recreate
    target: db-0
    uid: 15654 243554
    version: 1798842918493
    epoch: 3
    at: "2027-01-01T22:37:16Z"
  taken:
    verb: Recreate
    target: db-0
    uid: 15654 243554
    version: 1798842918493
    epoch: 3
    at: "2027-01-01T22:37:16Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podUID: 15654 243554
    bootID: "1798843031"
    upgradeState: use_pre_raft_procedures
    flag: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: restarting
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
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:35:58Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:35:59Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:37:14Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:37:16Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:37:16Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:37:13Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:35:58Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:37:16Z"
    message: recreate pod db-0
    observedGeneration: 4
    reason: Cancelling
    status: "False"
    type: Degraded
  journal:
    runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    epoch: 3
    startedAt: "2027-01-01T22:35:18.746625191Z"
    preflightPassedAt: "2027-01-01T22:35:59.129733569Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-01T22:37:16.700293012Z"
    intents:
    - action:
        Recreate:
          node: 0/db-0
          uid: 15654 243554
          version: 1798842918493
      epoch: 3
      at: "2027-01-01T22:37:16.700293012Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-0
          uid: 15654 243554
          version: 1798842918493
      epoch: 3
      at: "2027-01-01T22:37:16.700293012Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918493
        sequence: 7725971988782514194
        hostPodUID: 15654 243554
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918558
        sequence: 7725972010257350662
        hostPodUID: 15738 244094
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918750
        sequence: 7725972005962383372
        hostPodUID: 15724 243960
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: fd04d0f3e834581d
      since: "2027-01-01T22:37:16.700293012Z"
