//! Limits repeated log messages about the same problem to one a minute.

use std::{
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

/// The minimum time between two messages.
const EVERY: Duration = Duration::from_mins(1);

/// Counts events of one kind, and says when to log them.
#[derive(Debug, Default)]
pub struct LogLimit(Mutex<(Option<Instant>, u64)>);

impl LogLimit {
    /// Counts an event. If it is time to log again, returns the number of events since the last log
    /// message, including this event.
    pub fn count(&self) -> Option<u64> {
        self.count_at(Instant::now())
    }

    fn count_at(&self, now: Instant) -> Option<u64> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (logged, events) = &mut *state;
        *events += 1;
        if logged.is_some_and(|logged| now.saturating_duration_since(logged) < EVERY) {
            return None;
        }
        *logged = Some(now);
        Some(std::mem::take(events))
    }
}

#[test]
fn events_are_logged_once_a_minute_with_their_number() {
    let (limit, start) = (LogLimit::default(), Instant::now());
    assert_eq!(limit.count_at(start), Some(1));
    assert_eq!(limit.count_at(start + EVERY / 3), None);
    assert_eq!(limit.count_at(start + EVERY / 2), None);
    assert_eq!(limit.count_at(start + EVERY), Some(3));
}
