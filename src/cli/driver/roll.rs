//! The person's side of `roll` and `upgrade`.

use super::{
    Procedure, commands,
    console::Console,
    end::{COMPLETE, FORBIDDEN, HALTED, NOT_CONFIRMED, PAUSED, PLANNED, STOPPED},
    waits::{GIVE_UP_AFTER, Waits},
};
use crate::{
    crd::Phase,
    error::Error,
    plan::{
        Plan,
        blocker::Blocker,
        details::{Advice, Notice},
    },
    scylla::{request::Risk, upgrade::roll::summary},
    servers::{
        platform::ServerPlatform,
        progress::{End, Event, Events},
    },
    stored::journal::{Action, Journal, Maintenance, Roll, TurnStage},
    text::{outline::Entry, short_plan},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// An obstacle is shown once the wait has lasted this long, and a slow return after twice that.
const SHOW_AFTER: SignedDuration = SignedDuration::from_secs(5);

#[derive(Default)]
pub(crate) struct Rolling {
    /// The roll as the person has last seen it, and when it began.
    shown: Option<(Timestamp, Roll)>,
    /// Since when the next step is forbidden.
    held: Option<Timestamp>,
    waits: Waits,
    news: Waits,
    /// Whether the person has the commands that lead on.
    is_advised: bool,
    /// Whether the plan is shown in its short form.
    is_short: bool,
}

/// Notes the person's answer, or the end, durably.
async fn note(
    platform: &mut impl ServerPlatform,
    change: impl FnOnce(&mut Maintenance),
) -> Result<(), Error> {
    let mut status = platform.object().status.clone().unwrap_or_default();
    if let Some(run) = status.journal.as_mut().and_then(|it| it.maintenance.as_mut()) {
        change(run);
    }
    platform.write("", &status).await.map(drop).map_err(|it| Error::mistake(it.reason()))
}

const fn end_of_refusal(run: &Maintenance) -> End {
    if run.approved.is_some() || run.failure.is_some() { STOPPED } else { FORBIDDEN }
}

fn refuse(console: &Console, run: &Maintenance, reasons: Vec<Entry>) -> End {
    console.refuse(end_of_refusal(run) == STOPPED, reasons);
    end_of_refusal(run)
}

fn roll_of(journal: &Journal) -> Option<(Timestamp, Roll)> {
    Some((journal.maintenance.as_ref()?.job.as_ref()?.began_at, journal.roll.clone()?))
}

impl Rolling {
    pub fn at(platform: &mut impl ServerPlatform, is_short: bool) -> Self {
        Self {
            is_short,
            shown: platform.object().status.as_ref().and_then(|it| roll_of(it.journal.as_ref()?)),
            ..Self::default()
        }
    }

    /// Ends the output with the clean-up of the snapshots, and with this advice.
    fn advise(
        &mut self,
        events: &Events,
        run: &Maintenance,
        advice: impl IntoIterator<Item = Advice>,
    ) {
        for mut it in summary::clean_up(run).into_iter().chain(advice) {
            it.commands.extend(it.rollback.map(commands::rollback));
            events.instruct(it.text, it.commands);
        }
        self.is_advised = true;
    }

    /// Says where an unfinished roll stands, and how to undo it.
    fn take_stock(&mut self, events: &Events, journal: &Journal, text: &str) {
        let Some(run) = journal.maintenance.as_deref() else { return };
        let unfinished =
            run.job.as_ref().zip(journal.roll.as_ref()).filter(|it| run.is_open && !it.1.is_done());
        let advice = unfinished.map(|(job, roll)| {
            summary::with_rollback(
                format!("{} {text}", summary::states(roll)).trim_end(),
                job,
                roll,
            )
        });
        self.advise(events, run, advice.filter(|it| !text.is_empty() || it.rollback.is_some()));
    }

    fn show_nodes(&mut self, events: &Events, journal: &Journal, now: Timestamp) {
        let Some((began_at, roll)) = roll_of(journal) else { return };
        let mut before = self.shown.take().filter(|it| it.0 == began_at).unwrap_or_default().1;
        let (done, total) = (roll.in_stage(TurnStage::Done).count(), roll.turns.len());
        for turn in &roll.turns {
            let former = before.turn(turn.host).map(|it| it.stage).unwrap_or_default();
            if matches!(
                (former, turn.stage),
                (TurnStage::Done | TurnStage::Restarting, TurnStage::Waiting | TurnStage::Prepared)
            ) && !turn.is_retried
            {
                events.say(format!(
                    "{} no longer has the change, so it needs another turn.",
                    turn.node
                ));
            }
            if former != turn.stage {
                if let Some(text) = turn.remark.as_ref().filter(|_| turn.stage == TurnStage::Done) {
                    events.say(format!("{}: {text}.", turn.node));
                }
                events.emit(Event::Node {
                    node: turn.node.clone(),
                    host_id: turn.host,
                    state: turn.stage,
                    done,
                    total,
                });
            }
        }
        if done > before.in_stage(TurnStage::Done).count()
            && let Some(minutes @ 2..) = roll.time_left(now).map(|it| it.as_mins())
        {
            let hours = if minutes < 60 { String::new() } else { format!("{} h ", minutes / 60) };
            events.say(format!("About {hours}{} min are left of this roll.", minutes % 60));
        }
        self.shown = Some((began_at, roll));
    }

    /// Ends the run once `--wait` has passed. `usual` is the time that these reasons take in any case.
    fn hold(
        &mut self,
        console: &Console,
        run: &Maintenance,
        reasons: Vec<Entry>,
        (now, usual): (Timestamp, SignedDuration),
    ) -> Option<End> {
        let first = reasons.first()?.line();
        let lasted = now.duration_since(*self.held.get_or_insert(now));
        if lasted >= run.patience().max(usual) {
            return Some(refuse(console, run, reasons));
        } else if lasted >= SHOW_AFTER.max(usual / 2) {
            self.waits.remind(&console.events, format!("waiting: {}", first.trim_start()), now);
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
        let reasons = plan.report.blockers.iter().map(|it| Entry::Item(it.to_string())).collect();
        match plan.report.blockers.first()? {
            Blocker::TopologySettling { .. } => {
                self.held = None;
                self.waits.say_once(
                    &console.events,
                    "The move to Raft has ended. The cluster now rests for a minute.".into(),
                );
                None
            }
            Blocker::NoProofOfLife { .. } => self.hold(console, run, reasons, (now, GIVE_UP_AFTER)),
            _ if plan.report.phase == Phase::Synchronizing => {
                self.hold(console, run, reasons, (now, GIVE_UP_AFTER))
            }
            _ => self.hold(console, run, reasons, (now, SignedDuration::ZERO)),
        }
    }
}

impl<S: ServerPlatform> Procedure<S> for Rolling {
    fn leave(&mut self, platform: &mut S, console: &Console, is_interrupted: bool) {
        let Some(journal) = platform.object().status.as_ref().and_then(|it| it.journal.as_deref())
        else {
            return;
        };
        let Some(run) =
            journal.maintenance.as_deref().filter(|it| !self.is_advised && !it.request.is_dry_run)
        else {
            return;
        };
        if is_interrupted {
            console.events.say(if !run.is_open {
                "Interrupted. Nothing has changed."
            } else if run.owes_repair {
                "Interrupted before system_auth was repaired, so logins may fail. Run the same \
                 command again now."
            } else if run.moving_at.is_some() {
                "Interrupted. The move to Raft goes on by itself, and has no rollback. Restart, \
                 add and remove no node until the same command has finished."
            } else {
                "Interrupted. No further node stops. To go on, run the same command again."
            });
            self.take_stock(
                &console.events,
                journal,
                "A node that restarts finishes that by itself. A prepared node has the new \
                 scylla.yaml for its next start.",
            );
        } else if run.request.undoes.is_some() {
            self.advise(&console.events, run, None);
        } else {
            self.take_stock(&console.events, journal, "");
        }
    }

    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut S,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let (events, now) = (&console.events.clone(), platform.now());
        let run = plan
            .journal
            .maintenance
            .as_deref()
            .ok_or_else(|| Error::failure("the journal has no roll"))?;
        self.show_nodes(events, &plan.journal, now);
        for line in &plan.report.terminal.news {
            self.news.say_once(events, line.clone());
        }
        if let Some(why @ Blocker::AuditFailed { .. }) = plan.report.blockers.first() {
            return Ok(Some(refuse(console, run, vec![Entry::Item(why.to_string())])));
        }
        match plan.journal.failed_action.as_ref().filter(|_| !plan.actions.is_empty()) {
            // The next plan explains a task that has failed.
            Some(failed) if matches!(failed.action, Action::Maintain { .. }) => return Ok(None),
            Some(failed) => {
                let reason = Entry::Item(format!("{}: {}", failed.action, failed.error));
                return Ok(self.hold(console, run, vec![reason], (now, GIVE_UP_AFTER)));
            }
            None if plan.actions.is_empty() => {}
            None => (self.held, self.waits) = Default::default(),
        }
        let Some(notice) = plan.report.terminal.notice.clone() else {
            return Ok(self.show_blockers(console, run, plan, now));
        };
        match notice {
            Notice::Ask(scope, sections) => {
                console.show_plan(if self.is_short { short_plan::of(&sections) } else { sections });
                let question = if run.request.is_upgrade {
                    "Carry this plan out?"
                } else {
                    "Restart these nodes?"
                };
                if run.request.is_dry_run {
                    return Ok(Some(PLANNED));
                } else if !console.confirms(question).await {
                    return Ok(Some(NOT_CONFIRMED));
                }
                self.held = None;
                note(platform, |it| (it.approved, it.is_open) = (Some(scope), true)).await?;
            }
            Notice::AskLast(text) => {
                events.say(text);
                if !console.asks("Upgrade the last node?").await {
                    self.take_stock(
                        events,
                        &plan.journal,
                        "The last node keeps its release. To go on, run the same command again.",
                    );
                    return Ok(Some(NOT_CONFIRMED));
                }
                self.held = None;
                note(platform, |it| it.approved.iter_mut().for_each(|it| it.has_last = true))
                    .await?;
            }
            Notice::Paused(text) => {
                if plan.journal.roll.as_ref().is_none_or(Roll::is_done) {
                    events.say(&text);
                }
                self.take_stock(events, &plan.journal, &text);
                return Ok(Some(PAUSED));
            }
            Notice::Remark(text) => events.say(text),
            Notice::Returning(lacks) => {
                self.held = None;
                if run.approved.is_none() {
                    self.waits.say_once(
                        events,
                        "Nodes of an earlier run have not passed their checks, so this run waits for them first."
                            .into(),
                    );
                }
                let stopped = plan
                    .journal
                    .roll
                    .iter()
                    .flat_map(|it| &it.turns)
                    .filter_map(|it| it.requested_at)
                    .max();
                for lack in lacks
                    .iter()
                    .filter(|_| stopped.is_none_or(|at| now.duration_since(at) >= SHOW_AFTER * 2))
                {
                    self.waits.remind(events, format!("waiting for {lack}"), now);
                }
            }
            Notice::Held(reasons) => {
                return Ok(self.hold(console, run, reasons, (now, SignedDuration::ZERO)));
            }
            Notice::Refused(reasons) => return Ok(Some(refuse(console, run, reasons))),
            Notice::Detour { mut reasons, next } => {
                reasons.extend([
                    Entry::item("This shows the plan of the first run:"),
                    Entry::Command(commands::plan_of_upgrade(next)),
                ]);
                return Ok(Some(refuse(console, run, reasons)));
            }
            Notice::Failed { summary, advice } => {
                events.say(summary);
                self.advise(events, run, advice);
                let mut failed =
                    plan.journal.roll.iter().flat_map(|it| it.in_stage(TurnStage::Failed));
                return Ok(Some(End {
                    risk: failed.find_map(|it| it.alarm).map(Risk::name),
                    ..HALTED
                }));
            }
            Notice::Stalled { text, dead, survivors } => {
                self.take_stock(events, &plan.journal, "");
                events.instruct(
                    text,
                    vec![commands::recovery(&survivors, &dead, run.request.access.has_hooks)],
                );
                return Ok(Some(end_of_refusal(run)));
            }
            Notice::Complete(text) => {
                events.say(text);
                self.advise(events, run, None);
                // This comes after the last message: the same command then begins anew.
                note(platform, |it| it.is_open = false).await?;
                return Ok(Some(COMPLETE));
            }
        }
        Ok(None)
    }
}
