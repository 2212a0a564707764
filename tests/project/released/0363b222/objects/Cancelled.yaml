# Written by `group0-operator local` on real nodes.
# remembered: run 3b2435c9-113a-2327-de20-44bf86e2615c
# remembered: epoch 3
# remembered: started at 2027-01-03T09:10:06.632101649Z
# remembered: preflight passed at 2027-01-03T09:10:26.684693274Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-03T09:11:06.254816373Z
# remembered: cancelled at 2027-01-03T09:11:06.431753274Z
# remembered: begun Disown of epoch 3 at 2027-01-03T09:11:06.431753274Z
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied false, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied false, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied false, restarted 0
# remembered: silent 229e2b7a-ddee-42d4-9d0a-dcd7e3611652, since Some(2027-01-03T09:11:06.431753274Z), replaced false
# remembered: ended 3b2435c9-113a-2327-de20-44bf86e2615c Cancelled at 2027-01-03T09:11:06Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "71"
  uid: d9ec17fa-a862-e598-d64e-2ae4076230d7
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
  runID: 3b2435c9-113a-2327-de20-44bf86e2615c
  epoch: 3
  observedGeneration: 4
  startedAt: "2027-01-03T09:10:06Z"
  preflightPassedAt: "2027-01-03T09:10:26Z"
  lastRestartAt: "2027-01-03T09:11:06Z"
  lastProgressAt: "2027-01-03T09:11:06Z"
  cancelledAt: "2027-01-03T09:11:06Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2027-01-03T09:11:06Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podUID: 1558 123799
    bootID: "1798967463"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podUID: 1552 123738
    bootID: "1798967466"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    doesNotSee:
    - 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podUID: 1546 123672
    bootID: "1798967465"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 99f2d50d-14e8-38c5-baf1-375f1d21ad22
    doesNotSee:
    - 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podName: db-0
    since: "2027-01-03T09:11:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    startedAt: "2027-01-03T09:10:06Z"
    endedAt: "2027-01-03T09:11:06Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:11:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:10:26Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:11:05Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:11:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:11:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:11:04Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:10:26Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:11:06Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Degraded
  journal:
    runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    epoch: 3
    startedAt: "2027-01-03T09:10:06.632101649Z"
    preflightPassedAt: "2027-01-03T09:10:26.684693274Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-03T09:11:06.254816373Z"
    cancelledAt: "2027-01-03T09:11:06.431753274Z"
    intents:
    - action:
        Disown:
          set: db
          version: 4
      epoch: 3
      at: "2027-01-03T09:11:06.431753274Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406592
        sequence: 7726506420153090066
        hostPodUID: 1527 123494
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406615
        sequence: 7726506433037991944
        hostPodUID: 1552 123738
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406635
        sequence: 7726506428743024653
        hostPodUID: 1546 123672
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: 9a2ecd1ff29d2783
      since: "2027-01-03T09:11:06.431753274Z"
    unresponsive:
      229e2b7a-ddee-42d4-9d0a-dcd7e3611652:
        pod: 0/db-0
        since: "2027-01-03T09:11:06.431753274Z"
        replaced: false
