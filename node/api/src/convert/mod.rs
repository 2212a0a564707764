//! Conversions between messages of the Admin service and the types shared by the node and the
//! operator ([`group0_types`]).
//!
//! `From` converts a type to a message. `TryFrom` converts a message to a type, and its error names
//! the invalid field and the value. Ids are text in the Admin service: [`host`] and [`hosts`] parse
//! them, and [`texts`] formats them.

mod recovery;
mod upgrade;

use group0_types::{GroupId, HostId};
use std::{collections::BTreeSet, str::FromStr};

/// A field of a message has a value that this release cannot interpret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidField {
    /// The field must be a UUID.
    #[error("{field} '{value}' is not a UUID")]
    NotUuid {
        /// The field.
        field: &'static str,
        /// Its value.
        value: String,
    },
    /// The field is an enumeration, and the value is none of its variants.
    #[error("{field} '{value}' is not known to this release")]
    Unknown {
        /// The field.
        field: &'static str,
        /// Its value.
        value: String,
    },
}

/// Rejects the request that contains such a field.
impl From<InvalidField> for tonic::Status {
    fn from(error: InvalidField) -> Self {
        Self::invalid_argument(format!("{error}; nothing was changed"))
    }
}

impl InvalidField {
    fn unknown(field: &'static str, value: &impl ToString) -> Self {
        Self::Unknown { field, value: value.to_string() }
    }
}

fn id<T: FromStr>(field: &'static str, text: &str) -> Result<T, InvalidField> {
    text.parse().map_err(|_| InvalidField::NotUuid { field, value: text.to_owned() })
}

/// Parses a host id. `field` names it in the error.
pub fn host(field: &'static str, text: &str) -> Result<HostId, InvalidField> {
    id(field, text)
}

/// Parses a group id. `field` names it in the error.
pub fn group(field: &'static str, text: &str) -> Result<GroupId, InvalidField> {
    id(field, text)
}

/// Parses host ids. `field` names them in the error.
pub fn hosts(field: &'static str, texts: &[String]) -> Result<BTreeSet<HostId>, InvalidField> {
    texts.iter().map(|text| host(field, text)).collect()
}

/// Ids as text.
pub fn texts<'a>(hosts: impl IntoIterator<Item = &'a HostId>) -> Vec<String> {
    hosts.into_iter().map(ToString::to_string).collect()
}

/// Parses an optional id. Empty text means that there is none.
fn optional<T: FromStr>(field: &'static str, text: &str) -> Result<Option<T>, InvalidField> {
    if text.is_empty() { Ok(None) } else { id(field, text).map(Some) }
}
