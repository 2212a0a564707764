//! The target of a local (per-partition) index, in the format of `system_schema.indexes`. The
//! target is a JSON object with the partition key and the indexed column:
//! `{"pk":["a","b"],"ck":["c"]}`.

use super::json;

/// The stored target.
pub(super) fn target(partition_key: &[String], column: &str) -> String {
    let keys: Vec<_> = partition_key.iter().map(|key| json::quote(key)).collect();
    format!("{{\"pk\":[{}],\"ck\":[{}]}}", keys.join(","), json::quote(column))
}

/// The partition key and the indexed column. `None` if this is the target of another index.
pub(super) fn parse(target: &str) -> Option<(Vec<String>, String)> {
    let (keys, columns) = target.strip_prefix("{\"pk\":[")?.split_once("],\"ck\":[")?;
    let column = json::texts(columns.strip_suffix("]}")?)?.into_iter().next()?;
    Some((json::texts(keys)?, column))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_read_back() {
        assert_eq!(target(&["a".to_owned()], "c"), "{\"pk\":[\"a\"],\"ck\":[\"c\"]}");
        let keys = ["a".to_owned(), "],\"ck\":[\\".to_owned()];
        let column = "\"c\",".to_owned();
        assert_eq!(parse(&target(&keys, &column)), Some((keys.to_vec(), column)));
        for other in ["v", "keys(m)", "\"{}\"", "{\"pk\":[\"a\"]}"] {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}
