//! Says which names need quotes in CQL.

/// Words that ScyllaDB accepts as a name only in quotes. Sorted.
const RESERVED: [&str; 62] = [
    "add",
    "allow",
    "alter",
    "and",
    "apply",
    "asc",
    "authorize",
    "batch",
    "begin",
    "by",
    "columnfamily",
    "create",
    "default",
    "delete",
    "drop",
    "entries",
    "false",
    "from",
    "full",
    "grant",
    "if",
    "in",
    "index",
    "infinity",
    "insert",
    "into",
    "is",
    "keyspace",
    "limit",
    "materialized",
    "modify",
    "nan",
    "norecursive",
    "not",
    "null",
    "of",
    "on",
    "or",
    "order",
    "primary",
    "rename",
    "replace",
    "revoke",
    "schema",
    "scylla_clustering_bound",
    "scylla_counter_shard_list",
    "scylla_timeuuid_list_index",
    "select",
    "set",
    "table",
    "to",
    "token",
    "true",
    "truncate",
    "unlogged",
    "unset",
    "update",
    "use",
    "using",
    "view",
    "where",
    "with",
];

/// Words that are reserved in either Cassandra or ScyllaDB, but not in both. The parser accepts
/// them as names without quotes. The node quotes them when it generates CQL.
const RESERVED_ELSEWHERE: [&str; 4] = ["cast", "desc", "describe", "execute"];

/// Words that cannot be the name of a user type without quotes. Sorted.
const TYPE_KEYWORDS: [&str; 31] = [
    "ascii",
    "bigint",
    "bitstring",
    "blob",
    "boolean",
    "byte",
    "complex",
    "count",
    "counter",
    "date",
    "decimal",
    "double",
    "duration",
    "empty",
    "enum",
    "float",
    "inet",
    "int",
    "interval",
    "macaddr",
    "smallint",
    "text",
    "time",
    "timestamp",
    "timeuuid",
    "tinyint",
    "ttl",
    "uuid",
    "varchar",
    "varint",
    "writetime",
];

/// Whether a lower-case word is a keyword that cannot be a name without quotes.
pub fn is_reserved(word: &str) -> bool {
    RESERVED.binary_search(&word).is_ok()
}

/// Whether a lower-case word cannot be the name of a user type without quotes.
pub(crate) fn is_type_keyword(word: &str) -> bool {
    TYPE_KEYWORDS.binary_search(&word).is_ok()
}

/// Returns `name` as it must be written in CQL. Adds quotes if the unquoted name would have a
/// different meaning, or if Cassandra or ScyllaDB would refuse it.
pub fn quote_name(name: &str) -> String {
    let plain = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_');
    if plain && !is_reserved(name) && !RESERVED_ELSEWHERE.contains(&name) {
        name.to_owned()
    } else {
        format!("\"{}\"", name.replace('"', "\"\""))
    }
}

/// The name of a user type as it must be written in CQL.
pub fn quote_type_name(name: &str) -> String {
    if is_type_keyword(name) { format!("\"{name}\"") } else { quote_name(name) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_by_binary_search() {
        assert!(RESERVED.is_sorted());
        assert!(TYPE_KEYWORDS.is_sorted());
    }

    #[test]
    fn names_get_the_quotes_that_they_need() {
        for plain in ["key", "type", "ttl", "a_1", "json"] {
            assert_eq!(quote_name(plain), plain);
        }
        for (name, quoted) in
            [("cast", "\"cast\""), ("true", "\"true\""), ("1a", "\"1a\""), ("a\"b", "\"a\"\"b\"")]
        {
            assert_eq!(quote_name(name), quoted);
        }
        assert_eq!(quote_name("count"), "count");
        assert_eq!(quote_type_name("count"), "\"count\"");
    }
}
