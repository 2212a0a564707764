//! Checks the tasks of a recovery with `recovery_leader` against the state of the survivors.

use crate::{
    observation::{HostId, NodeFacts as _, NodeName},
    scylla::{
        inventory::Inventory,
        node::ScyllaNode,
        procedure::writes::{IGNORE_KEY, LEADER_KEY, REPLACE_KEY},
        release::Behavior,
        request::PlanRequest,
    },
    stored::journal::{
        Action, DatabaseTask, Journal, LeaderPlan, MaintenanceTask, Mark, RecoveryState, Write,
    },
};

fn starts_with_key(inventory: &Inventory<'_>, led: &LeaderPlan, node: &NodeName) -> bool {
    super::would_start(inventory, node, |it| it.has(LEADER_KEY, Some(&led.leader.to_string())))
}

/// Whether each node that answers has the snapshot of this recovery, or needs none.
pub(super) fn has_snapshots(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    recovery: &RecoveryState,
) -> bool {
    let is_covered = |name: &NodeName| {
        let stores_rows = inventory.node(name).is_some_and(|node| {
            !node.facts.is_group0_node() && !recovery.lost.contains(&node.host())
        });
        !stores_rows || recovery.has_snapshot(&name.name)
    };

    (request.recovery.skip_snapshot && recovery.new_release.is_none())
        || inventory.names().all(is_covered)
}

/// Whether this action prepares an approved recovery, and changes no setting.
pub(super) fn permits_maintenance(
    inventory: &Inventory<'_>,
    journal: &Journal,
    action: &Action,
) -> bool {
    let recovery = journal.active_recovery_state();
    let (Some(recovery), Action::Maintain { task, .. }) = (recovery, action) else { return false };

    match task {
        MaintenanceTask::Prepare(work) => {
            recovery.owns(task) && work.settings.is_empty() && work.command.is_none()
        }
        MaintenanceTask::SaveSchema { .. } | MaintenanceTask::CheckSuperuser { .. } => true,
        MaintenanceTask::DeleteSnapshot { .. } => {
            recovery.has(&Mark::ReadKeyspaces) && recovery.is_whole() && recovery.loads().is_empty()
        }
        MaintenanceTask::TidySettings { lost, seeds } => {
            let mut members = inventory.answers().flat_map(|node| node.facts.member_ids());
            let have_left = members.all(|host| !recovery.lost.contains(&HostId(host)));
            have_left && !seeds.is_empty() && seeds.iter().all(|seed| !lost.contains(seed))
        }
        MaintenanceTask::MovePeer { present, .. } if recovery.new_release.is_some() => {
            let leader = recovery.led.as_ref().map(|led| led.leader.0);
            let mut members = inventory.answers().flat_map(|node| &node.facts.members);
            members.any(|member| member.host_id == leader && member.peer == *present)
        }
        _ => false,
    }
}

/// Whether this task gives a silent survivor without a group id the start that was meant for it.
pub(super) fn is_rescue(
    inventory: &Inventory<'_>,
    recovery: &RecoveryState,
    node: &NodeName,
    task: &DatabaseTask,
) -> bool {
    let is_silent = inventory.answer(node).is_some_and(|answer| answer.known().is_none());
    let led = recovery.led.as_ref().filter(|led| led.fates.values().all(|it| it.node != node.name));
    led.filter(|_| is_silent && recovery.without_group.contains(node)).is_some_and(|led| match task
    {
        DatabaseTask::Configure { key, value } => {
            key == LEADER_KEY && *value == Some(led.leader.to_string())
        }
        DatabaseTask::RestartPod { .. } => starts_with_key(inventory, led, node),
        _ => false,
    })
}

