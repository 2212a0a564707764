# Written by `group0-operator local` on real nodes.
# remembered: run 3b2435c9-113a-2327-de20-44bf86e2615c
# remembered: epoch 2
# remembered: started at 2027-01-03T09:10:06.632101649Z
# remembered: begun Own of epoch 2 at 2027-01-03T09:11:01.85152013Z
# remembered: host 229e2b7a-ddee-42d4-9d0a-dcd7e3611652 in db-0, copied false, restarted 0
# remembered: host f5080b28-ec85-4610-9095-4dfe3261f8a5 in db-1, copied false, restarted 0
# remembered: host 1b476632-616f-4c7a-95b6-b277b234107b in db-2, copied false, restarted 0
# remembered: silent 1b476632-616f-4c7a-95b6-b277b234107b, since Some(2027-01-03T09:11:01.85152013Z), replaced false
# remembered: silent 229e2b7a-ddee-42d4-9d0a-dcd7e3611652, since Some(2027-01-03T09:11:01.85152013Z), replaced false
# remembered: silent f5080b28-ec85-4610-9095-4dfe3261f8a5, since Some(2027-01-03T09:11:01.85152013Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "22"
  uid: d9ec17fa-a862-e598-d64e-2ae4076230d7
spec:
  clusterRef:
    statefulSets:
    - db
    dialect: Group0
    container: node
    adminPort: 7001
  mode: Automatic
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
  phase: Preflight
  progress: 0/3
  step: record this Group0Upgrade as the owner of the StatefulSet db
  blockedBy: NodeUnknown
  message: "the state of db-0 is not known: it has not answered yet"
  runID: 3b2435c9-113a-2327-de20-44bf86e2615c
  epoch: 2
  observedGeneration: 2
  startedAt: "2027-01-03T09:10:06Z"
  lastProgressAt: "2027-01-03T09:11:01Z"
  deadlineAt: "2027-01-03T09:11:04Z"
  intents:
  - verb: Own
    target: db
    version: 1
    epoch: 2
    at: "2027-01-03T09:11:01Z"
  nodes:
  - podName: db-0
    hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podUID: 1505 123325
    bootID: "1798967406"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a0128e08-b0fc-35df-8ef9-5e8a5335a9fd
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: it has not answered yet"
  - podName: db-1
    hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podUID: 1506 123327
    bootID: "1798967407"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a0128e08-b0fc-35df-8ef9-5e8a5335a9fd
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: it has not answered yet"
  - podName: db-2
    hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podUID: 1507 123329
    bootID: "1798967406"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a0128e08-b0fc-35df-8ef9-5e8a5335a9fd
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-2 is not known: it has not answered yet"
  plan:
  - "safety check ClusterTaken: passed"
  - "safety check OnDelete: passed"
  - "safety check OrderedReady: passed"
  - "safety check TemplateChanged: passed"
  - "safety check Scaling: passed"
  - "safety check OneBudget: passed"
  - "safety check NodesReachable: failed: the state of db-0 is not known: it has not answered yet"
  - "safety check UpgradeState: passed"
  - "safety check LeftoverRun: passed"
  - "safety check ClockOff: passed"
  - "safety check OneRelease: passed"
  - "safety check DiskFull: passed"
  - "safety check ForeignMembers: passed"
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
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 1b476632-616f-4c7a-95b6-b277b234107b
    podName: db-2
    since: "2027-01-03T09:11:01Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
    podName: db-0
    since: "2027-01-03T09:11:01Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f5080b28-ec85-4610-9095-4dfe3261f8a5
    podName: db-1
    since: "2027-01-03T09:11:01Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-03T09:11:01Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-03T09:11:01Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-03T09:11:01Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-03T09:11:01Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-03T09:10:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-03T09:11:01Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: 3b2435c9-113a-2327-de20-44bf86e2615c
    epoch: 2
    startedAt: "2027-01-03T09:10:06.632101649Z"
    intents:
    - action:
        Own:
          set: db
          version: 1
      epoch: 2
      at: "2027-01-03T09:11:01.85152013Z"
    nodes:
      0/db-0:
        host: 229e2b7a-ddee-42d4-9d0a-dcd7e3611652
        podVersion: 1798967406589
        sequence: 7726506175339954238
        hostPodUID: 5000001 117817
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f5080b28-ec85-4610-9095-4dfe3261f8a5
        podVersion: 1798967406612
        sequence: 7726506179634921539
        hostPodUID: 5000002 117819
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 1b476632-616f-4c7a-95b6-b277b234107b
        podVersion: 1798967406632
        sequence: 7726506175339954241
        hostPodUID: 5000000 117820
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: 631aa59cfc9f867c
      since: "2027-01-03T09:11:01.85152013Z"
    unresponsive:
      1b476632-616f-4c7a-95b6-b277b234107b:
        pod: 0/db-2
        since: "2027-01-03T09:11:01.85152013Z"
        replaced: false
      229e2b7a-ddee-42d4-9d0a-dcd7e3611652:
        pod: 0/db-0
        since: "2027-01-03T09:11:01.85152013Z"
        replaced: false
      f5080b28-ec85-4610-9095-4dfe3261f8a5:
        pod: 0/db-1
        since: "2027-01-03T09:11:01.85152013Z"
        replaced: false
