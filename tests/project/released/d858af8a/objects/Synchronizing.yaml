# Written by `group0-operator local` on real nodes.
# remembered: run 426dbda0-8464-7f0a-dcc6-e6c059a604e8
# remembered: epoch 2
# remembered: started at 2027-01-01T22:35:18.746625191Z
# remembered: preflight passed at 2027-01-01T22:36:42.024089068Z
# remembered: template /usr/bin/group0-node
# remembered: last restart at 2027-01-01T22:36:45.323108546Z
# remembered: backed up at 2027-01-01T22:36:48.144126668Z
# remembered: point of no return at 2027-01-01T22:36:48.144126668Z
# remembered: committed 4 in d4c9708c-0633-11f2-a882-3b607808fb43
# remembered: host 50de8cdf-09b6-4099-9098-4a6fb62b32d9 in db-0, copied true, restarted 0
# remembered: host e0602458-3260-41b7-a161-2d623f8cb934 in db-1, copied true, restarted 0
# remembered: host f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 in db-2, copied true, restarted 0
# remembered: silent f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78, since Some(2027-01-01T22:36:51.013187466Z), replaced false
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  generation: 4
  name: released
  resourceVersion: "66"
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
  approvedRunID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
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
  phase: Synchronizing
  progress: 0/3
  step: "waiting: PodDown"
  blockedBy: PodDown
  message: "db-2 does not run: signal: 9 (SIGKILL)"
  leader: db-0
  runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
  epoch: 2
  observedGeneration: 4
  startedAt: "2027-01-01T22:35:18Z"
  preflightPassedAt: "2027-01-01T22:36:42Z"
  lastRestartAt: "2027-01-01T22:36:45Z"
  gateHeldSince: "2027-01-01T22:36:46Z"
  lastProgressAt: "2027-01-01T22:36:49Z"
  deadlineAt: "2027-01-01T22:36:52Z"
  backedUpAt: "2027-01-01T22:36:48Z"
  pointOfNoReturnAt: "2027-01-01T22:36:48Z"
  templateHash: /usr/bin/group0-node
  nodes:
  - podName: db-0
    hostID: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
    podUID: 15391 241086
    bootID: "1798843006"
    upgradeState: synchronize
    flag: true
    raft:
      groupID: d4c9708c-0633-11f2-a882-3b607808fb43
      voter: true
      leader: true
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    doesNotSee:
    - f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    step: await_members
    since: "2027-01-01T22:36:49Z"
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ProcedureRunning
    message: >-
      the upgrade of db-0 is in step await_members, waiting for
      e0602458-3260-41b7-a161-2d623f8cb934 to enter synchronize; f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 to
      enter synchronize
  - podName: db-1
    hostID: e0602458-3260-41b7-a161-2d623f8cb934
    podUID: 15368 240949
    bootID: "1798843005"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: d4c9708c-0633-11f2-a882-3b607808fb43
      voter: true
      leader: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    doesNotSee:
    - f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    step: ask_members
    since: "2027-01-01T22:36:49Z"
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: ProcedureRunning
    message: "the upgrade of db-1 is in step ask_members, waiting for answer of f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78 to GetGroup0UpgradeState; the next attempt, because the last one failed: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78: connection closed: Unavailable: Connection"
  - podName: db-2
    hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podUID: 15340 240779
    bootID: "1798843003"
    upgradeState: use_pre_raft_procedures
    flag: true
    raft:
      groupID: d4c9708c-0633-11f2-a882-3b607808fb43
      voter: false
      leader: false
    schemaVersion: 0a984b01-7ff8-35fb-8001-949154e7fd67
    step: down
    attempts: 0
    restarts: 0
    backedUp: true
    blockedBy: PodDown
    message: "db-2 does not run: signal: 9 (SIGKILL)"
  plan:
  - >-
    wait until every node has completed the upgrade and is a voter of the same
    group 0
  silent:
  - hostID: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
    podName: db-2
    since: "2027-01-01T22:36:51Z"
    gone: Volume
    gonePodUID: 15340 240779
    goneAt: "2027-01-01T22:36:49Z"
    givenUp: false
  conditions:
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Ready
  - lastTransitionTime: "2027-01-01T22:36:41Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: Reconciling
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Stalled
  - lastTransitionTime: "2027-01-01T22:36:42Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: PreflightPassed
  - lastTransitionTime: "2027-01-01T22:36:45Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: FlagRolledOut
  - lastTransitionTime: "2027-01-01T22:36:49Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: Group0Formed
  - lastTransitionTime: "2027-01-01T22:36:49Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: Unknown
    type: SchemaSynchronized
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Complete
  - lastTransitionTime: "2027-01-01T22:36:47Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: AwaitingApproval
  - lastTransitionTime: "2027-01-01T22:36:41Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Paused
  - lastTransitionTime: "2027-01-01T22:36:48Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: QuorumHealthy
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryRequired
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: RecoveryBlocked
  - lastTransitionTime: "2027-01-01T22:35:18Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "False"
    type: Recovering
  - lastTransitionTime: "2027-01-01T22:36:49Z"
    message: "db-2 does not run: signal: 9 (SIGKILL)"
    observedGeneration: 4
    reason: PodDown
    status: "True"
    type: Degraded
  journal:
    runID: 426dbda0-8464-7f0a-dcc6-e6c059a604e8
    epoch: 2
    startedAt: "2027-01-01T22:35:18.746625191Z"
    preflightPassedAt: "2027-01-01T22:36:42.024089068Z"
    templateHash: /usr/bin/group0-node
    lastRestartAt: "2027-01-01T22:36:45.323108546Z"
    gateHeldSince: "2027-01-01T22:36:46.737645093Z"
    backedUpAt: "2027-01-01T22:36:48.144126668Z"
    pointOfNoReturnAt: "2027-01-01T22:36:48.144126668Z"
    nodes:
      0/db-0:
        host: 50de8cdf-09b6-4099-9098-4a6fb62b32d9
        podVersion: 1798842918492
        sequence: 7725971881408331796
        hostPodUID: 15391 241086
        backedUp: true
        retries: 0
        restarts: 0
      0/db-1:
        host: e0602458-3260-41b7-a161-2d623f8cb934
        podVersion: 1798842918556
        sequence: 7725971877113364511
        hostPodUID: 15368 240949
        backedUp: true
        retries: 0
        restarts: 0
      0/db-2:
        host: f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78
        podVersion: 1798842918748
        sequence: 7725971868523429918
        hostPodUID: 15340 240779
        backedUp: true
        retries: 0
        restarts: 0
    sets:
      db: 3
    progress:
      marker: 718e54540171d102
      since: "2027-01-01T22:36:49.301294348Z"
    commit:
      group: d4c9708c-0633-11f2-a882-3b607808fb43
      index: 4
    unresponsive:
      f7ce6b2b-3f0c-4432-b589-6c18b5ba2b78:
        pod: 0/db-2
        since: "2027-01-01T22:36:51.013187466Z"
        evidence:
          loss: Volume
          podUID: 15340 240779
          at: "2027-01-01T22:36:49.189428431Z"
        replaced: false
