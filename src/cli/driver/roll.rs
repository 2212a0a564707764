//! The person's side of `roll` and `upgrade`.

use super::{
    Procedure,
    console::Console,
    end::{COMPLETE, FORBIDDEN, HALTED, NOT_CONFIRMED, PAUSED, PLANNED, STOPPED},
    waits::{GIVE_UP_AFTER, Waits},
};
use crate::{
    cli::options::commands,
    crd::Phase,
    error::Error,
    plan::{
        Plan,
        blocker::Blocker,
        details::{Advice, Notice},
    },
    scylla::{request::Request, upgrade::roll::summary},
    servers::{
        journal::{RunJournal, store::Storage},
        platform::ServerPlatform,
        progress::{End, Event, Events},
    },
    stored::{
        journal::{Action, Journal, Maintenance, Roll, Turn, TurnStage},
        request::{Risk, Scope},
    },
    text::{
        outline::{Entry, Section},
        short_plan,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// An obstacle is shown once the wait has lasted this long, and a slow return after twice that.
const SHOW_AFTER: SignedDuration = SignedDuration::from_secs(5);

#[derive(Default)]
pub(crate) struct Rolling {
    request: Request,
    /// The rolling restart as the person has last seen it.
    shown: Option<ShownRoll>,
    /// Since when the next step is forbidden.
    held_since: Option<Timestamp>,
    waits: Waits,
    news: Waits,
    /// Whether the person has the commands for the next step.
    is_advised: bool,
    /// Whether the plan is shown in its short form.
    is_short: bool,
}

struct ShownRoll {
    began_at: Timestamp,
    roll: Roll,
}

impl ShownRoll {
    fn of(journal: &Journal) -> Option<Self> {
        let job = journal.maintenance.as_ref()?.job.as_ref()?;
        Some(Self { began_at: job.began_at, roll: journal.roll.clone()? })
    }
}

/// Stores the person's answer, or the end of the run.
async fn store(
    platform: &mut impl ServerPlatform,
    change: impl FnOnce(&mut Maintenance),
) -> Result<(), Error> {
    platform.journal().write_run(change).await.map_err(|failure| Error::mistake(failure.reason()))
}

const fn end_of_refusal(run: &Maintenance) -> End {
    if run.approved.is_some() || run.failure.is_some() { STOPPED } else { FORBIDDEN }
}

fn refuse(console: &Console, run: &Maintenance, reasons: Vec<Entry>) -> End {
    let end = end_of_refusal(run);
    console.refuse(end == STOPPED, reasons);
    end
}

/// Says what has happened to a node since it was in the `former` stage.
fn show_turn(events: &Events, roll: &Roll, turn: &Turn, former: TurnStage) {
    let was_restarted = matches!(former, TurnStage::Done | TurnStage::Restarting);
    let is_due = matches!(turn.stage, TurnStage::Waiting | TurnStage::Prepared);
    if was_restarted && is_due && !turn.is_retried {
        events.say(format!("{} no longer has the change, so it must restart again.", turn.node));
    }

    if turn.stage == TurnStage::Done
        && let Some(remark) = &turn.remark
    {
        events.say(format!("{}: {remark}.", turn.node));
    }

    events.emit(Event::Node {
        node: turn.node.clone(),
        host_id: turn.host,
        state: turn.stage,
        done: roll.in_stage(TurnStage::Done).count(),
        total: roll.turns.len(),
    });
}

const fn interruption(run: &Maintenance) -> &'static str {
    if !run.is_open {
        "Interrupted. Nothing has changed."
    } else if run.owes_repair {
        "Interrupted before system_auth was repaired, so logins may fail. Run the same command \
         again now."
    } else if run.moving_at.is_some() {
        "Interrupted. The upgrade to Raft continues by itself, and has no rollback. Restart, add \
         and remove no node until the same command has finished."
    } else {
        "Interrupted. No further node stops. To continue, run the same command again."
    }
}

impl Procedure for Rolling {
    fn leave(&mut self, journal: Option<&Journal>, console: &Console, is_interrupted: bool) {
        let Some(journal) = journal else { return };
        let Some(run) = journal.maintenance.as_deref() else { return };
        if self.is_advised || self.request.is_dry_run {
            return;
        }

        let events = &console.events;
        if is_interrupted {
            events.say(interruption(run));
            let text = "A node that restarts finishes that by itself. A prepared node has the new \
                        scylla.yaml for its next start.";
            self.summarize(events, journal, text);
        } else if self.request.undoes.is_some() {
            self.advise(events, run, None);
        } else {
            self.summarize(events, journal, "");
        }
    }

    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let Some(run) = plan.journal.maintenance.as_deref() else {
            return Err(Error::failure("the journal has no rolling restart"));
        };
        let now = platform.now();

        self.show_nodes(&console.events, &plan.journal, now);
        for line in &plan.report.terminal.news {
            self.news.say_once(&console.events, line.clone());
        }

        if let Some(why @ Blocker::AuditFailed { .. }) = plan.report.blockers.first() {
            return Ok(Some(refuse(console, run, vec![Entry::Item(why.to_string())])));
        }

        if !plan.actions.is_empty() {
            match &plan.journal.failed_action {
                // The next plan explains a task that has failed.
                Some(failed) if matches!(failed.action, Action::Maintain { .. }) => {
                    return Ok(None);
                }
                Some(failed) => {
                    let reason = Entry::Item(format!("{}: {}", failed.action, failed.error));
                    return Ok(self.hold(console, run, vec![reason], now, GIVE_UP_AFTER));
                }
                None => {
                    self.held_since = None;
                    self.waits = Waits::default();
                }
            }
        }

        match plan.report.terminal.notice.clone() {
            Some(notice) => self.show_notice(notice, &plan.journal, run, platform, console).await,
            None => Ok(self.show_blockers(console, run, plan, now)),
        }
    }
}

