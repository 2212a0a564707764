//! Streams the SSTables of one table to its replicas, and looks for their rows there. A load may be
//! repeated: it writes the same cells with the same timestamps.

use super::{
    Transfer,
    disk::Disk,
    progress::unless_stalled,
    sstables::{self, Listing, SsTableFile},
    tombstones::{History, TombstoneGc},
};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        error::Error,
        route::Route,
        scylla::{
            ask::{Access, Session},
            read::{keyspaces::quoted, placement::missing_is_empty},
            write::repair::escaped,
        },
    },
    scylla::{
        facts::{
            details::{Details, questions},
            node::Facts,
            placement::WHOLE_CLUSTER,
        },
        release::{Behavior, Release},
    },
    stored::{journal::Failure, table_name::TableName},
    text::{counted, cql_string, listed},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::AddAssign,
    path::PathBuf,
    time::Duration,
};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

/// The most SSTables of one request. The server spreads them over its shards.
const BATCH_MAX: usize = 64;
/// A request gets no further SSTable beyond this size, because copies take room on the node.
pub(super) const BATCH_BYTES: u64 = 16 << 30;
/// How long the load of an interrupted run, or of another tool, may keep the node busy.
const BUSY_MAX: Duration = Duration::from_hours(1);
/// A request to stream fails if no node receives a byte for this time. The server first opens all SSTables.
const STALL_MAX: Duration = Duration::from_mins(10);
/// The time in which all nodes must have applied a change of the schema.
const AGREEMENT_MAX: Duration = Duration::from_mins(2);
const ASK_EVERY: Duration = Duration::from_secs(1);

/// A cluster of which every member answers.
pub(crate) struct Loader {
    pub(super) transfer: Transfer,
    pub(super) nodes: Vec<Member>,
    unfinished: Option<Unfinished>,
}

/// The temporary changes that the load of a table makes on the nodes. They must be undone, even after a failure.
struct Unfinished {
    table: Table,
    /// The position of a node, and our files in its folder `upload`.
    uploads: Option<(usize, Vec<SsTableFile>)>,
}

pub(super) struct Member {
    pub route: Route,
    pub session: Session,
    pub facts: Facts,
}

/// A table of that cluster.
#[derive(Clone)]
pub(super) struct Table {
    pub keyspace: String,
    pub name: String,
    pub id: Uuid,
    key_columns: Vec<String>,
    /// The number of nodes that store each partition.
    pub replicas: usize,
    tombstone_gc: TombstoneGc,
    history: History,
}

/// SSTables, and the node that streams them.
pub(super) struct Source {
    /// The position of that node in [`Loader::nodes`].
    pub node: usize,
    pub place: Place,
    pub listing: Listing,
}

pub(super) enum Place {
    /// The node's own snapshot with this name.
    Snapshot(String),
    /// A folder on this computer.
    Folder(PathBuf),
}

/// The work of a load.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Loaded {
    pub tables: usize,
    pub sstables: usize,
    /// The partitions that were found on all their replicas afterwards.
    pub verified: usize,
}

impl AddAssign for Loaded {
    fn add_assign(&mut self, other: Self) {
        self.tables += other.tables;
        self.sstables += other.sstables;
        self.verified += other.verified;
    }
}

pub(super) fn failed(route: &Route) -> impl Fn(CqlFailure) -> String {
    move |why| format!("{route}: {why}")
}

fn refused(route: &Route) -> impl Fn(Error) -> String {
    move |why| format!("{route}: {}", Failure::from(why).reason())
}

/// Returns the folder with the keyspaces of a running node.
pub(super) async fn data_folder(access: &Access, route: &Route) -> Result<String, String> {
    let mut rest = access.loopback(route).await.map_err(refused(route))?;
    let folders = rest.read("/storage_service/data_file/locations").await;

    match folders.map_err(refused(route))?[0].as_str() {
        Some(folder) => Ok(folder.to_owned()),
        None => Err(format!("{route} names no data directory")),
    }
}

