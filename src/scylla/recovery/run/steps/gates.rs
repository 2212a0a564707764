//! The preconditions of the tasks of a plan. Each is checked before a repetition, too.

use crate::{
    observation::{HostId, NodeName, Shared},
    plan::{blocker::Blocker, finding::RefusalCode, step_failure::StepFailure},
    scylla::{
        cluster::view::View,
        facts::placement::Placement,
        input::PlanInput,
        observation::answers,
        procedure::writes::{LEADER_KEY, REPLACE_KEY},
        recovery::{
            leader::{stall, version_upgrade::address_correction},
            run::{
                context::Context,
                due, pacing,
                waits::{self, by_a_person, running},
            },
        },
        stop_check::room::lack_of_space,
        upgrade::{self, Wait},
    },
    stored::journal::{Action, Advance, DatabaseTask, Write, change_key},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The leader collects the figures of the disks once a minute.
const DISKS_MAX: SignedDuration = SignedDuration::from_mins(5);

/// Whether every member that is not lost answers in full, or waits for the next replacement. Any other may
/// be a replacement that rebuilds its data, or a survivor that shuts down. The plan has no step for those.
pub(super) fn is_whole(context: Context<'_>) -> bool {
    let Context { input, state } = context;
    let answers: Vec<_> = input.answering().map(|(_, node)| node).collect();

    let whole = answers.iter().filter(|node| node.facts.unread.is_empty());
    let mut accounted: BTreeSet<_> = whole.map(|node| node.facts.host_id).collect();
    accounted.extend(state.lost.iter().map(|host| host.0));
    if let (Some(leader), Some(placement)) = (context.leader(), context.placement()) {
        accounted.extend(stall::awaiting_next_node(state, &leader.facts, placement));
    }

    answers.iter().flat_map(|node| node.facts.member_ids()).all(|host| accounted.contains(&host))
}

/// Fails if a node might not start after this task, or if another writer would undo it.
pub(super) fn before_change(
    context: Context<'_>,
    node: &NodeName,
    task: &DatabaseTask,
) -> Result<(), Wait> {
    let leads_to_start = matches!(
        task,
        DatabaseTask::RestartPod { .. }
            | DatabaseTask::Write { write: Write::ForgetMembership, .. }
    );
    if leads_to_start && let Some(command) = due::hiding(context.input) {
        return Err(by_a_person(waits::NO_SEED, Some(command)));
    }

    let depends_on_files = leads_to_start
        || matches!(
            task,
            DatabaseTask::Replace { .. }
                | DatabaseTask::Write { write: Write::ForgetGroup | Write::ClearLeader, .. }
        );
    if depends_on_files {
        reread(context)?;
        without_gossip_key(context.input)?;
    }

    upgrade::uncontested(context.input, pacing::action(node, task))?;
    unsynced(context, node, task)
}

/// Fails until this very observation has the configuration of the survivors.
pub(in crate::scylla::recovery::run) fn reread(context: Context<'_>) -> Result<(), Wait> {
    let input = context.input;
    let is_needed = |node: &&NodeName| {
        input.node(node).is_some() && (context.supervisor(node).can_inspect)(context.state, node)
    };

    upgrade::reread(input, input.inventory.names().filter(is_needed).cloned().collect())
}

/// Fails if the file of a survivor has a key with which it would refuse to start.
fn without_gossip_key(input: &PlanInput<'_>) -> Result<(), Wait> {
    let doomed: Vec<_> = answers::with_returned_gossip_key(input).cloned().collect();
    if doomed.is_empty() {
        return Ok(());
    }

    let key = answers::gossip_key(input);
    let why = format!(
        "Its scylla.yaml has {}, with which it would not start again. First {}.",
        key.setting(),
        key.change("that file")
    );
    let nodes = doomed.iter().map(ToString::to_string).collect();
    Err(Wait::on(Blocker::RecoveryRefused { code: RefusalCode::WouldNotStart, nodes, why })
        .needing(doomed))
}

/// Fails before a task after which a node depends on its key, once a tool that still syncs has reverted one. The
/// kubelet may read the ConfigMap between the next revert and its repair.
fn unsynced(context: Context<'_>, node: &NodeName, task: &DatabaseTask) -> Result<(), Wait> {
    let Context { input, state } = context;

    let writer = context.inventory().inspection(node).and_then(|seen| seen.file()?.shared.as_ref());
    if writer.is_none_or(Shared::is_suspended) || !was_leader_reverted(context) {
        return Ok(());
    }

    let (key, host) = match (task, &state.led) {
        (DatabaseTask::Write { write: Write::ForgetMembership, .. }, Some(led)) => {
            (LEADER_KEY, led.leader)
        }
        (DatabaseTask::RestartPod { .. }, Some(led)) if state.without_group.contains(node) => {
            (LEADER_KEY, led.leader)
        }
        (DatabaseTask::Replace { host, .. }, _) if context.supervisor(node).replaces_by_file => {
            (REPLACE_KEY, *host)
        }
        _ => return Ok(()),
    };
    let change = DatabaseTask::Configure { key: key.into(), value: Some(host.to_string()) };
    Err(Wait::on(input.reverted(pacing::action(node, &change))))
}

/// Whether this recovery had to repeat a change of `recovery_leader`, or a start with it.
fn was_leader_reverted(Context { input, state }: Context<'_>) -> bool {
    let leader = state.led.as_ref().map(|led| led.leader.to_string());
    let mut changes = input.inventory.names().flat_map(|node| {
        [
            change_key::of_setting(node, LEADER_KEY, leader.as_deref()),
            change_key::of_setting(node, LEADER_KEY, None),
            change_key::of_start(node),
        ]
    });

    changes.any(|change| input.state.changes.get(&change).is_some_and(|count| *count > 1))
}

/// Keeps a survivor from forgetting its group while it has stored only a former address of the leader.
/// It would seek the new group 0 there. Returns the action that corrects the address, or fails until
/// gossip has brought it.
pub(super) fn leader_address(
    context: Context<'_>,
    node: &NodeName,
    task: &DatabaseTask,
) -> Result<Option<Action>, Wait> {
    let (DatabaseTask::Write { write: Write::ForgetMembership, .. }, Some(leader), Some(survivor)) =
        (task, context.leader(), context.input.node(node))
    else {
        return Ok(None);
    };

    // A recreated pod may announce another address.
    let host = leader.facts.host_id;
    let announced = leader.facts.members.iter().find(|member| member.host_id == Some(host));
    let Some(address) =
        announced.map(|member| member.peer).filter(|address| !address.is_unspecified())
    else {
        return Ok(None);
    };
    if let Some(task) = address_correction(&survivor.facts, (host, address)) {
        return Ok(Some(Action::Maintain { node: node.clone(), task }));
    }

    let rows = survivor.facts.peers.iter().filter(|peer| peer.host_id == Some(host));
    let stored: Vec<_> = rows.map(|peer| peer.peer).collect();
    if stored.is_empty() || stored.contains(&address) {
        return Ok(None);
    }

    // A new pod would get the new release.
    let remedy = if context.gets_new_release(node) { "check its network" } else { "restart it" };
    Err(running(format!("{node} must learn the leader's new address. If that lasts, {remedy}")))
}

/// Fails until the disks of the survivors were read, and have room for the tablets of this host.
pub(super) fn has_room(
    context: Context<'_>,
    host: HostId,
    advance: Option<&Advance>,
) -> Result<(), Wait> {
    let cluster_facts = answers::cluster_facts(context.input);
    let view = View::of(&cluster_facts);
    let placement = context.placement();

    let was_requested = context
        .state
        .last
        .as_ref()
        .is_some_and(|last| last.task == DatabaseTask::RemoveExcluded { host });
    let is_removing =
        was_requested && view.as_ref().is_some_and(|view| !view.operations().is_empty());
    if is_removing || placement.is_some_and(|placement| !placement.names(host.0)) {
        return Ok(());
    }

    let has_disks = |(view, placement): &(View<'_>, &Placement)| {
        view.members.iter().all(|member| {
            member.failure.is_some() || member.disk.is_some() || !placement.stores(member.host_id)
        })
    };
    let is_overdue =
        advance.is_some_and(|advance| context.input.now.duration_since(advance.at) > DISKS_MAX);
    let lack = match view.zip(placement).filter(has_disks) {
        Some((view, placement)) => lack_of_space(&view, placement, host.0),
        None if is_overdue => {
            Some("system.load_per_node does not show the disks of the survivors.".into())
        }
        None => {
            return Err(running("read the free disk space of the survivors")
                .lasting(pacing::ASK_AGAIN_AFTER));
        }
    };

    match lack {
        Some(why) => Err(waits::failed(StepFailure::NoRoom { host, why })),
        None => Ok(()),
    }
}
