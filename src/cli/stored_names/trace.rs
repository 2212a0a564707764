//! Finds the names of the fields and variants that a type reads, and of all types inside it.
//!
//! Serde hands a deserializer those names when it asks for a struct or an enum. Each pass follows one route into
//! the type, notes the names at its end, and fails. So no value needs to be valid.

use serde::{
    de::{
        DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, MapAccess,
        SeqAccess, VariantAccess, Visitor,
    },
    forward_to_deserialize_any,
};
use serde_json::{Error, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The names at each path. `*` in a path stands for each key of a map.
pub type Names = BTreeMap<String, BTreeSet<String>>;

/// Ends the routes into a type that contains itself.
const DEPTH_MAX: usize = 16;

/// The type of a map's key must accept one of these.
const KEYS: [&str; 3] = ["00000000-0000-0000-0000-000000000001", "0/db-0", "127.0.0.1"];

pub fn trace<T: DeserializeOwned>(root: &str, names: &mut Names) {
    let mut routes = vec![(root.to_owned(), Vec::new())];

    while let Some((path, route)) = routes.pop() {
        let mut end = End::Value;
        drop(T::deserialize(Probe { route: &route, end: &mut end }));

        let turns: Vec<_> = match end {
            End::Named(found) if !found.is_empty() => {
                names
                    .entry(path.clone())
                    .or_default()
                    .extend(found.iter().map(|&name| name.into()));
                found.iter().map(|&name| (name, name)).collect()
            }
            End::Map => KEYS.map(|key| ("*", key)).into(),
            End::Named(_) | End::Value => Vec::new(),
        };
        if route.len() < DEPTH_MAX {
            for (label, turn) in turns {
                routes.push((format!("{path}.{label}"), [&route[..], &[turn]].concat()));
            }
        }
    }
}

enum End {
    Value,
    Map,
    Named(&'static [&'static str]),
}

struct Probe<'a> {
    /// The fields, variants and keys to enter.
    route: &'a [&'static str],
    end: &'a mut End,
}

impl Probe<'_> {
    fn stop<T>(self, end: End) -> Result<T, Error> {
        *self.end = end;
        Err(Error::custom("the route ends"))
    }

    fn turn<'de, S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        let (turn, rest) = self.route.split_first().ok_or(Error::custom("the route has ended"))?;
        self.route = rest;
        seed.deserialize(Value::from(*turn))
    }

    fn inner(&mut self) -> Probe<'_> {
        Probe { route: self.route, end: self.end }
    }
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        self.stop(End::Value)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.route.is_empty() { self.stop(End::Map) } else { visitor.visit_map(self) }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.struct_variant(fields, visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if self.route.is_empty() {
            self.stop(End::Named(variants))
        } else {
            visitor.visit_enum(self)
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct tuple tuple_struct identifier ignored_any
    }
}

impl<'de> SeqAccess<'de> for Probe<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        seed.deserialize(self.inner()).map(Some)
    }
}

impl<'de> MapAccess<'de> for Probe<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        self.turn(seed).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.inner())
    }
}

impl<'de> EnumAccess<'de> for Probe<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(mut self, seed: S) -> Result<(S::Value, Self), Error> {
        Ok((self.turn(seed)?, self))
    }
}

impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.stop(End::Value)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, _: V) -> Result<V::Value, Error> {
        self.stop(End::Value)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if self.route.is_empty() { self.stop(End::Named(fields)) } else { visitor.visit_map(self) }
    }
}
