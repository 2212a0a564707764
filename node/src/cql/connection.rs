//! Serves one connection of a CQL client. Reads its frames, answers each request in a task of its
//! own, and writes answers and events as soon as they are ready.

use super::{
    ANSWERS_QUEUED_MAX, Backend, Counts, CqlServer, DRAIN_MAX, GREETING_MAX,
    HANDSHAKE_REQUESTS_MAX, IN_FLIGHT_MAX, OWN_REQUESTS, WRITE_MAX, WRITTEN_BYTES,
    answers::{Share, Taken},
    codec::FrameError,
    handshake::{Handshake, Outcome},
    intake::{self, Chosen, Received, Room},
    places::Start,
    roster::Listed,
    session::{Answer, Read, Session},
    traces::Trace,
};
use futures::{StreamExt, future::OptionFuture, stream::BoxStream};
use group0_core::cql::frame::{
    ErrorBody, Event, HEADER_LEN, Header, Malformed, ReplyTo, Request, Response, VERSION, VERSIONS,
    flags, unsupported_version,
};
use std::{
    io,
    pin::pin,
    sync::{Arc, atomic::Ordering},
    time::Instant,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    sync::{OwnedSemaphorePermit, Semaphore, broadcast, mpsc},
    task::JoinSet,
    time,
};
use tokio_util::sync::CancellationToken;
use tracing::debug;

/// The stream id of errors that concern the whole connection and not a single request. If the node
/// refuses a client's version of the protocol, CQL drivers expect the error under this id.
const CONNECTION_STREAM: i16 = 0;

/// An uncompressed frame that is waiting to be written. A large frame holds a memory reservation.
/// If the frame answers a read, it holds one of the connection's permits for concurrent reads. The
/// reservation and the permits are released after the frame is written.
struct Outgoing {
    frame: Vec<u8>,
    _taken: Option<Taken>,
    _read: Option<Read>,
    _request: Option<OwnedSemaphorePermit>,
}

/// Serves a connection until either side ends it.
pub(super) async fn run<B: Backend>(
    server: Arc<CqlServer<B>>,
    client: Listed,
    read: impl AsyncRead + Send + Unpin + 'static,
    write: impl AsyncWrite + Unpin,
    start: &Arc<Start>,
    shutdown: CancellationToken,
) {
    let (answers, queue) = mpsc::channel(ANSWERS_QUEUED_MAX);
    let compression = Chosen::default();
    let mut writer = pin!(write_all(write, queue, compression.clone()));
    let handshake = Handshake::new(server.credentials.clone(), client.address, compression.clone());
    let connection = Connection {
        frames: intake::frames(read, server.allowances.clone(), start.clone(), compression.clone()),
        events: None,
        client,
        version: VERSION,
        share: Share::of(server.answers.clone()),
        server,
        answers,
        tasks: JoinSet::new(),
        own_requests: Arc::new(Semaphore::new(OWN_REQUESTS)),
    };
    let mut reader = pin!(connection.run(handshake, start, shutdown));
    tokio::select! {
        () = &mut writer => {}
        () = &mut reader => {
            // Wait until the answers in the queue are written. The wait has a time limit, because
            // the client may have stopped reading.
            let _ = time::timeout(DRAIN_MAX, writer).await;
        }
    }
}

/// Writes the frames in the queue, and flushes whenever the queue is empty.
async fn write_all(
    write: impl AsyncWrite + Unpin,
    queue: mpsc::Receiver<Outgoing>,
    compression: Chosen,
) {
    if let Err(error) = try_write_all(write, queue, &compression).await {
        debug!(target: "cql", %error, "cannot write to the client; closing the connection");
    }
}

async fn try_write_all(
    write: impl AsyncWrite + Unpin,
    mut queue: mpsc::Receiver<Outgoing>,
    compression: &Chosen,
) -> io::Result<()> {
    let mut write = BufWriter::new(write);
    while let Some(Outgoing { frame, _taken, _read, _request }) = queue.recv().await {
        let frame = match compression.get() {
            Some(compression) => compression.pack(frame),
            None => frame,
        };
        for part in frame.chunks(WRITTEN_BYTES) {
            time::timeout(WRITE_MAX, write.write_all(part)).await??;
        }
        if queue.is_empty() {
            time::timeout(WRITE_MAX, write.flush()).await??;
        }
    }
    write.shutdown().await
}

