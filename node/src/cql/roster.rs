//! Lists the open connections, and answers queries of `system.clients`.

use super::traces;
use group0_core::{
    cql::{
        ast::Select,
        reply::{CqlError, ResultSet},
    },
    value::Value,
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// The maximum number of characters that are kept of the name and of the version of a driver.
const DRIVER_CHARS_MAX: usize = 128;

type Row = BTreeMap<&'static str, Value>;

/// One row per connection, keyed by the client's address and by whether it uses TLS. The address
/// alone is not unique: a client may use one source port for both the TLS listener and the
/// plaintext listener.
type Rows = BTreeMap<(SocketAddr, bool), Row>;

/// The open connections of all listeners.
#[derive(Clone, Debug, Default)]
pub(super) struct Roster(Arc<Mutex<Rows>>);

/// Lists a connection until this value is dropped.
pub(super) struct Listed {
    roster: Roster,
    pub address: SocketAddr,
    has_tls: bool,
}

impl Roster {
    fn rows(&self) -> MutexGuard<'_, Rows> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn add(&self, address: SocketAddr, has_tls: bool) -> Listed {
        let row = Row::from([
            ("address", Value::Inet(address.ip())),
            ("port", Value::Int(address.port().into())),
            ("client_type", Value::text("cql")),
            ("connection_stage", Value::text("ESTABLISHED")),
            ("shard_id", Value::Int(0)),
            ("ssl_enabled", Value::Boolean(has_tls)),
            ("username", Value::text("anonymous")),
        ]);
        self.rows().insert((address, has_tls), row);
        Listed { roster: self.clone(), address, has_tls }
    }

    pub fn select(&self, select: &Select) -> Result<ResultSet, CqlError> {
        let rows = self.rows().values().cloned().collect();
        traces::select_from("system", rows, select)
    }
}

impl Listed {
    /// Records the version of the protocol and the options of the client's STARTUP.
    pub fn start(&self, version: u8, options: &BTreeMap<String, String>) {
        let mut rows = self.roster.rows();
        let Some(row) = rows.get_mut(&(self.address, self.has_tls)) else { return };
        row.insert("connection_stage", Value::text("AUTHENTICATING"));
        row.insert("protocol_version", Value::Int(version.into()));
        for column in ["driver_name", "driver_version"] {
            if let Some(text) = options.get(&column.to_ascii_uppercase()) {
                row.insert(column, Value::Text(text.chars().take(DRIVER_CHARS_MAX).collect()));
            }
        }
    }

    /// Records that the handshake is complete, and who has logged in.
    pub fn ready(&self, username: Option<String>) {
        let mut rows = self.roster.rows();
        let Some(row) = rows.get_mut(&(self.address, self.has_tls)) else { return };
        row.insert("connection_stage", Value::text("READY"));
        if let Some(username) = username {
            row.insert("username", Value::Text(username));
        }
    }
}

impl Drop for Listed {
    fn drop(&mut self) {
        self.roster.rows().remove(&(self.address, self.has_tls));
    }
}
