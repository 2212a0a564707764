//! The person's side of `recover`.

use super::{
    Procedure,
    console::Console,
    end::{COMPLETE, HALTED, NOT_CONFIRMED, PLANNED, RECOVERY_REFUSED, STOPPED},
    setback::Watch,
    waits::{GIVE_UP_AFTER, Waits},
};
use crate::{
    dialect::scylla::recovery::{INCOMPLETE, steps::StepKind},
    model::{
        blocker::{Approval, Blocker},
        error::Error,
        finding::RefusalCode,
        journal::{Action, MaintenanceTask as Task},
        outline::{Entry, Section},
        plan::Plan,
        progress::End,
    },
    platform::machines::site::{Replacements, Site},
};

pub(crate) const ARE_OFF: &str = "Is every lost node off, so that it can never start again?";

pub(crate) const NO_CONSENT: &str =
    "ScyllaDB does not document this way. To go on all the same, add --accept undocumented.";

#[derive(Default)]
pub(crate) struct Recovery {
    remarks: Vec<String>,
    is_brief: bool,
    /// Whether the command ends in place of its question.
    is_dry_run: bool,
    lacks_consent: bool,
    watch: Watch,
    waits: Waits,
}

impl Recovery {
    /// `remarks` are further lines for the plan.
    pub fn with(remarks: Vec<String>, is_brief: bool, is_dry_run: bool) -> Self {
        Self { remarks, is_brief, is_dry_run, ..Self::default() }
    }

    /// Without the consent to its jump, the command ends in place of its question, too.
    pub fn lacking_consent(self, lacks_consent: bool) -> Self {
        Self { lacks_consent, ..self }
    }

    fn show_plan(&self, console: &Console, whole: &[String], brief: &[String]) {
        let lines = if self.is_brief { brief } else { whole };
        // The last line repeats the loss, so it stands right before the question.
        let (steps, summary) = lines.split_at(lines.len().saturating_sub(1));
        console.show_plan(Section::read(&[steps, &self.remarks, summary].concat()));
    }
}

/// Says whether an ending calls its recovery complete, and returns the work that it leaves.
pub(crate) fn verdict(ending: &[String]) -> (bool, &[String]) {
    match ending {
        [first, left @ ..] if first == INCOMPLETE => (false, left),
        all => (true, all),
    }
}

/// Words the failure of a download, a snapshot or the copy of the schema.
fn failed_safeguard(plan: &Plan) -> Option<String> {
    let failed = plan.journal.failed_action.as_ref().filter(|failed| !failed.is_running)?;
    plan.actions.iter().find(|action| action.request() == failed.action)?;

    let is_safeguard = match &failed.action {
        Action::Maintain { task: Task::Prepare(_), .. } => true,
        Action::Maintain { task: Task::SaveSchema { .. }, .. } => {
            plan.journal.active_database_recovery()?.jump().is_some()
        }
        _ => false,
    };

    is_safeguard.then(|| {
        format!(
            "Could not {}: {}. No node has changed. Remove the cause, and run this command again.",
            failed.action, failed.error
        )
    })
}

/// Returns the commands of the first open step of a plan. A step that is done has none.
fn next_commands(plan: &[String]) -> Vec<String> {
    let mut commands = Vec::new();
    for step in Section::read(plan) {
        for entry in step.entries {
            if let Entry::Command(line) = entry {
                commands.push(line);
            }
        }
        if !commands.is_empty() {
            break;
        }
    }
    commands
}

impl<S: Site + Replacements> Procedure<S> for Recovery {
    const LOCKED_OUT: u8 = RECOVERY_REFUSED.exit_code;

    fn leave(&mut self, _: &mut S, console: &Console, is_interrupted: bool) {
        if is_interrupted && !self.is_dry_run {
            console.events.say("Interrupted. A recovery that has begun must be finished: run the same command again.");
        }
    }

