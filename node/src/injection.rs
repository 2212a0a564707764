//! Error injection for tests. Most injections kill the process right before or right after the disk
//! transaction that records a step of a procedure. One injection leaves the process alive: it makes
//! the upgrade procedure fail right before the node enters the state `synchronize`.
//!
//! Injections are enabled by the configuration or the REST API. The driver loop of the node checks
//! them at each transaction.

use group0_core::{io::InjectedFault, store::Point};
use rustix::process::{Signal, getpid, kill_process};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// The only injection that does not kill the process: the core makes its upgrade procedure fail.
pub const BEFORE_SYNCHRONIZE: &str = "group0_upgrade_before_synchronize";

/// The enabled injections. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Injections {
    is_open: bool,
    enabled: Arc<Mutex<BTreeMap<String, InjectedFault>>>,
}

impl Injections {
    /// Enables the injections listed in `error_injections_at_startup`, and logs a message for any
    /// unknown name. `is_open` says whether injections can also be changed while the node runs.
    pub fn new(names: BTreeSet<String>, is_open: bool) -> Self {
        let injections = Self { is_open, ..Self::default() };
        for name in names {
            if is_known(&name) {
                injections.set(&name, Some(InjectedFault::Always));
            } else {
                tracing::warn!(target: "storage", name, "unknown error injection is ignored");
            }
        }
        injections
    }

    /// Whether injections can be enabled and disabled while the node runs.
    pub const fn is_open(&self) -> bool {
        self.is_open
    }

    /// The names of the enabled injections.
    pub fn enabled(&self) -> Vec<String> {
        self.lock().keys().cloned().collect()
    }

    /// Enables the injection `name`, or disables it if `strikes` is `None`.
    pub fn set(&self, name: &str, strikes: Option<InjectedFault>) {
        let Some(strikes) = strikes else {
            self.lock().remove(name);
            return;
        };
        tracing::warn!(target: "storage", name, ?strikes, "an error injection is enabled");
        self.lock().insert(name.to_owned(), strikes);
    }

    /// Returns an enabled injection that applies to one of these steps, if there is any. `when`
    /// says whether the injection fires `before` or `after` the transaction that makes the steps
    /// durable.
    fn at(&self, when: &str, points: &[Point]) -> Option<String> {
        self.lock()
            .keys()
            .find(|name| points.iter().any(|point| is_at(name, when, *point)))
            .cloned()
    }

    /// Kills the process with SIGKILL if an injection applies. Nothing is flushed or closed, as in
    /// a crash.
    pub fn strike(&self, when: &str, points: &[Point]) {
        let Some(name) = self.at(when, points) else { return };
        tracing::error!(target: "storage", name, "injected error: the process kills itself now");
        while let Ok(()) = kill_process(getpid(), Signal::KILL) {
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, InjectedFault>> {
        self.enabled.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether an injection with this name exists: `before_<point>`, `after_<point>` or
/// [`BEFORE_SYNCHRONIZE`].
pub fn is_known(name: &str) -> bool {
    let is_of = |point: &Point| is_at(name, "before", *point) || is_at(name, "after", *point);
    name == BEFORE_SYNCHRONIZE || Point::ALL.iter().any(is_of)
}

fn is_at(name: &str, when: &str, point: Point) -> bool {
    name.strip_prefix(when).and_then(|rest| rest.strip_prefix('_')) == Some(point.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_a_moment_and_a_point() {
        let names =
            ["before_group0_founded", "after_nothing", BEFORE_SYNCHRONIZE].map(str::to_owned);
        let injections = Injections::new(BTreeSet::from(names), false);
        let at = |when, points: &[Point]| injections.at(when, points);
        assert_eq!(
            at("before", &[Point::Command, Point::Founded]).as_deref(),
            Some("before_group0_founded")
        );
        assert_eq!(at("after", &[Point::Founded]), None);
        assert_eq!(at("before", &[]), None);
        assert_eq!(injections.enabled(), ["before_group0_founded", BEFORE_SYNCHRONIZE]);
        injections.clone().set("before_group0_founded", None);
        assert_eq!(at("before", &[Point::Founded]), None, "clones share them");
    }
}
