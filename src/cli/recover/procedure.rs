//! The person's side of `recover`: what each plan of the reconcile shows, and when the command ends.

use super::{
    dialogue::{self, Answer, Dialogue, Terms},
    step_failure::Watch,
};
use crate::{
    cli::driver::{
        Procedure,
        console::Console,
        end::{COMPLETE, HALTED, NOT_CONFIRMED, PLANNED, RECOVERY_REFUSED, STOPPED},
        waits::{GIVE_UP_AFTER, Waits},
    },
    error::Error,
    plan::{
        Plan,
        blocker::{Approval, Blocker},
        details::Brief,
        finding::RefusalCode,
    },
    scylla::recovery::{steps::StepKind, text},
    servers::{
        platform::ServerPlatform,
        progress::{End, Events},
    },
    stored::journal::{
        Action, DatabaseTask, Journal, MaintenanceTask, RecoveryOutcome, RecoveryState,
    },
    text::{
        fold::folded,
        outline::{Entry, Section},
    },
};

pub(super) const ARE_OFF: &str = "Is every lost node off, so that it can never start again?";

#[derive(Default)]
pub(in crate::cli) struct Recovery {
    /// Further sections for the plan.
    remarks: Vec<Section>,
    is_brief: bool,
    terms: Terms,
    watch: Watch,
    waits: Waits,
}

impl Procedure for Recovery {
    const LOCKED_OUT: u8 = RECOVERY_REFUSED.exit_code;

    fn leave(&mut self, _: Option<&Journal>, console: &Console, is_interrupted: bool) {
        if is_interrupted && !self.terms.is_dry_run {
            console.events.say("Interrupted. A recovery that has begun must be finished: run the same command again.");
        }
    }

    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let events = &console.events.clone();
        let sections = sections_of(plan);

        let state = plan.journal.recovery_state();
        if let Some(ended) = &state
            && let Some(outcome) = ended.outcome()
        {
            return Ok(Some(conclude(events, outcome, ended.keeps_group(), sections)));
        }

        if let Some(begun) = &state {
            if let Some(text) = failed_safeguard(plan, begun) {
                events.say(text);
                return Ok(Some(STOPPED));
            }

            // A recovery that has begun is past its question.
            if self.terms.is_dry_run && sections.is_empty() {
                return Ok(self.is_late(events, plan, platform).then_some(STOPPED));
            } else if self.terms.is_dry_run {
                console.show_plan(self.with_remarks(sections));
                return Ok(Some(PLANNED));
            }

            self.watch.name_causes(events, plan, begun);
            if self.watch.has_failed(console, plan, begun, platform).await {
                return Ok(Some(HALTED));
            }
        }

        match plan.report.blockers.first() {
            Some(Blocker::AwaitingApproval { of: Approval::DatabaseRecovery { hash, .. } }) => {
                let end = self.ask(plan, console).await;
                if end.is_none() {
                    platform.journal().approve_recovery(hash.clone());
                }
                Ok(end)
            }
            Some(Blocker::RecoveryByHand { why, .. }) if state.is_none() => {
                events.show(sections.to_vec());
                Err(Error::mistake(format!("{why}. You can follow this plan by hand")))
            }
            _ => {
                Ok(refused(events, plan, state.as_ref())
                    .or_else(|| self.wait(events, plan, platform)))
            }
        }
    }
}

impl Recovery {
    pub fn new(remarks: Vec<Section>, is_brief: bool, terms: Terms) -> Self {
        Self { remarks, is_brief, terms, ..Self::default() }
    }

    /// The last section repeats the loss, so it stands right before the question.
    fn with_remarks(&self, plan: &[Section]) -> Vec<Section> {
        let (steps, summary) = plan.split_at(plan.len().saturating_sub(1));
        [steps, &self.remarks, summary].concat()
    }

    /// Returns `None` if the plan is approved.
    async fn ask(&self, plan: &Plan, console: &mut Console) -> Option<End> {
        let sections = match &plan.report.terminal.brief {
            Some(Brief::Steps(steps)) if self.is_brief => {
                folded(self.with_remarks(steps), "--show-commands lists all.").sections
            }
            Some(Brief::Changes(changes)) if self.is_brief => changes.clone(),
            _ => self.with_remarks(sections_of(plan)),
        };

        match dialogue::ask(&mut Terminal { console, sections }, self.terms).await {
            Answer::Approved => None,
            Answer::Shown => Some(PLANNED),
            Answer::Declined => Some(NOT_CONFIRMED),
            Answer::Refused(why) => {
                console.events.say(format!("{why}."));
                Some(RECOVERY_REFUSED)
            }
        }
    }

    /// Shows the reason of a wait, and returns whether the command has waited long enough for it.
    fn is_late(&mut self, events: &Events, plan: &Plan, platform: &impl ServerPlatform) -> bool {
        self.waits.show(events, plan, platform.now()) >= GIVE_UP_AFTER
    }