struct Connection<B> {
    frames: BoxStream<'static, Result<Received, FrameError>>,
    /// `None` until the client registers for events, so that a schema change does not wake the
    /// tasks of all connections.
    events: Option<broadcast::Receiver<Event>>,
    client: Listed,
    /// The version of the protocol that the client used last.
    version: u8,
    share: Share,
    server: Arc<CqlServer<B>>,
    answers: mpsc::Sender<Outgoing>,
    tasks: JoinSet<()>,
    own_requests: Arc<Semaphore>,
}

/// Whether to keep the connection open and read further frames.
enum Next {
    Go,
    Stop,
}

/// A valid request.
struct Incoming {
    header: Header,
    request: Request,
    room: Option<Room>,
}

impl<B: Backend> Connection<B> {
    async fn run(mut self, handshake: Handshake, start: &Start, shutdown: CancellationToken) {
        let session = tokio::select! {
            session = self.shake_hands(handshake) => session,
            () = time::sleep(GREETING_MAX) => None,
            () = start.given_up() => None,
            () = shutdown.cancelled() => None,
        };

        if let Some(session) = session {
            start.complete();
            self.serve(&Arc::new(session), shutdown).await;
        }
    }

    /// Answers one request at a time until the handshake is complete. Returns `None` if the
    /// connection must close.
    async fn shake_hands(&mut self, mut handshake: Handshake) -> Option<Session<B>> {
        for _ in 0..HANDSHAKE_REQUESTS_MAX {
            let received = self.frames.next().await?;
            let Incoming { header, request, room } = match self.request(received).await {
                Ok(incoming) => incoming,
                Err(Next::Go) => continue,
                Err(Next::Stop) => return None,
            };

            let (response, outcome) = handshake.answer(&request);
            drop(room);
            Counts::add(&self.server.counts.requests);
            if matches!(response, Response::Error(_)) {
                Counts::add(&self.server.counts.errors);
            } else if let Request::Startup(options) = &request {
                self.client.start(header.version, options);
            }

            let to = ReplyTo { version: header.version, stream: header.stream, trace: None };
            match (self.send(response.write(&to)).await, outcome) {
                (Next::Stop, _) | (_, Outcome::Refused) => return None,
                (Next::Go, Outcome::Pending) => {}
                (Next::Go, Outcome::Complete { username }) => {
                    self.client.ready(username);
                    return Some(Session::new(self.server.clone(), self.client.address));
                }
            }
        }
        None
    }

    async fn serve(&mut self, session: &Arc<Session<B>>, shutdown: CancellationToken) {
        loop {
            let event = OptionFuture::from(self.events.as_mut().map(broadcast::Receiver::recv));
            let next = tokio::select! {
                () = shutdown.cancelled() => break,
                Some(_) = self.tasks.join_next() => Next::Go,
                received = self.frames.next(), if self.tasks.len() < IN_FLIGHT_MAX => match received {
                    // The client has closed the connection, so nobody waits for the remaining
                    // answers.
                    None => return,
                    Some(received) => self.frame(session, received).await,
                },
                Some(event) = event => self.event(session, event).await,
            };
            if matches!(next, Next::Stop) {
                break;
            }
        }
        let _ = time::timeout(DRAIN_MAX, async { while self.tasks.join_next().await.is_some() {} })
            .await;
    }

    async fn frame(
        &mut self,
        session: &Arc<Session<B>>,
        received: Result<Received, FrameError>,
    ) -> Next {
        match self.request(received).await {
            Ok(incoming) => {
                let permit = self.server.load.request(&self.own_requests).await;
                self.start(session, incoming, permit);
                Next::Go
            }
            Err(next) => next,
        }
    }

