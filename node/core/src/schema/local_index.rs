//! The target of a local (per-partition) index, in the format of `system_schema.indexes`. The
//! target is a JSON object with the partition key and the indexed column:
//! `{"pk":["a","b"],"ck":["c"]}`.

use std::{collections::BTreeMap, fmt::Write as _};

/// The stored target.
pub(super) fn target(partition_key: &[String], column: &str) -> String {
    let keys: Vec<_> = partition_key.iter().map(|key| quote(key)).collect();
    format!("{{\"pk\":[{}],\"ck\":[{}]}}", keys.join(","), quote(column))
}

/// A text as JSON writes it. Nodes of all releases must store the same bytes, and `serde_json`
/// escapes control codes in another way.
fn quote(text: &str) -> String {
    let mut quoted = "\"".to_owned();
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if c.is_ascii_control() => {
                let _ = write!(quoted, "\\u{:04x}", u32::from(c));
            }
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// The partition key and the indexed column. `None` if this is the target of another index.
pub(super) fn parse(target: &str) -> Option<(Vec<String>, String)> {
    let mut lists: BTreeMap<String, Vec<String>> = serde_json::from_str(target).ok()?;
    Some((lists.remove("pk")?, lists.remove("ck")?.into_iter().next()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_read_back() {
        assert_eq!(target(&["a".to_owned()], "c"), "{\"pk\":[\"a\"],\"ck\":[\"c\"]}");
        let keys = ["a".to_owned(), "],\"ck\":[\\".to_owned()];
        let column = "\"c\",\u{1}\né".to_owned();
        assert_eq!(parse(&target(&keys, &column)), Some((keys.to_vec(), column)));
        for other in ["v", "keys(m)", "\"{}\"", "{\"pk\":[\"a\"]}"] {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}
