//! Whether a column can have another type than before. The rules are those of ScyllaDB.

use crate::{schema::Schema, value::CqlType};
use std::collections::BTreeSet;

/// Compares types of one keyspace.
pub(super) struct Comparison<'a> {
    schema: &'a Schema,
    keyspace: &'a str,
    /// The pairs of types that were already visited. Each pair is compared only once, because
    /// nested user types can contain the same type a huge number of times.
    seen: BTreeSet<(CqlType, CqlType, bool)>,
}

impl<'a> Comparison<'a> {
    pub(super) const fn new(schema: &'a Schema, keyspace: &'a str) -> Self {
        Self { schema, keyspace, seen: BTreeSet::new() }
    }

    /// Whether every stored value of `former` is a valid value of `kind`.
    pub(super) fn reads(&mut self, kind: &CqlType, former: &CqlType) -> bool {
        use CqlType::{Bigint, Blob, Int, Smallint, Timestamp, Timeuuid, Tinyint, Uuid, Varint};
        if kind == former || !self.seen.insert((kind.clone(), former.clone(), false)) {
            return true;
        }
        match (kind, former) {
            (Blob, _)
            | (Bigint, Timestamp)
            | (Timestamp, Bigint)
            | (Uuid, Timeuuid)
            | (Varint, Tinyint | Smallint | Int | Bigint | Timestamp) => true,
            (CqlType::Frozen(kind), CqlType::Frozen(former)) => match (&**kind, &**former) {
                (CqlType::List(kind), CqlType::List(former)) => self.reads(kind, former),
                (CqlType::Map(key, value), CqlType::Map(former_key, former_value)) => {
                    self.sorts(key, former_key) && self.reads(value, former_value)
                }
                (CqlType::Tuple(kinds), _) => {
                    let former = self.fields(former);
                    former.is_some_and(|former| self.each(kinds, &former, Self::reads))
                }
                _ => self.sorts_frozen(kind, former),
            },
            _ => self.sorts(kind, former),
        }
    }

    /// Whether every stored value of `former` is a valid value of `kind`, with the same sort order.
    pub(super) fn sorts(&mut self, kind: &CqlType, former: &CqlType) -> bool {
        use CqlType::{Ascii, Bigint, Blob, Int, Smallint, Text, Tinyint, Varint};
        if kind == former || !self.seen.insert((kind.clone(), former.clone(), true)) {
            return true;
        }
        match (kind, former) {
            (Text | Blob, Ascii | Text) | (Varint, Tinyint | Smallint | Int | Bigint) => true,
            (CqlType::List(kind), CqlType::List(former)) => self.reads(kind, former),
            (CqlType::Set(kind), CqlType::Set(former)) => self.sorts(kind, former),
            (CqlType::Map(key, value), CqlType::Map(former_key, former_value)) => {
                self.sorts(key, former_key) && self.reads(value, former_value)
            }
            (CqlType::Frozen(kind), CqlType::Frozen(former)) => self.sorts_frozen(kind, former),
            (CqlType::UserType(_), CqlType::UserType(_)) => self.sorts_frozen(kind, former),
            _ => false,
        }
    }

    fn sorts_frozen(&mut self, kind: &CqlType, former: &CqlType) -> bool {
        match (kind, former) {
            (CqlType::List(kind), CqlType::List(former))
            | (CqlType::Set(kind), CqlType::Set(former)) => self.sorts(kind, former),
            (CqlType::Map(key, value), CqlType::Map(former_key, former_value)) => {
                self.sorts(key, former_key) && self.sorts(value, former_value)
            }
            _ => match (self.fields(kind), self.fields(former)) {
                (Some(kinds), Some(former)) => self.each(&kinds, &former, Self::sorts),
                _ => false,
            },
        }
    }

    /// Compares field by field. The new type may have more fields.
    fn each(
        &mut self,
        kinds: &[CqlType],
        former: &[CqlType],
        compare: fn(&mut Self, &CqlType, &CqlType) -> bool,
    ) -> bool {
        former.len() <= kinds.len()
            && kinds.iter().zip(former).all(|(kind, former)| compare(self, kind, former))
    }

    /// The types of the fields of a tuple or a user type.
    fn fields(&self, kind: &CqlType) -> Option<Vec<CqlType>> {
        match kind {
            CqlType::Tuple(fields) => Some(fields.to_vec()),
            CqlType::UserType(name) => {
                let fields = self.schema.user_type(self.keyspace, name)?;
                Some(fields.into_iter().map(|(_, kind)| kind).collect())
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::ddl::tests::World;

    #[test]
    fn types_that_read_or_sort_the_former_values() {
        let world = World::with(&[
            "CREATE TYPE a (x int, y text)",
            "CREATE TYPE b (x int, y text, z int)",
            "CREATE TYPE c (x text)",
        ]);
        let compare = |kind: &str, former: &str| {
            let (kind, former) = (kind.parse().unwrap(), former.parse().unwrap());
            let mut comparison = Comparison::new(&world.schema, "ks");
            let reads = comparison.reads(&kind, &former);
            (reads, Comparison::new(&world.schema, "ks").sorts(&kind, &former))
        };
        for (kind, former, expected) in [
            ("text", "ascii", (true, true)),
            ("ascii", "text", (false, false)),
            ("blob", "text", (true, true)),
            ("blob", "map<int, int>", (true, false)),
            ("uuid", "timeuuid", (true, false)),
            ("timeuuid", "uuid", (false, false)),
            ("varint", "int", (true, true)),
            ("bigint", "timestamp", (true, false)),
            ("int", "text", (false, false)),
            ("list<uuid>", "list<timeuuid>", (true, true)),
            ("set<uuid>", "set<timeuuid>", (false, false)),
            ("set<text>", "frozen<set<text>>", (false, false)),
            ("map<text, blob>", "map<ascii, int>", (true, true)),
            ("frozen<b>", "frozen<a>", (true, true)),
            ("frozen<a>", "frozen<b>", (false, false)),
            ("frozen<a>", "frozen<c>", (false, false)),
            ("frozen<tuple<int, text, int>>", "frozen<tuple<int, ascii>>", (true, true)),
            ("frozen<tuple<uuid>>", "frozen<tuple<timeuuid>>", (true, false)),
        ] {
            assert_eq!(compare(kind, former), expected, "{former} → {kind}");
        }
    }
}