    async fn show(
        &mut self,
        plan: &Plan,
        site: &mut S,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let (events, shown) = (&console.events.clone(), plan.report.database_recovery.as_ref());
        let lines = shown.map_or(&[][..], |shown| &shown.lines);
        if plan.journal.database_recovery.as_ref().is_some_and(|it| it.ended_at.is_some()) {
            let (is_complete, left) = verdict(lines);
            let result = if is_complete { "The recovery is complete." } else { INCOMPLETE };
            events.say(format!("{result} `group0-operator health` shows the cluster. Left to do:"));
            events.show(Section::read(left));
            return Ok(Some(if is_complete { COMPLETE } else { HALTED }));
        }
        if let Some(text) = failed_safeguard(plan) {
            events.say(text);
            return Ok(Some(STOPPED));
        }
        let begun = plan.journal.active_database_recovery();
        // A recovery that has begun is past its question.
        if self.is_dry_run && begun.is_some() {
            if lines.is_empty() {
                return Ok(
                    (self.waits.show(events, plan, site.now()) >= GIVE_UP_AFTER).then_some(STOPPED)
                );
            }
            self.show_plan(console, lines, lines);
            return Ok(Some(PLANNED));
        }
        self.watch.name_causes(events, plan);
        if self.watch.has_failed(events, plan, site).await {
            return Ok(Some(HALTED));
        }
        let is_start_failed = shown.is_some_and(|it| it.step == StepKind::AwaitSurvivors.name());
        let mut gives_up = || self.waits.show(events, plan, site.now()) >= GIVE_UP_AFTER;
        Ok(match plan.report.blockers.first() {
            Some(Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { hash, .. } }) => {
                self.show_plan(console, lines, &plan.report.guidance.brief);
                if self.is_dry_run {
                    return Ok(Some(PLANNED));
                } else if self.lacks_consent {
                    events.say(NO_CONSENT);
                    return Ok(Some(RECOVERY_REFUSED));
                } else if !console.confirms(ARE_OFF).await {
                    return Ok(Some(NOT_CONFIRMED));
                }
                site.object().spec.recovery.approved_plan_hash = Some(hash.clone());
                None
            }
            Some(Blocker::RecoveryByHand { why }) if begun.is_none() => {
                events.show(Section::read(lines));
                return Err(Error::mistake(format!("{why}. You can follow this plan by hand")));
            }
            Some(Blocker::RecoveryRefused { why, .. })
                if begun.is_some_and(|it| it.contradiction.is_some()) =>
            {
                events.say(why);
                Some(HALTED)
            }
            Some(Blocker::RecoveryRefused {
                code: RefusalCode::NoView | RefusalCode::LostNodeAlive,
                ..
            }) => gives_up().then(|| {
                events.say("The recovery has stopped. The same command continues it.");
                STOPPED
            }),
            Some(Blocker::RecoveryRefused {
                code: RefusalCode::SurvivorUnstable, nodes, ..
            }) if begun.is_some() && !lines.is_empty() => {
                let text = format!(
                    "{} was interrupted while it joined the new group 0, and refuses changes of \
                     the schema and the topology. Run this, and then the same command again:",
                    nodes.join(", ")
                );
                events.instruct(text, next_commands(lines));
                Some(STOPPED)
            }
            Some(why @ Blocker::RecoveryRefused { code: RefusalCode::WouldNotStart, .. })
                if begun.is_some_and(|it| !it.without_group.is_empty()) || is_start_failed =>
            {
                events.say(format!("{why} The same command then continues the recovery."));
                if is_start_failed {
                    events.show(Section::read(lines));
                }
                Some(STOPPED)
            }
            // No wait gives a role its rights.
            Some(why @ Blocker::RecoveryRefused { code: RefusalCode::MissingRights, .. })
                if begun.is_none() =>
            {
                events.say(why.to_string());
                Some(RECOVERY_REFUSED)
            }
            _ => (gives_up() && begun.is_none() && shown.is_none()).then_some(RECOVERY_REFUSED),
        })
    }
}
