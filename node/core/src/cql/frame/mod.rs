//! The frames of the CQL native protocol, versions 3 and 4. A frame consists of a nine-byte header
//! and a body. The format of the body depends on the opcode.
//!
//! Reading a frame never panics, and never allocates more than a small multiple of the received
//! bytes. This module does not handle connections.

mod bytes;
mod request;
mod response;
#[cfg(test)]
mod tests;
mod token;

pub use bytes::{Malformed, Reader, Writer, ip};
pub use request::{Bound, Parameters, Request};
pub use response::{ErrorBody, Event, PreparedBody, Response, RowsBody, read_response};
pub use token::AuthToken;

use std::ops::RangeInclusive;
use uuid::Uuid;

/// The newest supported version of the protocol.
pub const VERSION: u8 = 4;

/// The supported versions of the protocol. Version 3 cannot mark a bound value as unset, and does
/// not report which bind markers supply the partition key.
pub const VERSIONS: RangeInclusive<u8> = 3..=VERSION;

/// The length of a header in bytes, from version 3 on.
pub const HEADER_LEN: usize = 9;

/// The maximum length of the body of a frame, in bytes. Schema statements are far shorter. ScyllaDB
/// has no fixed limit: its limit grows with the memory of the machine.
pub const BODY_MAX: usize = 16 * 1024 * 1024;

/// This bit of the version byte marks a frame that a server sent.
const FROM_SERVER: u8 = 0x80;

/// The header of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// The version of the protocol, without the bit for the direction.
    pub version: u8,
    /// Whether a server sent the frame.
    pub from_server: bool,
    /// See [`flags`].
    pub flags: u8,
    /// The id that links a response to its request.
    pub stream: i16,
    /// The type of the body. See [`opcodes`].
    pub opcode: u8,
    /// The length of the body in bytes.
    pub length: usize,
}

/// Bits of [`Header::flags`].
pub mod flags {
    /// The body is compressed.
    pub const COMPRESSION: u8 = 0x01;
    /// In a request: trace it. In a response: the body begins with a trace id.
    pub const TRACING: u8 = 0x02;
    /// The body begins with a map of bytes.
    pub const CUSTOM_PAYLOAD: u8 = 0x04;
    /// The body begins with a list of warnings.
    pub const WARNING: u8 = 0x08;
}

/// Values of [`Header::opcode`], which say what the body contains.
pub mod opcodes {
    /// See [`super::Response::Error`].
    pub const ERROR: u8 = 0x00;
    /// See [`super::Request::Startup`].
    pub const STARTUP: u8 = 0x01;
    /// See [`super::Response::Ready`].
    pub const READY: u8 = 0x02;
    /// See [`super::Response::Authenticate`].
    pub const AUTHENTICATE: u8 = 0x03;
    /// See [`super::Request::Options`].
    pub const OPTIONS: u8 = 0x05;
    /// See [`super::Response::Supported`].
    pub const SUPPORTED: u8 = 0x06;
    /// See [`super::Request::Query`].
    pub const QUERY: u8 = 0x07;
    /// The result of a request that succeeded.
    pub const RESULT: u8 = 0x08;
    /// See [`super::Request::Prepare`].
    pub const PREPARE: u8 = 0x09;
    /// See [`super::Request::Execute`].
    pub const EXECUTE: u8 = 0x0A;
    /// See [`super::Request::Register`].
    pub const REGISTER: u8 = 0x0B;
    /// See [`super::Response::Event`].
    pub const EVENT: u8 = 0x0C;
    /// See [`super::Request::Batch`].
    pub const BATCH: u8 = 0x0D;
    /// See [`super::Request::AuthResponse`].
    pub const AUTH_RESPONSE: u8 = 0x0F;
    /// See [`super::Response::AuthSuccess`].
    pub const AUTH_SUCCESS: u8 = 0x10;
}

impl Header {
    /// Reads the header of a frame. Returns an error if the header is incomplete, or if the length
    /// of the body is negative or above [`BODY_MAX`]. The caller checks the other fields.
    pub fn read(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let (version, flags) = (reader.byte()?, reader.byte()?);
        let stream = reader.short()?.cast_signed();
        let opcode = reader.byte()?;
        let length =
            usize::try_from(reader.int()?).map_err(|_| Malformed("a body of negative length"))?;
        if length > BODY_MAX {
            return Err(Malformed("the body is longer than 16 MiB"));
        }
        Ok(Self {
            version: version & !FROM_SERVER,
            from_server: version & FROM_SERVER != 0,
            flags,
            stream,
            opcode,
            length,
        })
    }
}

/// The request to which a frame responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplyTo {
    /// The version of the protocol in which the client sent the request.
    pub version: u8,
    /// The stream id of the request.
    pub stream: i16,
    /// The id of the trace, if the client asked to trace the request.
    pub trace: Option<Uuid>,
}

impl ReplyTo {
    /// The value for an event, which responds to no request. `version` is the version that the
    /// client uses.
    pub const fn no_request(version: u8) -> Self {
        Self { version, stream: -1, trace: None }
    }

    /// A complete frame from the server.
    fn frame(&self, opcode: u8, body: &[u8]) -> Vec<u8> {
        let trace = self.trace.as_ref().map_or(&[][..], |id| id.as_bytes().as_slice());
        let flags = if self.trace.is_some() { flags::TRACING } else { 0 };
        let mut writer = Writer::default();
        writer.byte(self.version | FROM_SERVER).byte(flags).short(self.stream.cast_unsigned());
        writer.byte(opcode).count(trace.len() + body.len()).raw(trace).raw(body);
        writer.finish()
    }
}

/// The error for an unsupported version of the protocol. Drivers recognize this text and try an
/// older version.
pub fn unsupported_version(version: u8) -> ErrorBody {
    ErrorBody::Protocol(format!(
        "Invalid or unsupported protocol version ({version}); supported versions are (3/v3, 4/v4)"
    ))
}
