//! The recent versions of an object. A cache returns one of them, each time with another lag.

use group0_testkit::dice::Dice;
use std::time::Duration;

/// The present and the past of one object.
#[derive(Clone, Debug)]
pub struct Past<T> {
    versions: Vec<(Duration, T)>,
}

impl<T: Clone> Past<T> {
    /// An object that has this value from the beginning.
    pub fn new(value: T) -> Self {
        Self { versions: vec![(Duration::ZERO, value)] }
    }

    /// The present value.
    pub fn now(&self) -> &T {
        &self.versions[self.versions.len() - 1].1
    }

    /// Stores a new current value. Deletes the values that were replaced before the cutoff time
    /// (`forgotten`), because no cache returns values that old.
    pub fn put(&mut self, now: Duration, value: T, forgotten: Duration) {
        self.versions.push((now, value));
        let first = self.versions.iter().rposition(|(at, _)| *at <= forgotten).unwrap_or_default();
        self.versions.drain(..first);
    }

    /// The value at a random moment within the last `lag`.
    pub fn seen(&self, now: Duration, lag: Duration, dice: &mut Dice) -> &T {
        let moment = now.saturating_sub(dice.short_time(lag));
        let at_that_moment = self.versions.iter().rev().find(|(at, _)| *at <= moment);
        at_that_moment.map_or(&self.versions[0].1, |(_, value)| value)
    }
}
