//! Makes every random choice in the simulated cluster. The choices depend only on the random seed,
//! so a seed always gives the same run.

use group0_core::random::Random;
use std::{ops::Range, time::Duration};

/// The denominator of all chances.
pub const CERTAIN: u64 = 1_000_000;

/// A random generator with the kinds of draws that the world needs.
#[derive(Clone, Debug)]
pub struct Dice(Random);

impl Dice {
    /// Returns a random generator for one purpose, such as network faults. Each purpose has its own
    /// `stream`, so that drawing an extra number for one purpose does not change the numbers drawn
    /// for any other.
    pub const fn of(seed: u64, stream: u64) -> Self {
        let mut mixed = Random::seeded(seed ^ stream.wrapping_mul(0x9E37_79B9_7F4A_7C15));
        Self(mixed.fork())
    }

    /// The next 64 bits.
    pub const fn next(&mut self) -> u64 {
        self.0.next()
    }

    /// A number in this range.
    pub fn within(&mut self, range: Range<u64>) -> u64 {
        self.0.within(range)
    }

    /// A number in this range, for clocks that also count backwards.
    pub fn signed(&mut self, range: Range<u64>) -> i64 {
        self.within(range).cast_signed()
    }

    /// An index below `length`.
    pub fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.within(0..length as u64)).unwrap_or_default()
    }

    /// True with a chance of `parts` in [`CERTAIN`].
    pub fn chance(&mut self, parts: u64) -> bool {
        self.within(0..CERTAIN) < parts
    }

    /// True in half of the cases.
    pub fn coin(&mut self) -> bool {
        self.next() & 1 == 1
    }

    /// One of the choices.
    pub fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.index(choices.len())]
    }

    /// A time in this range, uniformly distributed.
    pub fn time(&mut self, range: Range<Duration>) -> Duration {
        let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(self.within(micros(range.start)..micros(range.end)))
    }

    /// Returns a random time below `longest`. Short times are far more likely than long ones. The
    /// generator first halves `longest` a random number of times (0 to 11), and then chooses a
    /// duration below the result.
    pub fn short_time(&mut self, longest: Duration) -> Duration {
        let scale = self.within(0..12);
        self.time(Duration::ZERO..longest.max(Duration::from_micros(2))) / (1 << scale)
    }
}