impl Rolling {
    /// `journal` has the run that this command continues.
    pub fn new(journal: &RunJournal<impl Storage>, is_short: bool) -> Self {
        Self {
            request: journal.command().cloned().unwrap_or_default(),
            shown: journal.state().and_then(ShownRoll::of),
            is_short,
            ..Self::default()
        }
    }

    async fn show_notice(
        &mut self,
        notice: Notice,
        journal: &Journal,
        run: &Maintenance,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let events = &console.events.clone();
        let now = platform.now();

        let end = match notice {
            Notice::Ask(scope, sections) => self.ask(scope, sections, platform, console).await?,
            Notice::AskLast(text) => self.ask_last(text, journal, platform, console).await?,
            Notice::Remark(text) => {
                events.say(text);
                None
            }
            Notice::Returning(lacks) => {
                self.show_returning(events, journal, run, &lacks, now);
                None
            }
            Notice::Held(reasons) => self.hold(console, run, reasons, now, SignedDuration::ZERO),
            Notice::Refused(reasons) => Some(refuse(console, run, reasons)),
            Notice::Detour { mut reasons, next } => {
                reasons.push(Entry::item("This shows the plan of the first run:"));
                reasons.push(Entry::Command(commands::plan_of_upgrade(next)));
                Some(refuse(console, run, reasons))
            }
            Notice::Paused(text) => {
                if journal.roll.as_ref().is_none_or(Roll::is_done) {
                    events.say(&text);
                }
                self.summarize(events, journal, &text);
                Some(PAUSED)
            }
            Notice::Failed { summary, advice } => {
                events.say(summary);
                self.advise(events, run, advice);

                let mut failed =
                    journal.roll.iter().flat_map(|roll| roll.in_stage(TurnStage::Failed));
                Some(End { risk: failed.find_map(|turn| turn.alarm).map(Risk::name), ..HALTED })
            }
            Notice::Stalled { text, dead, survivors } => {
                self.summarize(events, journal, "");

                let recovery = commands::recovery(&survivors, &dead, self.request.access.has_hooks);
                events.instruct(text, vec![recovery]);
                Some(end_of_refusal(run))
            }
            Notice::Complete(text) => {
                events.say(text);
                self.advise(events, run, None);

                // This comes after the last message: the same command then begins anew.
                store(platform, |run| run.is_open = false).await?;
                Some(COMPLETE)
            }
        };

        Ok(end)
    }

    async fn ask(
        &mut self,
        scope: Scope,
        sections: Vec<Section>,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        console.show_plan(if self.is_short { short_plan::of(&sections) } else { sections });
        if self.request.is_dry_run {
            return Ok(Some(PLANNED));
        }

        let question =
            if self.request.is_upgrade { "Carry this plan out?" } else { "Restart these nodes?" };
        if !console.confirms(question).await {
            return Ok(Some(NOT_CONFIRMED));
        }

        self.held_since = None;
        let approve = |run: &mut Maintenance| {
            run.approved = Some(scope);
            run.is_open = true;
        };
        store(platform, approve).await?;
        Ok(None)
    }

    async fn ask_last(
        &mut self,
        consequence: String,
        journal: &Journal,
        platform: &mut impl ServerPlatform,
        console: &Console,
    ) -> Result<Option<End>, Error> {
        console.events.say(consequence);
        if !console.asks("Upgrade the last node?").await {
            let text = "The last node keeps its release. To continue, run the same command again.";
            self.summarize(&console.events, journal, text);
            return Ok(Some(NOT_CONFIRMED));
        }

        self.held_since = None;
        let approve = |run: &mut Maintenance| {
            if let Some(scope) = &mut run.approved {
                scope.has_last = true;
            }
        };
        store(platform, approve).await?;
        Ok(None)
    }

