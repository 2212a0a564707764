//! Checks the tasks that replace or remove a lost minority. None of them may write to the system tables
//! of a survivor, or restart one unless that ends its audit writes.

use crate::{
    observation::{HostId, NodeName},
    scylla::{
        facts::{cluster::Vitals, placement::Location},
        inventory::Inventory,
        node::ScyllaNode,
        procedure::writes::{IGNORE_KEY, REPLACE_KEY},
        request::PlanRequest,
    },
    stored::journal::{DatabaseTask, LeaderPlan, RecoveryState},
};
use uuid::Uuid;

/// Whether this task on this node can do no harm now.
pub(super) fn is_harmless(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    (recovery, led): (&RecoveryState, &LeaderPlan),
    node: &NodeName,
    task: &DatabaseTask,
) -> bool {
    if !inventory.answers().any(|witness| has_majority(inventory, recovery, witness)) {
        return false;
    }

    let answers = inventory.node(node).is_some();
    let mut replaced_here =
        led.fates.iter().filter(|(_, fate)| fate.is_replaced && fate.node == node.name);
    let are_lost = |hosts: &[HostId]| hosts.iter().all(|host| recovery.lost.contains(host));
    let is_removed = |host| led.fates.get(host).is_some_and(|fate| !fate.is_replaced);

    match task {
        DatabaseTask::Configure { key, value: None } => key == REPLACE_KEY || key == IGNORE_KEY,
        DatabaseTask::Configure { key, value: Some(hosts) } if key == IGNORE_KEY => {
            hosts.split(',').all(|host| host.parse().is_ok_and(|host| are_lost(&[host])))
        }
        DatabaseTask::Configure { key, value: Some(value) } => {
            key == REPLACE_KEY && replaced_here.any(|(host, _)| host.to_string() == *value)
        }

        DatabaseTask::Replace { host, pvcs } => {
            let fate = replaced_here.find(|(lost, _)| *lost == host);
            let is_approved = fate.is_some_and(|(_, fate)| {
                pvcs.is_empty()
                    || (fate.pvcs == *pvcs
                        && request.recovery.powers(&recovery.plan_hash).deletes_pvcs)
            });
            is_approved && !answers
        }
        DatabaseTask::RestartPod { .. } if answers => may_restart(inventory, node),
        DatabaseTask::RestartPod { uid } => {
            recovery.restarted.get(node) == Some(uid) && replaced_here.next().is_some()
        }

        DatabaseTask::Exclude { hosts } => answers && are_lost(hosts),
        DatabaseTask::RemoveExcluded { host } => answers && is_removed(host),
        DatabaseTask::RemoveHost { host, ignore } => {
            answers && is_removed(host) && are_lost(ignore)
        }
        DatabaseTask::Repair { .. }
        | DatabaseTask::RepairTable { .. }
        | DatabaseTask::Load { .. }
        | DatabaseTask::Refill { .. } => answers,

        DatabaseTask::Write { .. } | DatabaseTask::AddNode { .. } => false,
    }
}

/// Whether this survivor has audit writes, and the other nodes have a majority of the voters and of each range's replicas.
fn may_restart(inventory: &Inventory<'_>, node: &NodeName) -> bool {
    let Some(survivor) = inventory.node(node) else {
        return false;
    };
    let Some(placement) =
        inventory.answers().find_map(|it| it.details.as_ref()?.placement.as_ref())
    else {
        return false;
    };

    let own = survivor.facts.host_id;
    let stays =
        |host: &&Uuid| **host != own && inventory.answers().any(|it| it.facts.host_id == **host);
    let voters = &survivor.facts.voters;

    let location = |(host, data_center, rack): (Uuid, Option<String>, Option<String>)| {
        (host, Location { data_center, rack, ..Location::default() })
    };
    let peers = survivor.facts.peers.iter();
    let peers = peers.filter_map(|it| Some((it.host_id?, it.data_center.clone(), it.rack.clone())));
    let itself = (own, Some(survivor.facts.data_center.clone()), survivor.facts.rack.clone());
    let locations = peers.chain([itself]).map(location).collect();

    let keeps_quorum = |hosts: &Vec<Uuid>| {
        !hosts.contains(&own) || hosts.iter().filter(stays).count() * 2 > hosts.len()
    };
    let mut spreads = placement.spreads(&locations, |name| placement.is_of_users(name));

    survivor.samples.vitals.as_ref().and_then(Vitals::pending_audit_writes) > Some(0)
        && voters.iter().filter(stays).count() * 2 > voters.len()
        && spreads.all(|spread| spread.ranges.iter().all(|range| keeps_quorum(&range.replicas)))
}

/// Whether this node is in the approved group, and most of the voters that it knows answer.
fn has_majority(inventory: &Inventory<'_>, recovery: &RecoveryState, witness: &ScyllaNode) -> bool {
    let voters = &witness.facts.voters;
    let answering = inventory.answers().filter(|node| voters.contains(&node.facts.host_id));

    witness.facts.group == Some(recovery.group.0) && answering.count() * 2 > voters.len()
}
