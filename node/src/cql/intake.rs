//! Receives the frames of one CQL client, and decompresses their bodies. The node reserves memory
//! before it reads a body that is not small. All clients share that memory, so a frame has a time
//! limit for its wait, and one for its body.

use super::{
    BODY_TIME_MAX, HANDSHAKE_BODY_MAX, HANDSHAKE_BYTES_MAX, LARGE_BYTES_MAX, MEDIUM_BYTES_MAX,
    MEDIUM_FRAME_MAX, ROOM_WAIT_MAX, SMALL_FRAME_MAX,
    codec::{Frame, FrameDecoder, FrameError, head},
    compression::Compression,
    places::Start,
};
use bytes::{Buf, Bytes, BytesMut};
use futures::{StreamExt, TryStreamExt, stream, stream::BoxStream};
use group0_core::cql::{
    frame::{BODY_MAX, ErrorBody, HEADER_LEN, Header, Malformed, flags},
    reply::CqlError,
};
use std::{
    io,
    sync::{Arc, OnceLock},
};
use tokio::{
    io::AsyncRead,
    sync::{OwnedSemaphorePermit, Semaphore},
    time,
};
use tokio_util::codec::{Decoder, FramedRead};

/// The memory that a frame occupies until its request is answered.
pub(super) type Room = OwnedSemaphorePermit;

/// The compression that a client has chosen. Empty until then.
pub(super) type Chosen = Arc<OnceLock<Compression>>;

/// The memory that the frames of all connections share, with a permit for each byte.
#[derive(Clone, Debug)]
pub(super) struct Allowances {
    handshake: Arc<Semaphore>,
    medium: Arc<Semaphore>,
    large: Arc<Semaphore>,
}

impl Default for Allowances {
    fn default() -> Self {
        let of = |bytes| Arc::new(Semaphore::new(bytes));
        Self {
            handshake: of(HANDSHAKE_BYTES_MAX),
            medium: of(MEDIUM_BYTES_MAX),
            large: of(LARGE_BYTES_MAX),
        }
    }
}

impl Allowances {
    /// Returns `None` if the memory did not become free in time.
    async fn reserve(&self, bytes: usize, in_handshake: bool) -> Option<Room> {
        let memory = if in_handshake {
            &self.handshake
        } else if bytes <= MEDIUM_FRAME_MAX {
            &self.medium
        } else {
            &self.large
        };
        let room = memory.clone().acquire_many_owned(u32::try_from(bytes).ok()?);
        time::timeout(ROOM_WAIT_MAX, room).await.ok()?.ok()
    }
}

/// The error for a body above [`HANDSHAKE_BODY_MAX`]. A body above [`BODY_MAX`] is refused earlier.
const TOO_LONG: Malformed =
    Malformed("the body is longer than 64 KiB before the handshake is complete");

/// Both algorithms state the length of the decompressed body within this many bytes.
const LENGTH_PREFIX_MAX: usize = 5;

/// A received frame.
pub(super) struct Received {
    pub header: Header,
    /// The body without compression, or why the frame is refused.
    pub body: Result<Bytes, ErrorBody>,
    /// `None` for a small body.
    pub room: Option<Room>,
}

/// Returns the stream of received frames. If waiting for the next frame is cancelled, no data is
/// lost. A frame gets the limits of the stage in which the caller first waits for it.
pub(super) fn frames(
    read: impl AsyncRead + Send + Unpin + 'static,
    allowances: Allowances,
    start: Arc<Start>,
    compression: Chosen,
) -> BoxStream<'static, Result<Received, FrameError>> {
    let decoder = Parts { stage: Stage::Header, in_handshake: true, compression };
    let parts = FramedRead::new(read, decoder);
    stream::unfold((parts, allowances, start), async |(mut parts, allowances, start)| {
        parts.decoder_mut().in_handshake = !start.is_done();
        let received = receive(&mut parts, &allowances).await.transpose()?;
        Some((received, (parts, allowances, start)))
    })
    .boxed()
}

