//! Says whether a load can bring deleted rows back. It can if the tombstone of a row in the snapshot may
//! have been purged.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// The default of `propagation_delay_in_seconds`.
const USUAL_DELAY_SECONDS: i64 = 3_600;

/// When a table lets compaction purge a tombstone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TombstoneGc {
    Never,
    /// Once it has this age.
    After(SignedDuration),
    /// Once a repair has begun this long after it.
    AfterRepair(SignedDuration),
}

/// What has happened to a table, as far as any node knows.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct History {
    pub repaired_at: Option<Timestamp>,
    pub truncated_at: Option<Timestamp>,
}

impl TombstoneGc {
    /// `extension` is the value of `tombstone_gc` in the column `extensions` of the schema. A mode
    /// that cannot be read counts as `immediate`.
    pub fn read(extension: Option<&[u8]>, grace_seconds: i32) -> Self {
        let after_grace = Self::After(SignedDuration::from_secs(grace_seconds.into()));
        let Some(extension) = extension else { return after_grace };
        let Some(options) = text_map(extension) else { return Self::After(SignedDuration::ZERO) };

        match options.get("mode").copied() {
            None | Some("timeout") => after_grace,
            Some("disabled") => Self::Never,
            Some("repair") => {
                let delay = options.get("propagation_delay_in_seconds");
                let seconds = delay.map_or(USUAL_DELAY_SECONDS, |text| text.parse().unwrap_or(0));
                Self::AfterRepair(SignedDuration::from_secs(seconds))
            }
            Some(_) => Self::After(SignedDuration::ZERO),
        }
    }

    /// Says why a tombstone may be gone that covers a row of a snapshot from this time.
    ///
    /// The snapshots of all nodes together have each earlier tombstone, so they are `whole`. One
    /// node alone may have missed a deletion, which any later repair releases.
    pub fn risk(
        self,
        history: History,
        taken_at: Timestamp,
        is_whole: bool,
        now: Timestamp,
    ) -> Option<String> {
        match self {
            Self::Never => None,
            Self::After(grace) => (now.duration_since(taken_at) > grace).then(|| {
                format!(
                    "it keeps tombstones for {} s, and the snapshot is from {taken_at:.0}",
                    grace.as_secs()
                )
            }),
            Self::AfterRepair(delay) => {
                let repaired_at = history.repaired_at?;
                let margin = if is_whole { delay } else { SignedDuration::ZERO };

                (repaired_at.duration_since(taken_at) > margin).then(|| {
                    format!(
                        "its repair at {repaired_at:.0} has released tombstones, and the snapshot \
                         is from {taken_at:.0}"
                    )
                })
            }
        }
    }
}

/// Reads a map of texts in ScyllaDB's own serialization: a count, and each text after its length.
fn text_map(mut bytes: &[u8]) -> Option<BTreeMap<&str, &str>> {
    fn number(bytes: &mut &[u8]) -> Option<usize> {
        usize::try_from(u32::from_le_bytes(bytes.split_off(..4)?.try_into().ok()?)).ok()
    }
    fn text<'a>(bytes: &mut &'a [u8]) -> Option<&'a str> {
        let length = number(bytes)?;
        str::from_utf8(bytes.split_off(..length)?).ok()
    }

    let count = number(&mut bytes)?;
    (0..count).map(|_| Some((text(&mut bytes)?, text(&mut bytes)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    fn policy(mode: &str) -> TombstoneGc {
        let mut bytes = 2_u32.to_le_bytes().to_vec();
        for text in ["mode", mode, "propagation_delay_in_seconds", "60"] {
            bytes.extend(u32::try_from(text.len()).unwrap().to_le_bytes());
            bytes.extend(text.bytes());
        }
        TombstoneGc::read(Some(&bytes), 500)
    }

    #[test]
    fn a_load_is_safe_until_a_later_tombstone_can_be_purged() {
        let at = |second| Timestamp::from_second(second).unwrap();

        // The snapshot is from second 1,000.
        for (mode, repaired, is_whole, now, is_risky) in [
            ("timeout", Some(1_400), true, 1_500, false),
            ("timeout", None, true, 1_501, true),
            ("immediate", None, true, 1_001, true),
            ("of a later release", None, true, 1_001, true),
            ("disabled", Some(9_000), false, 9_000, false),
            ("repair", None, false, 9_000, false),
            ("repair", Some(999), false, 9_000, false),
            ("repair", Some(1_001), false, 9_000, true),
            ("repair", Some(1_060), true, 9_000, false),
            ("repair", Some(1_061), true, 9_000, true),
        ] {
            let history = History { repaired_at: repaired.map(at), truncated_at: None };
            let risk = policy(mode).risk(history, at(1_000), is_whole, at(now));

            assert_eq!(risk.is_some(), is_risky, "{mode} {repaired:?} {now}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_switch_the_check_off(bytes in vec(any::<u8>(), 0..64)) {
            prop_assert_ne!(TombstoneGc::read(Some(&bytes), 500), TombstoneGc::Never);
        }
    }
}
