//! Ends a recovery: reads the keyspaces as a client does, and reports what is missing or left to undo.

use super::{Outcome, completion, due, proceed_without};
use crate::{
    dialect::scylla::{
        node::PlanInput,
        observation::{self, answers},
        procedure::runner,
        recovery::{self, INCOMPLETE, RecoveryInput, exposure, net, steps::StepKind},
    },
    model::{
        crd::{PERSON, Phase, RecoveryMode},
        journal::{Action, Completion, DatabaseRecovery, Journal, MaintenanceTask},
        observe::{HostId, Part},
        outline,
        plan::{DatabaseRecoveryReport, Plan},
        text::shell_word,
    },
};

/// Returns the plan that reads the keyspaces, unless that is done. `group0-node` stores no rows.
pub(super) fn read_keyspaces(input: &PlanInput<'_>) -> Option<Plan> {
    input.journal.active_database_recovery().filter(|recovery| !recovery.has_read_keyspaces())?;

    let is_scylla = |name: &&_| input.node(name).is_some_and(|node| !node.facts.is_group0_node());
    let node = input.observed.nodes.keys().find(is_scylla)?.clone();
    let action = Action::Maintain { node, task: MaintenanceTask::ReadKeyspaces };

    Some(runner::plan(input, Phase::Recovering, Ok(action)))
}

/// Group 0 works again by now. So a person may stop the rest, and a further loss is none of this recovery.
pub(super) fn complete(input: &PlanInput<'_>, situation: &RecoveryInput) -> Outcome {
    let Some(active) = input.journal.active_database_recovery() else {
        return end(input, situation);
    };

    let spec = &input.spec.recovery;
    let goes_on = spec.carry_out
        && spec.mode != RecoveryMode::Disabled
        && active.lost.len() == situation.lost.len();
    let open_step = completion::plan(input, situation, active);

    let mut ended = active.clone();
    if goes_on {
        if let Some(plan) = open_step.or_else(|| read_keyspaces(input)) {
            return Outcome::Recover(plan);
        }
    } else if let Some(report) = open_step.and_then(|plan| plan.report.database_recovery) {
        ended.note_gap(&format!("The recovery has ended in its step {}.", report.step));
    }
    for host in situation.lost.iter().filter(|host| !active.lost.contains(&HostId(**host))) {
        ended.note_gap(&format!(
            "Host {host} was lost after the new group 0 had formed, and is still a member. First \
             do what `health` says about it."
        ));
    }

    // The ending leaves out what the journal calls done. It reads the topology from the nodes.
    let done =
        recovery::completion::wanted(active.completion.as_ref().filter(|_| goes_on), situation);
    ended.completion =
        active.completion.as_ref().map(|_| Completion { moves_topology: false, ..done });

    let journal = Journal { database_recovery: Some(ended), ..input.journal.clone() };
    end(&input.with(&journal), situation)
}

/// Records the end of the recovery, and reports the work that is left for people.
pub(super) fn end(input: &PlanInput<'_>, situation: &RecoveryInput) -> Outcome {
    let mut journal = input.journal.clone();
    if let Some(recovery) = &mut journal.database_recovery {
        recovery.ended_at.get_or_insert(input.now);
    }

    let (survey, commands) = (answers::survey(input), observation::commands(input));
    let report = journal.database_recovery.as_ref().map(|recovery| {
        let mut lines = Vec::from_iter(recovery.is_incomplete().then(|| INCOMPLETE.to_owned()));
        lines.extend(recovery.gaps().map(str::to_owned));
        lines.extend(net::to_load(recovery, &survey, &commands));
        lines.extend(to_do(input, situation, recovery));
        lines.extend(net::to_delete(recovery, &survey, &commands));
        lines.extend(to_undo(input));

        DatabaseRecoveryReport {
            step: StepKind::Done.name(),
            lines,
            hash: String::new(),
            since: Some(recovery.began_at),
            due: Vec::new(),
            to_restore: recovery.to_restore().into_iter().collect(),
        }
    });

    proceed_without(&input.with(&journal), Vec::new(), report)
}

fn to_do(
    input: &PlanInput<'_>,
    situation: &RecoveryInput,
    recovery: &DatabaseRecovery,
) -> Vec<String> {
    let loss = recovery.loss.as_deref();
    if let Some(led) = &recovery.led {
        return recovery::leader::afterwards(loss, led, input.spec.recovery.skip_repair);
    }

    // The commands delete data, so they need the seeds of every pod.
    let hosting = &input.observed.reach.hosting;
    let is_read = |pod| hosting.inspection(pod).is_some_and(|it| it.unread().is_none());
    let namespace = &input.observed.object.namespace;
    let has_place = !namespace.is_empty() && input.observed.nodes.keys().all(is_read);
    let place = has_place.then(|| ("kubectl".to_owned(), shell_word(namespace)));

    let done = recovery.completion.clone().unwrap_or_default();
    let (mut lines, commands) = recovery::remaining(situation, place, &done);
    lines.extend(commands.iter().map(outline::command));
    lines.extend(exposure::to_restore(loss.unwrap_or_default()));

    lines
}

/// Lists the changes that were made for the recovery alone.
fn to_undo(input: &PlanInput<'_>) -> Vec<String> {
    let mut lines = Vec::new();

    let mut releases = input.observed.answers().map(|node| &node.facts.version);
    let first = releases.next();
    let is_on_machines = input.observed.reach.hosting.is_on_machines;
    if is_on_machines && releases.any(|version| Some(version) != first) {
        lines.push(
            "The nodes run different releases. End that upgrade with `upgrade --resume`, or with \
             `upgrade --rollback`."
                .into(),
        );
    }

    if !is_on_machines {
        lines.extend(of_stateful_sets(input));
        lines.extend(of_spec(input));
    }

    lines
}

fn of_stateful_sets(input: &PlanInput<'_>) -> Vec<String> {
    let homes = &input.observed.reach.hosting.homes;
    let mut lines = Vec::new();

    for set in input.observed.sets.iter().filter_map(Part::known) {
        let service = super::seeds::service_of(&set.name);
        let mut arguments = homes.values().filter_map(|home| home.seed_argument.as_ref());
        if arguments.any(|(_, seeds)| seeds.rsplit('=').next() == Some(&service)) {
            lines.push(format!(
                "The seed {service} may lead to one pod only, without which no new node joins. \
                 Give that Service the selector of the StatefulSet {}.",
                set.name
            ));
        }

        let is_managed = homes.values().any(|home| home.is_managed);
        if set.on_delete && !is_managed && input.spec.enabled_rollout().is_none() {
            lines.push(format!(
                "The StatefulSet {} has the updateStrategy OnDelete, so no change reaches its \
                 pods. If you have set that for the recovery, undo it, or enable spec.rollout.",
                set.name
            ));
        }
    }

    lines
}

fn of_spec(input: &PlanInput<'_>) -> Vec<String> {
    let spec = &input.spec.recovery;
    let Some(name) = observation::commands(input).0.upgrade else {
        return Vec::new();
    };
    if !spec.delete_lost_claims && !spec.skip_snapshot && spec.to_release.is_none() {
        return Vec::new();
    }

    let patch =
        r#"{"spec":{"recovery":{"deleteLostClaims":null,"skipSnapshot":null,"toRelease":null}}}"#;
    vec![
        "Withdraw the consents that would also hold for the next recovery:".into(),
        outline::command(format!(
            "kubectl patch -n {} g0u/{} --field-manager {PERSON} --type merge -p '{patch}'",
            due::namespace(input),
            shell_word(&name)
        )),
    ]
}
