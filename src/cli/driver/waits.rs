//! Shows progress and the reasons for a wait, each only once it is worth a line.

use crate::{
    plan::{Plan, blocker::Blocker},
    reconcile::status::estimate::Estimate,
    servers::progress::{Event, Events},
    stored::journal::Advance,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// Before the approval, a command without `--wait` ends if one reason holds it up for this time.
pub(in crate::cli) const GIVE_UP_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// A reason to wait is shown once it has lasted this long. Most pass within a moment.
const SHOW_AFTER: SignedDuration = SignedDuration::from_secs(3);

/// Progress is shown at most so often, and again after a minute without any.
const ADVANCE_EVERY: SignedDuration = SignedDuration::from_secs(5);
const STANDSTILL_EVERY: SignedDuration = SignedDuration::from_mins(1);

/// A reason to wait is repeated after this time of silence.
const REMIND_EVERY: SignedDuration = SignedDuration::from_mins(5);

#[derive(Default)]
pub(in crate::cli) struct Waits {
    /// The present reason to wait, and since when it holds.
    waiting: Option<(String, Timestamp)>,
    /// The lines that were shown since the last task that has succeeded.
    shown: BTreeSet<String>,
    /// When a reason was shown last.
    reminded: Option<Timestamp>,
    /// The progress that was shown last, and when.
    advance: Option<(Advance, Timestamp)>,
    estimate: Option<Estimate>,
}

impl Waits {
    pub fn say_once(&mut self, events: &Events, line: String) {
        if self.shown.insert(line.clone()) {
            events.say(line);
        }
    }

    pub fn remind(&mut self, events: &Events, line: String, now: Timestamp) {
        if self.shown.insert(line.clone())
            || self.reminded.is_some_and(|at| now.duration_since(at) >= REMIND_EVERY)
        {
            self.reminded = Some(now);
            events.say(line);
        }
    }

    /// Shows why the plan waits. Returns for how long that reason has held.
    pub fn show(&mut self, events: &Events, plan: &Plan, now: Timestamp) -> SignedDuration {
        let recovery = plan.journal.active_database_recovery();
        match recovery.and_then(|recovery| recovery.advance.as_ref()) {
            Some(advance) => self.show_advance(events, advance, now),
            None => self.estimate = None,
        }

        // A plan without a reason keeps the former one.
        let reason = plan.report.blockers.first().map(|blocker| match blocker {
            Blocker::RecoveryStepRunning { step } => step.clone(),
            other => other.to_string(),
        });
        if let Some(reason) = reason
            && self.waiting.as_ref().is_none_or(|(former, _)| *former != reason)
        {
            self.waiting = Some((reason, now));
        }

        if !plan.actions.is_empty() && plan.journal.failed_action.is_none() {
            self.shown.clear();
            self.waiting = None;
        }

        let Some((reason, since)) = &self.waiting else { return SignedDuration::ZERO };
        let lasted = now.duration_since(*since);
        if lasted >= SHOW_AFTER && plan.actions.is_empty() {
            self.remind(events, format!("waiting: {reason}"), now);
        }
        lasted
    }

    fn show_advance(&mut self, events: &Events, advance: &Advance, now: Timestamp) {
        let estimate = Estimate::after(self.estimate.as_ref(), advance);
        let expected_end = estimate.end;
        self.estimate = Some(estimate);

        if let Some((last, shown_at)) = &self.advance {
            let pause = if last == advance { STANDSTILL_EVERY } else { ADVANCE_EVERY };
            if last.unit == advance.unit && now.duration_since(*shown_at) < pause {
                return;
            }
            if let Some(line) = growth(last, advance) {
                events.say(line);
            }
        }

        events.emit(Event::Progress {
            done: advance.total.saturating_sub(advance.left),
            total: advance.total,
            unit: advance.unit.clone(),
            last_advance: advance.at,
            expected_end,
        });
        self.advance = Some((advance.clone(), now));
    }
}

/// Explains a total that has grown. Without this line, the step would seem to have begun again.
fn growth(before: &Advance, now: &Advance) -> Option<String> {
    if before.unit != now.unit || now.total <= before.total {
        return None;
    }

    Some(format!(
        "the total of this step has grown from {} to {}, as it does when ScyllaDB splits tablets \
         or gets new tables",
        before.total, now.total
    ))
}

#[test]
fn only_a_grown_total_of_the_same_step_is_explained() {
    let advance = |unit: &str, total| Advance {
        unit: unit.into(),
        left: total,
        total,
        at: Timestamp::UNIX_EPOCH,
    };
    let before = advance("replicas", 16);

    assert!(growth(&before, &advance("replicas", 32)).unwrap().contains("from 16 to 32"));
    assert_eq!(growth(&before, &advance("replicas", 16)), None);
    assert_eq!(growth(&before, &advance("repairs", 32)), None);
}

#[test]
fn a_long_wait_is_repeated_every_five_minutes() {
    let (sender, said) = std::sync::mpsc::channel();
    let events = Events(std::sync::Arc::new(move |event| sender.send(event).unwrap()));
    let mut waits = Waits::default();

    for minute in 0..=20 {
        let now = Timestamp::UNIX_EPOCH + SignedDuration::from_mins(minute);
        waits.remind(&events, "it starts".into(), now);
    }

    assert_eq!(said.try_iter().count(), 5);
}
