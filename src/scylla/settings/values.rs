//! Reads YAML as ScyllaDB does. A key with dots names a key inside a map.

use group0_api::untyped::Untyped;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::{Map, Value};
use serde_saphyr::options::DuplicateKeyPolicy;
use std::fmt;

pub(crate) type Keys = Map<String, Value>;

/// The top level. ScyllaDB skips a key without a value, and of two equal keys it uses the last.
#[derive(Default)]
struct Document(Keys);

impl<'de> Visitor<'de> for Document {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("keys with values")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((key, Untyped(value))) = map.next_entry::<String, _>()? {
            self.0.extend((!value.is_null()).then_some((key, value)));
        }
        Ok(self)
    }
}

impl<'de> Deserialize<'de> for Document {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Self::default())
    }
}

/// Fails with the number of the line. The parser's own message would quote the file, which may have passwords.
pub(crate) fn keys(text: &str) -> Result<Keys, u64> {
    let options = serde_saphyr::options! {
        // With `LastWins`, the parser would sometimes drop a value for a later key without one.
        duplicate_keys: DuplicateKeyPolicy::PassThrough,
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        allow_numeric_underscores: false,
    };
    serde_saphyr::from_str_with_options::<Option<Document>>(
        text.trim_start_matches('\u{feff}'),
        options,
    )
    .map(|it| it.unwrap_or_default().0)
    .map_err(|why| why.location().map_or(1, |it| it.line()))
}

/// Reads one line of YAML.
pub(crate) fn parsed(value: &str) -> Value {
    keys(&format!("key: {value}")).ok().and_then(|mut it| it.remove("key")).unwrap_or_default()
}

/// ScyllaDB converts a scalar by the type of its key, whatever quotes it has.
pub(crate) fn unquoted(value: &Value) -> Value {
    match value {
        Value::String(text) => match text.to_lowercase().as_str() {
            "true" | "yes" | "on" | "y" => true.into(),
            "false" | "no" | "off" | "n" => false.into(),
            _ => serde_json::from_str(text).map_or_else(|_| value.clone(), Value::Number),
        },
        Value::Array(all) => all.iter().map(unquoted).collect(),
        Value::Object(all) => all.iter().map(|(key, it)| (key.clone(), unquoted(it))).collect(),
        _ => value.clone(),
    }
}

/// The same, but numbers stay text.
pub(super) fn with_booleans(value: &Value) -> Value {
    match value {
        Value::Array(all) => all.iter().map(with_booleans).collect(),
        Value::Object(all) => {
            all.iter().map(|(key, it)| (key.clone(), with_booleans(it))).collect()
        }
        _ => unquoted(value).as_bool().map_or_else(|| value.clone(), Value::Bool),
    }
}

/// Returns the part of a key that `system.config` knows.
pub(crate) fn top(key: &str) -> &str {
    key.split_once('.').map_or(key, |it| it.0)
}

pub(crate) fn get<'a>(keys: &'a Keys, key: &str) -> Option<&'a Value> {
    key.split('.')
        .skip(1)
        .try_fold(keys.get(top(key))?, |map, it| map.get(it))
        .filter(|it| !it.is_null())
}

/// Sets or removes a key. A map goes with its last key. Returns `None` if a part of the key is no map.
pub(crate) fn set(keys: &mut Keys, key: &str, value: Option<&str>) -> Option<()> {
    put(keys, key, value.map(parsed))
}

/// The same for a value that is parsed already.
pub(super) fn put(keys: &mut Keys, key: &str, value: Option<Value>) -> Option<()> {
    let new = match key.split_once('.') {
        _ if value.is_none() && get(keys, key).is_none() => return Some(()),
        None => value,
        Some((name, rest)) => {
            let mut inner =
                get(keys, name).map_or_else(|| Some(Keys::new()), |it| it.as_object().cloned())?;
            put(&mut inner, rest, value)?;
            (!inner.is_empty()).then(|| inner.into())
        }
    };
    match new {
        Some(it) => keys.insert(top(key).into(), it),
        None => keys.remove(top(key)),
    };
    Some(())
}
