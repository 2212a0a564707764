# Every field of the spec, with the rights that the admission policy demands for a change of it. `authors.rs` fails for a
# field of the CRD that is missing here, and tries each change on a real API server.
#
# needs: the rights beside `patch` on the StatefulSets, or `immutable`
# to:    a new value that allows more; in a list of objects, it goes into the first
# from:  the spec before the change

# A user who may patch the StatefulSets may steer a run.
cancel: {needs: [], to: true}
dryRun: {needs: [], to: false, from: {dryRun: true}}
paused: {needs: [], to: false, from: {paused: true}}
backup.enabled: {needs: [], to: false}
deadlines.noProgress: {needs: [], to: 1s}
deadlines.podReady: {needs: [], to: 1s}
deadlines.rpc: {needs: [], to: 1s}
pacing.bakeSeconds: {needs: [], to: 1}
pacing.minSecondsBetweenNodes: {needs: [], to: 1}
rollout.revision: {needs: [], to: two, from: &rollout {clusterRef: {dialect: ScyllaDB}, rollout: {enabled: true}}}
window.days: {needs: [], to: [Monday], from: &window {window: {start: "01:00", end: "02:00"}}}
window.end: {needs: [], to: "03:00", from: *window}
window.start: {needs: [], to: "00:00", from: *window}
window.timeZone: {needs: [], to: Europe/Berlin, from: *window}

# These choose a Secret or a ConfigMap, or its receiver.
clusterRef.dialect: {needs: [immutable], to: ScyllaDB}
clusterRef.statefulSets: {needs: [], to: [db, other]}
clusterRef.tlsSecretRef: {needs: [get-secrets], to: tls}
clusterRef.adminPort: {needs: [get-secrets], to: 80, from: &tls {clusterRef: {dialect: ScyllaDB, tlsSecretRef: tls}, rollout: {enabled: false}}}
clusterRef.container: {needs: [get-secrets], to: other, from: *tls}
clusterRef.scylla.apiPort: {needs: [get-secrets], to: 80, from: *tls}
clusterRef.scylla.cqlPort: {needs: [get-secrets], to: 80, from: *tls}
clusterRef.scylla.skipNameCheck: {needs: [get-secrets], to: true, from: *tls}
clusterRef.scylla.credentialsSecretRef: {needs: [get-secrets], to: login, from: &scylla {clusterRef: {dialect: ScyllaDB}, rollout: {enabled: false}}}
clusterRef.scylla.caConfigMapRef: {needs: [get-configmaps], to: ca, from: *scylla}
backup.configMapName: {needs: [patch-configmaps], to: copy}

# These let the operator change scylla.yaml and evict pods.
roll.enabled: {needs: [patch-configmaps, evict], to: true, from: *scylla}
roll.ignoreKeyspaces: {needs: [patch-configmaps, evict], to: [shop], from: *rollout}
eviction.consistency: {needs: [patch-configmaps, evict], to: [ONE], from: *rollout}
eviction.ignoreKeyspaces: {needs: [patch-configmaps, evict], to: [shop], from: *rollout}
eviction.allowDowntime: {needs: [patch-configmaps, evict], to: true, from: *rollout}
rollout.enabled: {needs: [patch-configmaps, evict], to: true, from: *scylla}

# These pass a point of no return or a safety check.
approvedRunID: {needs: [approve], to: run}
mode: {needs: [approve], to: Automatic, from: {mode: Supervised}}
overrides.guard:
  needs: [approve]
  to: DiskFull
  from: &override {overrides: [{guard: ClockOff, reason: a, expiresAt: "2100-01-01T00:00:00Z"}]}
overrides.expiresAt: {needs: [approve], to: "2200-01-01T00:00:00Z", from: *override}
overrides.reason: {needs: [approve], to: b, from: *override}
recovery.allowNewerRelease: {needs: [approve], to: true}
recovery.allowUntestedFeatures: {needs: [approve], to: true}
recovery.approvedPlanHash: {needs: [approve], to: hash}
recovery.confirmDead.hostID:
  needs: [approve]
  to: "00000000-0000-0000-0000-000000000002"
  from: &dead {recovery: {confirmDead: [{hostID: "00000000-0000-0000-0000-000000000001", reason: a}]}}
recovery.confirmDead.reason: {needs: [approve], to: b, from: *dead}
recovery.deadAfter: {needs: [approve], to: 1s, from: {recovery: {mode: Automatic}}}
recovery.mode: {needs: [approve], to: Automatic}
recovery.replaceLostNodes: {needs: [approve], to: true, from: {recovery: {replaceLostNodes: false}}}
recovery.skipRepair: {needs: [approve], to: true}
recovery.skipSnapshot: {needs: [approve], to: true}
recovery.toRelease: {needs: [approve], to: "2026.1"}
rollout.accept: {needs: [approve], to: [crash@run], from: *rollout}
rollout.requireClients:
  needs: [approve]
  to: false
  from: {clusterRef: {dialect: ScyllaDB}, rollout: {enabled: true, requireClients: true}}
rollout.snapshotOnlySystem: {needs: [approve], to: true, from: *rollout}
rollout.watchSeconds: {needs: [approve], to: 14, from: *rollout}

# These are deprecated. They give power to an approval from release 0.5.
recovery.addNodes: {needs: [approve], to: true}
recovery.carryOut: {needs: [approve], to: true}
recovery.deleteLostClaims: {needs: [approve], to: true}
recovery.despiteDryRun: {needs: [approve], to: true}
recovery.replaceMinority: {needs: [approve], to: true}
