//! Parses YAML as ScyllaDB reads its configuration: a value is the text that the file has, so
//! `rack: 01` is `01`, and the first of two equal keys counts.

use group0_api::untyped::Untyped;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};
use serde_saphyr::{DuplicateKeyPolicy, NonFiniteFloatPolicy, SnippetMode, UserMessageFormatter};
use std::fmt;

/// A YAML document.
pub struct Document {
    /// A number or boolean stays one only if its JSON has the same text.
    pub value: Value,
    /// The keys that a map has more than once.
    pub repeated: Vec<String>,
}

/// The error names the line, and quotes nothing else of the text.
pub fn parse(text: &str) -> Result<Document, String> {
    let explained = |error: serde_saphyr::Error| {
        error.render_with_options(serde_saphyr::render_options! {
            formatter: &UserMessageFormatter,
            snippets: SnippetMode::Off,
        })
    };
    let (typed, mut repeated) = (typed(text).map_err(explained)?, Vec::new());
    if typed.is_null() {
        return Ok(Document { value: typed, repeated });
    }
    let options = options(DuplicateKeyPolicy::PassThrough);
    let value = serde_saphyr::with_deserializer_from_str_with_options(text, options, |yaml| {
        Written { typed: &typed, repeated: &mut repeated }.deserialize(yaml)
    });
    Ok(Document { value: value.map_err(explained)?, repeated })
}

/// The number or boolean that YAML takes this text for, such as `16` for `0x10`, as text.
pub fn reinterpreted(text: &str) -> Option<String> {
    typed(text)
        .ok()
        .filter(|value| value.is_number() || value.is_boolean())
        .map(|it| it.to_string())
}

fn options(duplicate_keys: DuplicateKeyPolicy) -> serde_saphyr::Options {
    serde_saphyr::options! {
        duplicate_keys: duplicate_keys,
        non_finite_float_policy: NonFiniteFloatPolicy::AsString,
    }
}

fn typed(text: &str) -> Result<Value, serde_saphyr::Error> {
    let options = options(DuplicateKeyPolicy::FirstWins);
    let document: Option<Untyped> = serde_saphyr::from_str_with_options(text, options)?;
    Ok(document.unwrap_or_default().0)
}

/// Reads a value a second time. The parser gives the text of a scalar only to a caller that asks for
/// a string, so the first reading must say where the scalars are.
struct Written<'a> {
    typed: &'a Value,
    repeated: &'a mut Vec<String>,
}

impl<'de> DeserializeSeed<'de> for Written<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, yaml: D) -> Result<Value, D::Error> {
        match self.typed {
            Value::Null => yaml.deserialize_ignored_any(IgnoredAny).map(|_| Value::Null),
            Value::Array(_) | Value::Object(_) => yaml.deserialize_any(self),
            _ => yaml.deserialize_string(self),
        }
    }
}

impl<'de> Visitor<'de> for Written<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("YAML")
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        let json = self.typed.to_string();
        Ok(if json == text { self.typed.clone() } else { text.into() })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        let (mut values, repeated) = (Vec::new(), self.repeated);
        while let Some(value) =
            list.next_element_seed(Written { typed: &self.typed[values.len()], repeated })?
        {
            values.push(value);
        }
        Ok(values.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        let (mut values, repeated) = (Map::new(), self.repeated);
        while let Some(key) = map.next_key::<String>()? {
            if values.contains_key(&key) {
                map.next_value::<IgnoredAny>()?;
                repeated.push(key);
            } else {
                let value = map.next_value_seed(Written { typed: &self.typed[&key], repeated })?;
                values.insert(key, value);
            }
        }
        Ok(values.into())
    }
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn a_number_keeps_its_text(text in "-?[0-9]{1,45}|0x[0-9a-f]{1,34}|[0-9]{1,3}[.e_][0-9]{1,2}") {
        let value = &parse(&format!("rack: {text}")).unwrap().value["rack"];
        proptest::prop_assert_eq!(value.as_str().map_or_else(|| value.to_string(), Into::into), text);
    }
}
