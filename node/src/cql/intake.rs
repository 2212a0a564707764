//! Receives the frames of one CQL client, and decompresses their bodies. Large frames from all
//! clients share one memory limit. The node reserves memory within this limit before it reads and
//! decompresses the body of a large frame.

use super::{
    BODY_TIME_MAX, HANDSHAKE_BODY_MAX, HANDSHAKE_BYTES_MAX, LARGE_BYTES_MAX, SMALL_FRAME_MAX,
    codec::{Frame, FrameDecoder, FrameError, head},
    compression::Compression,
    places::Start,
};
use bytes::{Bytes, BytesMut};
use futures::{StreamExt, TryStreamExt, stream, stream::BoxStream};
use group0_core::cql::frame::{BODY_MAX, Header, Malformed, flags};
use std::{
    io, mem,
    sync::{Arc, OnceLock},
};
use tokio::{
    io::AsyncRead,
    sync::{OwnedSemaphorePermit, Semaphore},
    time,
};
use tokio_util::codec::{Decoder, FramedRead};

/// Reserved memory: the part of [`super::LARGE_BYTES_MAX`] that a large frame occupies until its
/// request is answered.
pub(super) type Room = OwnedSemaphorePermit;

/// The compression that a client has chosen. Empty until then.
pub(super) type Chosen = Arc<OnceLock<Compression>>;

/// The limits for the frames of all connections in one stage.
#[derive(Clone, Debug)]
struct Allowance {
    /// The maximum size of a body in bytes, also after decompression.
    body_max: usize,
    /// The memory that large frames share.
    room: Arc<Semaphore>,
}

/// The limits before and after the handshake. Clones share the memory.
#[derive(Clone, Debug)]
pub(super) struct Allowances {
    handshake: Allowance,
    session: Allowance,
}

impl Default for Allowances {
    fn default() -> Self {
        let of = |body_max, bytes| Allowance { body_max, room: Arc::new(Semaphore::new(bytes)) };
        Self {
            handshake: of(HANDSHAKE_BODY_MAX, HANDSHAKE_BYTES_MAX),
            session: of(BODY_MAX, LARGE_BYTES_MAX),
        }
    }
}

/// The error for a body above [`HANDSHAKE_BODY_MAX`]. A body above [`BODY_MAX`] is refused earlier.
const TOO_LONG: Malformed =
    Malformed("the body is longer than 64 KiB before the handshake is complete");

/// A received frame.
pub(super) struct Received {
    pub header: Header,
    /// The body without compression, or why it cannot be decompressed.
    pub body: Result<Bytes, Malformed>,
    /// The memory that is reserved for the body, if the body is large.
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
    let next = move |mut parts| {
        let allowance = if start.is_done() { &allowances.session } else { &allowances.handshake };
        let allowance = allowance.clone();
        let compression = compression.clone();

        async move {
            let received = match receive(&mut parts, &allowance).await.transpose()? {
                Ok((frame, taken)) => Ok(unpack(frame, taken, &allowance, compression.get()).await),
                Err(error) => Err(error),
            };
            Some((received, parts))
        }
    };
    stream::unfold(FramedRead::new(read, Announcing::default()), next).boxed()
}

/// Decompresses the body of a frame if it is compressed. `taken` is the memory that was reserved
/// for a large frame and its decompressed body. For a small frame, no memory was reserved. If a
/// small frame decompresses to a large body, this function first waits until memory can be
/// reserved.
async fn unpack(
    Frame { header, body }: Frame,
    mut taken: Option<Room>,
    Allowance { body_max, room }: &Allowance,
    compression: Option<&Compression>,
) -> Received {
    if header.flags & flags::COMPRESSION == 0 {
        return Received { header, body: Ok(body), room: taken };
    }
    let Some(compression) = compression else {
        let reason = Malformed("the body is compressed, but no compression was agreed on");
        return Received { header, body: Err(reason), room: taken };
    };
    let length = compression.announced(&body).unwrap_or_default();
    if length > *body_max {
        return Received { header, body: Err(TOO_LONG), room: taken };
    }
    if taken.is_none() && length > SMALL_FRAME_MAX {
        taken = room.clone().acquire_many_owned(permits(length)).await.ok();
    }
    let body = compression.decompress(&body).map(Bytes::from);
    // For a large frame, memory was reserved for the compressed body and for the longest possible
    // decompressed body. Release what the actual decompressed body does not need.
    if let Some(taken) = &mut taken {
        drop(taken.split(taken.num_permits().saturating_sub(length)));
    }
    Received { header, body, room: taken }
}

fn permits(bytes: usize) -> u32 {
    u32::try_from(bytes).unwrap_or(u32::MAX)
}

/// Receives the next frame of a client. The body of a large frame must arrive within
/// [`BODY_TIME_MAX`], because the frame meanwhile occupies memory that all clients share.
async fn receive(
    parts: &mut FramedRead<impl AsyncRead + Unpin, Announcing>,
    Allowance { body_max, room }: &Allowance,
) -> Result<Option<(Frame, Option<Room>)>, FrameError> {
    parts.decoder_mut().body_max = *body_max;
    match parts.try_next().await? {
        None => Ok(None),
        Some(Part::Whole(frame)) => Ok(Some((frame, None))),
        Some(Part::Announced(bytes)) => {
            let room = room.clone().acquire_many_owned(bytes).await.ok();
            let part =
                time::timeout(BODY_TIME_MAX, parts.try_next()).await.map_err(io::Error::from)??;
            Ok(part.and_then(Part::whole).map(|frame| (frame, room)))
        }
    }
}

/// The output of the decoder. A large frame comes in two parts, a small frame in one.
enum Part {
    /// A large frame has begun, and its body needs this many bytes. The body is read when the next
    /// part is requested.
    Announced(u32),
    /// A complete frame.
    Whole(Frame),
}

impl Part {
    fn whole(self) -> Option<Frame> {
        match self {
            Self::Announced(_) => None,
            Self::Whole(frame) => Some(frame),
        }
    }
}

#[derive(Default)]
struct Announcing {
    /// Whether `Part::Announced` was already returned for the next frame.
    is_announced: bool,
    /// The maximum size of the next body in bytes.
    body_max: usize,
}

impl Decoder for Announcing {
    type Item = Part;
    type Error = FrameError;

    fn decode(&mut self, bytes: &mut BytesMut) -> Result<Option<Part>, FrameError> {
        let Some(header) = head(bytes)? else { return Ok(None) };
        if header.length > self.body_max {
            return Err(FrameError::Malformed { stream: header.stream, reason: TOO_LONG });
        }
        if header.length > SMALL_FRAME_MAX && !mem::replace(&mut self.is_announced, true) {
            // The length of the decompressed body is unknown until the compressed body has arrived.
            // So reserve the maximum now. Reserving in two steps could deadlock: two frames could
            // each wait for the other's memory.
            let decompressed =
                if header.flags & flags::COMPRESSION == 0 { 0 } else { self.body_max };
            return Ok(Some(Part::Announced(permits(header.length + decompressed))));
        }
        let frame = FrameDecoder.decode(bytes)?;
        self.is_announced &= frame.is_none();
        Ok(frame.map(Part::Whole))
    }
}
