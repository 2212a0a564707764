//! A CQL connection to one node. It sends several statements at once, follows their pages, and
//! limits the time and the memory that a server can make it spend.

mod cell;
mod decode;
#[cfg(test)]
mod tests;

pub use super::error::CqlFailure;
use super::{route::Stream, tls, wire};
use crate::{scylla::facts::node::Row, text::manual};
use cassandra_protocol::{
    authenticators::{SaslAuthenticatorProvider as _, StaticPasswordAuthenticatorProvider},
    compression::Compression,
    consistency::Consistency,
    frame::{Envelope, Flags, Version, message_error::ErrorType, message_query::BodyReqQuery},
    query::{QueryParams, QueryValues},
    types::{CBytes, value::Value},
};
pub(crate) use cell::Cell;
use decode::{Budget, Page};
use std::{collections::BTreeMap, io, time::Duration};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    sync::{Semaphore, SemaphorePermit},
    time::{Instant, timeout, timeout_at},
};

/// The first byte of a response in version 4 of the protocol.
const RESPONSE: u8 = 0x84;
/// The first byte of a TLS alert.
const TLS_ALERT: u8 = 0x15;
const ERROR: u8 = 0;
const READY: u8 = 2;
const AUTHENTICATE: u8 = 3;
const RESULT: u8 = 8;
const AUTH_SUCCESS: u8 = 16;

/// The number of rows that a server is asked to put into one page.
const PAGE_ROWS: i32 = 5_000;
/// The most pages of one statement. A server may send empty pages while it skips deleted rows.
const PAGES_MAX: usize = 1_000;
/// The most bytes in the answers to the statements that are sent together. A node of a cluster with
/// 1,000 members sends about 300 kB.
const BYTES_MAX: usize = 8 << 20;
/// The most bytes in one page of a scan. A server that ignores the page size sends 200,000 tablets
/// in 30 MB.
const SCANNED_BYTES_MAX: usize = 40 << 20;

/// Statements that are sent together may take this many times the limit for one answer.
const ANSWERS_IN_A_ROW: u32 = 3;
/// The bytes of such answers that need no share of [`MEMORY`], so that other nodes cannot keep a
/// node of a small cluster from being read.
const BYTES_FREE: usize = 64 << 10;
/// The bytes of undecoded answers that all connections of this process may hold together.
static MEMORY: Semaphore = Semaphore::const_new(48 << 20);

/// A user of the database.
#[derive(Clone)]
pub struct Login {
    /// The name of the role.
    pub user: String,
    /// Its password.
    pub password: String,
    /// Whether only pods get it, through their port-forwards. This holds for a password that the user
    /// has not named: the address of a member without a pod may belong to anybody by now.
    pub is_only_for_pods: bool,
}

/// A connection that is ready for statements.
pub struct Connection {
    stream: BufReader<Stream>,
    /// Names the node in the log.
    pub(crate) peer: String,
    limit: Duration,
    /// The stream id of the last request. An answer that comes after its time limit has an id for
    /// which nobody waits, and is skipped.
    last_id: i16,
    /// Why the connection cannot be used, if it ended within a frame.
    broken: Option<CqlFailure>,
    /// The most bytes of the answers that are expected now.
    bytes_max: usize,
}

/// A response, and its share of [`MEMORY`].
struct Frame {
    id: i16,
    flags: u8,
    opcode: u8,
    body: Vec<u8>,
    _share: SemaphorePermit<'static>,
}

/// The undecoded answers to several statements. Decoded rows need ten times the memory, so a caller
/// keeps this value while it waits, and decodes last.
pub(crate) struct Results(Vec<Result<Vec<Page>, CqlFailure>>);

impl Results {
    /// Returns the first `most` rows of each statement, or why there are none.
    pub fn rows(&self, most: impl Fn(usize) -> usize) -> Vec<Result<Vec<Row>, CqlFailure>> {
        let mut budget = Budget::default();
        let each = self.0.iter().enumerate().map(|(number, pages)| {
            let pages = pages.as_ref().map_err(CqlFailure::clone)?;
            decode::rows(pages, most(number), &mut budget)
                .map_err(|why| CqlFailure::Foreign(format!("its rows cannot be read: {why}")))
        });
        each.collect()
    }

    /// Whether the node has failed within while it read the rows of this statement.
    pub fn has_read_failure(&self, number: usize) -> bool {
        let failure = self.0.get(number).and_then(|result| result.as_ref().err());
        matches!(failure, Some(CqlFailure::Refused { code: ErrorType::ReadFailure(_), .. }))
    }