    /// Returns the request in a frame. If the frame is invalid, sends the error instead.
    async fn request(&mut self, received: Result<Received, FrameError>) -> Result<Incoming, Next> {
        let Received { header, body, room } = match received {
            Ok(received) => received,
            Err(error) => return Err(self.unreadable(error).await),
        };
        self.server
            .counts
            .bytes_received
            .fetch_add((HEADER_LEN + header.length) as u64, Ordering::Relaxed);
        if !VERSIONS.contains(&header.version) {
            return Err(self.refuse(CONNECTION_STREAM, unsupported_version(header.version)).await);
        }

        self.version = header.version;
        let malformed = |reason: Malformed| ErrorBody::Protocol(reason.to_string());
        match body.and_then(|body| Request::read(&header, &body).map_err(malformed)) {
            Ok(request) => Ok(Incoming { header, request, room }),
            Err(error) => Err(self.refuse(header.stream, error).await),
        }
    }

    /// Answers `request` in its own task, so that other requests do not wait for it.
    fn start(
        &mut self,
        session: &Arc<Session<B>>,
        incoming: Incoming,
        permit: Option<OwnedSemaphorePermit>,
    ) {
        let Incoming { header, request, room } = incoming;
        if matches!(request, Request::Register(_)) && self.events.is_none() {
            self.events = Some(self.server.backend.events());
        }

        let (session, answers, server) =
            (session.clone(), self.answers.clone(), self.server.clone());
        let share = self.share.clone();
        let asks = header.flags & flags::TRACING != 0;
        let statement = if asks { session.statement(&request) } else { None };
        let trace = statement.map(|statement| Trace::begin(self.client.address.ip(), &statement));
        let id = trace.as_ref().map(|trace| trace.id);
        let to = ReplyTo { version: header.version, stream: header.stream, trace: id };
        self.tasks.spawn(async move {
            let begin = Instant::now();
            let Answer { response, read } = session.answer(request).await;
            let mut frame = response.write(&to);
            let mut is_error = matches!(response, Response::Error(_));
            // The error says that nothing was executed, so it may replace only results.
            let taken = if matches!(response, Response::Rows(_) | Response::Prepared(_)) {
                share.take(frame.len())
            } else {
                Ok(None)
            };
            drop(response);
            let taken = taken.unwrap_or_else(|error| {
                frame = Response::Error(error).write(&to);
                is_error = true;
                None
            });
            Counts::add(&server.counts.requests);
            if is_error {
                Counts::add(&server.counts.errors);
            }
            if let Some(trace) = trace {
                server.traces.end(trace, begin.elapsed());
            }
            drop(room);
            let outgoing = Outgoing { frame, _taken: taken, _read: read, _request: permit };
            let _ = answers.send(outgoing).await;
        });
    }

    async fn refuse(&mut self, stream: i16, error: ErrorBody) -> Next {
        Counts::add(&self.server.counts.errors);
        let to = ReplyTo { version: self.version, stream, trace: None };
        self.send(Response::Error(error).write(&to)).await
    }

    async fn send(&mut self, frame: Vec<u8>) -> Next {
        match self.answers.send(Outgoing { frame, _taken: None, _read: None, _request: None }).await
        {
            Ok(()) => Next::Go,
            Err(_) => Next::Stop,
        }
    }

    async fn unreadable(&mut self, error: FrameError) -> Next {
        debug!(target: "cql", %error, "closing a connection");
        match error {
            FrameError::Io(_) => {}
            FrameError::OldVersion(version) => {
                self.refuse(CONNECTION_STREAM, unsupported_version(version)).await;
            }
            FrameError::Malformed { stream, reason } => {
                self.refuse(stream, ErrorBody::Protocol(reason.to_string())).await;
            }
        }
        Next::Stop
    }

    /// Sends an event to the client if the client has registered for events of this kind. If the
    /// client may have missed events for which it has registered, ends the connection instead. The
    /// client then connects again and reads the current state of the cluster.
    async fn event(
        &mut self,
        session: &Session<B>,
        event: Result<Event, broadcast::error::RecvError>,
    ) -> Next {
        match event {
            Ok(event) if session.wants(event.kind()) => {
                self.send(Response::Event(event).write(&ReplyTo::no_request(self.version))).await
            }
            Ok(_) => Next::Go,
            Err(broadcast::error::RecvError::Lagged(_)) if !session.wants_any() => Next::Go,
            Err(_) => Next::Stop,
        }
    }
}
