//! Finds the fields of a spec that mean nothing for ScyllaDB. Every field is named here, so that a new
//! one does not compile until somebody has decided on it.

use crate::{
    crd::{ClusterRef, Deadlines, Group0UpgradeSpec, Pacing, Recovery},
    scylla::upgrade::roll::options::RETURN_WITHIN,
};

/// Returns the paths of the fields that differ from their defaults, but have no effect.
pub(crate) fn without_effect(spec: &Group0UpgradeSpec, has_rollouts: bool) -> Vec<&'static str> {
    let Group0UpgradeSpec {
        cluster_ref:
            ClusterRef {
                admin_port,
                stateful_sets: _,
                dialect: _,
                scylla: _,
                container: _,
                tls_secret_ref: _,
            },
        pacing: Pacing { min_seconds_between_nodes, bake_seconds },
        deadlines: Deadlines { pod_ready, no_progress: _, rpc: _ },
        recovery:
            Recovery {
                dead_after: _,
                replace_lost_nodes: _,
                mode: _,
                confirm_dead: _,
                approved_plan_hash: _,
                carry_out: _,
                delete_lost_claims: _,
                skip_repair: _,
                skip_snapshot: _,
                replace_minority: _,
                add_nodes: _,
                allow_newer_release: _,
                allow_untested_features: _,
                despite_dry_run: _,
                to_release: _,
            },
        overrides,
        backup,
        // The move always waits for an approval, which is all that `Supervised` asks for.
        mode: _,
        paused: _,
        dry_run: _,
        cancel: _,
        approved_run_id: _,
        window: _,
        roll: _,
        eviction: _,
        rollout: _,
    } = spec;
    let usual = Group0UpgradeSpec::new_for(ClusterRef::new(Vec::new()));
    let fields = [
        ("clusterRef.adminPort", *admin_port != usual.cluster_ref.admin_port),
        ("pacing.minSecondsBetweenNodes", *min_seconds_between_nodes > 0 && !has_rollouts),
        ("pacing.bakeSeconds", *bake_seconds > 0 && !has_rollouts),
        (
            "deadlines.podReady",
            *pod_ready != usual.deadlines.pod_ready
                && *pod_ready < RETURN_WITHIN.unsigned_abs()
                && !has_rollouts,
        ),
        ("overrides", !overrides.is_empty()),
        ("backup", backup.enabled && *backup != usual.backup),
    ];
    fields.into_iter().filter_map(|(path, is_set)| is_set.then_some(path)).collect()
}
