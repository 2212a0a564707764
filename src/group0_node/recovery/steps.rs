//! Defines the steps of an active recovery plan. Each function returns the actions or conditions
//! that its step still needs, and names the survivors concerned.

use super::{
    approval,
    context::{Missing, StepContext},
    freeze, report, successor, withdraw,
};
use crate::{
    group0_node::{
        forming, guard,
        health::{Member, recognized},
        input::PlanInput,
        removal::is_left_behind,
    },
    observation::{HostId, NodeName, PlanState, Position},
    plan::{Plan, blocker::Blocker},
    stored::journal::{Action, Donor, Intent, Recovery, RecoveryStep, Step, for_each_step},
};
use std::cmp::Reverse;

/// Says what a step still lacks. `None` if it lacks nothing, and the next step follows.
type StepCheck = fn(&mut StepContext<'_>) -> Option<Missing>;

macro_rules! dispatch_steps {
    ($($(#[doc = $doc:literal])+ $name:ident => $lacks:ident,)+) => {
        /// The steps in their order.
        const STEPS: &[(Step, StepCheck)] = &[$((Step::$name, $lacks)),+];
    };
}
for_each_step!(dispatch_steps);

/// Returns what this recovery plan needs next.
pub(super) fn next(input: &PlanInput<'_>, recovery: &Recovery) -> Plan {
    let mut context = StepContext::new(input, recovery);
    if let Some(plan) = successor::other_plan(&context).or_else(|| successor::plan(&context)) {
        return plan;
    }
    if let Some(missing) = withdraw::next(&mut context) {
        return conclude(context, Step::Withdraw, missing);
    }
    // Selects the first step to check. After the new group was verified, the earlier steps are
    // skipped, so that an outdated node status cannot trigger them again. After all survivors have
    // closed the recovery plan, the only remaining step is to replace the lost nodes.
    let from = match (context.recovery.ended_at, context.recovery.verified_at) {
        (Some(_), _) => Step::Replace,
        (None, Some(_)) => Step::Verify,
        (None, None) => Step::Approve,
    };
    let mut steps = STEPS.iter().filter(|(step, _)| *step >= from);
    let found = steps.find_map(|(step, lacks)| Some((*step, lacks(&mut context)?)));
    let (step, missing) = found.unwrap_or((Step::Done, Missing::Blockers(Vec::new())));
    conclude(context, step, missing)
}

fn conclude(context: StepContext<'_>, step: Step, missing: Missing) -> Plan {
    let StepContext { input, mut recovery, survivors, .. } = context;
    if recovery.step != step {
        (recovery.step, recovery.step_since) = (step, input.now);
    }
    let (actions, blockers) = match missing {
        Missing::Actions(actions) => (actions, Vec::new()),
        Missing::Blockers(blockers) => (Vec::new(), blockers),
    };
    let is_unfinished = step == Step::Verify && recovery.verified_at.is_none();
    let mut plan = report::plan(input, recovery, blockers);
    let restart = actions.iter().find(|action| action.disrupts().is_some()).cloned();
    let restart =
        restart.map(|action| Intent { action, epoch: input.journal.epoch, at: input.now });
    plan.journal.last_restart = restart.or(plan.journal.last_restart);
    plan.actions = actions;
    for member in survivors.values().filter(|_| is_unfinished) {
        forming::retry(input, &mut plan, member);
    }
    plan
}

/// Waits for the approval. Then backs up the schema of every survivor, unless `spec.backup.enabled`
/// is `false`.
fn approve(context: &mut StepContext<'_>) -> Option<Missing> {
    if context.recovery.approved_at.is_none() {
        let unapproved = approval::missing(context.input, &context.recovery);
        if !unapproved.is_empty() {
            return Missing::blockers(unapproved);
        }
        context.recovery.approved_at = Some(context.input.now);
    }
    let is_backed_up = |member: &Member<'_>| {
        context.has_reset(member) || context.input.journal.node(member.name).backed_up
    };
    let without_backup = context.without(is_backed_up);
    if !context.input.spec.backup.enabled || context.recovery.reset_at.is_some() {
        return None;
    }
    Missing::actions(
        without_backup
            .into_iter()
            .map(|member| Action::Backup { node: member.name.clone() })
            .collect(),
    )
}

/// Sets up the fence, which makes the survivors ignore the excluded hosts. This takes two phases:
/// first all survivors store the recovery plan, and only then do they enable the fence.
fn fence(context: &mut StepContext<'_>) -> Option<Missing> {
    let unprepared = context
        .without(|member| context.state(member).is_some_and(|state| state != PlanState::Withdrawn));
    let unfenced = context.without(|member| {
        matches!(
            context.state(member),
            Some(PlanState::Fenced | PlanState::Resetting | PlanState::Done)
        )
    });
    if unfenced.is_empty() && context.recovery.step > Step::Fence {
        return None;
    }
    let prepare = context.request_step(&unprepared, RecoveryStep::PrepareFence);
    Missing::actions(prepare)
        .or_else(|| Missing::blockers(context.absent.clone()))
        .or_else(|| Missing::actions(context.request_step(&unfenced, RecoveryStep::Fence)))
}

/// Brings all survivors into recovery mode. First every survivor stores the `recovery` state. Then
/// the survivors are restarted one after the other.
fn enter(context: &mut StepContext<'_>) -> Option<Missing> {
    let outside =
        context.without(|member| StepContext::is_in_recovery(member) || context.has_reset(member));
    let without_recovery_state: Vec<_> =
        outside.iter().filter(|member| !member.node.evidence.recovery_stored).copied().collect();
    if !outside.is_empty() && !context.absent.is_empty() {
        return Missing::blockers(context.absent.clone());
    }
    Missing::actions(context.request_step(&without_recovery_state, RecoveryStep::EnterRecovery))
        .or_else(|| context.restart_one(outside))
}

/// Chooses the survivor with the longest log (the donor), and has every survivor merge the schema
/// from that log into its own schema. The donor is chosen only once. The choice is made in recovery
/// mode, because the logs cannot grow in that mode.
fn roll_forward(context: &mut StepContext<'_>) -> Option<Missing> {
    if context.recovery.reset_at.is_some() {
        return None;
    }
    let donor = match context.recovery.donor {
        Some(donor) => donor,
        None => match choose_donor(context) {
            Ok(donor) => donor,
            Err(missing) => return Some(missing),
        },
    };
    context.recovery.donor = Some(donor);
    if !context.absent.is_empty() {
        return Missing::blockers(context.absent.clone());
    }
    let Donor::Host(donor) = donor else { return None };
    let not_rolled_forward = context
        .without(|member| context.stored(member).is_some_and(|stored| stored.rolled_forward));
    let (first, others): (Vec<_>, Vec<_>) =
        not_rolled_forward.into_iter().partition(|member| member.node.host == donor);
    let members = if first.is_empty() { others } else { first };
    Missing::actions(context.request_step(&members, RecoveryStep::RollForward { donor }))
}

fn choose_donor(context: &StepContext<'_>) -> Result<Donor, Missing> {
    if !context.absent.is_empty() {
        return Err(Missing::Blockers(context.absent.clone()));
    }
    if let Some(foreign) = freeze::foreign_group(context.members()) {
        return Err(Missing::Blockers(vec![foreign]));
    }
    let with_log = context.members().filter(|member| member.node.evidence.group.is_some());
    let with_log = with_log.filter(|member| member.node.evidence.last > Position::default());
    let Some(longest) =
        with_log.max_by_key(|member| (member.node.evidence.last, Reverse(member.node.host)))
    else {
        return Ok(Donor::Nobody);
    };
    match missing_entries(context, longest) {
        Some(why) => Err(Missing::Blockers(vec![why])),
        None => Ok(Donor::Host(longest.node.host)),
    }
}

/// Returns a blocker if `longest`, the survivor with the longest log, lacks entries that are known
/// to be committed. All survivors are about to adopt the schema of that log, so these entries would
/// be lost.
///
/// Returns `None` if a person has overridden this check. Also returns `None` if an earlier recovery
/// plan has passed its point of no return. That plan has already merged every recoverable entry
/// into the schema of all survivors.
fn missing_entries(context: &StepContext<'_>, longest: &Member<'_>) -> Option<Blocker> {
    let evidence = &longest.node.evidence;
    let of_its_group =
        context.input.journal.commit.filter(|commit| Some(commit.group) == evidence.group);
    let commit = of_its_group.map_or(0, |commit| commit.index);
    let is_behind = evidence.last.index < commit && !context.recovery.forward_only;
    let donor = longest.name.clone();
    (is_behind && guard::valid_override(context.input, guard::DONOR_BEHIND).is_none())
        .then_some(Blocker::DonorBehindKnownCommit { donor, index: evidence.last.index, commit })
}

/// Asks every survivor to delete its old group 0. The recovery passes its point of no return when
/// the operator records the first such request in the journal, just before sending it.
fn reset(context: &mut StepContext<'_>) -> Option<Missing> {
    let not_reset = context.without(|member| context.has_reset(member));
    if not_reset.is_empty() && (context.absent.is_empty() || context.recovery.leaving_at.is_some())
    {
        return None;
    }
    if context.recovery.reset_at.is_none() {
        if !context.absent.is_empty() {
            return Missing::blockers(context.absent.clone());
        }
        context.recovery.reset_at = Some(context.input.now);
    }
    Missing::actions(context.request_step(&not_reset, RecoveryStep::ResetGroup0))
        .or_else(|| Missing::blockers(context.absent.clone()))
}

/// Makes each survivor remove the excluded hosts that are still in its ring.
fn remove_lost(context: &mut StepContext<'_>) -> Option<Missing> {
    let excluded = &context.recovery.plan.excluded;
    let actions = context.members().filter_map(|member| {
        let host = *excluded.iter().find(|host| member.node.peers.contains_key(host))?;
        let ignore = excluded.iter().filter(|other| **other != host).copied().collect();
        Some(Action::RemoveHost { node: member.name.clone(), host, ignore })
    });
    Missing::actions(actions.collect())
}

/// Waits until each pair of survivors has compared schemas. The schema versions may differ again
/// afterwards, because clients can still change the schema through gossip.
fn agree_schema(context: &mut StepContext<'_>) -> Option<Missing> {
    if context.recovery.leaving_at.is_some() {
        return None;
    }
    let pairs = context
        .members()
        .flat_map(|a| context.members().filter(|b| b.name != a.name).map(move |b| (a, b)));
    let unexchanged = pairs.filter(|(a, b)| {
        a.node
            .peers
            .get(&b.node.host)
            .is_none_or(|peer| peer.pulled_from_generation != b.node.generation)
    });
    Missing::blockers(
        unexchanged
            .map(|(a, b)| Blocker::SchemaNotExchanged { by: a.name.clone(), from: b.name.clone() })
            .collect(),
    )
}

/// Ends the recovery mode of the survivors. First every survivor deletes its stored `recovery`
/// state. Then the survivors are restarted one at a time, and run the upgrade to group 0 again.
fn leave(context: &mut StepContext<'_>) -> Option<Missing> {
    if !context.absent.is_empty() && context.recovery.leaving_at.is_none() {
        return Missing::blockers(context.absent.clone());
    }
    context.recovery.leaving_at.get_or_insert(context.input.now);
    let with_recovery_state = context.without(|member| !member.node.evidence.recovery_stored);
    let inside = context.without(|member| !StepContext::reports_recovery(member));
    let leave = if context.absent.is_empty() {
        context.request_step(&with_recovery_state, RecoveryStep::LeaveRecovery)
    } else {
        Vec::new()
    };
    Missing::actions(leave).or_else(|| context.restart_one(inside))
}

/// Checks that all survivors have completed the upgrade and are voters of one new group. Then
/// closes the recovery plan on each survivor.
fn verify(context: &mut StepContext<'_>) -> Option<Missing> {
    if context.recovery.verified_at.is_none() {
        let unfinished: Vec<_> =
            context.absent.iter().cloned().chain(unfinished(context)).collect();
        if !unfinished.is_empty() {
            return Missing::blockers(unfinished);
        }
        context.recovery.verified_at = Some(context.input.now);
    }
    let open = context.without(|member| context.state(member) == Some(PlanState::Done));
    let missing = Missing::actions(context.request_step(&open, RecoveryStep::CloseRecovery))
        .or_else(|| Missing::blockers(context.absent.clone()));
    if missing.is_none() {
        context.recovery.ended_at.get_or_insert(context.input.now);
    }
    missing
}

fn unfinished(context: &StepContext<'_>) -> Vec<Blocker> {
    let members: Vec<_> = context.members().copied().collect();
    let unrecognized =
        members.iter().filter_map(|member| recognized(member.name, member.node).err());
    let unfinished = members.iter().filter_map(forming::not_final);
    unrecognized.chain(unfinished).chain(forming::not_one_group(&members)).collect()
}

/// Deletes the volume claim and the pod of each lost host, so that a new member starts in the
/// host's place. Each pod is replaced only once. Does nothing if `recovery.replaceLostNodes` is
/// `false`.
///
/// Skips a pod if another host has answered from it in the meantime. Also skips a pod if the lost
/// host answers from it again. A person has to decide what to do with a host that has returned, and
/// the recovery does not wait for that decision.
fn replace(context: &mut StepContext<'_>) -> Option<Missing> {
    let input = context.input;
    let is_open = |(host, pod): &(HostId, &NodeName)| input.journal.node(pod).host == Some(*host);
    let lost = context
        .recovery
        .pods
        .iter()
        .filter_map(|(host, pod)| Some((*host, pod.as_ref()?)))
        .filter(is_open);
    let gone = lost.filter(|(_, pod)| !answers(input, pod));
    let uid = |pod: &NodeName| input.pod(pod).map_or_default(|pod| pod.uid.clone());
    let left = gone.map(|(_, pod)| pod).filter(|pod| is_left_behind(input, pod));
    let to_be = left
        .chain(pods_without_known_host(context))
        .filter(|pod| !context.recovery.replaced.contains(*pod))
        .filter(|pod| {
            context.recovery.emptied.as_ref().is_some_and(|listed| listed.contains(*pod))
        });
    let actions = to_be.map(|pod| Action::Replace { node: pod.clone(), uid: uid(pod) }).collect();
    if input.spec.recovery.replace_lost_nodes { Missing::actions(actions) } else { None }
}

/// Whether a node answers in this pod now.
fn answers(input: &PlanInput<'_>, pod: &NodeName) -> bool {
    input.observed.nodes.get(pod).is_some_and(|view| input.fresh(&view.node).is_ok())
}

/// Returns the unresponsive pods whose host id is unknown, as the pods in which an excluded host
/// may have run. Returns no pods in two cases:
///
/// - The pod of every excluded host is already recorded.
/// - Some member does not answer. One of these pods could hold that member's volume.
fn pods_without_known_host<'a>(context: &StepContext<'a>) -> impl Iterator<Item = &'a NodeName> {
    let input = context.input;
    let has_unknown_pod =
        context.recovery.pods.values().any(Option::is_none) && input.all_members_answer();
    input.observed.nodes.keys().filter(move |pod| {
        has_unknown_pod && !answers(input, pod) && input.journal.node(pod).host.is_none()
    })
}