/// Whether this task on this node can do no harm now.
pub(super) fn is_harmless(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    (recovery, led): (&RecoveryState, &LeaderPlan),
    node: &NodeName,
    task: &DatabaseTask,
) -> bool {
    let former = recovery.group.0;
    let Some(leader) = inventory.answers().find(|it| it.host() == led.leader) else { return false };
    let is_new = |it: &ScyllaNode| {
        it.facts.group.is_some_and(|group| group != former) && it.facts.group == leader.facts.group
    };
    let have_joined = inventory.answers().all(is_new);
    let are_clear = have_joined && inventory.answers().all(|it| it.facts.recovery_leader.is_none());
    let own = inventory.node(node);
    let leads = own.is_some_and(|own| own.host() == led.leader);
    let is_in_pods = inventory.pods().is_some();
    let has_key = |it: &ScyllaNode| it.facts.recovery_leader == Some(led.leader.0);
    let is_doomed = |host, is_replaced| {
        let fate = led.fates.get(host).filter(|fate| fate.is_replaced == is_replaced);
        let is_barred =
            leader.facts.excluded.contains(&host.0) || !leader.facts.has(Behavior::ExcludeNode);
        fate.filter(|_| are_clear && is_barred)
    };
    let gets_new_release = own.zip(recovery.new_release).is_some_and(|(own, target)| {
        !own.facts.version.parse().is_ok_and(|release| target.is(release))
    });
    match (task, own) {
        (DatabaseTask::Configure { key, value }, _) if key == IGNORE_KEY => {
            let mut hosts = value.iter().flat_map(|hosts| hosts.split(','));
            are_clear && hosts.all(|host| led.fates.keys().any(|lost| lost.to_string() == host))
        }
        (DatabaseTask::Configure { key, value: Some(value) }, None) if key == REPLACE_KEY => led
            .fates
            .keys()
            .any(|host| host.to_string() == *value && is_doomed(host, true).is_some()),
        (DatabaseTask::Configure { key, value: Some(value) }, _) => {
            key == LEADER_KEY && *value == led.leader.to_string() && !have_joined
        }
        (DatabaseTask::Configure { key, value: None }, _) => {
            have_joined && (key == LEADER_KEY || key == REPLACE_KEY)
        }
        (DatabaseTask::Replace { host, pvcs }, None) => is_doomed(host, true).is_some_and(|fate| {
            let may_delete =
                pvcs.is_empty() || request.recovery.powers(&recovery.plan_hash).deletes_pvcs;
            fate.node == node.name && (pvcs.is_empty() || fate.pvcs == *pvcs) && may_delete
        }),
        (DatabaseTask::RestartPod { uid }, None) => {
            recovery.restarted.get(node) == Some(uid)
                && led
                    .fates
                    .keys()
                    .filter_map(|host| is_doomed(host, true))
                    .any(|it| it.node == node.name)
        }
        (_, None)
        | (
            DatabaseTask::Replace { .. }
            | DatabaseTask::AddNode { .. }
            | DatabaseTask::RemoveHost { .. },
            _,
        ) => false,
        (DatabaseTask::Write { write, group }, Some(own)) => {
            let position = |it: &ScyllaNode| it.facts.commit_index;
            let is_furthest = inventory.answers().all(|it| position(it) <= position(leader));
            let agree = || {
                inventory
                    .answers()
                    .filter(|it| is_new(it))
                    .all(|it| it.facts.schema_version == leader.facts.schema_version)
            };
            group.0 == former
                && match write {
                    Write::ForgetMembership if own.facts.group != Some(former) => false,
                    Write::ForgetMembership
                        if !gets_new_release && !own.facts.has(Behavior::RecoveryLeader) =>
                    {
                        false
                    }
                    Write::ForgetMembership if !gets_new_release && is_in_pods && !has_key(own) => {
                        false
                    }
                    Write::ForgetMembership if !starts_with_key(inventory, led, node) => false,
                    Write::ForgetMembership if leads => {
                        is_furthest
                            && recovery.loss.is_some()
                            && has_snapshots(request, inventory, recovery)
                    }
                    Write::ForgetMembership => is_new(leader) && agree(),
                    Write::ClearLeader | Write::DeleteLog => have_joined,
                    Write::OrderRecovery | Write::ForgetGroup | Write::LeaveRecovery => false,
                }
        }
        (DatabaseTask::RestartPod { .. }, Some(own)) => match own.facts.group {
            None => (leads || is_new(leader)) && starts_with_key(inventory, led, node),
            Some(group) if group == former => is_in_pods && !has_key(own) && !gets_new_release,
            Some(_) => is_in_pods && have_joined && own.facts.recovery_leader.is_some(),
        },
        (DatabaseTask::Exclude { hosts }, Some(own)) => {
            is_new(own) && hosts.iter().all(|it| recovery.lost.contains(it))
        }
        (DatabaseTask::RemoveExcluded { host }, _) => is_doomed(host, false).is_some(),
        (
            DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::Load { .. }
            | DatabaseTask::Refill { .. },
            _,
        ) => are_clear,
    }
}
