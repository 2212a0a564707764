//! Reads from one node where the data of its cluster lies.

use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    scylla::{
        facts::{
            answer::ReadFailure,
            details::{Details, questions},
            disks::Disk,
            placement::{INTERNAL, Placement, Range, TabletTable},
            rows::{HOSTS_MAX, kept},
        },
        release::Behavior,
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The most tablets and tokens that are read. A million need about 100 MB.
const RANGES_MAX: usize = 2_000_000;

/// The most names of tables that are kept: twenty times the tables that ScyllaDB supports.
pub(crate) const TABLES_MAX: usize = 100_000;
/// The stages in which a tablet is read from its new replicas. These have all its rows, and ScyllaDB
/// finishes the migration even if a former replica is lost.
const ARRIVED: [&str; 4] = ["write_both_read_new", "use_new", "cleanup", "end_migration"];

/// Why the replicas of the data are not known.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PlacementError {
    #[error("no node answers")]
    NoNode,
    #[error("{0}")]
    Node(ReadFailure),
    #[error("tablets and tokens cannot be read: {0}")]
    Ranges(#[from] CqlFailure),
    #[error("the cluster has more than {RANGES_MAX} tablets and tokens")]
    TooMany,
}

/// Takes a table that the release lacks for an empty one.
pub(crate) fn missing_is_empty(scanned: Result<(), CqlFailure>) -> Result<(), CqlFailure> {
    scanned.or_else(|failure| if failure.is_missing() { Ok(()) } else { Err(failure) })
}

/// Reads a list of replicas, each a host and its shard.
pub(crate) fn replicas(list: Cell<'_>) -> Vec<(Uuid, Option<i32>)> {
    let replica = |item: Cell<'_>| {
        let mut fields = item.fields();
        Some((fields.next()?.uuid()?, fields.next().and_then(Cell::int)))
    };
    list.items().filter_map(replica).collect()
}

impl Session {
    /// Reads the keyspaces, the tablets and the tokens. All are local, so no majority is needed.
    pub(crate) async fn placement(&mut self) -> Result<Placement, PlacementError> {
        let answers = self.answers(&questions()).await;
        let details = answers.and_then(|it| Details::read(&it).map_err(ReadFailure::Refused));
        let details = details.map_err(PlacementError::Node)?;
        let mut placement = Placement {
            strongly_consistent: details.strongly_consistent().cloned().collect(),
            history: details.history,
            keyspaces: details.keyspaces,
            ..Placement::default()
        };
        placement.table_names = self.names("system_schema.tables", "table_name").await?;
        placement.views = self.names("system_schema.views", "view_name").await?;
        placement.in_object_storage = self.keyspaces_in_object_storage().await?;
        let mut count = 0;
        self.tablets(&mut placement, &mut count).await?;
        for table in ["system.peers", "system.local"] {
            let note = |[host, tokens]: [Cell<'_>; 2]| {
                let tokens = tokens.items().filter_map(|it| it.text()?.parse().ok());
                let tokens: Vec<_> = tokens.take(RANGES_MAX.saturating_sub(count)).collect();
                count += tokens.len();
                placement.tokens.extend(host.uuid().map(|host| (host, tokens)));
            };
            self.cql.scan(table, ["host_id", "tokens"], 0, note).await?;
        }
        self.add_leaving(&mut placement).await?;
        if count >= RANGES_MAX {
            return Err(PlacementError::TooMany);
        }
        Ok(placement)
    }

    /// A host that leaves owns its tokens until it has left the ring, but only its own `system.local` lists them.
    async fn add_leaving(&mut self, placement: &mut Placement) -> Result<(), CqlFailure> {
        let note = |[host, state, data_center, rack, tokens, transition]: [Cell<'_>; 6]| {
            let is_leaving = matches!(state.text(), Some("decommissioning" | "removing"));
            let Some(host) = host.uuid().filter(|_| is_leaving) else { return };
            if transition.text() == Some("left token ring") {
                placement.tokens.insert(host, Vec::new());
                return;
            }

            let tokens = tokens.items().filter_map(|it| it.text()?.parse().ok());
            placement.tokens.insert(host, tokens.take(RANGES_MAX).collect());
            let place = data_center.text().map(kept).zip(rack.text().map(kept));
            placement.leaving.extend(place.map(|place| (host, place)));
        };

        let columns = ["host_id", "node_state", "datacenter", "rack", "tokens", "transition_state"];
        missing_is_empty(self.cql.scan("system.topology", columns, 0, note).await)
    }

