//! Reads the snapshots of a node, and the space that its data takes.

use crate::{
    client::{
        cql::{Cell, CqlFailure},
        route::Route,
        scylla::ask::{Access, Session},
    },
    scylla::instance::Space,
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::timeout;
use uuid::Uuid;

/// The most names of snapshots that are kept for one node.
const SNAPSHOTS_MAX: usize = 1_000;

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn bytes(value: &Value) -> Option<u64> {
    Some(value.as_f64()? as u64)
}

impl Access {
    /// Returns the bytes that only each snapshot takes, by its name. It needs no REST API.
    pub(crate) async fn snapshots(&self, route: &Route) -> Result<BTreeMap<String, u64>, String> {
        let mut session = self.open(route).await.map_err(|why| why.to_string())?;

        let mut sizes = BTreeMap::<String, u64>::new();
        let mut note = |[name, live]: [Cell<'_>; 2]| {
            let Some(name) = name.text() else { return };
            if sizes.len() < SNAPSHOTS_MAX || sizes.contains_key(name) {
                let size = sizes.entry(name.to_owned()).or_default();
                *size = size.saturating_add_signed(live.bigint().unwrap_or(0));
            }
        };
        let statement = "SELECT snapshot_name, live FROM system.snapshots";
        match session.cql.each_row(statement, &mut note).await {
            Err(why) if !why.is_missing() => Err(format!("system.snapshots: {why}")),
            _ => Ok(sizes),
        }
    }

    /// Returns each `KEYSPACE.TABLE` that the node has in the snapshot with this name.
    pub(crate) async fn tables_in_snapshot(
        &self,
        route: &Route,
        snapshot: &str,
    ) -> Result<BTreeSet<String>, String> {
        let mut session = self.open(route).await.map_err(|why| why.to_string())?;

        let mut tables = session.snapshots().await.map_err(|why| why.to_string())?;
        tables.retain(|(name, _)| name == snapshot);
        Ok(tables.into_iter().map(|(_, table)| table).collect())
    }

    /// Returns all figures that the node itself has.
    pub(crate) async fn space(&self, route: &Route) -> Result<Space, String> {
        let mut rest = self.loopback(route).await.map_err(|why| why.to_string())?;
        let mut size = async |path| {
            let answer = rest.read(path).await.map_err(|why| why.to_string())?;
            bytes(&answer).ok_or_else(|| format!("{path} has returned no number"))
        };

        Ok(Space {
            data: size("/storage_service/load").await?,
            commit_log: size("/commitlog/metrics/total_commit_log_size").await?,
            snapshots: self.snapshots(route).await?,
            ..Space::default()
        })
    }

    /// Returns the free space of each host, as far as the leader of group 0 knows it in time.
    pub(crate) async fn free_space(&self, route: &Route) -> BTreeMap<Uuid, u64> {
        let read = async { self.open(route).await.ok()?.disks().await.ok() };
        let disks = timeout(self.limit, Box::pin(read)).await.ok().flatten();
        disks.into_iter().flatten().map(|(host, disk)| (host, disk.room)).collect()
    }
}

impl Session {
    /// Returns the name of each snapshot of the node, with each `KEYSPACE.TABLE` that it has.
    pub(crate) async fn snapshots(&mut self) -> Result<BTreeSet<(String, String)>, CqlFailure> {
        let mut all = BTreeSet::new();
        let note = |row: [Cell<'_>; 3]| {
            if let [Some(snapshot), Some(keyspace), Some(table)] = row.map(Cell::text) {
                all.insert((snapshot.to_owned(), format!("{keyspace}.{table}")));
            }
        };

        let columns = ["snapshot_name", "keyspace_name", "table_name"];
        self.cql.scan("system.snapshots", columns, 0, note).await?;
        Ok(all)
    }
}
