//! Checks the work that follows a recovery with the state `recovery`.

use crate::{
    crd::Group0UpgradeSpec,
    observation::PodName,
    scylla::{
        facts::{
            identity::{belongs, main_cluster},
            node::Migration,
        },
        node::Observation,
    },
    stored::journal::{Completion, DatabaseTask, Journal},
};

/// Returns the approved work, and the observation of the members alone. `None` unless all of them answer from a new
/// group 0.
pub(super) fn regrouped<'a>(
    observed: &Observation,
    journal: &'a Journal,
) -> Option<(&'a Completion, Observation)> {
    let recovery = journal.active_database_recovery()?;
    let work = recovery.completion.as_ref()?;
    let cluster = main_cluster(observed.answers().map(|it| &it.facts), &journal.own_hosts);
    let is_lost = |host| recovery.lost.iter().any(|it| it.0 == host);
    let mut members = observed.clone();
    members.nodes.retain(|_, it| {
        it.node.known().is_some_and(|it| belongs(&it.facts, &cluster) && !is_lost(it.facts.host_id))
    });
    let all = || members.all_answers().map(|it| &it.facts);
    let is_whole = all().all(|it| {
        it.schema == Migration::Raft
            && it.group != Some(recovery.group.0)
            && it.member_ids().all(|host| all().any(|it| it.host_id == host))
    });
    (is_whole && !members.nodes.is_empty()).then_some((work, members))
}

pub(super) fn is_harmless(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    journal: &Journal,
    (node, task): (&PodName, &DatabaseTask),
) -> bool {
    let Some((work, members)) = regrouped(observed, journal) else { return false };
    let is_member = |pod| members.nodes.contains_key(pod);
    match task {
        DatabaseTask::AddNode { pvcs } => {
            spec.recovery.present_powers(journal).deletes_pvcs
                && work.pods.get(&node.name) == Some(pvcs)
                && !is_member(node)
                && observed
                    .reach
                    .hosting
                    .homes
                    .iter()
                    .all(|(pod, it)| !it.is_own_seed || is_member(pod))
        }
        DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. } => {
            work.repairs && is_member(node)
        }
        _ => false,
    }
}
