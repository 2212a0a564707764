//! The datagrams of gossip, and their limits.

use super::{Endpoint, HOSTS_MAX};
use crate::ids::{Generation, HostId};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The maximum size of a gossip datagram in bytes, sent or received. It is large enough for a
/// digest of [`HOSTS_MAX`] hosts, and far below the 16 MiB limit of the transport.
pub(super) const PACKET_BYTES_MAX: usize = 512 << 10;

/// The approximate size in bytes at which a datagram with endpoints is split. Without splitting,
/// the datagrams of a large cluster would delay other messages on the same connection.
const DELTA_BYTES: usize = 128 << 10;

/// A datagram.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Packet {
    /// A message of the failure detector.
    Foca(Bytes),
    /// The sender's endpoint, and the versions of all endpoints that the sender knows. The receiver
    /// answers with the endpoints that the sender lacks. It also requests the endpoints that are
    /// missing on its own side.
    Digest(Digest),
    /// Endpoints that are new or were requested.
    Delta(Delta),
}

/// The content of [`Packet::Digest`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Digest {
    /// The endpoint of the sender. With it, two hosts that meet for the first time need only one
    /// round trip.
    pub endpoint: Endpoint,
    /// Whether the sender sees the receiver alive.
    pub sees_you: bool,
    /// The versions of endpoints that the sender has.
    pub entries: Vec<Entry>,
}

/// The version of a host's endpoint that a node has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Entry {
    /// The host.
    pub host: HostId,
    /// See [`Endpoint::generation`].
    pub generation: Generation,
    /// See [`Endpoint::version`].
    pub version: u64,
}

/// The content of [`Packet::Delta`]. A receiver answers only if `wants` is not empty.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Delta {
    /// Endpoints that the receiver may lack.
    pub endpoints: Vec<Endpoint>,
    /// The hosts whose endpoints the sender requests.
    pub wants: Vec<HostId>,
    /// Those of the receiver's known hosts that were permanently removed.
    pub removed: Vec<HostId>,
}

impl Packet {
    /// Encodes the packet. `None` if it is too large.
    pub fn encode(&self) -> Option<Bytes> {
        postcard::to_vec(self).ok().filter(|bytes| bytes.len() <= PACKET_BYTES_MAX).map(Bytes::from)
    }

    /// Decodes a packet. `None` unless the bytes are exactly one packet within the limits.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        if bytes.len() > PACKET_BYTES_MAX {
            return None;
        }
        let (packet, rest) = postcard::take_from_bytes::<Self>(bytes).ok()?;
        (rest.is_empty() && packet.is_bounded()).then_some(packet)
    }

    fn is_bounded(&self) -> bool {
        match self {
            Self::Foca(_) => true,
            Self::Digest(digest) => digest.entries.len() <= HOSTS_MAX,
            Self::Delta(Delta { endpoints, wants, removed }) => {
                endpoints.len() <= HOSTS_MAX
                    && wants.len() <= HOSTS_MAX
                    && removed.len() <= HOSTS_MAX
            }
        }
    }
}

impl Delta {
    /// Splits this message into messages of about [`DELTA_BYTES`]. Returns none if there is nothing
    /// to send.
    pub fn split(self) -> Vec<Self> {
        let mut parts = Vec::new();
        let mut part = Self { endpoints: Vec::new(), wants: self.wants, removed: self.removed };
        let mut bytes = 0;
        for endpoint in self.endpoints {
            let size = postcard::serialized_size(&endpoint).unwrap_or(PACKET_BYTES_MAX);
            if bytes > 0 && bytes + size > DELTA_BYTES {
                parts.push(std::mem::take(&mut part));
                bytes = 0;
            }
            bytes += size;
            part.endpoints.push(endpoint);
        }
        if !part.endpoints.is_empty() || !part.wants.is_empty() || !part.removed.is_empty() {
            parts.push(part);
        }
        parts
    }
}

impl Endpoint {
    /// The entry of this endpoint in a digest.
    pub(super) const fn entry(&self) -> Entry {
        Entry { host: self.host, generation: self.generation, version: self.version }
    }
}

impl Entry {
    /// Whether this entry is newer than another one of the same host.
    pub fn is_newer_than(&self, other: &Self) -> bool {
        (self.generation, self.version) > (other.generation, other.version)
    }
}
