//! The state of a connection after its handshake, and the answers to its requests.

use super::{
    Backend, CqlServer, READS_MAX,
    compression::Compression,
    prepared::{self, Remembered},
    traces,
};
use group0_core::{
    cql::{
        ast::Statement,
        bind::bind,
        frame::{ErrorBody, Event, Parameters, Request, Response, RowsBody},
        paging::{Page, Position},
        parse::{self, Prepared},
        reply::{ClientReply, CqlError},
    },
    io::ClientRequest,
    value::CqlType,
};
use std::{
    collections::BTreeSet,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// The options that the node offers. The `SCYLLA…` options make drivers treat the node as a
/// ScyllaDB node with one shard. Drivers then open only one connection to the node.
const SUPPORTED: [(&str, &[&str]); 8] = [
    ("COMPRESSION", &Compression::NAMES),
    ("CQL_VERSION", &["3.4.5"]),
    ("PROTOCOL_VERSIONS", &["3/v3", "4/v4"]),
    ("SCYLLA_NR_SHARDS", &["1"]),
    ("SCYLLA_PARTITIONER", &["org.apache.cassandra.dht.Murmur3Partitioner"]),
    ("SCYLLA_SHARD", &["0"]),
    ("SCYLLA_SHARDING_ALGORITHM", &["biased-token-round-robin"]),
    ("SCYLLA_SHARDING_IGNORE_MSB", &["12"]),
];

/// The consistency levels ANY and EACH_QUORUM, which are for writes only.
const FOR_WRITES: [(u16, &str); 2] = [(0, "ANY"), (7, "EACH_QUORUM")];

/// The log shows this many characters of a write.
const LOGGED_CHARS_MAX: usize = 200;

/// A permit for one read. A connection has [`READS_MAX`] of them.
pub(super) type Read = OwnedSemaphorePermit;

/// The answer to a request. The answer to a read holds a permit until it is written.
pub(super) struct Answer {
    pub response: Response,
    pub read: Option<Read>,
}

impl From<Response> for Answer {
    fn from(response: Response) -> Self {
        Self { response, read: None }
    }
}

/// The state of a connection.
#[derive(Debug)]
pub(super) struct Session<B> {
    server: Arc<CqlServer<B>>,
    /// The kinds of events for which the client has registered.
    kinds: Mutex<BTreeSet<String>>,
    keyspace: Mutex<Option<String>>,
    reads: Arc<Semaphore>,
    client: SocketAddr,
}

impl<B: Backend> Session<B> {
    /// Creates the state of a connection whose handshake is complete.
    pub fn new(server: Arc<CqlServer<B>>, client: SocketAddr) -> Self {
        let reads = Arc::new(Semaphore::new(READS_MAX));
        Self { server, kinds: Mutex::default(), keyspace: Mutex::default(), reads, client }
    }

    /// Whether the client registered for events of this kind.
    pub fn wants(&self, kind: &str) -> bool {
        self.kinds().contains(kind)
    }

    /// Whether the client registered for any events.
    pub fn wants_any(&self) -> bool {
        !self.kinds().is_empty()
    }

    fn kinds(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.kinds.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the text of the statement that a request runs or prepares, or `None` for any other
    /// request.
    pub fn statement(&self, request: &Request) -> Option<String> {
        match request {
            Request::Query { text, .. } | Request::Prepare { text } => Some(text.clone()),
            Request::Execute { id, .. } => Some(
                self.server.prepared.get(id).map_or_else(String::new, |known| known.text.clone()),
            ),
            Request::Batch { .. } => Some("BATCH".to_owned()),
            _ => None,
        }
    }

    /// Answers one request.
    pub async fn answer(&self, request: Request) -> Answer {
        self.respond(request).await.unwrap_or_else(|error| Response::Error(error).into())
    }

    async fn respond(&self, request: Request) -> Result<Answer, ErrorBody> {
        match request {
            Request::Options => Ok(supported().into()),
            Request::Startup(_) => Err(already_started("STARTUP")),
            Request::Register(kinds) => self.register(kinds).map(Answer::from),
            Request::AuthResponse(_) => Err(already_started("AUTH_RESPONSE")),
            Request::Batch { writes: 0 } => Ok(Response::Void.into()),
            Request::Batch { .. } => {
                Err(invalid("BATCH is not supported: a metadata node stores no data"))
            }
            Request::Query { text, parameters } => {
                let read = self.begin_read().await;
                self.query(text, &parameters, read).await
            }
            Request::Prepare { text } => {
                let read = self.begin_read().await;
                Ok(Answer { response: self.prepare(text).await?, read })
            }
            Request::Execute { id, parameters } => {
                let read = self.begin_read().await;
                self.execute(id, &parameters, read).await
            }
        }
    }

    /// Limits the number of statements that this connection processes at once. Every statement
    /// waits here first, so that one connection cannot fill the queue of [`super::load`].
    async fn begin_read(&self) -> Option<Read> {
        self.reads.clone().acquire_owned().await.ok()
    }

    /// Registers the client for events of these kinds, in addition to the kinds that it registered
    /// for earlier. If one of the kinds is unknown, returns an error and registers the client for
    /// none of them.
    fn register(&self, kinds: Vec<String>) -> Result<Response, ErrorBody> {
        if let Some(unknown) = kinds.iter().find(|kind| !Event::KINDS.contains(&kind.as_str())) {
            return Err(ErrorBody::Protocol(format!("Invalid event type: {unknown}")));
        }
        self.kinds().extend(kinds);
        Ok(Response::Ready)
    }

    async fn query(
        &self,
        text: String,
        parameters: &Parameters,
        read: Option<Read>,
    ) -> Result<Answer, ErrorBody> {
        // No token is shorter than a byte.
        let memory = self.server.load.statement(text.len()).await;
        let prepared = parse::prepare(&text).map_err(ErrorBody::Cql)?;
        let _memory = self.memory_for(&prepared, memory)?;

        let statement = bind(&prepared, &parameters.values).map_err(ErrorBody::Cql)?;
        drop(prepared);
        let request = ClientRequest { statement, text, keyspace: self.keyspace() };
        self.run(request, parameters, None, read).await
    }

    /// The memory that a parsed statement keeps until it is answered.
    fn memory_for<'s>(
        &'s self,
        prepared: &Prepared,
        reserved: Option<SemaphorePermit<'s>>,
    ) -> Result<Option<SemaphorePermit<'s>>, ErrorBody> {
        if prepared.statement.is_schema_change() {
            return self.server.load.change(prepared.tokens).map(Some).map_err(ErrorBody::Cql);
        }
        Ok(reserved)
    }

    async fn prepare(&self, text: String) -> Result<Response, ErrorBody> {
        let _memory = self.server.load.statement(text.len()).await;
        let prepared = parse::prepare(&text).map_err(ErrorBody::Cql)?;
        let remembered = Remembered { prepared, text, keyspace: self.keyspace(), columns: None };
        let body =
            prepared::describe(&self.server.backend, &remembered).await.map_err(ErrorBody::Cql)?;
        self.server
            .prepared
            .remember(body.id.clone(), Remembered { columns: body.columns.clone(), ..remembered });
        Ok(Response::Prepared(body))
    }

    async fn execute(
        &self,
        id: Vec<u8>,
        parameters: &Parameters,
        read: Option<Read>,
    ) -> Result<Answer, ErrorBody> {
        let remembered = self.server.prepared.get(&id).ok_or(ErrorBody::Unprepared(id))?;
        // The request gets a copy of the text and of its constants.
        let memory = self.server.load.statement(remembered.text.len()).await;
        let _memory = self.memory_for(&remembered.prepared, memory)?;

        let statement = bind(&remembered.prepared, &parameters.values).map_err(ErrorBody::Cql)?;
        let keyspace = remembered.keyspace.clone().or_else(|| self.keyspace());
        let request = ClientRequest { statement, text: remembered.text.clone(), keyspace };
        self.run(request, parameters, remembered.columns.as_deref(), read).await
    }

    /// Runs a statement and returns its answer. For a prepared statement, `known` holds the result
    /// columns that the node reported when the client prepared it.
    async fn run(
        &self,
        request: ClientRequest,
        parameters: &Parameters,
        known: Option<&[(String, CqlType)]>,
        read: Option<Read>,
    ) -> Result<Answer, ErrorBody> {
        if let Statement::Unsupported(what) = &request.statement {
            return Err(invalid(&format!("{what} is not supported by a metadata node")));
        }
        // Limit the number of concurrent reads, because their answers may need much memory. Schema
        // changes do not count, because their answers are short. A schema change may also wait a
        // long time for other nodes, and it must not block reads meanwhile.
        let read = read.filter(|_| !request.statement.is_schema_change());
        let response = self.ask(request, parameters, known).await?;
        Ok(Answer { response, read })
    }

    async fn ask(
        &self,
        mut request: ClientRequest,
        parameters: &Parameters,
        known: Option<&[(String, CqlType)]>,
    ) -> Result<Response, ErrorBody> {
        let page = page(parameters)?;
        if let Statement::Select(select) = &mut request.statement {
            if let Some((_, level)) =
                FOR_WRITES.iter().find(|(level, _)| *level == parameters.consistency)
            {
                return Err(invalid(&format!(
                    "{level} ConsistencyLevel is only supported for writes"
                )));
            }
            select.page = page;
        }
        let write: Option<String> = matches!(request.statement, Statement::Modify(_))
            .then(|| request.text.chars().take(LOGGED_CHARS_MAX).collect());
        let reply = match self.own_table(&request) {
            Some(reply) => reply,
            None => self.server.backend.query(request).await,
        };
        // The node accepts no other writes than those of a recovery by hand.
        if let Some(statement) = write.filter(|_| !matches!(reply, ClientReply::Error(_))) {
            tracing::warn!(target: "cql", client = %self.client, ?statement, "a CQL client has sent a step of a recovery");
        }
        match reply {
            ClientReply::Void => Ok(Response::Void),
            ClientReply::SetKeyspace(keyspace) => {
                *self.keyspace.lock().unwrap_or_else(PoisonError::into_inner) =
                    Some(keyspace.clone());
                Ok(Response::SetKeyspace(keyspace))
            }
            ClientReply::Rows(set) => {
                let user_types =
                    prepared::user_types(&self.server.backend, &set.keyspace, &set.columns).await;
                let skip_metadata =
                    parameters.skip_metadata && known == Some(set.columns.as_slice());
                let paging_state = set.next.as_ref().map(Position::encode);
                Ok(Response::Rows(RowsBody { set, paging_state, skip_metadata, user_types }))
            }
            ClientReply::SchemaChange(event) => Ok(Response::SchemaChange(event)),
            ClientReply::Error(error) => Err(ErrorBody::Cql(error)),
        }
    }

    /// Answers a `SELECT` on the tables of traces or client connections. The CQL server holds this
    /// data, not the backend. Returns `None` for any other statement.
    fn own_table(&self, request: &ClientRequest) -> Option<ClientReply> {
        let Statement::Select(select) = &request.statement else { return None };
        let keyspace = select.from.keyspace.as_ref().or(request.keyspace.as_ref());
        let rows = match (keyspace?.as_str(), select.from.name.as_str()) {
            (traces::KEYSPACE, _) => self.server.traces.select(select),
            ("system", "clients") => self.server.roster.select(select),
            _ => return None,
        };
        Some(rows.map_or_else(ClientReply::Error, ClientReply::Rows))
    }

    fn keyspace(&self) -> Option<String> {
        self.keyspace.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

fn already_started(message: &str) -> ErrorBody {
    ErrorBody::Protocol(format!(
        "Unexpected message {message}, the connection is already initialized"
    ))
}

fn invalid(message: &str) -> ErrorBody {
    ErrorBody::Cql(CqlError::Invalid(message.to_owned()))
}

/// The answer to OPTIONS.
pub(super) fn supported() -> Response {
    let option = |(key, values): (&str, &[&str])| {
        (key.to_owned(), values.iter().map(|value| (*value).to_owned()).collect())
    };
    Response::Supported(SUPPORTED.into_iter().map(option).collect())
}

/// Returns the page that the client requests.
fn page(parameters: &Parameters) -> Result<Page, ErrorBody> {
    let invalid = || ErrorBody::Protocol("Invalid value for the paging state".to_owned());
    let start = parameters.paging_state.as_deref().map(Position::decode);
    let size = parameters.page_size.and_then(|size| usize::try_from(size).ok());
    Ok(Page {
        size: size.filter(|size| *size > 0),
        start: start.map_or(Ok(Position::default()), |start| start.ok_or_else(invalid))?,
    })
}
