//! Reads what the open requests for the whole cluster would do: change a replication, or truncate a table.

use super::placement::missing_is_empty;
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    scylla::facts::{
        cluster::{Activity, Replicas, ReplicationChange},
        node::DATA_CENTERS_MAX,
        rows::{HOSTS_MAX, kept},
    },
};
use std::collections::{BTreeMap, BTreeSet};

const KIND: &str = "keyspace_rf_change";
const KEYSPACE: &str = "new_keyspace_rf_change_ks_name";
const OPTIONS: &str = "new_keyspace_rf_change_data";

impl Session {
    /// Sends no request unless this activity has an open request without a host.
    pub(crate) async fn add_parameters(
        &mut self,
        activity: &mut Activity,
    ) -> Result<(), CqlFailure> {
        let mut open = activity.requests.iter().filter(|request| request.ended.is_none());
        if !open.clone().any(|request| request.host.is_none()) {
            return Ok(());
        }
        let is_queued = open.any(|request| request.kind == KIND && !request.is_abandoned);

        // Up to 2025.2, the topology has the one change that waits. Nothing clears it, and a later
        // release prefers it to the parameters of a request.
        let mut in_topology = None;
        let mut live = BTreeSet::new();
        let note = |[slot, id, keyspace, options, queue]: [Cell<'_>; 5]| {
            live.extend(queue.items().chain([id]).filter_map(Cell::uuid));
            if in_topology.is_none() && (is_queued || slot.text() == Some(KIND)) {
                in_topology = change(keyspace, options);
            }
        };
        let columns = [
            "global_topology_request",
            "global_topology_request_id",
            KEYSPACE,
            OPTIONS,
            "global_requests",
        ];
        missing_is_empty(self.cql.scan("system.topology", columns, 1, note).await)?;
        activity.changes.extend(in_topology);

        let note = |[id, done, table, keyspace, options]: [Cell<'_>; 5]| {
            if done.is_true() || activity.changes.len() >= HOSTS_MAX {
                return;
            }

            activity.changes.extend(change(keyspace, options));
            // A request that another one has overwritten never runs.
            if id.uuid().is_some_and(|id| live.contains(&id)) {
                activity.truncations.extend(table.uuid());
            }
        };
        let columns = ["id", "done", "truncate_table_id", KEYSPACE, OPTIONS];
        missing_is_empty(self.cql.scan("system.topology_requests", columns, 3, note).await)
    }
}

fn change(keyspace: Cell<'_>, options: Cell<'_>) -> Option<ReplicationChange> {
    // A map has its keys and values in turn.
    let texts: Vec<_> = options.items().map(|cell| cell.text().unwrap_or_default()).collect();
    let pairs = texts.as_chunks::<2>().0.iter().map(|pair| (pair[0], pair[1]));

    Some(ReplicationChange { keyspace: kept(keyspace.text()?), places: places(pairs) })
}

/// Reads `replication:PLACE` with a number, and `replication:PLACE:INDEX` with a rack. The index -1
/// stands for an empty list.
fn places<'a>(options: impl Iterator<Item = (&'a str, &'a str)>) -> BTreeMap<String, Replicas> {
    let mut places = BTreeMap::new();

    for (key, value) in options {
        let Some(key) = key.strip_prefix("replication:") else { continue };
        if places.len() >= DATA_CENTERS_MAX {
            break;
        }

        if let Some((place, index)) = key.rsplit_once(':') {
            let entry = places.entry(kept(place)).or_insert(Replicas::Racks(BTreeSet::new()));
            if let Replicas::Racks(racks) = entry
                && index != "-1"
            {
                racks.insert(kept(value));
            }
        } else if let Ok(count) = value.parse() {
            places.insert(kept(key), Replicas::Count(count));
        }
    }

    places
}

#[test]
fn a_change_has_numbers_and_lists_of_racks() {
    let options = [
        ("durable_writes:value", "1"),
        ("replication:class", "NetworkTopologyStrategy"),
        ("replication:east", "2"),
        ("replication:north:-1", ""),
        ("replication:west:0", "r1"),
        ("replication:west:1", "r2"),
    ];
    let expected = [
        ("east".to_owned(), Replicas::Count(2)),
        ("north".to_owned(), Replicas::Racks([].into())),
        ("west".to_owned(), Replicas::Racks(["r1".into(), "r2".into()].into())),
    ];

    assert_eq!(places(options.into_iter()), expected.into());
}