impl Table {
    pub fn full_name(&self) -> String {
        format!("{}.{}", self.keyspace, self.name)
    }

    /// Whether a `TRUNCATE` has emptied the table after a snapshot of this time.
    pub fn is_truncated_since(&self, taken_at: Timestamp) -> bool {
        self.history.truncated_at.is_some_and(|at| at > taken_at)
    }

    /// Fails if a snapshot of this time can bring deleted rows back.
    pub fn check_tombstones(&self, taken_at: Timestamp, is_whole: bool) -> Result<(), String> {
        match self.tombstone_gc.risk(self.history, taken_at, is_whole, Timestamp::now()) {
            None => Ok(()),
            Some(risk) => Err(format!(
                "a load would bring back the rows whose tombstones are purged: {risk}. If no \
                 client has deleted rows since, or if they may return, run `snapshot load` with \
                 --accept deleted-rows. Otherwise load the snapshot into a spare cluster, and \
                 copy the rows that you need"
            )),
        }
    }
}

/// Connecting and reading.
impl Loader {
    /// The server sends each row to all its replicas, so this fails unless every member answers on
    /// one of these routes. A lost node may still have a route.
    pub async fn connect(transfer: Transfer, routes: Vec<Route>) -> Result<Self, String> {
        let mut nodes = Vec::new();
        let mut errors = Vec::new();
        for route in routes {
            match Box::pin(Member::connect(&transfer.access, route)).await {
                Ok(node) => nodes.push(node),
                Err(why) => errors.push(why),
            }
        }

        let answering: BTreeSet<_> = nodes.iter().map(|node| node.facts.host_id).collect();
        let members: BTreeSet<_> = nodes.iter().flat_map(|node| node.facts.member_ids()).collect();
        let silent: Vec<_> = members.difference(&answering).map(Uuid::to_string).collect();
        if nodes.is_empty() {
            return Err(format!("no node answers: {}", errors.join("; ")));
        }
        if !silent.is_empty() {
            return Err(format!(
                "a load needs every node, but {} does not answer. Start or replace it. `health` \
                 says more",
                listed(&silent)
            ));
        }

        let is_stranger = |node: &&Member| !node.facts.has_member(nodes[0].facts.host_id);
        if let Some(stranger) = nodes.iter().skip(1).find(is_stranger) {
            return Err(format!(
                "{} and {} are not in the same cluster. `health` says more",
                nodes[0].route, stranger.route
            ));
        }

        Ok(Self { transfer, nodes, unfinished: None })
    }

    pub(super) async fn reconnect(&mut self) -> Result<(), String> {
        for node in &mut self.nodes {
            Box::pin(node.reconnect(&self.transfer.access)).await?;
        }
        Ok(())
    }

