//! Limits how often a process that has ended by itself is started again, as a kubelet does.

use k8s_openapi::jiff::SignedDuration;

/// How often a process is started again if it ends soon each time.
const MAX_RESTARTS: u32 = 5;
/// If a process has run for this time before it ends, the count of restarts begins again.
const LONG_RUN: SignedDuration = SignedDuration::from_mins(5);

/// The restarts since a process last ran for a long time.
#[derive(Debug, Default)]
pub struct Restarts(u32);

impl Restarts {
    /// Whether a process that has run for the time `ran` may be started again. Counts the restart.
    pub fn is_one_more_allowed(&mut self, ran: SignedDuration) -> bool {
        if ran >= LONG_RUN {
            self.0 = 0;
        }
        self.0 += 1;
        self.0 <= MAX_RESTARTS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allowed(restarts: &mut Restarts, ran: SignedDuration) -> usize {
        (0..100).take_while(|_| restarts.is_one_more_allowed(ran)).count()
    }

    #[test]
    fn only_restarts_of_short_lived_processes_are_limited() {
        let mut restarts = Restarts::default();
        assert_eq!(allowed(&mut restarts, SignedDuration::from_secs(20)), 5);
        assert!(restarts.is_one_more_allowed(LONG_RUN));
        assert_eq!(allowed(&mut restarts, SignedDuration::from_secs(20)), 4);
        assert_eq!(allowed(&mut Restarts::default(), LONG_RUN), 100);
    }
}
