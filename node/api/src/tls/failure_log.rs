//! Limits repeated log messages about failed TLS handshakes. A peer may retry several times a
//! second, but the same failure of the same peer is logged only once a minute.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

/// The same message about the same address is logged again after this time.
const REPEAT_EVERY: Duration = Duration::from_mins(1);
/// The maximum number of addresses for which the last logged failure is remembered. Above the
/// limit, the list is cleared, so some failures are logged again in less than a minute.
const ADDRESSES_MAX: usize = 1024;

/// The last message about each address.
#[derive(Debug, Default)]
pub struct FailureLog {
    last: Mutex<HashMap<IpAddr, (String, Instant)>>,
}

impl FailureLog {
    /// Whether to log this failure (`why`) now. Returns `true` if it differs from the last failure
    /// logged for the given address, or if that last failure was logged at least a minute ago.
    pub fn is_due(&self, of: IpAddr, why: &str, now: Instant) -> bool {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let is_repeated = last.get(&of).is_some_and(|(logged, at)| {
            logged == why && now.saturating_duration_since(*at) < REPEAT_EVERY
        });
        if !is_repeated {
            if last.len() >= ADDRESSES_MAX {
                last.clear();
            }
            last.insert(of, (why.to_owned(), now));
        }
        !is_repeated
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_failure_is_logged_once_a_minute() {
        let (failure_log, start) = (FailureLog::default(), Instant::now());
        let [one, two] = [1, 2].map(|last| IpAddr::from([127, 0, 0, last]));
        assert!(failure_log.is_due(one, "no TLS", start));
        assert!(!failure_log.is_due(one, "no TLS", start + REPEAT_EVERY / 2));
        assert!(failure_log.is_due(two, "no TLS", start));
        assert!(failure_log.is_due(one, "no certificate", start));
        assert!(failure_log.is_due(one, "no certificate", start + REPEAT_EVERY));
    }
}
