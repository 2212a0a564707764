//! Exchanges schemas with other nodes directly, without the log of group 0. A node does so until
//! the upgrade is complete, and in recovery. It pushes its own changes, and pulls the schema of
//! each host that has a different schema version.
//!
//! A node also records the hosts with which it has exchanged schemas since its process started.
//! During a rolling restart, the operator checks this record before it restarts the next pod, so
//! that no schema change exists only on that pod.

use super::{Node, Purpose, Timer, boot::Boot};
use crate::{
    cql::reply::{SchemaChange, SchemaEvent, SchemaTarget},
    gossip::Endpoint,
    ids::{Generation, GroupId, HostId},
    io::{Apply, Migration, PeerRequest, RequestId},
    schema::{Merged, RowKey, Rows, Schema, SchemaTable},
    store::{Table, Write},
    upgrade::{UpgradeState, machine},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long the schema versions of this node and another host must differ before this node pulls
/// the schema of that host. Usually that host pushes the missing change within this time.
const PULL_DELAY: Duration = Duration::from_millis(500);

/// The maximum number of pushes that wait for the first exchange of a process. Peers pull the
/// changes of further pushes.
const HELD_MAX: usize = 64;

/// The schema exchanges with other hosts.
#[derive(Debug, Default)]
pub struct Sync {
    /// The hosts with which this node has exchanged schemas since its process started, each with
    /// its gossip generation at the time of the exchange. Any of these counts as an exchange:
    /// - a completed pull;
    /// - a comparison that found equal schema versions;
    /// - after the upgrade, any comparison, because the log of group 0 delivers all changes.
    pub pulled_from: BTreeMap<HostId, Generation>,
    seen: BTreeMap<HostId, uuid::Uuid>,
    /// The pushes that wait for the first exchange, with the requests of their clients.
    held: Vec<(Rows, RequestId)>,
}

/// The writes to the store and the events for clients that a merge causes.
pub struct SchemaEffects {
    writes: Vec<Write>,
    events: Vec<SchemaEvent>,
}

impl SchemaEffects {
    /// `schema` is the result of the merge. Returns `None` if nothing has changed.
    pub fn of(schema: &Schema, merged: &Merged) -> Option<Self> {
        if merged.is_empty() {
            return None;
        }
        Some(Self { writes: schema.writes(merged), events: schema_events(schema, merged) })
    }
}

impl Node {
    /// Merges rows, makes them durable and notifies clients. Returns whether anything has changed.
    pub(super) fn merge_rows(&mut self, rows: &Rows) -> bool {
        let merged = self.schema.merge(rows);
        self.schema_changed(&merged)
    }

    /// Merges a peer's whole schema. Returns whether anything has changed.
    pub(super) fn merge_copy(&mut self, copy: &Migration) -> bool {
        self.local.raise_purge_horizon(&mut self.effects.persist, copy.purge_horizon);
        self.merge_rows(&copy.rows)
    }

    /// Deletes these cells of the schema without leaving a deletion.
    pub(super) fn delete_cells(&mut self, rows: &Rows) {
        let merged = self.schema.delete_cells(rows);
        self.schema_changed(&merged);
    }

    fn schema_changed(&mut self, merged: &Merged) -> bool {
        let Some(effects) = SchemaEffects::of(&self.schema, merged) else { return false };
        self.publish_schema(effects);
        true
    }

    /// Stores a change of the schema, and notifies clients.
    pub(super) fn publish_schema(&mut self, effects: SchemaEffects) {
        self.effects.persist.writes.extend(effects.writes);
        self.effects.apply.extend(effects.events.into_iter().map(Apply::SchemaChanged));
        self.watchers.touch();
    }

    /// Deletes all schema rows of a new node before it installs its first snapshot of group 0. The
    /// node may have pulled rows in an earlier attempt to join, and group 0 may not have these
    /// rows.
    pub(super) fn forget_schema(&mut self) {
        self.effects.persist.writes.push(Write::DeleteRange(Table::Schema, vec![], vec![u8::MAX]));
        self.schema = Schema::default();
    }

    /// Like [`Self::receive_rows`] for a peer's whole schema.
    pub(super) fn receive_copy(&mut self, copy: &Migration) {
        let is_merged = self.boot.is_completed()
            && !self.upgrade.machine.defers_rows()
            && self.upgrade_state() != UpgradeState::PostRaft;
        if is_merged {
            self.merge_copy(copy);
        } else {
            self.receive_rows(&copy.rows);
        }
    }

    /// Handles schema rows that another node sent outside the log of group 0. Merges them into the
    /// schema, with three exceptions:
    /// - While this node waits to join the ring or is joining through group 0, it ignores the rows.
    ///   Its schema must come only from the member through which it joins.
    /// - While the upgrade is comparing schemas, this node defers the rows until that step ends.
    /// - After the upgrade, this node instead proposes the rows that it lacks as a command of
    ///   group 0.
    pub(super) fn receive_rows(&mut self, rows: &Rows) {
        if matches!(self.boot, Boot::RequestingApproval { .. } | Boot::JoiningGroup0(..)) {
            return;
        }
        if self.upgrade.machine.defers_rows() {
            let _ = self.upgrade.deferred_rows.merge(rows);
        } else if self.upgrade_state() == UpgradeState::PostRaft {
            let missing_rows =
                crate::schema::Schema::from_rows(rows).rows_missing_from(self.schema.rows());
            if !missing_rows.is_empty() {
                self.propose_merge(missing_rows, "schema rows from a node outside group 0", None);
            }
        } else {
            self.merge_rows(rows);
        }
    }

    /// Pushes the schema change of a client's request to every live peer. Before the first exchange
    /// of this process, the push waits: only an exchange shows whether the change is based on a
    /// table that the cluster has dropped.
    pub(super) fn push_rows(&mut self, rows: Rows, request: RequestId) {
        let live: Vec<_> = self.cluster.live_peers().collect();
        if !self.sync.pulled_from.is_empty() {
            for host in live {
                let update = PeerRequest::DefinitionsUpdate(rows.clone());
                self.call(host, update, Purpose::Push(host, request));
            }
        } else if !live.is_empty() && self.sync.held.len() < HELD_MAX {
            self.sync.held.push((rows, request));
        }
    }

    /// Compares schemas with a host at once, because the host or this node has started or returned.
    pub(super) fn exchange_schema(&mut self, host: HostId) {
        let is_peer = self.cluster.hosts().contains(&host);
        if is_peer
            && !self
                .calls
                .any(|purpose| matches!(purpose, Purpose::Exchanged(of, _) if *of == host))
        {
            let start = self.cluster.generation_of(host);
            self.call(host, PeerRequest::SchemaCheck, Purpose::Exchanged(host, start));
        }
    }

    /// Builds a request for the schema rows that this node lacks. During its first boot, the node
    /// asks for all rows, because it may delete the rows that it has before the reply arrives.
    pub(super) fn pull_request(&self, snapshot_of: Option<GroupId>) -> PeerRequest {
        let known = self.boot.is_completed().then(|| self.schema.digests().clone());
        PeerRequest::MigrationRequest { snapshot_of, known }
    }

    fn pull_in_background(&mut self, host: HostId) {
        let start = self.cluster.generation_of(host);
        let is_running = |purpose: &Purpose| match purpose {
            Purpose::BackgroundPull(of, at) => (*of, *at) == (host, start),
            _ => false,
        };
        if !self.calls.any(is_running) {
            self.call(host, self.pull_request(None), Purpose::BackgroundPull(host, start));
        }
    }

    /// Handles the schema version that gossip reports for another host:
    /// - If the nodes have not exchanged schemas since either one started, starts an exchange now.
    /// - Otherwise, if the versions differ, checks again after `PULL_DELAY`. If they still differ,
    ///   pulls the host's schema.
    ///
    /// After the upgrade, the node never pulls, because the log of group 0 delivers all changes.
    pub(super) fn schema_version_seen(&mut self, endpoint: &Endpoint) {
        let host = endpoint.host;
        let moved =
            self.sync.seen.insert(host, endpoint.schema_version) != Some(endpoint.schema_version);
        if moved {
            self.follow_purge(endpoint.schema_version);
            self.agreement_changed();
            if self.upgrade.machine.step().is_some() {
                self.upgrade_event(machine::Event::VersionChanged(host));
            }
        }
        let is_new = self.sync.pulled_from.get(&host) != Some(&endpoint.generation);
        if is_new && self.cluster.is_up(host) {
            self.exchange_schema(host);
        } else if endpoint.schema_version != self.schema_version()
            && !self.timers.is_set(Timer::SyncCheck(host))
        {
            self.timers.set(Timer::SyncCheck(host), self.now.elapsed + PULL_DELAY);
        }
    }

    pub(super) fn sync_check(&mut self, host: HostId) {
        let Some(endpoint) = self.cluster.endpoints().get(&host) else { return };
        let differs =
            endpoint.status.is_member() && endpoint.schema_version != self.schema_version();
        let is_exchanged = self.sync.pulled_from.get(&host) == Some(&endpoint.generation);
        let pulls = self.upgrade_state() != UpgradeState::PostRaft && self.boot.is_completed();
        let busy = self
            .calls
            .any(|purpose| matches!(purpose, Purpose::BackgroundPull(of, _) if *of == host));
        if !self.cluster.is_up(host) || busy {
            return;
        }
        if differs && pulls {
            self.pull_in_background(host);
        } else if !is_exchanged {
            self.exchange_schema(host);
        }
    }

    /// Handles another host's answer to a request for its schema version. This node sends that
    /// request after each of its own starts, and after each start of the other host. If this node
    /// has not completed the upgrade and the versions differ, it pulls the host's schema.
    pub(super) fn exchange_compared(
        &mut self,
        host: HostId,
        start: Generation,
        version: uuid::Uuid,
    ) {
        if version == self.schema_version() || self.upgrade_state() == UpgradeState::PostRaft {
            self.exchange_completed(host, start);
        } else {
            self.pull_in_background(host);
        }
    }

    /// Records that this node has exchanged schemas with `host`. `start` is the gossip generation
    /// of the host when the exchange began. If the host has restarted in the meantime, the answer
    /// may come from its previous process, so the exchange starts again.
    pub(super) fn exchange_completed(&mut self, host: HostId, start: Generation) {
        if self.cluster.generation_of(host) == start {
            self.sync.pulled_from.insert(host, start);
            self.watchers.touch();
            for (rows, request) in std::mem::take(&mut self.sync.held) {
                self.push_rows(rows, request);
            }
        } else {
            self.exchange_schema(host);
        }
    }

    /// Compares schemas with a host after a delay, if the host is still up by then.
    pub(super) fn compare_later(&mut self, host: HostId) {
        self.timers.set(Timer::SyncCheck(host), self.now.elapsed + PULL_DELAY);
    }
}

/// The events that drivers get for a merge: at most one for each keyspace, table and type.
fn schema_events(schema: &Schema, merged: &Merged) -> Vec<SchemaEvent> {
    let is_view = |keyspace: &str, name: &str| {
        let key = element_key(keyspace, Element::View, name);
        schema.rows().is_live(&key) || merged.gone.is_live(&key)
    };
    // The columns and versions of views are in the same system tables as those of tables.
    let reported = |(keyspace, target, name)| {
        let target = if target == Element::Table && is_view(keyspace, name) {
            Element::View
        } else {
            target
        };
        (keyspace, target, name)
    };
    let touched = merged.changed.keys().chain(merged.gone.keys());
    let touched: BTreeSet<_> = touched.filter_map(element).collect();
    let elements: BTreeSet<_> = touched.into_iter().map(reported).collect();
    let events = elements.into_iter().filter_map(|(keyspace, target, name)| {
        let key = element_key(keyspace, target, name);
        let (was, is) = (merged.gone.is_live(&key), schema.rows().is_live(&key));
        let was = was || (is && !merged.changed.is_live(&key));
        let change = match (was, is) {
            (true, true) => SchemaChange::Updated,
            (false, true) => SchemaChange::Created,
            (true, false) => SchemaChange::Dropped,
            (false, false) => return None,
        };
        Some(SchemaEvent {
            change,
            target: target.into(),
            keyspace: keyspace.to_owned(),
            name: name.to_owned(),
        })
    });
    let mut events: Vec<_> = events.collect();
    events.sort_by_key(rank);
    events
}

/// Returns the sort key for the events of one schema change. The order ensures that a CQL driver
/// never gets an event for a table or type in a keyspace that it does not know. As in ScyllaDB, the
/// creation of a keyspace comes before the events for its tables and types, and the drop of a
/// keyspace comes after them.
const fn rank(event: &SchemaEvent) -> u8 {
    match (event.change, event.target) {
        (SchemaChange::Dropped, SchemaTarget::Table) => 3,
        (SchemaChange::Dropped, SchemaTarget::Type) => 4,
        (SchemaChange::Dropped, SchemaTarget::Keyspace) => 5,
        (_, SchemaTarget::Keyspace) => 0,
        (_, SchemaTarget::Type) => 1,
        (_, SchemaTarget::Table) => 2,
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Element {
    Keyspace,
    Table,
    View,
    Type,
}

impl From<Element> for SchemaTarget {
    fn from(element: Element) -> Self {
        match element {
            Element::Keyspace => Self::Keyspace,
            Element::Table | Element::View => Self::Table,
            Element::Type => Self::Type,
        }
    }
}

/// The schema element that a row belongs to.
fn element(key: &RowKey) -> Option<(&str, Element, &str)> {
    let keyspace = key.parts.get(0)?;
    let Some(name) = key.parts.get(1) else {
        return Some((keyspace, Element::Keyspace, ""));
    };
    let element = match key.table {
        SchemaTable::Types => Element::Type,
        SchemaTable::Views => Element::View,
        _ => Element::Table,
    };
    Some((keyspace, element, name))
}

fn element_key(keyspace: &str, element: Element, name: &str) -> RowKey {
    match element {
        Element::Keyspace => RowKey::new(SchemaTable::Keyspaces, [keyspace]),
        Element::Table => RowKey::new(SchemaTable::Tables, [keyspace, name]),
        Element::View => RowKey::new(SchemaTable::Views, [keyspace, name]),
        Element::Type => RowKey::new(SchemaTable::Types, [keyspace, name]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::ddl::tests::World;

    /// The events that clients get for a statement.
    fn reported(world: &mut World, statement: &str) -> Vec<String> {
        let mut schema = world.schema.clone();
        let change = world.run(statement).expect(statement).expect("it changes something");
        let merged = schema.merge(&change.rows);
        let events = schema_events(&schema, &merged).into_iter();
        events
            .map(|event| format!("{:?} {:?} {}", event.change, event.target, event.name))
            .collect()
    }

    #[test]
    fn clients_are_notified_of_views_that_change_with_their_table() {
        let mut world = World::with(&["CREATE TABLE t (k int PRIMARY KEY, v int)"]);
        let view = "CREATE MATERIALIZED VIEW mv AS SELECT * FROM t WHERE v IS NOT NULL AND k IS \
                    NOT NULL PRIMARY KEY (v, k)";
        assert_eq!(reported(&mut world, view), ["Created Table mv"]);
        assert_eq!(
            reported(&mut world, "ALTER TABLE t ADD x int"),
            ["Updated Table t", "Updated Table mv"]
        );
        assert_eq!(reported(&mut world, "ALTER TABLE t WITH comment = 'x'"), ["Updated Table t"]);
        assert_eq!(reported(&mut world, "DROP MATERIALIZED VIEW mv"), ["Dropped Table mv"]);
    }

    #[test]
    fn a_dropped_keyspace_is_told_after_everything_in_it() {
        let mut world = World::with(&[
            "CREATE TYPE u (x int)",
            "CREATE TABLE t (k int PRIMARY KEY, v frozen<u>)",
        ]);
        assert_eq!(
            reported(&mut world, "DROP KEYSPACE ks"),
            ["Dropped Table t", "Dropped Type u", "Dropped Keyspace "]
        );
    }
}
