# Written by `group0-operator local` on real nodes.
# remembered: run acafa305-a02f-4bee-ad56-a6697745b35b
# remembered: epoch 3
# remembered: started at 2026-12-31T19:27:51.7325163Z
# remembered: preflight passed at 2026-12-31T19:28:09.909819919Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2026-12-31T19:28:39.606815674Z
# remembered: cancelled at 2026-12-31T19:28:39.675817455Z
# remembered: begun Disown of epoch 3 at 2026-12-31T19:28:39.675817455Z
# remembered: host bff28b72-da5b-4056-970a-4c145dffa27e in db-0, copied false, restarted 0
# remembered: host 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b in db-1, copied false, restarted 0
# remembered: host ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b in db-2, copied false, restarted 0
# remembered: silent bff28b72-da5b-4056-970a-4c145dffa27e, since Some(2026-12-31T19:28:39.675817455Z), replaced false
# remembered: ended acafa305-a02f-4bee-ad56-a6697745b35b Cancelled at 2026-12-31T19:28:39Z
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "69"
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
  runID: acafa305-a02f-4bee-ad56-a6697745b35b
  epoch: 3
  observedGeneration: 4
  startedAt: "2026-12-31T19:27:51Z"
  preflightPassedAt: "2026-12-31T19:28:09Z"
  lastRestartAt: "2026-12-31T19:28:39Z"
  lastProgressAt: "2026-12-31T19:28:39Z"
  cancelledAt: "2026-12-31T19:28:39Z"
  intents:
  - verb: Disown
    target: db
    version: 4
    epoch: 3
    at: "2026-12-31T19:28:39Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podUID: 14807 80054
    bootID: "1798745318"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    step: starting
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-1
    hostID: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
    podUID: 14801 80033
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    doesNotSee:
    - bff28b72-da5b-4056-970a-4c145dffa27e
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  - podName: db-2
    hostID: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
    podUID: 14795 80005
    bootID: "1798745319"
    upgradeState: use_pre_raft_procedures
    flag: false
    schemaVersion: 1089d35e-82dd-36b1-b15d-4fbcd7ea77b3
    doesNotSee:
    - bff28b72-da5b-4056-970a-4c145dffa27e
    step: serving
    attempts: 0
    restarts: 0
    backedUp: false
    blockedBy: ""
    message: ""
  silent:
  - hostID: bff28b72-da5b-4056-970a-4c145dffa27e
    podName: db-0
    since: "2026-12-31T19:28:39Z"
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
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Reconciling
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Stalled
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: FlagRolledOut
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Complete
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2026-12-31T19:28:09Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Paused
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: Unknown
    type: QuorumHealthy
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2026-12-31T19:27:51Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "False"
    type: Recovering
  - lastTransitionTime: "2026-12-31T19:28:39Z"
    message: "the upgrade was cancelled: unset spec.cancel to begin it again"
    observedGeneration: 4
    reason: Cancelled
    status: "True"
    type: Degraded
  journal:
    runID: acafa305-a02f-4bee-ad56-a6697745b35b
    epoch: 3
    startedAt: "2026-12-31T19:27:51.7325163Z"
    preflightPassedAt: "2026-12-31T19:28:09.909819919Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2026-12-31T19:28:39.606815674Z"
    cancelledAt: "2026-12-31T19:28:39.675817455Z"
    intents:
    - action:
        Disown:
          set: db
          version: 4
      epoch: 3
      at: "2026-12-31T19:28:39.675817455Z"
    nodes:
      0/db-0:
        host: bff28b72-da5b-4056-970a-4c145dffa27e
        podVersion: 1798745271662
        sequence: 7725552314643120146
        hostPodUID: 14776 79932
        backedUp: false
        retries: 0
        restarts: 0
      0/db-1:
        host: 0b38f2a5-f9e9-4f79-a1ad-42f1fdaa441b
        podVersion: 1798745271693
        sequence: 7725552318938087432
        hostPodUID: 14801 80033
        backedUp: false
        retries: 0
        restarts: 0
      0/db-2:
        host: ac9c4843-e9bb-472e-8fe7-79a6f0cbb49b
        podVersion: 1798745271733
        sequence: 7725552318938087437
        hostPodUID: 14795 80005
        backedUp: false
        retries: 0
        restarts: 0
    sets:
      db: 4
    progress:
      marker: b1511f576b1ab2cb
      since: "2026-12-31T19:28:39.675817455Z"
    unresponsive:
      bff28b72-da5b-4056-970a-4c145dffa27e:
        pod: 0/db-0
        since: "2026-12-31T19:28:39.675817455Z"
        replaced: false
