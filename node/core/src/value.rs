//! CQL types and values, as the schema stores them and the native protocol sends them.

use crate::names::{quote_name, quote_type_name};
use serde::{Deserialize, Deserializer, Serialize, de};
use std::{cell::Cell, fmt, net::IpAddr, sync::Arc};
use uuid::Uuid;

/// A CQL type. Its text form is that of `system_schema.columns.type`.
///
/// Clones share their parts, because one statement may name a large type thousands of times.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CqlType {
    /// `ascii`
    Ascii,
    /// `bigint`
    Bigint,
    /// `blob`
    Blob,
    /// `boolean`
    Boolean,
    /// `counter`
    Counter,
    /// `date`
    Date,
    /// `decimal`
    Decimal,
    /// `double`
    Double,
    /// `duration`
    Duration,
    /// `float`
    Float,
    /// `inet`
    Inet,
    /// `int`
    Int,
    /// `smallint`
    Smallint,
    /// `text`, also written `varchar`
    Text,
    /// `time`
    Time,
    /// `timestamp`
    Timestamp,
    /// `timeuuid`
    Timeuuid,
    /// `tinyint`
    Tinyint,
    /// `uuid`
    Uuid,
    /// `varint`
    Varint,
    /// `list<…>`
    List(Arc<CqlType>),
    /// `set<…>`
    Set(Arc<CqlType>),
    /// `map<…, …>`
    Map(Arc<CqlType>, Arc<CqlType>),
    /// `tuple<…>`
    Tuple(Arc<[CqlType]>),
    /// `frozen<…>`
    Frozen(Arc<CqlType>),
    /// `vector<…, n>`
    Vector(Arc<CqlType>, u16),
    /// A user type of the table's keyspace.
    UserType(String),
    /// A custom type: the name of its class, in quotes.
    Custom(Arc<str>),
    /// A user type that a statement names with its keyspace. It is never stored.
    UserTypeOf {
        /// The keyspace.
        keyspace: String,
        /// The type.
        name: String,
    },
}

/// A text that is not the name of a type.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no CQL type: {0}")]
pub struct UnknownType(pub String);

/// The types without parameters, by name. `varchar` is an alias of `text`. Output uses the first
/// name listed for a type, so `text` must come before `varchar`.
const NATIVE: [(&str, CqlType); 21] = [
    ("ascii", CqlType::Ascii),
    ("bigint", CqlType::Bigint),
    ("blob", CqlType::Blob),
    ("boolean", CqlType::Boolean),
    ("counter", CqlType::Counter),
    ("date", CqlType::Date),
    ("decimal", CqlType::Decimal),
    ("double", CqlType::Double),
    ("duration", CqlType::Duration),
    ("float", CqlType::Float),
    ("inet", CqlType::Inet),
    ("int", CqlType::Int),
    ("smallint", CqlType::Smallint),
    ("text", CqlType::Text),
    ("time", CqlType::Time),
    ("timestamp", CqlType::Timestamp),
    ("timeuuid", CqlType::Timeuuid),
    ("tinyint", CqlType::Tinyint),
    ("uuid", CqlType::Uuid),
    ("varint", CqlType::Varint),
    ("varchar", CqlType::Text),
];

impl CqlType {
    /// The type without parameters that has this lower-case name.
    pub fn native(name: &str) -> Option<Self> {
        NATIVE.iter().find(|(native, _)| *native == name).map(|(_, kind)| kind.clone())
    }

    /// About the memory, in bytes, that the type takes if it shares no part.
    pub fn bytes(&self) -> usize {
        let parts = match self {
            Self::List(inner) | Self::Set(inner) | Self::Frozen(inner) | Self::Vector(inner, _) => {
                inner.bytes()
            }
            Self::Map(key, value) => key.bytes() + value.bytes(),
            Self::Tuple(fields) => fields.iter().map(Self::bytes).sum(),
            Self::UserType(name) | Self::UserTypeOf { name, .. } => name.len(),
            Self::Custom(class) => class.len(),
            _ => 0,
        };
        size_of::<Self>() + parts
    }

    /// The type without `frozen<…>` around it.
    pub fn without_frozen(&self) -> &Self {
        match self {
            Self::Frozen(inner) => inner.without_frozen(),
            other => other,
        }
    }
}

/// Writes the type as in `system_schema.columns.type`. [`std::str::FromStr`] parses it.
impl fmt::Display for CqlType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::List(element) => write!(f, "list<{element}>"),
            Self::Set(element) => write!(f, "set<{element}>"),
            Self::Map(key, value) => write!(f, "map<{key}, {value}>"),
            Self::Frozen(inner) => write!(f, "frozen<{inner}>"),
            Self::Vector(element, dimension) => write!(f, "vector<{element}, {dimension}>"),
            Self::Tuple(fields) => {
                let fields: Vec<_> = fields.iter().map(ToString::to_string).collect();
                write!(f, "tuple<{}>", fields.join(", "))
            }
            Self::UserType(name) => f.write_str(&quote_type_name(name)),
            Self::UserTypeOf { keyspace, name } => {
                write!(f, "{}.{}", quote_name(keyspace), quote_type_name(name))
            }
            Self::Custom(class) => write!(f, "'{}'", class.replace('\'', "''")),
            native => f.write_str(
                NATIVE.iter().find(|(_, kind)| kind == native).map_or("", |(name, _)| name),
            ),
        }
    }
}

