//! The steps of a reading after its first sample, for the commands and the webhook.

use super::sample::Sampler;
use crate::{
    client::route::Route,
    scylla::{
        cluster::{view::View, way},
        facts::{cluster::Survey, node::Facts, placement::Placement},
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
    Gate,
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
        survey: &mut Survey,
        routes: &BTreeMap<String, Route>,
        Wanted { purpose, gap, stuck_after, known }: Wanted<'_>,
    ) -> Option<Result<Placement, String>> {
        // A cluster with a silent node is not ready, whatever a second sample shows.
        let is_open = matches!(purpose, Purpose::Health | Purpose::Gate)
            || (purpose == Purpose::Check && survey.nodes.iter().all(|it| it.answer.is_ok()));
        // The choice of a recovery's leader needs logs that are at rest.
        let has_leader = purpose == Purpose::Recovery
            && survey
                .facts()
                .any(|it| it.has(Behavior::RecoveryLeader) || way::nearest_target(&[it]).is_some());
        if (is_open || has_leader) && !survey.is_quiet() {
            self.again(survey, routes, gap).await;
        } else if matches!(purpose, Purpose::Check | Purpose::Recovery) {
            self.add_probes(survey, routes).await;
        }
        if purpose != Purpose::Return {
            self.add_activity(survey, routes).await;
        }
        let is_gated = purpose == Purpose::Gate
            || (purpose == Purpose::Health
                && View::of(survey).is_some_and(|it| needs_placement(&it, stuck_after)));
        // In a troubled cluster the disks often keep their reader waiting.
        if is_gated || (is_open && survey.is_quiet()) {
            self.add_disks(survey, routes).await;
        }
        if !(is_gated || purpose == Purpose::Recovery) || known.is_some_and(|it| holds(it, survey))
        {
            return None;
        }
        Some(self.placement(survey, routes).await.map_err(|why| why.to_string()))
    }
}

/// A ring on gossip changes without group 0.
fn holds(known: &Placement, survey: &Survey) -> bool {
    known.history.is_some()
        && known.history == survey.furthest().and_then(|it| it.1.history)
        && !survey.facts().any(Facts::is_on_gossip)
}