    pub(crate) async fn names(
        &mut self,
        table: &str,
        column: &str,
    ) -> Result<BTreeSet<String>, CqlFailure> {
        let mut names = BTreeSet::new();
        let note = |[keyspace, name]: [Cell<'_>; 2]| {
            let keyspace =
                keyspace.text().filter(|it| !INTERNAL.contains(it) && names.len() < TABLES_MAX);
            names.extend(
                keyspace
                    .zip(name.text())
                    .map(|(keyspace, name)| format!("{}.{}", kept(keyspace), kept(name))),
            );
        };
        missing_is_empty(self.cql.scan(table, ["keyspace_name", column], 0, note).await)?;
        Ok(names)
    }

    /// Reads the disks from the leader of group 0. Without a leader that has all figures, this hangs.
    pub(crate) async fn disks(&mut self) -> Result<BTreeMap<Uuid, Disk>, CqlFailure> {
        let rows = self
            .cql
            .select(
                "SELECT value FROM system.config WHERE name = 'critical_disk_utilization_level'",
            )
            .await?;
        let critical = rows
            .first()
            .and_then(|it| it.get("value")?.as_str()?.parse().ok())
            .unwrap_or(Disk::CRITICAL);
        let mut disks = BTreeMap::new();
        let note = |[host, sizes @ ..]: [Cell<'_>; 4]| {
            let sizes = sizes.map(|it| u64::try_from(it.bigint()?).ok());
            if let (Some(host), [Some(capacity @ 1..), Some(effective), Some(tablets)]) =
                (host.uuid().filter(|_| disks.len() < HOSTS_MAX), sizes)
            {
                disks.insert(host, Disk::new(capacity, effective, tablets, critical));
            }
        };
        self.cql
            .scan(
                "system.load_per_node",
                ["node", "storage_capacity", "effective_capacity", "storage_load"],
                0,
                note,
            )
            .await?;
        Ok(disks)
    }

    pub(crate) async fn keyspaces_with_tablets(&mut self) -> Result<BTreeSet<String>, CqlFailure> {
        let mut names = BTreeSet::new();
        let note = |[name, initial]: [Cell<'_>; 2]| {
            names.extend(name.text().filter(|_| !initial.is_null()).map(kept));
        };

        let columns = ["keyspace_name", "initial_tablets"];
        missing_is_empty(self.cql.scan("system_schema.scylla_keyspaces", columns, 0, note).await)?;
        Ok(names)
    }

    pub(crate) async fn keyspaces_in_object_storage(
        &mut self,
    ) -> Result<BTreeSet<String>, CqlFailure> {
        let mut names = BTreeSet::new();
        let note = |[name, storage]: [Cell<'_>; 2]| {
            if storage.text().is_some_and(|kind| kind != "LOCAL") {
                names.extend(name.text().map(kept));
            }
        };

        let columns = ["keyspace_name", "storage_type"];
        missing_is_empty(self.cql.scan("system_schema.scylla_keyspaces", columns, 0, note).await)?;
        Ok(names)
    }

    async fn tablets(
        &mut self,
        placement: &mut Placement,
        count: &mut usize,
    ) -> Result<(), CqlFailure> {
        let Placement { with_tablets, tables, migrating, .. } = placement;
        *with_tablets = self.keyspaces_with_tablets().await?;

        // The rows of a table follow each other, in the order of their tokens.
        let note = |[id, keyspace, name, last, old, new, stage, base]: [Cell<'_>; 8]| {
            *count += 1;
            let Some(id) = id.uuid().filter(|_| *count < RANGES_MAX) else { return };
            if tables.last().is_none_or(|table| table.id != id) {
                let [keyspace, name] = [keyspace, name].map(|it| kept(it.text().unwrap_or("?")));
                // The schema says vnodes until a migration is finalized.
                if with_tablets.insert(keyspace.clone()) {
                    migrating.insert(keyspace.clone());
                }
                tables.push(TabletTable { id, keyspace, name, base: base.uuid(), tablets: vec![] });
            }
            let table = tables.last_mut().filter(|table| table.base.is_none());
            if let Some((table, last)) = table.zip(last.bigint()) {
                let hosts =
                    if stage.text().is_some_and(|it| ARRIVED.contains(&it)) { new } else { old };
                let replicas = replicas(hosts).iter().map(|(host, _)| *host).collect();
                table.tablets.push(Range { last, replicas });
            }
        };
        let columns = [
            "table_id",
            "keyspace_name",
            "table_name",
            "last_token",
            "replicas",
            "new_replicas",
            "stage",
            "base_table",
        ];
        missing_is_empty(self.cql.scan("system.tablets", columns, 1, note).await)?;

        if !migrating.is_empty() && !self.can_migrate().await? {
            migrating.clear();
        }
        Ok(())
    }

    async fn can_migrate(&mut self) -> Result<bool, CqlFailure> {
        let rows = self.cql.select("SELECT version FROM system.versions").await?;
        let version = rows.first().and_then(|row| row.get("version")?.as_str());

        Ok(version.and_then(|version| Behavior::MigrationToTablets.of(version)) == Some(true))
    }
}
