//! Answers `SELECT` and `DESCRIBE`, and handles other statements that do not change the schema.

use super::{Node, recovery};
use crate::{
    cql::{
        ast::{Modification, Modify, Operator, Select, Statement, Term},
        function::Moment,
        reply::{ClientReply, CqlError, ResultSet},
        select,
    },
    gossip::Endpoint,
    io::{ClientRequest, Reply, RequestId},
    schema::Table,
    system::{self, ClusterDescription, SchemaQuery, SchemaRead},
    value::Value,
};
use std::{collections::BTreeMap, net::SocketAddr};

/// The Cassandra release that this node reports. Drivers decide by it which schema tables they
/// read.
const RELEASE_VERSION: &str = "3.0.8";
const CQL_VERSION: &str = "3.4.5";
const PARTITIONER: &str = "org.apache.cassandra.dht.Murmur3Partitioner";
const SNITCHES: &str = "org.apache.cassandra.locator";

/// A row by column name. A missing column is null.
pub(super) type Named = BTreeMap<&'static str, Value>;

impl Node {
    /// Answers a read-only statement. A statement that reads the schema or its history runs outside
    /// this state machine, so that an expensive query does not delay the node.
    pub(super) fn answer_client(&self, id: RequestId, request: &ClientRequest) -> Reply {
        let keyspace = request.keyspace.as_deref();
        let answer = match &request.statement {
            Statement::Use(name) => self.use_keyspace(name),
            Statement::Select(select)
                if select.from.keyspace.as_deref().or(keyspace) == Some("system") =>
            {
                if select.from.name == "group0_history" {
                    let (select, history) = (Box::new(select.clone()), self.history.clone());
                    let query = SchemaQuery::History { select, moment: self.moment(), history };
                    return self.schema_read(id, keyspace, query);
                }
                self.select(select, keyspace).map(ClientReply::Rows)
            }
            Statement::Select(select) => {
                let select = Box::new(select.clone());
                let query = SchemaQuery::Select { select, moment: self.moment() };
                return self.schema_read(id, keyspace, query);
            }
            Statement::Describe(statement) => {
                let cluster = ClusterDescription {
                    name: self.settings.cluster_name.clone(),
                    partitioner: PARTITIONER,
                    snitch: self.snitch(),
                };
                let query = SchemaQuery::Describe { statement: statement.clone(), cluster };
                return self.schema_read(id, keyspace, query);
            }
            Statement::Batch(writes) if writes.is_empty() => Ok(ClientReply::Void),
            Statement::Batch(_) => Err(CqlError::Invalid(
                "BATCH is not supported: a metadata node stores no data".into(),
            )),
            Statement::Unsupported(what) => {
                Err(CqlError::Invalid(format!("{what} is not offered by a metadata node")))
            }
            other => Err(CqlError::Server(format!(
                "internal error: the statement {other:?} changes the schema but was handled as a \
                 query. Please report this bug"
            ))),
        };
        Reply::Client { id, reply: answer.unwrap_or_else(ClientReply::Error) }
    }

    fn schema_read(&self, id: RequestId, keyspace: Option<&str>, query: SchemaQuery) -> Reply {
        let (schema, keyspace) = (self.schema.clone(), keyspace.map(str::to_owned));
        Reply::SchemaRead { id, read: SchemaRead { schema, keyspace, query } }
    }

    /// The class name of the snitch with its package, which the configuration may omit.
    fn snitch(&self) -> String {
        let configured = self.settings.config.get("endpoint_snitch").map_or("", String::as_str);
        let class = configured
            .rsplit('.')
            .next()
            .filter(|class| !class.is_empty())
            .unwrap_or("SimpleSnitch");
        format!("{SNITCHES}.{class}")
    }

    fn use_keyspace(&self, name: &str) -> Result<ClientReply, CqlError> {
        let exists = system::catalog::KEYSPACES.contains(&name) || self.schema.has_keyspace(name);
        let missing = || CqlError::Invalid(format!("Keyspace '{name}' does not exist"));
        if exists { Ok(ClientReply::SetKeyspace(name.into())) } else { Err(missing()) }
    }

