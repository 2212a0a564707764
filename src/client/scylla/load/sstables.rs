//! Reads the list of the SSTables in a snapshot, and their first and last keys.

use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const TOC: &str = "TOC.txt";
/// `disk.sh` prints so many bytes of the start of a file, and then its end.
const HEAD_BYTES: usize = 24;
/// The three numbers that end a `Partitions.db`. The first is the position of the keys.
const FOOTER_BYTES: usize = 24;

/// One component of an SSTable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SsTableFile {
    pub name: String,
    pub bytes: u64,
}

/// The snapshot of one table on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Listing {
    pub taken_at: Timestamp,
    pub is_encrypted: bool,
    /// The files of each SSTable, with its TOC last.
    pub sstables: Vec<Vec<SsTableFile>>,
}

/// Whether this name is one word for a shell, and leads to no other folder.
pub(super) fn is_plain_name(name: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "._-".contains(letter);
    name.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
        && name.chars().all(is_plain)
}

/// Whether this is the name of a file of an SSTable, such as `me-1-big-Data.db`.
pub(super) fn is_component(name: &str) -> bool {
    is_plain_name(name) && name.contains("-big-")
}

impl Listing {
    /// Reads the output of the task `list` of `disk.sh`.
    pub(super) fn read(text: &str) -> Result<Self, String> {
        let mut taken_at = None;
        let mut is_encrypted = false;
        let mut by_prefix = BTreeMap::<&str, Vec<SsTableFile>>::new();

        for line in text.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["taken", millis] => {
                    taken_at =
                        millis.parse().ok().and_then(|at| Timestamp::from_millisecond(at).ok());
                }
                ["encrypted"] => is_encrypted = true,
                // The other lines are those of `ls`: the mode, the links, the size and the name.
                ["taken"] | ["total", _] | [_, _, _, "manifest.json" | "schema.cql"] => {}
                [_, _, bytes, name]
                    if let (Ok(bytes), Some((prefix, _))) =
                        (bytes.parse(), name.rsplit_once('-'))
                        && is_plain_name(name) =>
                {
                    let file = SsTableFile { name: name.to_owned(), bytes };
                    by_prefix.entry(prefix).or_default().push(file);
                }
                _ => return Err(format!("its snapshot has an unknown entry: {line:?}")),
            }
        }

        for (prefix, files) in &mut by_prefix {
            for component in ["Data.db", TOC] {
                if !files.iter().any(|file| file.name.ends_with(component)) {
                    return Err(format!("its snapshot lacks the file {prefix}-{component}"));
                }
            }
            files.sort_by_key(|file| file.name.ends_with(TOC));
        }

        let taken_at = taken_at.ok_or("its snapshot is unfinished: it has no manifest.json")?;
        Ok(Self { taken_at, is_encrypted, sstables: by_prefix.into_values().collect() })
    }

    pub(super) fn files(&self) -> Vec<SsTableFile> {
        self.sstables.concat()
    }

    pub(super) fn bytes(&self) -> u64 {
        total_bytes(self.sstables.iter().flatten())
    }
}

pub(super) fn total_bytes<'a>(files: impl IntoIterator<Item = &'a SsTableFile>) -> u64 {
    files.into_iter().map(|file| file.bytes).fold(0, u64::saturating_add)
}

/// Returns the keys in the output of `print_ends` of `disk.sh`. It leaves out an SSTable whose two keys
/// together are longer than the printed end.
pub(super) fn keys(text: &str) -> Vec<Vec<u8>> {
    text.lines().filter_map(first_and_last_key).flatten().collect()
}

fn first_and_last_key(line: &str) -> Option<[Vec<u8>; 2]> {
    let [name, size, hex] = line.split(' ').collect::<Vec<_>>()[..] else { return None };
    let size: usize = size.parse().ok()?;
    let byte = |digits: &[u8]| u8::from_str_radix(str::from_utf8(digits).ok()?, 16).ok();
    let bytes: Vec<_> = hex.as_bytes().chunks(2).map(byte).collect::<Option<_>>()?;
    let (head, tail) = bytes.split_at_checked(HEAD_BYTES)?;

    let (position, length_bytes) = if name.ends_with("Summary.db") {
        // The header has the size of the entries, which the keys follow.
        (number(&head[8..16])?.checked_add(HEAD_BYTES)?, 4)
    } else {
        (number(tail.get(tail.len().checked_sub(FOOTER_BYTES)?..)?.get(..8)?)?, 2)
    };

    let mut rest = tail.get(position.checked_sub(size.checked_sub(tail.len())?)?..)?;
    let first = prefixed(&mut rest, length_bytes)?;
    let last = prefixed(&mut rest, length_bytes)?;
    Some([first.to_vec(), last.to_vec()])
}

