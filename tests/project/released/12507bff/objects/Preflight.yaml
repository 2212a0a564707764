# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 2
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: begun Own of epoch 2 at 2026-12-31T19:28:37.694953421Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
# remembered: silent 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b, since Some(2026-12-31T19:28:37.694953421Z), replaced false
# remembered: silent ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b, since Some(2026-12-31T19:28:37.694953421Z), replaced false
# remembered: silent bff28b72-da5b-4056-970a-4c145dffa27e, since Some(2026-12-31T19:28:37.694953421Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 2
  name: released
  resourceVersion: "20"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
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
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 2
  observedGeneration: 2
  startedAt: "2026-12-31T19:27:51Z"
  lastProgressAt: "2026-12-31T19:28:37Z"
  deadlineAt: "2026-12-31T19:28:40Z"
  intents:
  - verb: Own
    target: db
    version: 1
    epoch: 2
    at: "2026-12-31T19:28:37Z"
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14754 79853
    bootID: "1798745272"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 6a13bf37-bb82-3b91-b850-f234d542dc96
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: it has not answered yet"
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14755 79853
    bootID: "1798745272"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 6a13bf37-bb82-3b91-b850-f234d542dc96
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: it has not answered yet"
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14758 79854
    bootID: "1798745272"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 6a13bf37-bb82-3b91-b850-f234d542dc96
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
  - hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podName: db-1
    since: "2026-12-31T19:28:37Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podName: db-2
    since: "2026-12-31T19:28:37Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podName: db-0
    since: "2026-12-31T19:28:37Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  conditions:
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:37Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:37Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:37Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:37Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:37Z"
    message: "the state of db-0 is not known: it has not answered yet"
    observedGeneration: 2
    reason: NodeUnknown
    status: "True"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 2
    startedAt: "2026-12-31T19:27:51.7325163Z"
    intents:
    - action:
        Own:
          set: db
          version: 1
      epoch: 2
      at: "2026-12-31T19:28:37.694953421Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271659
        sequence: 7725552117074624579
        hostPodUID: 5000001 75252
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271690
        sequence: 7725552117074624583
        hostPodUID: 5000002 75257
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271730
        sequence: 7725552117074624584
        hostPodUID: 5000000 75259
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 1
    progress:
      marker: 2d464315e80dfe68
      since: "2026-12-31T19:28:37.694953421Z"
    unresponsive:
      0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b:
        pod: 0/db-1
        since: "2026-12-31T19:28:37.694953421Z"
        replaced: false
      ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b:
        pod: 0/db-2
        since: "2026-12-31T19:28:37.694953421Z"
        replaced: false
      bff28b72-da5b-4056-970a-4c145dffa27e:
        pod: 0/db-0
        since: "2026-12-31T19:28:37.694953421Z"
        replaced: false
