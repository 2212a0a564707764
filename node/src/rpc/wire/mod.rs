//! Converts between gRPC messages and the types of the core, and checks what peers send. The core
//! receives only valid values.

mod header;
mod raft;
mod refusal;
mod reply;
mod request;

pub use header::{header_from, header_to, path_from, path_to, state_from, state_to};
pub use raft::{raft_from, raft_to};
pub use refusal::{call_error, refusal_to_status};
pub use reply::{
    exchange_from, exchange_to, join_from, join_to, merged_from, merged_to, migration_from,
    migration_head, schema_from, schema_to,
};
pub use request::{
    exchange_request_from, exchange_request_to, join_request_from, join_request_to, modify_from,
    modify_to,
};

use super::SCHEMA_BYTES;
use bytes::Bytes;
use group0_core::{
    group0::HistoryRow,
    ids::{GroupId, HostId},
    schema::Rows,
};
use serde::{Serialize, de::DeserializeOwned};
use std::net::SocketAddr;
use uuid::Uuid;

/// The version of the encoding, which [`versioned`] writes as the first byte of a value. A value
/// with another version is refused, and the error names that version.
const FORMAT: u8 = 1;

/// Why a message of a peer is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// A required field is missing.
    #[error("the message lacks {0}")]
    Missing(&'static str),
    /// A field has an invalid value.
    #[error("{0} of the message is invalid")]
    Bad(&'static str),
    /// The schema of the peer is too large to copy. Contains its size in bytes.
    #[error(
        "the schema of that host takes {0} bytes, but a node can copy at most {SCHEMA_BYTES}. On a \
         node with that schema, drop tables or shorten their comments"
    )]
    TooLarge(u64),
    /// The peer's release uses another format version.
    #[error(
        "the message has format {0}, but the receiving node reads only format {FORMAT}: install the \
         same release on both nodes"
    )]
    Format(u8),
}

impl From<WireError> for tonic::Status {
    fn from(error: WireError) -> Self {
        Self::invalid_argument(error.to_string())
    }
}

/// Serializes a type of the core, after one byte with the format version.
pub fn versioned<T: Serialize>(value: &T) -> Bytes {
    // Serialization fails only if the buffer is full or a sequence has an unknown length. Neither
    // can happen here: the vector grows as needed, and these types contain no such sequence. If
    // serialization did fail, the result would be empty, which the receiver refuses.
    let mut bytes = vec![FORMAT];
    postcard::to_extend(value, &mut bytes).map_or_default(|()| bytes.into())
}

/// The reverse of [`versioned`]. Fails if bytes are left over.
pub fn from_versioned<T: DeserializeOwned>(
    bytes: &[u8],
    what: &'static str,
) -> Result<T, WireError> {
    whole(after_version(bytes, what)?, what)
}

/// Serializes schema rows and the history of group 0 in the same format as [`versioned`]. This
/// function is faster and allocates less than `versioned`, which matters because the rows may be a
/// whole schema.
fn versioned_schema(rows: &Rows, history: &[HistoryRow]) -> Bytes {
    let history = postcard::to_vec(history).unwrap_or_default();
    let mut bytes = Vec::with_capacity(1 + rows.encoded_size_max() + history.len());
    bytes.push(FORMAT);
    rows.encode_into(&mut bytes);
    bytes.extend(history);
    bytes.into()
}

/// Like [`from_versioned`] for rows, but faster.
pub fn rows_from_versioned(bytes: &[u8]) -> Result<Rows, WireError> {
    match Rows::take(after_version(bytes, "rows")?) {
        Some((rows, [])) => Ok(rows),
        _ => Err(WireError::Bad("rows")),
    }
}

/// The reverse of [`versioned_schema`].
fn schema_from_versioned(bytes: &[u8]) -> Result<(Rows, Vec<HistoryRow>), WireError> {
    let what = "a schema";
    let (rows, rest) = Rows::take(after_version(bytes, what)?).ok_or(WireError::Bad(what))?;
    Ok((rows, whole(rest, what)?))
}

fn after_version<'a>(bytes: &'a [u8], what: &'static str) -> Result<&'a [u8], WireError> {
    match bytes.split_first() {
        None => Err(WireError::Missing(what)),
        Some((&FORMAT, rest)) => Ok(rest),
        Some((&format, _)) => Err(WireError::Format(format)),
    }
}

/// Decodes a value that must take all of the bytes.
fn whole<T: DeserializeOwned>(bytes: &[u8], what: &'static str) -> Result<T, WireError> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Ok(value),
        _ => Err(WireError::Bad(what)),
    }
}

/// Adds the format version to a gossip datagram, which the core has serialized already.
pub fn versioned_bytes(datagram: &[u8]) -> Bytes {
    let mut bytes = Vec::with_capacity(datagram.len() + 1);
    bytes.push(FORMAT);
    bytes.extend_from_slice(datagram);
    bytes.into()
}

/// The reverse of [`versioned_bytes`].
pub fn bytes_from_versioned(bytes: &Bytes) -> Result<Bytes, WireError> {
    after_version(bytes, "a datagram").map(|rest| bytes.slice_ref(rest))
}

fn id(uuid: Uuid) -> Bytes {
    Bytes::copy_from_slice(uuid.as_bytes())
}

fn uuid(bytes: &[u8], what: &'static str) -> Result<Uuid, WireError> {
    Uuid::from_slice(bytes).map_err(|_| WireError::Bad(what))
}

/// Parses a host id.
pub fn host(bytes: &[u8]) -> Result<HostId, WireError> {
    uuid(bytes, "a host id").map(HostId)
}

/// Parses a group id.
pub fn group(bytes: &[u8]) -> Result<GroupId, WireError> {
    uuid(bytes, "a group id").map(GroupId)
}

/// The bytes of a host id.
pub fn host_bytes(host: HostId) -> Bytes {
    id(host.0)
}

/// The bytes of a group id.
pub fn group_bytes(group: GroupId) -> Bytes {
    id(group.0)
}

fn address(text: &str) -> Result<SocketAddr, WireError> {
    text.parse().map_err(|_| WireError::Bad("an address"))
}

#[cfg(test)]
mod tests;