fn number(bytes: &[u8]) -> Option<usize> {
    bytes.iter().try_fold(0_usize, |sum, byte| sum.checked_mul(256)?.checked_add((*byte).into()))
}

/// Takes a value that follows its length.
fn prefixed<'a>(rest: &mut &'a [u8], length_bytes: usize) -> Option<&'a [u8]> {
    let length = number(rest.split_off(..length_bytes)?)?;
    rest.split_off(..length)
}

/// Returns the value of each column of a partition key. In a key with several, each has its length
/// before it, and one byte after it.
pub(super) fn key_values(mut key: &[u8], columns: usize) -> Option<Vec<Vec<u8>>> {
    if columns == 1 {
        return Some(vec![key.to_vec()]);
    }

    let mut values = Vec::new();
    for _ in 0..columns {
        values.push(prefixed(&mut key, 2)?.to_vec());
        key.split_off(..1)?;
    }
    key.is_empty().then_some(values)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};
    use std::fmt::Write as _;

    /// Returns the line that `disk.sh` prints for a file with this content.
    fn printed(name: &str, content: &[u8]) -> String {
        let tail = &content[content.len().saturating_sub(4_096)..];
        let mut line = format!("{name} {} ", content.len());
        for byte in content[..HEAD_BYTES].iter().chain(tail) {
            write!(line, "{byte:02x}").unwrap();
        }
        line
    }

    fn with_length(key: &[u8], length_bytes: usize) -> Vec<u8> {
        [&key.len().to_be_bytes()[8 - length_bytes..], key].concat()
    }

    #[test]
    fn a_snapshot_must_be_finished_and_have_whole_sstables() {
        let whole = "taken 5000\ntotal 8\n-rw 1  1  manifest.json\n-rw 2 2  me-1-big-TOC.txt\n-rw 2 30  me-1-big-Data.db";
        let names: Vec<_> =
            Listing::read(whole).unwrap().files().into_iter().map(|file| file.name).collect();
        assert_eq!(names, ["me-1-big-Data.db", "me-1-big-TOC.txt"]);

        for (text, error) in [
            (whole.replace("5000", ""), "unfinished"),
            (whole.replace("TOC", "Other"), "lacks the file me-1-big-TOC.txt"),
            (format!("{whole}\n-rw 1 1 ../me-2-big-Data.db"), "unknown entry"),
        ] {
            assert!(Listing::read(&text).unwrap_err().contains(error), "{text}");
        }
    }

    proptest! {
        #[test]
        fn both_formats_give_their_keys(
            entries in 24..9_000_usize,
            first in vec(any::<u8>(), 1..300),
            last in vec(any::<u8>(), 1..300),
        ) {
            let (position, filling) = (entries.to_be_bytes().to_vec(), vec![7; entries]);
            let both = |bytes| [with_length(&first, bytes), with_length(&last, bytes)].concat();
            let summary = [vec![0; 8], position.clone(), vec![0; 8], filling.clone(), both(4)];
            let trie = [filling, both(2), position, vec![0; 16]];

            for (name, parts) in [("a-Summary.db", summary.concat()), ("a-Partitions.db", trie.concat())] {
                prop_assert_eq!(keys(&printed(name, &parts)), [first.clone(), last.clone()]);
            }
        }

        #[test]
        fn any_bytes_give_two_keys_or_none(content in vec(any::<u8>(), 24..200), columns in 1..4_usize) {
            for name in ["a-Summary.db", "a-Partitions.db"] {
                prop_assert!([0, 2].contains(&keys(&printed(name, &content)).len()));
            }
            prop_assert!(key_values(&content, columns).is_none_or(|values| values.len() == columns));
        }
    }
}
