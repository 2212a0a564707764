# Written by `group0-operator local` on real nodes.
# remembered: run 5a761a78-e70f-f93c-990b-972576fbd816
# remembered: epoch 2
# remembered: started at 2026-12-30T01:22:09.53407244Z
# remembered: begun Own of epoch 2 at 2026-12-30T01:23:06.666985043Z
# remembered: host 13c5c1a4-af5f-4938-aa6b-c15cec4222d2 in db-0, copied false, restarted 0
# remembered: host f59f90f1-7e51-4302-9272-28b844cd2b4a in db-1, copied false, restarted 0
# remembered: host 53b0f3c5-abc1-4e99-8e6d-ef3524756eec in db-2, copied false, restarted 0
# remembered: silent 13c5c1a4-af5f-4938-aa6b-c15cec4222d2, since Some(2026-12-30T01:23:06.666985043Z), replaced false
# remembered: silent 53b0f3c5-abc1-4e99-8e6d-ef3524756eec, since Some(2026-12-30T01:23:06.666985043Z), replaced false
# remembered: silent f59f90f1-7e51-4302-9272-28b844cd2b4a, since Some(2026-12-30T01:23:06.666985043Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "22"
  uid: 27b7a911-5da8-c941-43b5-5dbb9cfacf51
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
  runID: 5a761a78-e70f-f93c-990b-972576fbd816
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-30T01:22:09Z"
  lastProgressAt: "2026-12-30T01:23:06Z"
  deadlineAt: "2026-12-30T01:23:09Z"
  intents:
  - verb: Own
    target: db
    version: 1
    epoch: 2
    at: "2026-12-30T01:23:06Z"
  nodes:
  - podName: db-0
    hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podUID: 15532 221224
    bootID: "1798593729"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 7e18db11-3a1f-3077-aa08-f6f59f1ca6c8
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: it has not answered yet"
  - podName: db-1
    hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podUID: 15533 221225
    bootID: "1798593730"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: a076da5e-a481-3cf6-902e-a4e0c397a91b
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: it has not answered yet"
  - podName: db-2
    hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podUID: 15534 221227
    bootID: "1798593729"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 7e18db11-3a1f-3077-aa08-f6f59f1ca6c8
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
  - hostID: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
    podName: db-0
    since: "2026-12-30T01:23:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
    podName: db-2
    since: "2026-12-30T01:23:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: f59f90f1-7e51-4302-9272-28b844cd2b4a
    podName: db-1
    since: "2026-12-30T01:23:06Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-30T01:23:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-30T01:23:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-30T01:23:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-30T01:23:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-30T01:22:09Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-30T01:23:06Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: 5a761a78-e70f-f93c-990b-972576fbd816
    epoch: 2
    startedAt: "2026-12-30T01:22:09.53407244Z"
    intents:
    - action:
        Own:
          set: db
          version: 1
      epoch: 2
      at: "2026-12-30T01:23:06.666985043Z"
    nodes:
      0/db-0:
        host: 13c5c1a4-af5f-4938-aa6b-c15cec4222d2
        podVersion: 1798593729374
        sequence: 7724901244845686828
        hostPodUID: 5000001 215503
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: f59f90f1-7e51-4302-9272-28b844cd2b4a
        podVersion: 1798593729416
        sequence: 7724901249140654129
        hostPodUID: 5000002 215506
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: 53b0f3c5-abc1-4e99-8e6d-ef3524756eec
        podVersion: 1798593729534
        sequence: 7724901244845686831
        hostPodUID: 5000000 215517
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: 3887bf7f28877ade
      since: "2026-12-30T01:23:06.666985043Z"
    unresponsive:
      13c5c1a4-af5f-4938-aa6b-c15cec4222d2:
        pod: 0/db-0
        since: "2026-12-30T01:23:06.666985043Z"
        replaced: false
      53b0f3c5-abc1-4e99-8e6d-ef3524756eec:
        pod: 0/db-2
        since: "2026-12-30T01:23:06.666985043Z"
        replaced: false
      f59f90f1-7e51-4302-9272-28b844cd2b4a:
        pod: 0/db-1
        since: "2026-12-30T01:23:06.666985043Z"
        replaced: false