async fn receive(
    parts: &mut FramedRead<impl AsyncRead + Unpin, Parts>,
    allowances: &Allowances,
) -> Result<Option<Received>, FrameError> {
    let mut part = parts.try_next().await?;
    let mut room = None;

    if let Some(Part::Announced { header, bytes }) = part {
        room = allowances.reserve(bytes, parts.decoder().in_handshake).await;
        parts.decoder_mut().stage = match room {
            Some(_) => Stage::Body,
            None => Stage::Skip { header, left: HEADER_LEN + header.length },
        };
        part = time::timeout(BODY_TIME_MAX, parts.try_next()).await.map_err(io::Error::from)??;
    }

    Ok(match part {
        Some(Part::Whole(Frame { header, body })) => {
            let body = parts.decoder().decompressed(&header, body);
            let body = body.map_err(|reason| ErrorBody::Protocol(reason.to_string()));
            Some(Received { header, body, room })
        }
        Some(Part::Skipped(header)) => Some(Received { header, body: Err(no_room()), room }),
        Some(Part::Announced { .. }) | None => None,
    })
}

fn no_room() -> ErrorBody {
    ErrorBody::Cql(CqlError::Overloaded(format!(
        "other requests of this size have taken all memory for {} s. Try again later",
        ROOM_WAIT_MAX.as_secs()
    )))
}

/// The output of the decoder. A small frame comes in one part, any other in two.
enum Part {
    /// A frame has begun that needs this much memory. The caller sets the next [`Stage`].
    Announced {
        header: Header,
        bytes: usize,
    },
    Whole(Frame),
    Skipped(Header),
}

/// What the decoder does next.
enum Stage {
    Header,
    /// It reads a frame whose memory is reserved.
    Body,
    /// It discards the rest of a frame.
    Skip {
        header: Header,
        left: usize,
    },
}

struct Parts {
    stage: Stage,
    in_handshake: bool,
    compression: Chosen,
}

impl Parts {
    /// The maximum size of a body in bytes, also after decompression.
    const fn body_max(&self) -> usize {
        if self.in_handshake { HANDSHAKE_BODY_MAX } else { BODY_MAX }
    }

    /// The algorithm of a compressed body that begins with `prefix`, and its decompressed length.
    fn packing(&self, prefix: &[u8]) -> Result<(Compression, usize), Malformed> {
        let Some(compression) = self.compression.get() else {
            return Err(Malformed("the body is compressed, but no compression was agreed on"));
        };
        let length = compression.announced(prefix)?;
        if length > self.body_max() {
            return Err(TOO_LONG);
        }
        Ok((*compression, length))
    }

    fn decompressed(&self, header: &Header, body: Bytes) -> Result<Bytes, Malformed> {
        if header.flags & flags::COMPRESSION == 0 {
            return Ok(body);
        }
        let (compression, _) = self.packing(&body)?;
        compression.decompress(&body).map(Bytes::from)
    }

    fn begin(&self, bytes: &mut BytesMut) -> Result<Option<Part>, FrameError> {
        let Some(header) = head(bytes)? else { return Ok(None) };
        if header.length > self.body_max() {
            return Err(FrameError::Malformed { stream: header.stream, reason: TOO_LONG });
        }

        // The memory of both forms is reserved at once. In two steps, two frames could each wait
        // for the other's.
        let mut decompressed = 0;
        if header.flags & flags::COMPRESSION != 0 {
            let prefix = HEADER_LEN..HEADER_LEN + header.length.min(LENGTH_PREFIX_MAX);
            let Some(prefix) = bytes.get(prefix) else { return Ok(None) };
            // A body without a valid length is refused before it is decompressed.
            decompressed = self.packing(prefix).map_or(0, |(_, length)| length);
        }

        if header.length.max(decompressed) > SMALL_FRAME_MAX {
            return Ok(Some(Part::Announced { header, bytes: header.length + decompressed }));
        }
        Ok(FrameDecoder.decode(bytes)?.map(Part::Whole))
    }
}

impl Decoder for Parts {
    type Item = Part;
    type Error = FrameError;

    fn decode(&mut self, bytes: &mut BytesMut) -> Result<Option<Part>, FrameError> {
        let part = match &mut self.stage {
            Stage::Header => return self.begin(bytes),
            Stage::Body => {
                let Some(frame) = FrameDecoder.decode(bytes)? else { return Ok(None) };
                // The connection would otherwise keep the grown buffer for as long as it lives.
                *bytes = BytesMut::from(&bytes[..]);
                Part::Whole(frame)
            }
            Stage::Skip { header, left } => {
                let skipped = bytes.len().min(*left);
                bytes.advance(skipped);
                *left -= skipped;
                if *left > 0 {
                    return Ok(None);
                }
                Part::Skipped(*header)
            }
        };
        self.stage = Stage::Header;
        Ok(Some(part))
    }
}