/// The maximum nesting of lists, sets and maps in a decoded value. Columns of system tables need
/// two or three levels. Without a limit, a faulty value from a peer or from the Raft log could
/// overflow the stack. A faulty value in the log would crash the process again at each start.
const NESTING_MAX: u8 = 64;

/// A value of a column of a system table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Value {
    /// text, ascii
    Text(String),
    /// int
    Int(i32),
    /// smallint
    Smallint(i16),
    /// bigint, counter
    Bigint(i64),
    /// boolean
    Boolean(bool),
    /// double
    Double(Real),
    /// float
    Float(Real),
    /// uuid and timeuuid
    Uuid(Uuid),
    /// inet
    Inet(IpAddr),
    /// timestamp, milliseconds since the Unix epoch
    Timestamp(i64),
    /// blob
    Blob(Vec<u8>),
    /// list and vector, and the fields of a tuple
    List(#[serde(deserialize_with = "deeper")] Vec<Value>),
    /// set, with ascending elements
    Set(#[serde(deserialize_with = "deeper")] Vec<Value>),
    /// map, with ascending keys
    Map(#[serde(deserialize_with = "deeper")] Vec<(Value, Value)>),
}

impl Value {
    /// The memory that the value takes, in bytes.
    pub fn bytes(&self) -> usize {
        let contents = match self {
            Self::Text(text) => text.len(),
            Self::Blob(bytes) => bytes.len(),
            Self::List(values) | Self::Set(values) => values.iter().map(Self::bytes).sum(),
            Self::Map(pairs) => pairs.iter().map(|(key, value)| key.bytes() + value.bytes()).sum(),
            _ => 0,
        };
        size_of::<Self>() + contents
    }
}

thread_local! {
    /// The nesting depth of the value that this thread is decoding.
    static DEPTH: Cell<u8> = const { Cell::new(0) };
}

/// One level of nesting. It ends when this is dropped, even if decoding fails.
struct Level;

impl Level {
    fn enter() -> Option<Self> {
        let depth = DEPTH.get();
        (depth < NESTING_MAX).then(|| {
            DEPTH.set(depth + 1);
            Self
        })
    }
}

impl Drop for Level {
    fn drop(&mut self) {
        DEPTH.set(DEPTH.get() - 1);
    }
}

/// Decodes the content of a list, set or map. Fails if it is nested too deeply.
fn deeper<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<T, D::Error> {
    let too_deep = || de::Error::custom("the value is too deeply nested");
    let _level = Level::enter().ok_or_else(too_deep)?;
    T::deserialize(deserializer)
}

/// A floating-point number, stored as bits. Values then have the same total order on every node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Real(u64);

impl From<f64> for Real {
    fn from(number: f64) -> Self {
        Self(number.to_bits())
    }
}

impl From<Real> for f64 {
    fn from(real: Real) -> Self {
        Self::from_bits(real.0)
    }
}

impl Value {
    /// A text value.
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    /// A `map<text, text>`.
    pub fn text_map<K: Into<String>, V: Into<String>>(
        entries: impl IntoIterator<Item = (K, V)>,
    ) -> Self {
        let mut pairs: Vec<_> =
            entries.into_iter().map(|(k, v)| (Self::text(k), Self::text(v))).collect();
        pairs.sort();
        Self::Map(pairs)
    }

    /// A `set<text>`.
    pub fn text_set<T: Into<String>>(elements: impl IntoIterator<Item = T>) -> Self {
        let mut elements: Vec<_> = elements.into_iter().map(Self::text).collect();
        elements.sort();
        elements.dedup();
        Self::Set(elements)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An encoded value: nested lists with one element each, and an empty text in the innermost
    /// list.
    fn nested(depth: usize) -> Vec<u8> {
        [[11, 1].repeat(depth), vec![0, 0]].concat()
    }

    #[test]
    fn a_value_that_nests_without_end_is_refused_and_does_not_exhaust_the_stack() {
        let maps = [[13, 1].repeat(100_000), vec![0, 0]].concat();
        for bytes in [nested(100_000), maps] {
            assert!(postcard::from_bytes::<Value>(&bytes).is_err());
        }
    }

    #[test]
    fn the_bound_holds_for_each_value_anew() {
        let deepest = nested(usize::from(NESTING_MAX));
        for _ in 0..2 {
            assert!(postcard::from_bytes::<Value>(&nested(usize::from(NESTING_MAX) + 1)).is_err());
            let value: Value = postcard::from_bytes(&deepest).unwrap();
            assert_eq!(postcard::to_vec(&value).unwrap(), deepest, "encoding gives the same bytes");
        }
        let beside = [vec![12, 100], nested(usize::from(NESTING_MAX) - 1).repeat(100)].concat();
        assert!(postcard::from_bytes::<Value>(&beside).is_ok());
    }
}
