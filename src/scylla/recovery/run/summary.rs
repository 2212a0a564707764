//! Ends a recovery: reads the keyspaces as a client does, and reports what is missing or left to undo.

use super::{
    cleanup,
    context::Context,
    due,
    outcome::Outcome,
    report::Report,
    steps::{self, gates},
};
use crate::{
    crd::RecoveryMode,
    observation::HostId,
    scylla::{
        input::{Draft, PlanInput},
        observation,
        recovery::{
            Situation, completion, exposure,
            leader::choices::{Files, afterwards},
            remaining::{self, Kubectl, Remaining},
            steps::StepKind,
            text,
        },
        supervisor::Supervisor,
        upgrade,
    },
    stored::journal::{
        Action, Completion, MaintenanceTask, Mark, Milestone, RecoveryOutcome, RecoveryState,
    },
    text::outline::Section,
};
use uuid::Uuid;

/// Ends a recovery with a leader, whose plan has no step left.
pub(super) fn after_last_step(context: Context<'_>, situation: &Situation<'_>) -> Outcome {
    if let Err(wait) = gates::reread(context) {
        return Outcome::Recover(upgrade::recovering(context.input, Err(wait)));
    }
    if let Some(reading) = last_task(context) {
        return Outcome::Recover(reading);
    }

    end(context.input, situation, Some(context.state.clone()))
}

/// Returns the plan that reads the keyspaces, and afterwards those of the [`cleanup`]. `group0-node` stores no rows.
fn last_task(context: Context<'_>) -> Option<Draft> {
    let Context { input, state } = context;
    if state.has(&Mark::ReadKeyspaces) {
        return cleanup::next(context).map(|action| upgrade::recovering(input, Ok(action)));
    }

    let is_scylla = |name: &&_| input.node(name).is_some_and(|node| !node.facts.is_group0_node());
    let node = input.inventory.names().find(is_scylla)?.clone();

    Some(upgrade::recovering(
        input,
        Ok(Action::Maintain { node, task: MaintenanceTask::ReadKeyspaces }),
    ))
}

/// Group 0 works again by now. So a person may stop the rest, and a further loss is none of this recovery.
pub(super) fn complete(input: &PlanInput<'_>, situation: &Situation<'_>) -> Outcome {
    let Some(state) = &situation.begun else {
        return end(input, situation, input.state.recovery.clone());
    };
    let context = Context { input, state };

    let spec = &input.request.recovery;
    let goes_on = context.powers().carries_out
        && spec.mode != RecoveryMode::Disabled
        && state.lost.len() == situation.lost.len();

    let mut ended = state.clone();
    match steps::completion::plan(context, situation) {
        Some((mut plan, report)) if goes_on => {
            report.attach(&mut plan);
            return Outcome::Recover(plan);
        }
        Some((_, report)) => {
            ended.note_gap(&format!("The recovery has ended in its step {}.", report.step));
        }
        None if goes_on && let Some(reading) = last_task(context) => {
            return Outcome::Recover(reading);
        }
        None => {}
    }

    for host in situation.lost.iter().filter(|host| !state.lost.contains(&HostId(**host))) {
        ended.note_gap(&format!(
            "Host {host} was lost after the new group 0 had formed, and is still a member. First \
             do what `health` says about it."
        ));
    }

    // The final summary leaves out what the journal calls done. It reads the topology from the nodes.
    if let Some(work) = &mut ended.completion {
        let done =
            if goes_on { completion::wanted(Some(work), situation) } else { Completion::default() };
        *work = Completion { moves_topology: false, ..done };
    }

    end(input, situation, Some(ended))
}

/// Ends the replacement of a minority that has grown into a majority. The hosts that are still members
/// stay declared, and so get the plan with a new group 0.
pub(super) fn without_majority(context: Context<'_>, situation: &Situation<'_>) -> Outcome {
    let is_member = |host: Uuid| situation.answers().any(|facts| facts.has_member(host));
    let open: Vec<_> =
        situation.lost.iter().filter(|host| is_member(**host)).map(Uuid::to_string).collect();

    let mut state = context.state.clone();
    state.lost.retain(|host| !is_member(host.0));
    if let Some(led) = &mut state.led {
        led.fates.retain(|host, _| !is_member(host.0));
    }
    state.note_gap(&format!(
        "Group 0 has lost its majority meanwhile, so the survivors need a new one. For that plan, \
         run `recover` with --lost {}",
        open.join(",")
    ));

    end(context.input, situation, Some(state))
}

/// Records the end of the recovery, and reports the work that is left for people. There is no `state`
/// if people have carried it out.
pub(super) fn end(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
    state: Option<RecoveryState>,
) -> Outcome {
    let mut next = input.state.clone();
    let Some(mut state) = state else {
        return Outcome::without_recovery(next, Vec::new(), None);
    };
    state.pass(Milestone::End(input.now));

    let mut report = Report::new(StepKind::Done.name(), Some(&state));
    report.to_restore = state.to_restore().into_iter().collect();
    if let Some(outcome @ RecoveryOutcome::Incomplete) = state.outcome() {
        report.sections.push(Section::text(text::result(outcome, state.keeps_group())));
    }

    let tasks = to_do(input, situation, &state);
    report.sections.extend(remaining::after(&state, tasks, &observation::commands(input)));
    report.sections.extend((Supervisor::of(input.inventory).to_undo)(input));

    next.recovery = Some(state);
    Outcome::without_recovery(next, Vec::new(), Some(report))
}

fn to_do(input: &PlanInput<'_>, situation: &Situation<'_>, state: &RecoveryState) -> Vec<Section> {
    let loss = state.loss.as_deref();
    if let Some(led) = &state.led {
        return afterwards(loss, led, situation.options.skips_repair, &Files::after(state))
            .into_iter()
            .chain(situation.manual_tablet_repair())
            .map(Section::text)
            .collect();
    }

    // The commands delete data, so they need the seeds of every pod.
    let is_read = |pod| input.inventory.inspection(pod).is_some_and(|seen| seen.unread().is_none());
    let has_commands = input.inventory.pods().is_some() && input.inventory.names().all(is_read);
    let kubectl = has_commands
        .then(|| Kubectl { program: "kubectl".into(), namespace: due::namespace(input) });

    let done = state.completion.clone().unwrap_or_default();
    let mut sections = Remaining::of(situation, kubectl.as_ref(), &done).sections();
    sections.extend(exposure::to_restore(loss.unwrap_or_default()).into_iter().map(Section::text));

    sections
}