    /// Handles a client's write to a table. Almost all writes are refused. User tables accept no
    /// writes, because a metadata node stores no data. System tables accept only the writes that a
    /// person needs for a manual recovery.
    pub(super) fn modify(
        &mut self,
        modify: &Modify,
        session: Option<&str>,
    ) -> Result<ClientReply, CqlError> {
        let table = system::read::resolve(&self.schema, &modify.table, session)?;
        if recovery::accepts_manual_writes(&table.name, &table.keyspace) {
            if modify.checks_existence {
                let message = "System tables do not support IF [NOT] EXISTS. Nothing was changed";
                return Err(CqlError::Invalid(message.into()));
            }
            if deletes_all_rows(&table.name, &modify.change) {
                let truncation = Modify { change: Modification::Truncate, ..modify.clone() };
                return self.write_manually(&table.name, &truncation);
            }
            return self.write_manually(&table.name, modify);
        }
        let name = format!("{}.{}", table.keyspace, table.name);
        Err(if system::catalog::KEYSPACES.contains(&table.keyspace.as_str()) {
            CqlError::Unauthorized(format!(
                "{name} is written by the node itself and cannot be modified through CQL"
            ))
        } else {
            CqlError::Invalid(format!(
                "{name} cannot be written: this is a metadata node, which stores schema and no \
                 data"
            ))
        })
    }

    /// Answers a `SELECT` from the keyspace `system`, which shows the state of this node.
    fn select(&self, select: &Select, session: Option<&str>) -> Result<ResultSet, CqlError> {
        let table = system::read::resolve(&self.schema, &select.from, session)?;
        let rows = self.system_rows(&table);
        select::select_owned(system::table_data(table, rows), select, self.moment())
    }

    /// Returns the time and the random bits for CQL functions such as `now()`.
    ///
    /// The bits come from a clone of the node's random generator, because a read must not advance
    /// the generator. Clones of an unchanged generator all return the same bits. So the process's
    /// uptime is mixed in, to give different reads different bits.
    fn moment(&self) -> Moment {
        let elapsed = u64::try_from(self.now.elapsed.as_nanos()).unwrap_or(u64::MAX);
        Moment::new(self.now.wall, self.random.clone().next() ^ elapsed)
    }

    fn system_rows(&self, table: &Table) -> Vec<Vec<Option<Value>>> {
        let named = match table.name.as_str() {
            "local" => vec![self.local_row()],
            "peers" => self.peer_rows(),
            "scylla_local" => self.scylla_local_rows(),
            "discovery" => self.discovery_rows(),
            "raft" => self.raft_rows(),
            "raft_state" => self.raft_state_rows(),
            "topology" => self.topology_rows(),
            "cluster_status" => self.cluster_status_rows(),
            "config" => self.config_rows(),
            "versions" => vec![Named::from([
                ("key", Value::text("local")),
                ("version", Value::text(self.scylla_release().unwrap_or(super::admin::RELEASE))),
                (
                    "build_mode",
                    Value::text(if cfg!(debug_assertions) { "debug" } else { "release" }),
                ),
            ])],
            _ => vec![],
        };
        let project = |mut row: Named| {
            table.columns.iter().map(|column| row.remove(column.name.as_str())).collect()
        };
        named.into_iter().map(project).collect()
    }

    fn local_row(&self) -> Named {
        let me = self.cluster.gossip.me();
        let mut row = endpoint_row(me, &self.schema_version());
        row.extend([
            ("key", Value::text("local")),
            (
                "bootstrapped",
                Value::text(
                    self.local.get(super::local::key::BOOTSTRAPPED).unwrap_or("NEEDS_BOOTSTRAP"),
                ),
            ),
            ("broadcast_address", ip(self.settings.broadcast_address)),
            ("listen_address", ip(self.settings.broadcast_address)),
            ("cluster_name", Value::text(&self.settings.cluster_name)),
            ("cql_version", Value::text(CQL_VERSION)),
            ("gossip_generation", Value::Int(i32::try_from(self.generation.0).unwrap_or(i32::MAX))),
            ("native_protocol_version", Value::text("4")),
            ("partitioner", Value::text(PARTITIONER)),
        ]);
        row
    }

    fn peer_rows(&self) -> Vec<Named> {
        let row = |stored: &Endpoint| {
            let endpoint = self.cluster.endpoints().get(&stored.host).unwrap_or(stored);
            let mut row = endpoint_row(endpoint, &self.version_shown_by(endpoint));
            row.extend([("peer", ip(endpoint.address)), ("preferred_ip", ip(endpoint.address))]);
            row
        };
        let mut rows: Vec<_> = self.cluster.peers.rows().values().map(row).collect();
        rows.sort_by(|a, b| a.get("peer").cmp(&b.get("peer")));
        rows
    }

