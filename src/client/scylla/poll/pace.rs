//! Chooses the pause between two polls of a node. That pause delays each step of a recovery.

use crate::{crd::Dialect, stored::journal::DatabaseRecovery};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::time::Duration;

/// After a failed request the pause is this many times longer: a wrong password must not fill the
/// node's log.
const AFTER_FAILURE: u32 = 5;

/// Every eight nodes add this time to a quick pause.
const QUICK: Duration = Duration::from_millis(200);
const USUAL: Duration = Dialect::ScyllaDb.poll_every();

/// A recovery may wait for a person for days, so quick polls end this long after its last task has begun.
const HURRY_FOR: SignedDuration = SignedDuration::from_mins(10);

/// How a poll has ended.
#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Answer,
    Outage,
    /// The node may have logged it, as it does for a wrong password.
    Refusal,
}

pub(crate) fn quick(nodes: usize) -> Duration {
    QUICK * u32::try_from(nodes.div_ceil(8)).unwrap_or(u32::MAX).clamp(1, 10)
}

/// Returns the pause that this recovery needs after an answer, if it awaits the effect of a task.
pub(crate) fn hurry(recovery: &DatabaseRecovery, nodes: usize, now: Timestamp) -> Option<Duration> {
    match &recovery.last {
        // Quick polls would slow the streams down.
        Some(last) if last.task.moves_data() => Some(USUAL),
        last => {
            let since = last.as_ref().map_or(recovery.began_at, |last| last.at);
            (now.duration_since(since) < HURRY_FOR).then(|| quick(nodes))
        }
    }
}

/// `every` is the pause after an answer while nothing is in a hurry.
pub(crate) fn pause(outcome: Outcome, every: Duration, hurry: Option<Duration>) -> Duration {
    match (outcome, hurry.map(|hurry| hurry.min(every))) {
        (Outcome::Answer, hurry) => hurry.unwrap_or(every),
        (Outcome::Outage, Some(hurry)) => USUAL.min(hurry * AFTER_FAILURE),
        (Outcome::Outage | Outcome::Refusal, _) => every * AFTER_FAILURE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovery_hastens_all_polls_but_the_refused_ones() {
        let pauses = |hurry| {
            [Outcome::Answer, Outcome::Outage, Outcome::Refusal]
                .map(|outcome| pause(outcome, USUAL, hurry).as_millis())
        };

        assert_eq!(pauses(None), [2000, 10_000, 10_000]);
        assert_eq!(pauses(Some(quick(3))), [200, 1000, 10_000]);
        assert_eq!(pauses(Some(quick(100))), [2000, 2000, 10_000]);
    }

    #[test]
    fn a_recovery_that_stands_still_is_in_no_hurry() {
        let stored = serde_json::json!({"planHash": "", "group": uuid::Uuid::nil(), "lost": [], "beganAt": Timestamp::UNIX_EPOCH});
        let recovery = serde_json::from_value(stored).unwrap();

        assert_eq!(hurry(&recovery, 3, Timestamp::UNIX_EPOCH + HURRY_FOR / 2), Some(QUICK));
        assert_eq!(hurry(&recovery, 3, Timestamp::UNIX_EPOCH + HURRY_FOR), None);
    }
}
