# Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that another object owns.
# remembered: run 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
# remembered: epoch 4
# remembered: started at 2026-12-31T19:28:40.120920312Z
# remembered: preflight passed at 2026-12-31T19:28:40.15155534Z
# remembered: template /usr/bin/group0-node
# remembered: canary db-2
# remembered: last restart at 2026-12-31T19:28:40.180182717Z
# remembered: to be ended Recreate db-2 of epoch 3 at 2026-12-31T19:28:40.180182717Z
# remembered: last taken Recreate db-2 of epoch 3 at 2026-12-31T19:28:40.180182717Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
# remembered: silent 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b, since Some(2026-12-31T19:28:41.168723146Z), replaced false
# remembered: silent ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b, since Some(2026-12-31T19:28:41.168723146Z), replaced false
# remembered: silent bff28b72-da5b-4056-970a-4c145dffa27e, since Some(2026-12-31T19:28:41.168723146Z), replaced false
# remembered: ended acafa305-a02f-4bee-ad56-a6697745b35b Cancelled at 2026-12-31T19:28:39Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 5
  name: released
  resourceVersion: "79"
  uid: bc32e4ff-3c00-51f3-5096-6304ed636b3f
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
  runID: 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
  epoch: 4
  observedGeneration: 0
  startedAt: "2026-12-31T19:28:40Z"
  preflightPassedAt: "2026-12-31T19:28:40Z"
  lastRestartAt: "2026-12-31T19:28:40Z"
  lastProgressAt: "2026-12-31T19:28:41Z"
  deadlineAt: "2026-12-31T19:28:44Z"
  canary: db-2
  intents:
  - verb: Recreate
    target: db-2
    uid: 14795 80005
    version: 1798745271733
    epoch: 3
    at: "2026-12-31T19:28:40Z"
  taken:
    verb: Recreate
    target: db-2
    uid: 14795 80005
    version: 1798745271733
    epoch: 3
    at: "2026-12-31T19:28:40Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-0 is not known: nothing can be seen"
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: NodeUnknown
    message: "the state of db-1 is not known: nothing can be seen"
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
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
  - "wait for approval: spec.approvedRunID must be 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda"
  - back up the schema of every node
  - "pass the point of no return: allow every node to begin the upgrade (Proceed)"
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podName: db-1
    since: "2026-12-31T19:28:41Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podName: db-2
    since: "2026-12-31T19:28:41Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  - hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podName: db-0
    since: "2026-12-31T19:28:41Z"
    gone: ""
    gonePodUID: ""
    givenUp: false
  history:
  - runID: acafa305-a02f-4bee-ad56-a6697745b35b
    startedAt: "2026-12-31T19:27:51Z"
    endedAt: "2026-12-31T19:28:39Z"
    result: Cancelled
    approvedBy: ""
    overridden: []
    planHash: ""
  conditions:
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:40Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:40Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:41Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:41Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:41Z"
    message: "waiting until it is known whether an earlier action took effect: recreate pod db-2"
    observedGeneration: 0
    reason: IntentOpen
    status: "True"
    type: Degraded
  journal:
    runID: 17b1cb2d-e4df-b6e7-aa2a-1c559424cdda
    epoch: 4
    startedAt: "2026-12-31T19:28:40.120920312Z"
    preflightPassedAt: "2026-12-31T19:28:40.15155534Z"
    templateHash: /usr/bin/group0-node
    canary: 0/db-2
    lastRestartAt: "2026-12-31T19:28:40.180182717Z"
    intents:
    - action:
        Recreate:
          node: 0/db-2
          uid: 14795 80005
          version: 1798745271733
      epoch: 3
      at: "2026-12-31T19:28:40.180182717Z"
    lastRestart:
      action:
        Recreate:
          node: 0/db-2
          uid: 14795 80005
          version: 1798745271733
      epoch: 3
      at: "2026-12-31T19:28:40.180182717Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271662
        sequence: 7725552318938087430
        hostPodUID: 14807 80054
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271693
        sequence: 7725552318938087435
        hostPodUID: 14801 80033
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271733
        sequence: 7725552318938087440
        hostPodUID: 14795 80005
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 7
    progress:
      marker: 20e7b9b0b1ea7201
      since: "2026-12-31T19:28:41.168723146Z"
    unresponsive:
      0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b:
        pod: 0/db-1
        since: "2026-12-31T19:28:41.168723146Z"
        replaced: false
      ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b:
        pod: 0/db-2
        since: "2026-12-31T19:28:41.168723146Z"
        replaced: false
      bff28b72-da5b-4056-970a-4c145dffa27e:
        pod: 0/db-0
        since: "2026-12-31T19:28:41.168723146Z"
        replaced: false
