//! Splits a stream of bytes into frames. Reading the next frame can be interrupted and continued
//! later.

use bytes::{Buf, Bytes, BytesMut};
use group0_core::cql::frame::{HEADER_LEN, Header, Malformed};
use tokio_util::codec::Decoder;

/// Earlier protocol versions have a shorter header, so their frames cannot be read.
const FIRST_VERSION_WITH_THIS_HEADER: u8 = 3;

/// A header and its body.
#[derive(Debug)]
pub struct Frame {
    /// The header.
    pub header: Header,
    /// The content. Its format depends on the opcode in the header.
    pub body: Bytes,
}

/// Why no further frame can be read.
#[derive(Debug, thiserror::Error)]
pub enum FrameError {
    /// The connection broke.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The peer uses an old protocol version, whose frames have another format.
    #[error("unsupported protocol version {0}")]
    OldVersion(u8),
    /// The header has an invalid value.
    #[error("{reason}")]
    Malformed {
        /// The stream id of the request.
        stream: i16,
        /// The text of the error.
        reason: Malformed,
    },
}

/// Reads the header of the next frame. Returns `None` if it has not arrived completely.
pub(super) fn head(bytes: &[u8]) -> Result<Option<Header>, FrameError> {
    match bytes.first() {
        Some(first) if first & 0x7f < FIRST_VERSION_WITH_THIS_HEADER => {
            return Err(FrameError::OldVersion(first & 0x7f));
        }
        _ => {}
    }
    let Some(head) = bytes.get(..HEADER_LEN) else { return Ok(None) };
    let stream = head.get(2..4).and_then(|s| s.try_into().ok()).map_or(0, i16::from_be_bytes);
    Header::read(head).map(Some).map_err(|reason| FrameError::Malformed { stream, reason })
}

/// Splits bytes into frames, as the module describes.
#[derive(Debug, Default)]
pub struct FrameDecoder;

impl Decoder for FrameDecoder {
    type Item = Frame;
    type Error = FrameError;

    fn decode(&mut self, bytes: &mut BytesMut) -> Result<Option<Frame>, FrameError> {
        let Some(header) = head(bytes)? else { return Ok(None) };
        if bytes.len() < HEADER_LEN + header.length {
            // Reserve at most 64 KiB at a time, so that a header alone cannot make the node
            // allocate a large body.
            bytes.reserve((HEADER_LEN + header.length - bytes.len()).min(64 * 1024));
            return Ok(None);
        }
        bytes.advance(HEADER_LEN);
        Ok(Some(Frame { header, body: bytes.split_to(header.length).freeze() }))
    }
}
