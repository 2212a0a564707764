//! The stamp by which the files of a store recognize each other. Each start writes a new one into
//! all three.

use crate::settings::random_seed;
use std::cmp::Ordering;

/// Begins the write-ahead log and the count from format 4 on.
const MAGIC: &[u8; 8] = b"group0\0\x04";
/// The size of [`Stamp::seal`] in bytes: [`MAGIC`], five numbers and a CRC-32, little-endian.
pub const SEALED_BYTES: usize = 8 + 5 * 8 + 4;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    /// Random, and the same for the whole life of a store.
    pub store: u64,
    /// The number of starts.
    pub start: u64,
    /// Random for each start. It tells two copies of a store apart that were both started.
    pub nonce: u64,
}

/// How the stamp of one file relates to that of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    Same,
    Older,
    Newer,
    OtherCopy,
    OtherStore,
}

impl Stamp {
    /// The stamp of the next start. A store without a stamp gets its id.
    pub fn next(self) -> Self {
        let store = if self.start == 0 { random_seed() } else { self.store };
        Self { store, start: self.start + 1, nonce: random_seed() }
    }

    pub fn relation_to(self, other: Self) -> Relation {
        match self.start.cmp(&other.start) {
            _ if self.store != other.store && self.start > 0 && other.start > 0 => {
                Relation::OtherStore
            }
            Ordering::Less => Relation::Older,
            Ordering::Greater => Relation::Newer,
            Ordering::Equal if self == other => Relation::Same,
            Ordering::Equal => Relation::OtherCopy,
        }
    }

    /// Encodes the stamp with two more numbers. The result fits into one sector.
    pub fn seal(self, [first, second]: [u64; 2]) -> Vec<u8> {
        let numbers = [self.store, self.start, self.nonce, first, second];
        let mut bytes = MAGIC.to_vec();
        bytes.extend(numbers.into_iter().flat_map(u64::to_le_bytes));
        bytes.extend(crc32fast::hash(&bytes).to_le_bytes());
        bytes
    }

    /// The reverse of [`Self::seal`], at the start of `bytes`. `None` if they are damaged.
    pub fn unseal(bytes: &[u8]) -> Option<(Self, [u64; 2])> {
        let (numbers, _) = bytes.strip_prefix(MAGIC)?.as_chunks();
        let [store, start, nonce, first, second] = numbers.first_chunk()?.map(u64::from_le_bytes);
        let (stamp, rest) = (Self { store, start, nonce }, [first, second]);
        bytes.starts_with(&stamp.seal(rest)).then_some((stamp, rest))
    }
}
