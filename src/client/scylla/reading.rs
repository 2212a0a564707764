//! The steps of a reading after its first sample, for the commands and the webhook.

use super::sample::Sampler;
use crate::{
    client::route::Route,
    scylla::{
        cluster::{view::View, way},
        facts::{cluster::ClusterFacts, node::Facts, placement::Placement},
        release::Behavior,
        stop_check::advice::needs_placement,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeMap, time::Duration};

/// The question for which a cluster is read. Each reads only what it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Check,
    Health,
    /// A stop, an eviction or a removal.
    StopCheck,
    /// A roll that waits for a node: one sample, without the replicas.
    Return,
    Recovery,
}

pub(crate) struct Wanted<'a> {
    pub purpose: Purpose,
    /// The time between two samples of a cluster that is not quiet.
    pub gap: Duration,
    /// Decides which advice `health` gives, and so what it must read.
    pub stuck_after: SignedDuration,
    /// The replicas from an earlier reading.
    pub known: Option<&'a Placement>,
}

impl Sampler<'_> {
    /// Completes a first sample. Returns the replicas, unless they are not needed, or the known ones still hold.
    pub async fn complete(
        &self,
        cluster_facts: &mut ClusterFacts,
        routes: &BTreeMap<String, Route>,
        Wanted { purpose, gap, stuck_after, known }: Wanted<'_>,
    ) -> Option<Result<Placement, String>> {
        // A cluster with a silent node is not ready, whatever a second sample shows.
        let is_open = matches!(purpose, Purpose::Health | Purpose::StopCheck)
            || (purpose == Purpose::Check
                && cluster_facts.nodes.iter().all(|it| it.answer.is_ok()));
        // The choice of a recovery's leader needs logs that are at rest.
        let has_leader = purpose == Purpose::Recovery
            && cluster_facts
                .facts()
                .any(|it| it.has(Behavior::RecoveryLeader) || way::nearest_target(&[it]).is_some());
        if (is_open || has_leader) && !cluster_facts.is_quiet() {
            self.again(cluster_facts, routes, gap).await;
        } else if matches!(purpose, Purpose::Check | Purpose::Recovery) {
            self.add_probes(cluster_facts, routes).await;
        }
        if purpose != Purpose::Return {
            self.add_activity(cluster_facts, routes).await;
        }
        let is_gated = purpose == Purpose::StopCheck
            || (purpose == Purpose::Health
                && View::of(cluster_facts).is_some_and(|it| needs_placement(&it, stuck_after)));
        // In a troubled cluster the disks often keep their reader waiting.
        if is_gated || (is_open && cluster_facts.is_quiet()) {
            self.add_disks(cluster_facts, routes).await;
        }
        if !(is_gated || purpose == Purpose::Recovery)
            || known.is_some_and(|it| holds(it, cluster_facts))
        {
            return None;
        }
        Some(self.placement(cluster_facts, routes).await.map_err(|why| why.to_string()))
    }
}

/// A ring on gossip changes without group 0.
fn holds(known: &Placement, cluster_facts: &ClusterFacts) -> bool {
    known.history.is_some()
        && known.history == cluster_facts.furthest().and_then(|it| it.1.history)
        && !cluster_facts.facts().any(Facts::is_on_gossip)
}