    /// Ends the output with the clean-up of the snapshots, and with this advice.
    fn advise(
        &mut self,
        events: &Events,
        run: &Maintenance,
        advice: impl IntoIterator<Item = Advice>,
    ) {
        for mut task in summary::clean_up(run).into_iter().chain(advice) {
            task.commands.extend(task.rollback.map(commands::rollback));
            events.instruct(task.text, task.commands);
        }

        self.is_advised = true;
    }

    /// Says where an unfinished rolling restart stands, and how to undo it.
    fn summarize(&mut self, events: &Events, journal: &Journal, text: &str) {
        let Some(run) = journal.maintenance.as_deref() else { return };

        let mut advice = None;
        if let (Some(job), Some(roll)) = (&run.job, &journal.roll)
            && run.is_open
            && !roll.is_done()
        {
            let states = format!("{} {text}", summary::states(roll));
            advice = Some(summary::with_rollback(states.trim_end(), job, roll));
        }

        let is_useful = |advice: &Advice| !text.is_empty() || advice.rollback.is_some();
        self.advise(events, run, advice.filter(is_useful));
    }

    fn show_nodes(&mut self, events: &Events, journal: &Journal, now: Timestamp) {
        let Some(present) = ShownRoll::of(journal) else { return };
        let roll = &present.roll;
        let mut before = match self.shown.take() {
            Some(shown) if shown.began_at == present.began_at => shown.roll,
            _ => Roll::default(),
        };

        for turn in &roll.turns {
            let former = before.turn(turn.host).map_or_default(|turn| turn.stage);
            if former != turn.stage {
                show_turn(events, roll, turn, former);
            }
        }

        let done = |roll: &Roll| roll.in_stage(TurnStage::Done).count();
        if done(roll) > done(&before)
            && let Some(minutes @ 2..) = roll.time_left(now).map(|left| left.as_mins())
        {
            let hours = if minutes < 60 { String::new() } else { format!("{} h ", minutes / 60) };
            events.say(format!(
                "About {hours}{} min are left of this rolling restart.",
                minutes % 60
            ));
        }

        self.shown = Some(present);
    }

    fn show_returning(
        &mut self,
        events: &Events,
        journal: &Journal,
        run: &Maintenance,
        lacks: &[String],
        now: Timestamp,
    ) {
        self.held_since = None;
        if run.approved.is_none() {
            let text = "Nodes of an earlier run have not passed their checks, so this run waits \
                        for them first.";
            self.waits.say_once(events, text.into());
        }

        let turns = journal.roll.iter().flat_map(|roll| &roll.turns);
        let last_stop = turns.filter_map(|turn| turn.requested_at).max();
        if last_stop.is_some_and(|at| now.duration_since(at) < SHOW_AFTER * 2) {
            return;
        }

        for lack in lacks {
            self.waits.remind(events, format!("waiting for {lack}"), now);
        }
    }

    /// Ends the run once `--wait` has passed. `usual` is the time that these reasons take in any case.
    fn hold(
        &mut self,
        console: &Console,
        run: &Maintenance,
        reasons: Vec<Entry>,
        now: Timestamp,
        usual: SignedDuration,
    ) -> Option<End> {
        let first = reasons.first()?.line().text();
        let lasted = now.duration_since(*self.held_since.get_or_insert(now));

        if lasted >= self.request.patience(run.is_open).max(usual) {
            return Some(refuse(console, run, reasons));
        }
        if lasted >= SHOW_AFTER.max(usual / 2) {
            self.waits.remind(&console.events, format!("waiting: {first}"), now);
        }
        None
    }

    /// Shows the reasons that the steps share with the operator.
    fn show_blockers(
        &mut self,
        console: &Console,
        run: &Maintenance,
        plan: &Plan,
        now: Timestamp,
    ) -> Option<End> {
        let blockers = &plan.report.blockers;

        let usual = match blockers.first()? {
            Blocker::TopologySettling { .. } => {
                self.held_since = None;
                let text = "The upgrade to Raft has ended. The run now waits a minute for the \
                            cluster to settle.";
                self.waits.say_once(&console.events, text.into());
                return None;
            }
            Blocker::NoProofOfLife { .. } => GIVE_UP_AFTER,
            _ if plan.report.phase == Phase::Synchronizing => GIVE_UP_AFTER,
            _ => SignedDuration::ZERO,
        };

        let reasons = blockers.iter().map(|blocker| Entry::Item(blocker.to_string())).collect();
        self.hold(console, run, reasons, now, usual)
    }
}
