//! Keeps logins working during a roll. On gossip topology they read `system_auth`, which has one replica
//! by default.

use crate::dialect::scylla::{
    cluster::{facts::Migration, view::View},
    findings::{USUAL_COPIES, alter},
    gate::{Gate, answer::Ground},
    placement::{AUTH, Replication, WHOLE_CLUSTER},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Whether a restart makes logins read other replicas of `system_auth`.
pub(crate) fn are_at_stake(view: &View<'_>, ignored: &[String]) -> bool {
    ignored.iter().all(|it| it != AUTH)
        && view.facts().any(|it| it.auth != Migration::Raft && it.needs_login == Some(true))
}

/// Returns a higher replication, if the stop of one of these hosts would lock users out. No data centre
/// gets fewer replicas than it may have now.
pub(crate) fn raised(
    view: &View<'_>,
    ignored: &[String],
    hosts: &BTreeSet<Uuid>,
) -> Option<Replication> {
    let present =
        &view.placement.ok().filter(|_| are_at_stake(view, ignored))?.keyspaces.get(AUTH)?.0;
    let mut counts = present.clone();
    let anywhere = counts.remove(WHOLE_CLUSTER).unwrap_or_default();
    for member in &view.members {
        let nodes = view.those(|it| it.data_center == member.data_center).len();
        let count = counts.entry(member.data_center.clone()).or_default();
        *count = anywhere.max(USUAL_COPIES).min(nodes).max(*count);
    }
    // Without any level of the clients, only the logins count.
    let gate = Gate { view, findings: &[], levels: &[], ignored, allowed: &[] };
    let locks_out = |host: &Uuid| {
        gate.stop(&[*host].into()).objections.iter().any(|it| it.code == Ground::Replicas)
    };
    (counts != *present && hosts.iter().any(locks_out))
        .then(|| Replication(counts, BTreeMap::new()))
}

pub(crate) fn statement(replication: &Replication) -> String {
    alter(AUTH, &replication.0.iter().map(|(place, count)| (place.as_str(), *count)).collect())
}