    /// Ends the command only for a refusal that lasts. A step may take any time.
    fn wait(
        &mut self,
        events: &Events,
        plan: &Plan,
        platform: &impl ServerPlatform,
    ) -> Option<End> {
        if !self.is_late(events, plan, platform) {
            return None;
        }

        if let Some(Blocker::RecoveryRefused {
            code: RefusalCode::NoView | RefusalCode::LostNodeAlive,
            ..
        }) = plan.report.blockers.first()
        {
            events.say("The recovery has stopped. The same command continues it.");
            return Some(STOPPED);
        }

        let has_plan =
            plan.journal.database_recovery.is_some() || plan.report.database_recovery.is_some();
        (!has_plan).then_some(RECOVERY_REFUSED)
    }
}

struct Terminal<'a> {
    console: &'a mut Console,
    sections: Vec<Section>,
}

impl Dialogue for Terminal<'_> {
    async fn show_plan(&mut self) -> Result<(), String> {
        self.console.show_plan(self.sections.clone());
        Ok(())
    }

    async fn confirm(&mut self) -> Answer {
        if self.console.confirms(ARE_OFF).await { Answer::Approved } else { Answer::Declined }
    }
}

fn sections_of(plan: &Plan) -> &[Section] {
    plan.report.database_recovery.as_ref().map_or(&[], |report| &report.sections)
}

fn conclude(
    events: &Events,
    outcome: RecoveryOutcome,
    keeps_group: bool,
    summary: &[Section],
) -> End {
    let result = text::result(outcome, keeps_group);
    events.say(dialogue::headline(result, "group0-operator health"));
    events.show(summary.iter().filter(|section| section.title.text != result).cloned().collect());

    match outcome {
        RecoveryOutcome::Complete => COMPLETE,
        RecoveryOutcome::Incomplete => HALTED,
    }
}

/// Ends the command at once for a refusal that only a person removes.
fn refused(events: &Events, plan: &Plan, begun: Option<&RecoveryState>) -> Option<End> {
    let blocker = plan.report.blockers.first()?;
    let Blocker::RecoveryRefused { code, nodes, why } = blocker else { return None };
    let sections = sections_of(plan);
    let report = plan.report.database_recovery.as_ref();
    let has_failed_start =
        report.is_some_and(|report| report.step == StepKind::AwaitSurvivors.name());

    match (code, begun) {
        (_, Some(begun)) if begun.contradiction.is_some() => {
            events.say(why);
            Some(HALTED)
        }
        (RefusalCode::SurvivorUnstable, Some(_)) if !sections.is_empty() => {
            let text = format!(
                "{} was interrupted while it joined the new group 0, and refuses changes of \
                 the schema and the topology. Run this, and then the same command again:",
                nodes.join(", ")
            );
            events.instruct(text, next_commands(sections));
            Some(STOPPED)
        }
        (RefusalCode::WouldNotStart, Some(begun))
            if has_failed_start || !begun.without_group.is_empty() =>
        {
            events.say(format!("{blocker} The same command then continues the recovery."));
            if has_failed_start {
                events.show(sections.to_vec());
            }
            Some(STOPPED)
        }
        // No wait gives a role its rights.
        (RefusalCode::MissingRights, None) => {
            events.say(blocker.to_string());
            Some(RECOVERY_REFUSED)
        }
        _ => None,
    }
}

/// Words the failure of a download, a snapshot, its load, or the copy of the schema.
fn failed_safeguard(plan: &Plan, begun: &RecoveryState) -> Option<String> {
    let failed = plan.journal.failed_action.as_ref().filter(|failed| !failed.is_running)?;
    plan.actions.iter().find(|action| action.request() == failed.action)?;

    if let Action::RecoverDatabase { task: DatabaseTask::Load { .. }, .. } = &failed.action {
        return Some(format!(
            "Could not {}: {}. The repair waits for the load. Remove the cause, and run this \
                 command again. With --accept no-snapshot, it continues without these rows.",
            failed.action, failed.error
        ));
    }

    let is_safeguard = match &failed.action {
        Action::Maintain { task: MaintenanceTask::Prepare(_), .. } => true,
        Action::Maintain { task: MaintenanceTask::SaveSchema { .. }, .. } => {
            begun.new_release.is_some()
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
fn next_commands(plan: &[Section]) -> Vec<String> {
    let commands = |step: &Section| -> Vec<_> {
        step.entries
            .iter()
            .filter_map(
                |entry| if let Entry::Command(line) = entry { Some(line.clone()) } else { None },
            )
            .collect()
    };

    plan.iter().map(commands).find(|commands| !commands.is_empty()).unwrap_or_default()
}
