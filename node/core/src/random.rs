//! The only source of randomness in the core. The generator is implemented here rather than taken
//! from a library, so the same seed gives the same bytes in every release.

use crate::ids::{HostId, Micros, TimeUuid};
use std::{convert::Infallible, ops::Range};
use uuid::Uuid;

/// `SplitMix64` (Steele, Lea, Flood 2014): one word of state and a full period. Good enough for
/// jitter and ids.
#[derive(Clone, Debug)]
pub struct Random {
    state: u64,
}

impl Random {
    /// A generator that returns the same numbers for the same seed.
    pub const fn seeded(seed: u64) -> Self {
        Self { state: seed }
    }

    /// The next 64 bits.
    pub const fn next(&mut self) -> u64 {
        self.state = self.state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.state;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    /// A number in the range, or the start of an empty range.
    pub fn within(&mut self, range: Range<u64>) -> u64 {
        let width = range.end.saturating_sub(range.start).max(1);
        range.start + self.next() % width
    }

    /// Up to `count` of the items.
    pub fn sample<T>(&mut self, mut items: Vec<T>, count: usize) -> Vec<T> {
        let mut chosen = Vec::new();
        while chosen.len() < count && !items.is_empty() {
            let index = usize::try_from(self.within(0..items.len() as u64)).unwrap_or(0);
            chosen.push(items.swap_remove(index));
        }
        chosen
    }

    /// A separate generator for one part of the node.
    pub const fn fork(&mut self) -> Self {
        Self::seeded(self.next())
    }

    /// A random (version 4) UUID.
    pub fn uuid(&mut self) -> Uuid {
        let bits = (u128::from(self.next()) << 64) | u128::from(self.next());
        uuid::Builder::from_random_bytes(bits.to_be_bytes()).into_uuid()
    }

    /// The id of a new host.
    pub fn host_id(&mut self) -> HostId {
        HostId(self.uuid())
    }

    /// A time-ordered id for that microsecond.
    pub fn time_uuid(&mut self, at: Micros) -> TimeUuid {
        TimeUuid::new(at, self.next())
    }
}

impl rand::TryRng for Random {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.next() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.next())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.next().to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}
