//! Finds the rows in which two schemas differ, so that nodes need not send whole schemas.
//!
//! Each row belongs to a bucket, and all rows of a table belong to the same one. A node sends the
//! digest of each bucket to a peer. The peer replies with the rows of the buckets whose digests
//! differ from its own.

use super::{RowKey, Rows, Schema};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The number of buckets. It balances the two costs of a comparison: with 10,000 tables, all
/// digests together take about as many bytes as the rows of one bucket. This number and [`bucket`]
/// are part of the protocol between nodes.
const BUCKETS: u16 = 1_024;

/// The digest of each bucket that has rows: see [`Rows::digest`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests(OrdMap<u16, u128>);

impl Digests {
    /// Adds to the digest of each key's bucket. The sums wrap around.
    pub(super) fn add<'a>(&mut self, rows: impl Iterator<Item = (&'a RowKey, u128)>) {
        // Most changes concern one table, so all their rows are in one bucket.
        let mut sums = BTreeMap::<u16, u128>::new();
        for (key, digest) in rows {
            let sum = sums.entry(bucket(key)).or_default();
            *sum = sum.wrapping_add(digest);
        }

        for (bucket, sum) in sums {
            match self.0.get(&bucket).map_or(sum, |former| former.wrapping_add(sum)) {
                0 => self.0.remove(&bucket),
                sum => self.0.insert(bucket, sum),
            };
        }
    }

    fn differs(&self, other: &Self, bucket: u16) -> bool {
        self.0.get(&bucket) != other.0.get(&bucket)
    }
}

impl Schema {
    /// The digests of the buckets.
    pub const fn digests(&self) -> &Digests {
        &self.digests
    }

    /// Compares this schema with the digests of a peer's schema (`other`). Returns this schema's
    /// rows from the buckets that differ. For the peer, merging these rows has the same effect as
    /// merging this whole schema.
    pub fn rows_differing_from(&self, other: &Digests) -> Rows {
        self.rows_in(|bucket| self.digests.differs(other, bucket))
    }

    /// Returns the rows of this schema that a peer lacks. `sent` is this schema as it was when its
    /// digests were sent to the peer. The peer's answer has two parts: `peer` holds its digests,
    /// and `differing` holds its rows from the buckets that differed.
    pub fn rows_missing_from_peer(&self, sent: &Self, peer: &Digests, differing: &Rows) -> Rows {
        let changed_since = sent.rows_in(|bucket| {
            !sent.digests.differs(peer, bucket) && self.digests.differs(peer, bucket)
        });
        self.rows_differing_from(peer)
            .rows_missing_from(differing)
            .rows_missing_from(&changed_since)
    }

    /// Returns rows of this schema that a peer lacks. `differing` and `peer` are its answer to a
    /// pull. Without `peer`, the answer has all rows. Otherwise it omits the buckets that were equal
    /// at the time of the request, and so does the result.
    pub(crate) fn surplus_over(&self, differing: &Rows, peer: Option<&Digests>) -> Rows {
        let Some(peer) = peer else { return self.rows.rows_missing_from(differing) };
        let sent: BTreeSet<u16> = differing.keys().map(bucket).collect();
        let is_whole = |bucket| sent.contains(&bucket) || !peer.0.contains_key(&bucket);
        self.rows_in(|bucket| self.digests.differs(peer, bucket) && is_whole(bucket))
            .rows_missing_from(differing)
    }

    fn rows_in(&self, is_chosen: impl Fn(u16) -> bool) -> Rows {
        let chosen: Vec<u16> = self.digests.0.keys().copied().filter(|it| is_chosen(*it)).collect();
        if chosen.is_empty() {
            return Rows::default();
        } else if chosen.len() == self.digests.0.len() {
            return self.rows.clone();
        }
        let is_in = |key| chosen.binary_search(&bucket(key)).is_ok();
        let cells = self.rows.cells.iter().filter(|(key, _)| is_in(key));
        let deletions = self.rows.deletions.iter().filter(|(key, _)| is_in(key));
        Rows {
            cells: cells.map(|(key, cells)| (key.clone(), cells.clone())).collect(),
            deletions: deletions.map(|(key, at)| (key.clone(), *at)).collect(),
        }
    }
}

/// The bucket of a row: from the FNV-1a hash of its keyspace and its table or type.
fn bucket(key: &RowKey) -> u16 {
    let mut parts = key.parts.iter();
    let (keyspace, name) = (parts.next().unwrap_or(""), parts.next().unwrap_or(""));
    let name = keyspace.bytes().chain([0]).chain(name.bytes());
    let hash =
        name.fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    let [a, b, c, d] = hash.to_be_bytes();
    u16::from_be_bytes([a ^ c, b ^ d]) % BUCKETS
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::{SchemaTable, rows::tests::any_rows};
    use proptest::prelude::*;

    fn with(schema: &Schema, rows: &Rows) -> Schema {
        let mut merged = schema.clone();
        let _ = merged.merge(rows);
        merged
    }

    proptest! {
        #[test]
        fn the_differing_rows_do_the_work_of_all_rows(
            common in any_rows(), ours in any_rows(), theirs in any_rows(), later in any_rows(),
        ) {
            let common = Schema::from_rows(&common);
            let (sent, peer) = (with(&common, &ours), with(&common, &theirs));
            let (now, differing) = (with(&sent, &later), peer.rows_differing_from(sent.digests()));
            prop_assert_eq!(with(&now, &differing), with(&now, peer.rows()));
            let missing = now.rows_missing_from_peer(&sent, peer.digests(), &differing);
            prop_assert_eq!(missing, now.rows_missing_from(peer.rows()));
            let surplus = sent.surplus_over(&differing, Some(peer.digests()));
            prop_assert_eq!(surplus, sent.rows_missing_from(peer.rows()));
        }
    }

    #[test]
    fn one_change_among_many_tables_sends_few_rows() {
        let dropped = |numbers: std::ops::Range<u32>| {
            let key = |number| RowKey::new(SchemaTable::Tables, ["ks", &format!("t{number}")]);
            let deletions = numbers.map(|number| (key(number), crate::ids::Micros(1))).collect();
            Rows { deletions, ..Rows::default() }
        };
        let ours = Schema::from_rows(&dropped(1..10_000));
        let sent = with(&ours, &dropped(0..1)).rows_differing_from(ours.digests());
        assert!((1..30).contains(&sent.deletions.len()), "{}", sent.deletions.len());
    }
}
