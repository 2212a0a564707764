//! Loads tables from a snapshot that the nodes of the cluster have themselves.
//!
//! The snapshot of a loaded table gets [another name](loaded_name). So each reader of `system.snapshots`
//! sees how far a load is, and a repeated load continues.

use super::{
    loader::{Loaded, Loader, Member, Place, Source, failed},
    room::Demand,
};
use crate::{
    stored::journal::{SnapshotLoad, loaded_name},
    text::listed,
};
use std::collections::BTreeSet;

/// The names of the snapshots on one node, each with a table that it has.
type Snapshots = BTreeSet<(String, String)>;

/// The most tables whose errors one message has.
const ERRORS_MAX: usize = 3;

impl Loader {
    /// Returns the tables that exist, and are not loaded yet. It needs only CQL.
    pub async fn unloaded(&mut self, load: &SnapshotLoad) -> Result<Vec<String>, String> {
        let snapshots = self.snapshots().await?;

        let Member { route, session, .. } = &mut self.nodes[0];
        let existing = session.names("system_schema.tables", "table_name").await;
        let existing = existing.map_err(failed(route))?;

        let is_open =
            |table: &&String| existing.contains(*table) && !is_loaded(&snapshots, load, table);
        Ok(load.tables.iter().filter(is_open).cloned().collect())
    }

    /// Loads each table that it can, and fails if any is left. An earlier load counts as one table.
    pub async fn load_in_place(&mut self, load: &SnapshotLoad) -> Result<Loaded, String> {
        let transfer = self.transfer.clone();
        transfer.reporting(Box::pin(self.load_tables(load))).await
    }

    async fn load_tables(&mut self, load: &SnapshotLoad) -> Result<Loaded, String> {
        self.reconnect().await?;
        let snapshots = self.snapshots().await?;
        self.check_holders(&snapshots, load)?;

        let mut loaded = Loaded::default();
        let mut errors = Vec::new();
        for table in &load.tables {
            if is_loaded(&snapshots, load, table) {
                (self.transfer.say)(format!("{table} is loaded already"));
                loaded.tables += 1;
                continue;
            }

            match Box::pin(self.load_table(&snapshots, &load.snapshot, table)).await {
                Ok(more) => loaded += more,
                Err(why) => errors.push(format!("{table} is not loaded: {why}")),
            }
        }

        if errors.len() > ERRORS_MAX {
            let more = errors.len() - ERRORS_MAX;
            errors.splice(ERRORS_MAX.., [format!("{more} further tables are not loaded")]);
        }
        if errors.is_empty() { Ok(loaded) } else { Err(errors.join(". ")) }
    }

    /// Fails if a node has taken the snapshot, and has lost it since.
    fn check_holders(&self, snapshots: &[Snapshots], load: &SnapshotLoad) -> Result<(), String> {
        let names = [load.snapshot.clone(), loaded_name(&load.snapshot)];
        let mut lacking = Vec::new();

        for (node, own) in self.nodes.iter().zip(snapshots) {
            let node = node.route.to_string();
            if load.nodes.contains(&node) && !own.iter().any(|(name, _)| names.contains(name)) {
                lacking.push(node);
            }
        }

        if lacking.is_empty() {
            return Ok(());
        }
        Err(format!(
            "the snapshot {} is gone from {}. Restore {} from a backup",
            load.snapshot,
            listed(&lacking),
            listed(&load.tables)
        ))
    }

    async fn load_table(
        &mut self,
        snapshots: &[Snapshots],
        snapshot: &str,
        name: &str,
    ) -> Result<Loaded, String> {
        let Some(table) = self.table(name).await? else {
            (self.transfer.say)(format!(
                "{name} is left out, because the cluster has no such table"
            ));
            return Ok(Loaded::default());
        };

        // After a kill between two renamings, the loaded part may have tombstones for the other.
        let mut sources = Vec::new();
        for (node, own) in snapshots.iter().enumerate() {
            for place in [snapshot.to_owned(), loaded_name(snapshot)] {
                if own.contains(&(place.clone(), name.to_owned())) {
                    let listing = self.disk(node, &table).await?.list(&place).await?;
                    sources.push(Source { node, place: Place::Snapshot(place), listing });
                }
            }
        }
        let Some(taken_at) = sources.iter().map(|source| source.listing.taken_at).min() else {
            return Err(format!("no node has it in the snapshot {snapshot}"));
        };

        let mut loaded = Loaded::default();
        if table.is_truncated_since(taken_at) {
            (self.transfer.say)(format!("{name} is left out, because a TRUNCATE has emptied it"));
        } else {
            let has_rows = sources.iter().any(|source| !source.listing.sstables.is_empty());
            if has_rows && !self.transfer.accepts_deleted_rows {
                table.check_tombstones(taken_at, true)?;
            }

            // The files are links to the snapshot, so only the streamed rows take space.
            let mut demand = Demand::default();
            for source in &sources {
                demand.stream(source.listing.bytes(), table.replicas);
            }
            self.require_room(demand).await?;

            loaded = self.load(&table, &sources).await?;
        }

        for source in &sources {
            if matches!(&source.place, Place::Snapshot(place) if place == snapshot) {
                let disk = self.disk(source.node, &table).await?;
                disk.rename(snapshot, &loaded_name(snapshot)).await?;
            }
        }
        Ok(loaded)
    }

    async fn snapshots(&mut self) -> Result<Vec<Snapshots>, String> {
        let mut all = Vec::new();

        for Member { route, session, .. } in &mut self.nodes {
            all.push(session.snapshots().await.map_err(failed(route))?);
        }

        Ok(all)
    }
}

/// A snapshot that is gone proves nothing, so some node must have it under its new name.
fn is_loaded(snapshots: &[Snapshots], load: &SnapshotLoad, table: &str) -> bool {
    let is_listed = |name: String| {
        let entry = (name, table.to_owned());
        snapshots.iter().any(|own| own.contains(&entry))
    };

    is_listed(loaded_name(&load.snapshot)) && !is_listed(load.snapshot.clone())
}