    /// Adds the answers to further statements.
    pub fn extend(&mut self, more: Self) {
        self.0.extend(more.0);
    }
}

impl Connection {
    /// Starts the protocol on a new connection. No answer may take longer than `limit`.
    pub async fn open(
        stream: Stream,
        login: Option<&Login>,
        limit: Duration,
    ) -> Result<Self, CqlFailure> {
        Self::open_after(stream, login, limit, async {}).await
    }

    /// The same, but awaits `before_login` if the server asks for the credentials.
    pub(crate) async fn open_after(
        stream: Stream,
        login: Option<&Login>,
        limit: Duration,
        before_login: impl Future<Output = ()>,
    ) -> Result<Self, CqlFailure> {
        let mut connection = Self {
            stream: BufReader::new(stream),
            limit,
            peer: String::new(),
            last_id: 0,
            broken: None,
            bytes_max: BYTES_MAX,
        };
        match connection.call(Envelope::new_req_startup(None, Version::V4)).await? {
            READY => Ok(connection),
            AUTHENTICATE => {
                if login.is_some() {
                    before_login.await;
                }
                connection.log_in(login).await
            }
            other => Err(unexpected(other)),
        }
    }

    async fn log_in(mut self, login: Option<&Login>) -> Result<Self, CqlFailure> {
        let Login { user, password, .. } = login.ok_or_else(|| {
            CqlFailure::Login(
                "the server requires authentication: give --user and --password-file to \
                 group0-operator, or --credentials-secret for pods. The operator and kubectl \
                 group0 take spec.clusterRef.scylla.credentialsSecretRef of the Group0Upgrade"
                    .into(),
            )
        })?;
        let token = StaticPasswordAuthenticatorProvider::new(user, password)
            .create_authenticator()
            .initial_response();
        match self.call(Envelope::new_req_auth_response(token, Version::V4)).await {
            Ok(AUTH_SUCCESS) => Ok(self),
            Ok(other) => Err(unexpected(other)),
            Err(CqlFailure::Refused { code: ErrorType::Authentication, message }) => {
                // The server has one code for both causes.
                let remedy = if message.contains("Cannot achieve consistency") {
                    format!(
                        "The replicas of the role in system_auth are down: start their nodes, and \
                         then give that keyspace more replicas. If they are permanently lost, see {}",
                        manual::link("scylladb/recover-by-hand")
                    )
                } else {
                    "Check the role and its password".into()
                };
                Err(CqlFailure::Login(format!(
                    "the login of '{user}' was refused: {message}. {remedy}"
                )))
            }
            Err(other) => Err(other),
        }
    }

    /// Runs a SELECT and returns its rows.
    pub async fn select(&mut self, statement: &str) -> Result<Vec<Row>, CqlFailure> {
        self.select_all(&[statement]).await.rows(|_| usize::MAX).swap_remove(0)
    }

    /// Runs a statement that writes. The result does not tell whether the statement's condition was
    /// met.
    pub async fn execute(&mut self, statement: &str) -> Result<(), CqlFailure> {
        self.execute_at(statement, Consistency::One).await
    }

    /// Runs a statement at this level, and drops its rows.
    pub(crate) async fn execute_at(
        &mut self,
        statement: &str,
        consistency: Consistency,
    ) -> Result<(), CqlFailure> {
        wire::log(&self.peer, statement);
        self.execute_with(statement, consistency).await
    }

    /// Runs a statement that the log must not show, because it may have the hash of a password.
    pub(crate) async fn execute_unlogged(&mut self, statement: &str) -> Result<(), CqlFailure> {
        self.execute_with(statement, Consistency::One).await
    }

