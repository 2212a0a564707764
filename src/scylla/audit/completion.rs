//! Checks the work that follows a recovery with the state `recovery`.

use crate::{
    observation::NodeName,
    scylla::{
        facts::{
            identity::{belongs, main_cluster},
            node::{Facts, Migration},
        },
        inventory::Inventory,
        request::PlanRequest,
    },
    stored::journal::{Completion, DatabaseTask, Journal},
};

/// Returns the approved work, and the observation of the members alone. `None` unless all of them answer from a new
/// group 0.
pub(super) fn regrouped<'a>(
    inventory: &Inventory<'a>,
    journal: &'a Journal,
) -> Option<(&'a Completion, Inventory<'a>)> {
    let recovery = journal.active_database_recovery()?;
    let work = recovery.completion.as_ref()?;
    let cluster = main_cluster(inventory.answers().map(|it| &it.facts), &journal.own_hosts);
    let is_lost = |host| recovery.lost.iter().any(|it| it.0 == host);
    let is_member = |facts: &Facts| belongs(facts, &cluster) && !is_lost(facts.host_id);
    let members =
        inventory.only(|name| inventory.node(name).is_some_and(|node| is_member(&node.facts)));
    let all = || members.all_answers().map(|it| &it.facts);
    let is_whole = all().all(|it| {
        it.schema == Migration::Raft
            && it.group != Some(recovery.group.0)
            && it.member_ids().all(|host| all().any(|it| it.host_id == host))
    });
    (is_whole && members.size() > 0).then_some((work, members))
}

pub(super) fn is_harmless(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    journal: &Journal,
    (node, task): (&NodeName, &DatabaseTask),
) -> bool {
    let Some((work, members)) = regrouped(inventory, journal) else { return false };
    let is_member = |pod| members.answer(pod).is_some();
    match task {
        DatabaseTask::AddNode { pvcs } => {
            request.recovery.present_powers(journal).deletes_pvcs
                && work.pods.get(&node.name) == Some(pvcs)
                && !is_member(node)
                && inventory.instances().all(|(pod, it)| !it.is_own_seed || is_member(pod))
        }
        DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. } => {
            work.repairs && is_member(node)
        }
        _ => false,
    }
}
