//! The periods of gossip.

use std::time::Duration;

/// The periods of gossip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// The time between two probes of the failure detector. One member is probed in each period.
    /// That member must answer within the period, either directly or through another member that
    /// probes it on behalf of this host.
    pub probe_period: Duration,
    /// After this time without an answer, other members are asked to probe, too. Less than
    /// `probe_period`.
    pub probe_round_trip: Duration,
    /// How long a member that failed a probe has to prove that it is alive.
    pub suspicion: Duration,
    /// How often changes of membership are passed on.
    pub rumour_period: Duration,
    /// How often endpoints are compared with a random peer, and dead hosts and seeds are contacted.
    pub exchange_period: Duration,
}

impl Timing {
    /// The period of exchanges. It does not depend on the failure timeout.
    pub const EXCHANGE_PERIOD: Duration = Duration::from_secs(1);
    /// The default failure timeout. It covers the wait for the next probe, a failed probe and the
    /// suspicion.
    pub const FAILURE_TIMEOUT: Duration = Duration::from_secs(2);
    /// The minimum. With a shorter timeout, timers would fire continuously.
    const FAILURE_TIMEOUT_MIN: Duration = Duration::from_millis(100);

    /// Returns the periods for a small cluster in which a dead peer must count as down after about
    /// this timeout.
    pub fn of_failure_timeout(timeout: Duration) -> Self {
        let timeout = timeout.max(Self::FAILURE_TIMEOUT_MIN);
        Self {
            probe_period: timeout / 5,
            probe_round_trip: timeout / 10,
            suspicion: timeout / 4,
            rumour_period: timeout / 20,
            exchange_period: Self::EXCHANGE_PERIOD,
        }
    }
}

impl Default for Timing {
    fn default() -> Self {
        Self::of_failure_timeout(Self::FAILURE_TIMEOUT)
    }
}
