//! Stores the traces of recent requests, and uses them to answer queries on the keyspace
//! `system_traces`. Each node has only the traces of its own requests.

use group0_core::{
    cql::{
        ast::Select,
        function::Moment,
        reply::{CqlError, ResultSet},
        select,
    },
    ids::{Micros, TimeUuid},
    schema::Schema,
    system,
    value::Value,
};
use std::{
    collections::{BTreeMap, VecDeque},
    hash::{BuildHasher, RandomState},
    net::IpAddr,
    sync::{Mutex, PoisonError},
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use uuid::Uuid;

/// The keyspace of the traces.
pub(super) const KEYSPACE: &str = "system_traces";

/// The maximum number of traces that a node keeps. The oldest ones are removed first.
const TRACES_MAX: usize = 256;

/// The maximum length in bytes of the statement in a trace.
const STATEMENT_MAX: usize = 1024;

/// A request that a client asked to trace.
#[derive(Clone, Debug)]
pub(super) struct Trace {
    pub id: Uuid,
    start: Micros,
    client: IpAddr,
    statement: String,
    took: Duration,
}

/// The recent traces of all connections.
#[derive(Debug, Default)]
pub(super) struct Traces(Mutex<VecDeque<Trace>>);

impl Trace {
    /// Begins a trace.
    pub fn begin(client: IpAddr, statement: &str) -> Self {
        let start = now();
        // Each RandomState hashes with other keys. So two traces that start at the same time get
        // different ids.
        let id = TimeUuid::new(start, RandomState::new().hash_one(start.0)).0;
        let end = statement.floor_char_boundary(STATEMENT_MAX);
        let statement = statement.get(..end).unwrap_or_default().to_owned();
        Self { id, start, client, statement, took: Duration::ZERO }
    }

    fn session(&self) -> BTreeMap<&'static str, Value> {
        BTreeMap::from([
            ("session_id", Value::Uuid(self.id)),
            ("client", Value::Inet(self.client)),
            ("command", Value::text("QUERY")),
            ("duration", Value::Int(micros(self.took))),
            ("parameters", Value::text_map([("query", self.statement.as_str())])),
            ("request", Value::text("Execute CQL3 query")),
            ("started_at", Value::Timestamp(self.start.0 / 1000)),
        ])
    }

    /// The beginning and the end of the request. Clients treat a trace without events as missing.
    fn events(&self) -> [BTreeMap<&'static str, Value>; 2] {
        let event = |number: u64, activity, elapsed: Duration| {
            let at = Micros(self.start.0.saturating_add(micros(elapsed).into()));
            BTreeMap::from([
                ("session_id", Value::Uuid(self.id)),
                ("event_id", Value::Uuid(TimeUuid::new(at, number).0)),
                ("activity", Value::text(activity)),
                ("source_elapsed", Value::Int(micros(elapsed))),
                ("thread", Value::text("shard 0")),
            ])
        };
        [
            event(1, "The request was received", Duration::ZERO),
            event(2, "The answer is ready", self.took),
        ]
    }
}

fn micros(duration: Duration) -> i32 {
    i32::try_from(duration.as_micros()).unwrap_or(i32::MAX)
}

impl Traces {
    /// Stores a trace once its request is answered. `took` is the duration of the request.
    pub fn end(&self, trace: Trace, took: Duration) {
        let mut traces = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if traces.len() >= TRACES_MAX {
            traces.pop_front();
        }
        traces.push_back(Trace { took, ..trace });
    }

    /// Answers a `SELECT` from a table of [`KEYSPACE`].
    pub fn select(&self, select: &Select) -> Result<ResultSet, CqlError> {
        let name = select.from.name.as_str();
        let traces = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let rows: Vec<_> = match name {
            "sessions" => traces.iter().map(Trace::session).collect(),
            "events" => traces.iter().flat_map(Trace::events).collect(),
            _ => Vec::new(),
        };
        select_from(KEYSPACE, rows, select)
    }
}

/// Answers a `SELECT` from a system table that has these rows. A missing column is null.
pub(super) fn select_from(
    keyspace: &str,
    rows: Vec<BTreeMap<&str, Value>>,
    select: &Select,
) -> Result<ResultSet, CqlError> {
    let table = system::read::resolve(&Schema::default(), &select.from, Some(keyspace))?;
    let row = |mut row: BTreeMap<&str, Value>| {
        table.columns.iter().map(|column| row.remove(column.name.as_str())).collect()
    };
    let rows = rows.into_iter().map(row).collect();
    let moment = Moment::new(now(), RandomState::new().hash_one(0));
    select::select(&system::table_data(table, rows), select, moment)
}

fn now() -> Micros {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Micros(i64::try_from(elapsed.as_micros()).unwrap_or(i64::MAX))
}