    /// Waits until all nodes have the same schema.
    pub(super) async fn await_schema(&mut self) -> Result<(), String> {
        let began = Instant::now();

        loop {
            let mut versions = BTreeSet::new();
            for Member { route, session, .. } in &mut self.nodes {
                let mut note = |[version]: [Cell<'_>; 1]| versions.extend([version.uuid()]);
                let statement = "SELECT schema_version FROM system.local";
                session.cql.each_row(statement, &mut note).await.map_err(failed(route))?;
            }

            if versions.len() == 1 {
                return Ok(());
            }
            if began.elapsed() > AGREEMENT_MAX {
                return Err("the nodes have different schemas. `health` says more".into());
            }
            sleep(ASK_EVERY).await;
        }
    }

    /// Returns `None` if the cluster has no table with this `KEYSPACE.TABLE`.
    pub(super) async fn table(&mut self, full_name: &str) -> Result<Option<Table>, String> {
        let TableName { keyspace, table: name } = TableName::read(full_name);
        let only = format!(
            "WHERE keyspace_name = {} AND table_name = {}",
            cql_string(keyspace),
            cql_string(name)
        );
        let Member { route, session, .. } = &mut self.nodes[0];

        let mut found = None;
        let mut note = |[id, grace, extensions]: [Cell<'_>; 3]| {
            let mut items = extensions.items();
            items.find(|key| key.text() == Some("tombstone_gc"));
            let extension = items.next().and_then(Cell::bytes);
            found = id.uuid().zip(grace.int().map(|grace| TombstoneGc::read(extension, grace)));
        };
        let statement =
            format!("SELECT id, gc_grace_seconds, extensions FROM system_schema.tables {only}");
        session.cql.each_row(&statement, &mut note).await.map_err(failed(route))?;
        let Some((id, mut tombstone_gc)) = found else { return Ok(None) };

        let mut by_position = BTreeMap::new();
        let mut note = |[column, kind, position]: [Cell<'_>; 3]| {
            if kind.text() == Some("partition_key") {
                by_position.extend(position.int().zip(column.text().map(quoted)));
            }
        };
        let statement =
            format!("SELECT column_name, kind, position FROM system_schema.columns {only}");
        session.cql.each_row(&statement, &mut note).await.map_err(failed(route))?;

        let replicas = self.replicas(keyspace).await?;
        if matches!(tombstone_gc, TombstoneGc::AfterRepair(_))
            && replicas == 1
            && self.nodes[0].facts.has(Behavior::OnlyReplicaPurgesAtOnce)
        {
            tombstone_gc = TombstoneGc::After(SignedDuration::ZERO);
        }

        Ok(Some(Table {
            keyspace: keyspace.to_owned(),
            name: name.to_owned(),
            id,
            key_columns: by_position.into_values().collect(),
            replicas,
            tombstone_gc,
            history: self.history(id).await?,
        }))
    }

    /// A data centre has at most one replica on each node with tokens.
    async fn replicas(&mut self, keyspace: &str) -> Result<usize, String> {
        let Member { route, session, .. } = &mut self.nodes[0];
        let answers =
            session.answers(&questions()).await.map_err(|why| format!("{route}: {why}"))?;
        let Details { keyspaces, without_tokens, .. } = Details::read(&answers)?;

        let mut count = 0;
        for (place, replicas) in keyspaces.get(keyspace).iter().flat_map(|copies| &copies.0) {
            let is_there = |node: &&Member| {
                !without_tokens.contains(&node.facts.host_id)
                    && (place == WHOLE_CLUSTER || node.facts.data_center == *place)
            };
            count += self.nodes.iter().filter(is_there).count().min(*replicas);
        }
        Ok(count)
    }

    /// Each node knows only its own repairs of vnodes.
    async fn history(&mut self, id: Uuid) -> Result<History, String> {
        let mut history = History::default();

        for Member { route, session, .. } in &mut self.nodes {
            let repairs = [
                format!("SELECT repair_time FROM system.tablets WHERE table_id = {id}"),
                format!(
                    "SELECT repair_time FROM system.repair_history WHERE table_uuid = {id} \
                     ORDER BY repair_time DESC LIMIT 1"
                ),
            ];
            for statement in repairs {
                let last = &mut history.repaired_at;
                let mut note = |[at]: [Cell<'_>; 1]| *last = at.time().max(*last);
                missing_is_empty(session.cql.each_row(&statement, &mut note).await)
                    .map_err(failed(route))?;
            }

            let last = &mut history.truncated_at;
            let mut note = |[at]: [Cell<'_>; 1]| *last = at.time().max(*last);
            let statement =
                format!("SELECT truncated_at FROM system.truncated WHERE table_uuid = {id}");
            session.cql.each_row(&statement, &mut note).await.map_err(failed(route))?;
        }

        Ok(history)
    }

    pub(super) async fn disk(&self, node: usize, table: &Table) -> Result<Disk<'_>, String> {
        let route = &self.nodes[node].route;
        let data = data_folder(&self.transfer.access, route).await?;
        let folder = format!("{data}/{}/{}-{}", table.keyspace, table.name, table.id.simple());

        Ok(Disk { route, transfer: &self.transfer, folder })
    }
}

/// Loading.
impl Loader {
    /// Loads all sources of a table, and verifies them.
    ///
    /// An old tombstone may arrive before the row that it covers. So no node purges tombstones of
    /// this table meanwhile. After a kill, that stays so until the next load, or a restart.
    pub(super) async fn load(
        &mut self,
        table: &Table,
        sources: &[Source],
    ) -> Result<Loaded, String> {
        if sources.iter().all(|source| source.listing.sstables.is_empty()) {
            return Ok(Loaded { tables: 1, ..Loaded::default() });
        }

        self.unfinished = Some(Unfinished { table: table.clone(), uploads: None });
        let outcome = match self.allow_purges(table, false).await {
            Ok(()) => self.stream_and_verify(table, sources).await,
            Err(why) => Err(why),
        };
        let loaded = match (outcome, self.clean_up().await) {
            (Ok(loaded), Ok(())) => loaded,
            (Err(why), Ok(())) | (Ok(_), Err(why)) => return Err(why),
            (Err(why), Err(left)) => return Err(format!("{why}. Also, {left}")),
        };

        (self.transfer.say)(format!(
            "loaded {} of {}, and found {} of them on {}",
            counted(loaded.sstables, "SSTable"),
            table.full_name(),
            counted(loaded.verified, "partition"),
            counted(table.replicas, "replica")
        ));
        Ok(loaded)
    }

    /// Deletes the files of an unfinished load from the nodes, and lets the nodes purge tombstones again.
    /// Call it after dropping the future of a load.
    pub async fn clean_up(&mut self) -> Result<(), String> {
        let Some(Unfinished { table, uploads }) = &self.unfinished else { return Ok(()) };

        let mut removed = Ok(());
        if let Some((node, files)) = uploads {
            removed = match self.disk(*node, table).await {
                Ok(disk) => disk.remove_waiting(files).await,
                Err(why) => Err(why),
            };
        }
        let allowed = self.allow_purges(table, true).await;

        let name = table.full_name();
        self.unfinished = None;
        removed
            .map_err(|why| format!("files of {name} may be left in its folder upload: {why}"))?;
        allowed.map_err(|why| format!("a node may purge no tombstones of {name}: {why}"))
    }

    fn note_uploads(&mut self, uploads: Option<(usize, Vec<SsTableFile>)>) {
        if let Some(unfinished) = &mut self.unfinished {
            unfinished.uploads = uploads;
        }
    }

    /// Asks every node, also after one has failed.
    async fn allow_purges(&self, table: &Table, is_allowed: bool) -> Result<(), String> {
        let path = format!(
            "/storage_service/tombstone_gc/{}?cf={}",
            escaped(&table.keyspace),
            escaped(&table.name)
        );

        let mut outcome = Ok(());
        for Member { route, .. } in &self.nodes {
            let answer = match self.transfer.access.loopback(route).await {
                Ok(mut rest) if is_allowed => rest.order(&path).await,
                Ok(mut rest) => rest.delete(&path).await,
                Err(why) => Err(why),
            };
            outcome = outcome.and(answer.map_err(refused(route)));
        }
        outcome
    }

    async fn stream_and_verify(
        &mut self,
        table: &Table,
        sources: &[Source],
    ) -> Result<Loaded, String> {
        let own_files: Vec<_> = sources.iter().flat_map(|source| source.listing.files()).collect();
        let total = sstables::total_bytes(&own_files);
        self.transfer.progress.begin(format!("loading {}", table.full_name()), total);

        let mut keys = BTreeSet::new();
        for source in sources.iter().filter(|source| !source.listing.sstables.is_empty()) {
            self.empty_upload(&self.disk(source.node, table).await?, table, &own_files).await?;

            let most = if self.nodes[source.node].skips_sstables() { 1 } else { BATCH_MAX };
            for files in batches(&source.listing, most) {
                self.note_uploads(Some((source.node, files.clone())));
                let ends = self.stream(table, source, &files).await?;
                self.note_uploads(None);

                if !source.listing.is_encrypted {
                    keys.extend(sstables::keys(&ends));
                }
            }
        }

        self.transfer.progress.begin(format!("verifying {}", table.full_name()), 0);
        self.verify(table, &keys).await?;
        let sstables = sources.iter().map(|source| source.listing.sstables.len()).sum();
        Ok(Loaded { tables: 1, sstables, verified: keys.len() })
    }

    /// Lets the node of this source stream some of its files. Returns the text with their keys.
    async fn stream(
        &self,
        table: &Table,
        source: &Source,
        files: &[SsTableFile],
    ) -> Result<String, String> {
        let disk = self.disk(source.node, table).await?;
        let route = disk.route;
        let ends = match &source.place {
            Place::Snapshot(name) => disk.link(name, files).await?,
            Place::Folder(path) => disk.upload(path, files).await?,
        };

        let limit = STALL_MAX.max(self.transfer.access.limit);
        let streamed = unless_stalled(self.refresh(route, table), || self.received_bytes(), limit);
        let Some(outcome) = streamed.await else {
            return Err(format!(
                "{route} has streamed nothing for {} s. Read its log, and check `health`",
                limit.as_secs()
            ));
        };
        outcome.map_err(refused(route))?;

        // The server deletes an SSTable once each replica has confirmed its rows.
        if let Some(file) = disk.waiting().await?.first() {
            return Err(format!("{route} has not loaded {file}. Read its log"));
        }

        // An upload has counted its bytes already.
        if matches!(source.place, Place::Snapshot(_)) {
            self.transfer.progress.add(sstables::total_bytes(files));
        }
        Ok(ends)
    }

    /// Returns the bytes that all nodes have received in streams. A node that does not answer adds nothing.
    async fn received_bytes(&self) -> u64 {
        let mut sum = 0_u64;

        for Member { route, .. } in &self.nodes {
            if let Ok(mut rest) = self.transfer.access.loopback(route).await
                && let Ok(answer) = rest.read("/stream_manager/metrics/incoming").await
            {
                sum = sum.saturating_add(answer.as_u64().unwrap_or(0));
            }
        }

        sum
    }

    /// Removes the files of an interrupted run, and waits until the server has ended its request.
    async fn empty_upload(
        &self,
        disk: &Disk<'_>,
        table: &Table,
        own_files: &[SsTableFile],
    ) -> Result<(), String> {
        let own: BTreeMap<_, _> = own_files.iter().map(|file| (&file.name, file)).collect();
        let mut leftovers = Vec::new();
        for name in disk.waiting().await? {
            let Some(file) = own.get(&name) else {
                return Err(format!(
                    "{}: {}/upload has the file {name}, which is not of this snapshot, and would \
                     be loaded with it. Move all files out of that folder",
                    disk.route, disk.folder
                ));
            };
            leftovers.push((*file).clone());
        }
        if !leftovers.is_empty() {
            disk.remove_waiting(&leftovers).await?;
        }

        let began = Instant::now();
        loop {
            match self.refresh(disk.route, table).await {
                Err(Error::Status { message: Some(message), .. })
                    if message.contains("Already loading") && began.elapsed() < BUSY_MAX =>
                {
                    sleep(ASK_EVERY).await;
                }
                outcome => return outcome.map_err(refused(disk.route)),
            }
        }
    }

    /// Lets the node stream all SSTables in the table's folder `upload`.
    async fn refresh(&self, route: &Route, table: &Table) -> Result<(), Error> {
        let path = format!(
            "/storage_service/sstables/{}?cf={}&load_and_stream=true",
            escaped(&table.keyspace),
            escaped(&table.name)
        );
        self.transfer.access.loopback(route).await?.patient().order(&path).await
    }

    /// Fails unless each of these partitions is on as many nodes as the table has replicas. The
    /// statement reads one node, and also shows a partition that is deleted or has expired.
    async fn verify(&mut self, table: &Table, keys: &BTreeSet<Vec<u8>>) -> Result<(), String> {
        let columns = &table.key_columns;
        let statement = format!(
            "SELECT mutation_source FROM MUTATION_FRAGMENTS({}.{}) WHERE {} = ? LIMIT 1",
            quoted(&table.keyspace),
            quoted(&table.name),
            columns.join(" = ? AND ")
        );
        self.reconnect().await?;

        let mut lacking = 0;
        for key in keys {
            let values = sstables::key_values(key, columns.len())
                .ok_or("the SSTables have another partition key than the table")?;

            let mut copies = 0;
            for Member { route, session, .. } in &mut self.nodes {
                if copies < table.replicas {
                    let has_rows = session.cql.has_rows(&statement, values.clone()).await;
                    copies += usize::from(has_rows.map_err(failed(route))?);
                }
            }
            lacking += usize::from(copies < table.replicas.max(1));
        }

        if lacking > 0 {
            return Err(format!(
                "the server reports success, but {lacking} of {} that were checked are not on {}. \
                 Read the logs of the nodes, and load again",
                counted(keys.len(), "partition"),
                counted(table.replicas, "replica")
            ));
        }
        Ok(())
    }
}

impl Member {
    async fn connect(access: &Access, route: Route) -> Result<Self, String> {
        let mut session =
            access.patient_session(&route).await.map_err(|why| why.reason().to_owned())?;
        let facts = session.facts().await.map_err(|why| format!("{route}: {why}"))?;

        Ok(Self { route, session, facts })
    }

    /// A connection may break while it is idle during a long load.
    async fn reconnect(&mut self, access: &Access) -> Result<(), String> {
        if self.session.cql.execute("SELECT key FROM system.local").await.is_err() {
            *self = Self::connect(access, self.route.clone()).await?;
        }
        Ok(())
    }

    pub fn release(&self) -> Option<Release> {
        self.facts.version.parse().ok()
    }

    fn skips_sstables(&self) -> bool {
        self.release().is_none_or(Release::skips_sstables)
    }
}

/// Returns the files of each request, which has at `most` so many SSTables.
fn batches(listing: &Listing, most: usize) -> Vec<Vec<SsTableFile>> {
    let mut batches = Vec::<Vec<SsTableFile>>::new();
    let (mut count, mut bytes) = (0, 0);

    for files in &listing.sstables {
        match batches.last_mut() {
            Some(batch) if count < most && bytes < BATCH_BYTES => batch.extend_from_slice(files),
            _ => {
                batches.push(files.clone());
                (count, bytes) = (0, 0);
            }
        }
        count += 1;
        bytes = sstables::total_bytes(files).saturating_add(bytes);
    }

    batches
}

#[test]
fn a_release_whose_loader_skips_files_gets_one_sstable_at_a_time() {
    let sstable = |number| vec![SsTableFile { name: format!("me-{number}-big-TOC.txt"), bytes: 1 }];
    let listing = Listing {
        taken_at: Timestamp::UNIX_EPOCH,
        is_encrypted: false,
        sstables: (0..70).map(sstable).collect(),
    };
    assert_eq!(batches(&listing, 1), listing.sstables);
    assert_eq!(batches(&listing, BATCH_MAX).iter().map(Vec::len).collect::<Vec<_>>(), [64, 6]);

    let skips = |version: &str| version.parse::<Release>().unwrap().skips_sstables();
    assert!(
        ["6.0.4", "6.2.3", "2024.2.9", "2025.1.10", "2025.2.4", "2025.3.4"].into_iter().all(skips)
    );
    assert!(!["2025.1.11", "2025.2.5", "2025.3.5", "2025.4.0", "2026.1.0"].into_iter().any(skips));
}
