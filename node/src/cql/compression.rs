//! Compresses and decompresses the bodies of frames. The client chooses the algorithm in its
//! STARTUP message. Each frame says whether its body is compressed.

use group0_core::cql::frame::{BODY_MAX, HEADER_LEN, Malformed, flags};

/// An algorithm that a client may choose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Compression {
    /// First the length of the decompressed body as an `[int]` of CQL, then a block of LZ4.
    Lz4,
    /// The raw format of Snappy, which begins with the length of the decompressed body.
    Snappy,
}

impl Compression {
    /// The names of all algorithms, as the node offers them.
    pub const NAMES: [&str; 2] = ["lz4", "snappy"];

    /// The algorithm with this name. Upper and lower case are the same.
    pub fn named(name: &str) -> Option<Self> {
        match name.to_ascii_lowercase().as_str() {
            "lz4" => Some(Self::Lz4),
            "snappy" => Some(Self::Snappy),
            _ => None,
        }
    }

    /// Returns the length that the client states for the decompressed body. The actual length may
    /// differ. Returns an error if no length is stated, or if it is above [`BODY_MAX`].
    pub fn announced(self, body: &[u8]) -> Result<usize, Malformed> {
        let length = match self {
            Self::Lz4 => body
                .first_chunk::<4>()
                .and_then(|length| usize::try_from(i32::from_be_bytes(*length)).ok()),
            Self::Snappy => snap::raw::decompress_len(body).ok(),
        };
        let length = length.ok_or(Malformed("the compressed body has no length"))?;
        if length <= BODY_MAX {
            Ok(length)
        } else {
            Err(Malformed("the decompressed body is longer than 16 MiB"))
        }
    }

    /// Decompresses a body. Never allocates more than [`BODY_MAX`].
    pub fn decompress(self, body: &[u8]) -> Result<Vec<u8>, Malformed> {
        let mut decompressed = vec![0; self.announced(body)?];
        let written = match self {
            Self::Lz4 => {
                let block = body.get(4..).unwrap_or_default();
                lz4_flex::block::decompress_into(block, &mut decompressed).ok()
            }
            Self::Snappy => snap::raw::Decoder::new().decompress(body, &mut decompressed).ok(),
        };
        if written == Some(decompressed.len()) {
            Ok(decompressed)
        } else {
            Err(Malformed("the compressed body is damaged"))
        }
    }

    fn compress(self, body: &[u8]) -> Option<Vec<u8>> {
        match self {
            Self::Lz4 => {
                let length = i32::try_from(body.len()).ok()?;
                Some([&length.to_be_bytes(), lz4_flex::block::compress(body).as_slice()].concat())
            }
            Self::Snappy => snap::raw::Encoder::new().compress_vec(body).ok(),
        }
    }

    /// Compresses the body of a complete frame. Returns the frame unchanged if compression would
    /// not make it shorter, as with the empty body of READY.
    pub fn pack(self, frame: Vec<u8>) -> Vec<u8> {
        let Some((head, body)) = frame.split_at_checked(HEADER_LEN) else { return frame };
        let compressed = self.compress(body).filter(|compressed| compressed.len() < body.len());
        let (Some(compressed), [version, flags, stream @ .., _, _, _, _]) = (compressed, head)
        else {
            return frame;
        };
        let length = u32::try_from(compressed.len()).unwrap_or(u32::MAX).to_be_bytes();
        let flags = [*version, flags | flags::COMPRESSION];
        [&flags, stream, &length, &compressed].concat()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use group0_core::cql::frame::{ErrorBody, Header, ReplyTo, Response};

    const ALL: [Compression; 2] = [Compression::Lz4, Compression::Snappy];

    fn frame(message: &str) -> Vec<u8> {
        Response::Error(ErrorBody::Protocol(message.to_owned())).write(&ReplyTo::no_request(4))
    }

    #[test]
    fn a_packed_frame_has_the_same_body() {
        let plain = frame(&"why ".repeat(100));
        for compression in ALL {
            let packed = compression.pack(plain.clone());
            let header = Header::read(&packed).unwrap();
            assert!(packed.len() < plain.len() && header.length + HEADER_LEN == packed.len());
            assert_eq!((header.flags, header.opcode), (flags::COMPRESSION, 0));
            let body = compression.decompress(&packed[HEADER_LEN..]).unwrap();
            assert_eq!(body, plain[HEADER_LEN..]);
        }
    }

    #[test]
    fn a_frame_that_compression_would_lengthen_stays_as_it_is() {
        let ready = Response::Ready.write(&ReplyTo::no_request(4));
        for compression in ALL {
            assert_eq!(compression.pack(ready.clone()), ready);
            assert_eq!(compression.pack(frame("")), frame(""));
        }
    }

    #[test]
    fn a_body_that_would_grow_too_long_is_refused_before_memory_is_allocated() {
        let lz4 = [0x7F, 0xFF, 0xFF, 0xFF, 0];
        let snappy = [0xFF, 0xFF, 0xFF, 0xFF, 0x07, 0];
        assert!(Compression::Lz4.decompress(&lz4).is_err());
        assert!(Compression::Snappy.decompress(&snappy).is_err());
    }

    #[test]
    fn damaged_bodies_are_refused() {
        for compression in ALL {
            let mut packed = compression.pack(frame(&"why ".repeat(100)))[HEADER_LEN..].to_vec();
            packed.truncate(packed.len() - 2);
            assert!(compression.decompress(&packed).is_err(), "{compression:?} truncated");
            assert!(compression.decompress(&[]).is_err(), "{compression:?} empty");
        }
        let longer = [&[0, 0, 0, 9], lz4_flex::block::compress(b"short").as_slice()].concat();
        assert!(Compression::Lz4.decompress(&longer).is_err(), "shorter than it says");
    }
}