    /// Whether a SELECT with these values for its markers returns any row.
    pub(crate) async fn has_rows(
        &mut self,
        statement: &str,
        values: Vec<Vec<u8>>,
    ) -> Result<bool, CqlFailure> {
        wire::log(&self.peer, statement);
        let values = QueryValues::SimpleValues(values.into_iter().map(Value::Some).collect());
        let query_params = QueryParams { values: Some(values), ..QueryParams::default() };
        let query = BodyReqQuery { query: statement.to_owned(), query_params };
        let frame = self.exchange(Envelope::new_query(query, Flags::empty(), Version::V4)).await?;

        let mut has_rows = false;
        Page::read(frame)?.each_row(&mut |[_]: [Cell<'_>; 1]| has_rows = true)?;
        Ok(has_rows)
    }

    async fn execute_with(
        &mut self,
        statement: &str,
        consistency: Consistency,
    ) -> Result<(), CqlFailure> {
        let query_params = QueryParams { consistency, ..QueryParams::default() };
        let query = BodyReqQuery { query: statement.to_owned(), query_params };
        match self.call(Envelope::new_query(query, Flags::empty(), Version::V4)).await? {
            RESULT => Ok(()),
            other => Err(unexpected(other)),
        }
    }

    /// Sends these statements at once. One that fails or hangs does not affect the others.
    pub(crate) async fn select_all(&mut self, statements: &[&str]) -> Results {
        let mut results: Vec<_> = statements.iter().map(|_| Ok(Vec::new())).collect();
        let mut open = BTreeMap::new();
        let mut due: Vec<_> = (0..statements.len()).map(|number| (number, None)).collect();
        let end = after(self.limit.saturating_mul(ANSWERS_IN_A_ROW));
        let mut held = 0;
        let failure = loop {
            let pages = due.drain(..).map(|(number, state)| {
                let id = self.next_id();
                open.insert(id, number);
                wire::log(&self.peer, statements[number]);
                Envelope { stream_id: id, ..page_request(statements[number], state) }
            });
            let requests: Vec<_> = pages.collect();
            if open.is_empty() {
                return Results(results);
            }
            let frame = match self.send_and_receive(&requests, held, end).await {
                Ok(frame) => frame,
                Err(failure) => break failure,
            };
            let Some(number) = open.remove(&frame.id) else { continue };
            let (size, result) = (frame.body.len(), &mut results[number]);
            match (Page::read(frame), &mut *result) {
                (Ok(_), Ok(pages)) if pages.len() >= PAGES_MAX => {
                    let why = format!("its answer has more than {PAGES_MAX} pages");
                    *result = Err(CqlFailure::Foreign(why));
                }
                (Ok(page), Ok(pages)) => {
                    due.extend(page.next().map(|state| (number, Some(state))));
                    held += size;
                    pages.push(page);
                }
                (Err(failure), _) => *result = Err(failure),
                (Ok(_), Err(_)) => {}
            }
        };
        for number in open.into_values() {
            results[number] = Err(failure.clone());
        }
        Results(results)
    }

    /// Reads `columns` of all rows of a table, and passes each row to `visit`. Keeps one page at a
    /// time. The last `optional` columns are null on releases that lack them.
    pub(crate) async fn scan<const N: usize>(
        &mut self,
        table: &str,
        columns: [&str; N],
        optional: usize,
        mut visit: impl FnMut([Cell<'_>; N]),
    ) -> Result<(), CqlFailure> {
        let mut count = N;
        loop {
            let statement = format!("SELECT {} FROM {table}", columns[..count].join(", "));
            match self.each_row(&statement, &mut visit).await {
                Err(CqlFailure::Refused { code: ErrorType::Invalid, .. })
                    if count + optional > N =>
                {
                    count -= 1;
                }
                outcome => return outcome,
            }
        }
    }

    /// Passes the first cells of each row of a statement to `visit`.
    pub(crate) async fn each_row<const N: usize>(
        &mut self,
        statement: &str,
        visit: &mut impl FnMut([Cell<'_>; N]),
    ) -> Result<(), CqlFailure> {
        wire::log(&self.peer, statement);
        let mut state = None;
        for _ in 0..PAGES_MAX {
            self.bytes_max = SCANNED_BYTES_MAX;
            let frame = self.exchange(page_request(statement, state)).await;
            self.bytes_max = BYTES_MAX;
            let page = Page::read(frame?)?;
            page.each_row(visit)?;
            state = page.next();
            if state.is_none() {
                return Ok(());
            }
        }
        Err(CqlFailure::Foreign(format!("its answer has more than {PAGES_MAX} pages")))
    }

    /// Whether a further request could be answered.
    pub(crate) const fn is_usable(&self) -> bool {
        self.broken.is_none()
    }

    fn next_id(&mut self) -> i16 {
        self.last_id = self.last_id.checked_add(1).unwrap_or(1);
        self.last_id
    }

    /// Sends one request, and returns the opcode of its answer.
    async fn call(&mut self, request: Envelope) -> Result<u8, CqlFailure> {
        let frame = self.exchange(request).await?;
        decode::refusal(&frame).map_or(Ok(frame.opcode), Err)
    }

    async fn exchange(&mut self, request: Envelope) -> Result<Frame, CqlFailure> {
        let (id, end) = (self.next_id(), after(self.limit));
        let mut requests = vec![Envelope { stream_id: id, ..request }];
        loop {
            let frame = self.send_and_receive(&std::mem::take(&mut requests), 0, end).await?;
            // A server that refuses the protocol may not know the id of the request.
            if frame.id == id || frame.id == 0 {
                return Ok(frame);
            }
        }
    }

    /// Sends these requests, and returns the next response to any request. `held` is the size of the
    /// responses that the caller keeps.
    async fn send_and_receive(
        &mut self,
        requests: &[Envelope],
        held: usize,
        end: Instant,
    ) -> Result<Frame, CqlFailure> {
        let seconds = self.limit.as_secs_f32();
        let late = || CqlFailure::Unreachable(format!("no answer within {seconds} s"));
        if let Some(failure) = &self.broken {
            return Err(failure.clone());
        }
        let end = end.min(after(self.limit));
        let sent = timeout(self.limit, self.send(requests)).await.unwrap_or_else(|_| Err(late()));
        sent.inspect_err(|failure| self.broken = Some(failure.clone()))?;
        // Until the first byte arrives, giving up leaves the connection usable.
        let begun = timeout_at(end, self.stream.fill_buf()).await.map(|read| read.map(drop));
        let frame = match begun {
            Ok(Ok(())) if Instant::now() < end => timeout_at(end, self.receive(held)).await,
            Ok(Err(error)) => Ok(Err(broken(&error))),
            _ => return Err(late()),
        };
        frame.unwrap_or_else(|_| Err(late())).inspect_err(|it| self.broken = Some(it.clone()))
    }

    async fn send(&mut self, requests: &[Envelope]) -> Result<(), CqlFailure> {
        let mut bytes = Vec::new();
        for request in requests {
            bytes.extend(request.encode_with(Compression::None).map_err(|error| {
                CqlFailure::Foreign(format!("the request cannot be encoded: {error}"))
            })?);
        }
        self.stream.write_all(&bytes).await.map_err(|error| broken(&error))?;
        self.stream.flush().await.map_err(|error| broken(&error))
    }

    async fn receive(&mut self, held: usize) -> Result<Frame, CqlFailure> {
        let foreign = |why: &str| Err(CqlFailure::Foreign(why.into()));
        match self.stream.read_u8().await.map_err(|error| broken(&error))? {
            RESPONSE => {}
            TLS_ALERT => {
                return foreign(
                    "it requires TLS; give the CA that issued its certificate with --ca, or set \
                     spec.clusterRef.tlsSecretRef in the Group0Upgrade",
                );
            }
            _ => return foreign("the server does not speak CQL; check the port"),
        }
        let mut header = [0; 8];
        self.stream.read_exact(&mut header).await.map_err(|error| broken(&error))?;
        let [flags, high, low, opcode, length @ ..] = header;
        let length = u32::from_be_bytes(length);
        let size = usize::try_from(length).unwrap_or(usize::MAX);
        if held.saturating_add(size) > self.bytes_max {
            return foreign(&format!(
                "the server announces an answer of {length} bytes, but this client accepts at \
                 most {} bytes",
                self.bytes_max
            ));
        }
        let share = MEMORY.acquire_many(if held + size > BYTES_FREE { length } else { 0 });
        let Ok(share) = share.await else { return foreign("the program is ending") };
        let mut body = vec![0; size];
        self.stream.read_exact(&mut body).await.map_err(|error| broken(&error))?;
        Ok(Frame { id: i16::from_be_bytes([high, low]), flags, opcode, body, _share: share })
    }
}

/// Returns the moment after this time. More than a year counts as a year.
fn after(time: Duration) -> Instant {
    Instant::now() + time.min(Duration::from_hours(24 * 365))
}

fn page_request(statement: &str, state: Option<Vec<u8>>) -> Envelope {
    let query_params = QueryParams {
        page_size: Some(PAGE_ROWS),
        paging_state: state.map(CBytes::new),
        ..QueryParams::default()
    };
    let query = BodyReqQuery { query: statement.to_owned(), query_params };
    Envelope::new_query(query, Flags::empty(), Version::V4)
}

fn broken(error: &io::Error) -> CqlFailure {
    // With TLS 1.3, a server refuses the client's certificate only after the handshake.
    tls::refusal(error).map_or_else(
        || CqlFailure::Broken(format!("the connection broke: {error}")),
        |why| CqlFailure::Login(format!("TLS: {why}")),
    )
}

fn unexpected(opcode: u8) -> CqlFailure {
    CqlFailure::Foreign(format!("the server's answer does not fit the request: opcode {opcode}"))
}
