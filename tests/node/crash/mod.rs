//! Kills real node processes at every disk write of a procedure: once before the write is durable
//! and once afterwards. The procedures are an [`upgrade`], the [`departure`] of a host, and a
//! [`recovery`]. Clients change the schema continuously, and no acknowledged change may be lost.

/// Defines a module with two tests for each of these functions, one for each [`CrashTime`].
macro_rules! before_and_after {
    ($($name:ident),+) => {$(
        mod $name {
            #[tokio::test(flavor = "multi_thread")]
            async fn survives_a_crash_before_it_is_durable() {
                super::$name(crate::crash::CrashTime::Before).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn survives_a_crash_after_it_is_durable() {
                super::$name(crate::crash::CrashTime::After).await;
            }
        }
    )+};
}

mod departure;
mod recovery;
mod upgrade;

use group0_core::store::Point;
use std::collections::BTreeSet;

/// Whether the process dies before or after the transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CrashTime {
    Before,
    After,
}

impl CrashTime {
    /// The name of the injection.
    fn of(self, point: Point) -> String {
        match self {
            Self::Before => format!("before_{}", point.name()),
            Self::After => format!("after_{}", point.name()),
        }
    }
}

#[test]
fn every_persisted_step_has_a_test() {
    let others = [departure::TESTED, recovery::TESTED].concat();
    let tested = upgrade::TESTED.iter().copied().chain(others.iter().map(|point| point.name()));
    let all: BTreeSet<&str> = Point::ALL.iter().map(|point| point.name()).collect();
    assert_eq!(tested.collect::<BTreeSet<_>>(), all, "every point is a test here");
}