    fn scylla_local_rows(&self) -> Vec<Named> {
        let mut entries = self.local.entries().clone();
        entries.insert("group0_schema_version".into(), self.schema_version().to_string());
        entries.extend(self.scylla_markers().map(|(key, value)| (key.into(), value.into())));
        let enabled = entries.entry(super::local::key::ENABLED_FEATURES.into()).or_default();
        *enabled = self.scylla_features(enabled);
        entries
            .into_iter()
            .map(|(key, value)| {
                Named::from([("key", Value::Text(key)), ("value", Value::Text(value))])
            })
            .collect()
    }

    fn discovery_rows(&self) -> Vec<Named> {
        let known = self.group0.joining.discovery().known().into_iter().map(|peer| {
            let mut row =
                Named::from([("key", Value::text("peers")), ("ip_addr", ip(peer.address))]);
            row.extend(peer.host.map(|host| ("raft_server_id", Value::Uuid(host.0))));
            row
        });
        known.collect()
    }

    /// A single row with the state of the whole group. The entries of the log are not shown.
    fn raft_rows(&self) -> Vec<Named> {
        let row = self.group0.raft.as_ref().map(|(id, group)| {
            let status = group.status();
            let big = |number: u64| Value::Bigint(i64::try_from(number).unwrap_or(i64::MAX));
            Named::from([
                ("group_id", Value::Uuid(id.0)),
                ("vote_term", big(status.term)),
                ("commit_idx", big(status.commit)),
                ("index", big(status.last_index)),
                ("term", big(status.last_term)),
            ])
        });
        row.into_iter().collect()
    }

    fn raft_state_rows(&self) -> Vec<Named> {
        let Some((id, group)) = &self.group0.raft else { return vec![] };
        let configuration = group.configuration();
        let previous = configuration.outgoing.iter().map(|host| ("PREVIOUS", *host, true));
        let voters = configuration.voters.iter().map(|host| ("CURRENT", *host, true));
        let learners = configuration.learners.iter().map(|host| ("CURRENT", *host, false));
        let mut members: Vec<_> = voters.chain(learners).chain(previous).collect();
        members.sort_unstable();
        let named = |(disposition, host, can_vote): (&str, crate::ids::HostId, bool)| {
            Named::from([
                ("group_id", Value::Uuid(id.0)),
                ("disposition", Value::text(disposition)),
                ("server_id", Value::Uuid(host.0)),
                ("can_vote", Value::Boolean(can_vote)),
            ])
        };
        members.into_iter().map(named).collect()
    }

    fn config_rows(&self) -> Vec<Named> {
        let named = |(name, value): (&String, &String)| {
            Named::from([("name", Value::text(name)), ("value", Value::text(value))])
        };
        self.settings.config.iter().map(named).collect()
    }
}

/// Whether `change` deletes the only partition of this system table.
fn deletes_all_rows(table: &str, change: &Modification) -> bool {
    let key = match table {
        "discovery" => "peers",
        "group0_history" => "history",
        "topology" => "topology",
        _ => return false,
    };
    let Modification::Delete { columns, filter } = change else { return false };
    let [relation] = filter.as_slice() else { return false };
    columns.is_empty()
        && relation.columns == ["key"]
        && !relation.of_token
        && relation.operator == Operator::Equal
        && relation.terms == [Term::Text(key.into())]
}

/// The columns that `system.local` and `system.peers` share.
fn endpoint_row(endpoint: &Endpoint, schema_version: &uuid::Uuid) -> Named {
    let features: Vec<_> = endpoint.features.iter().map(String::as_str).collect();
    let mut row = Named::from([
        ("data_center", Value::text(&endpoint.data_center)),
        ("host_id", Value::Uuid(endpoint.host.0)),
        ("rack", Value::text(&endpoint.rack)),
        ("release_version", Value::text(RELEASE_VERSION)),
        ("rpc_address", ip(endpoint.rpc_address)),
        ("supported_features", Value::text(features.join(","))),
        ("tokens", Value::text_set(endpoint.tokens.iter().map(ToString::to_string))),
    ]);
    if !schema_version.is_nil() {
        row.insert("schema_version", Value::Uuid(*schema_version));
    }
    row
}

const fn ip(address: SocketAddr) -> Value {
    Value::Inet(address.ip())
}
