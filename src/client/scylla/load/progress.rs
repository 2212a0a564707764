//! Shows how far a long save or load is, and ends work in which nothing moves any more.

use super::Transfer;
use crate::text::byte_size;
use std::{
    pin::pin,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::time::{Instant, sleep};

const REPORT_EVERY: Duration = Duration::from_secs(10);

/// The present part of a transfer. All clones share it.
#[derive(Clone, Default)]
pub(crate) struct Progress(Arc<Mutex<Activity>>);

#[derive(Default)]
struct Activity {
    description: String,
    done_bytes: u64,
    /// Zero if the activity is not measured in bytes.
    total_bytes: u64,
}

impl Progress {
    fn with<T>(&self, use_it: impl FnOnce(&mut Activity) -> T) -> T {
        use_it(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn begin(&self, description: String, total_bytes: u64) {
        self.with(|activity| *activity = Activity { description, done_bytes: 0, total_bytes });
    }

    pub(super) fn add(&self, bytes: u64) {
        self.with(|activity| activity.done_bytes = activity.done_bytes.saturating_add(bytes));
    }

    fn line(&self) -> Option<String> {
        self.with(|Activity { description, done_bytes, total_bytes }| match *total_bytes {
            _ if description.is_empty() => None,
            0 => Some(description.clone()),
            total => Some(format!(
                "{description}: {} of {}",
                byte_size(total.min(*done_bytes)),
                byte_size(total)
            )),
        })
    }
}

impl Transfer {
    /// Awaits the `work`, and prints its progress meanwhile.
    pub(super) async fn reporting<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);

        loop {
            tokio::select! {
                outcome = &mut work => return outcome,
                () = sleep(REPORT_EVERY) => self.progress.line().into_iter().for_each(&*self.say),
            }
        }
    }
}

/// Awaits the `work`. Returns `None` once the `counter` of its progress has not changed for the time `limit`.
pub(super) async fn unless_stalled<T, Count: Future<Output = u64>>(
    work: impl Future<Output = T>,
    counter: impl Fn() -> Count,
    limit: Duration,
) -> Option<T> {
    let stall = async {
        let mut last = None;
        let mut changed_at = Instant::now();

        while changed_at.elapsed() < limit {
            sleep(limit / 20).await;

            let count = Some(counter().await);
            if count != last {
                last = count;
                changed_at = Instant::now();
            }
        }
    };

    tokio::select! {
        outcome = work => Some(outcome),
        () = stall => None,
    }
}

#[tokio::test]
async fn slow_work_goes_on_for_as_long_as_its_counter_moves() {
    let limit = Duration::from_millis(100);
    let began = Instant::now();
    let moving = || async { u64::try_from(began.elapsed().as_nanos()).unwrap() };

    assert_eq!(unless_stalled(sleep(limit * 3), moving, limit).await, Some(()));
    assert_eq!(unless_stalled(std::future::pending::<()>(), || async { 7 }, limit).await, None);
}
