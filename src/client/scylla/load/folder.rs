//! Saves a snapshot in a folder of this computer, and loads that folder into a cluster.
//!
//! The folder has `schema.cql`, the SSTables in `rows/NUMBER`, and the [`Manifest`], which is written last.

use super::{
    Transfer,
    disk::Disk,
    loader::{Loaded, Loader, Place, Source, Table, data_folder, failed},
    roles::Roles,
    sstables::Listing,
};
use crate::{
    client::route::Route,
    scylla::{
        facts::placement::{CDC_LOG, INTERNAL, keyspace_of},
        release::Behavior,
    },
    stored::journal::snapshot_name,
    text::{counted, listed},
};
use group0_api::file;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::{self, Write as _},
    os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
};
use uuid::Uuid;

const MANIFEST: &str = "snapshot.json";
/// The limit in bytes for the manifest, and for the schema.
const TEXT_BYTES_MAX: u64 = 512 << 20;
const SCHEMA: &str = "schema.cql";
/// Grows when an earlier release would misread the folder.
const FORMAT: u32 = 1;
/// The tag of the snapshot that a save takes, and deletes again.
const TAG: &str = "copy";
/// CQL cannot create the keyspaces of Alternator.
const ALTERNATOR: &str = "alternator_";

const ENCRYPTED: &str = "are encrypted, and this command copies no encryption keys. Name the other \
                         tables with --table, and restore these by ScyllaDB's procedure for \
                         encrypted data";

/// The content of a folder.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Manifest {
    #[serde(rename = "group0Snapshot")]
    format: u32,
    /// The members of the cluster from which it comes. Empty if no node had CQL.
    members: BTreeSet<Uuid>,
    roles: Roles,
    /// The snapshot of one table on one node has the folder `rows/` with its position in this list.
    parts: Vec<Part>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Part {
    node: String,
    /// `KEYSPACE.TABLE`.
    table: String,
    id: Uuid,
    listing: Listing,
}

/// What to save.
pub(crate) struct Saving<'a> {
    pub folder: &'a Path,
    /// Each node, with the folder of its keyspaces for the case that its server does not run.
    pub nodes: Vec<(Route, String)>,
    /// The node that gives the schema and the roles, if any has CQL.
    pub witness: Option<Route>,
    /// An existing snapshot. Otherwise each node takes one.
    pub snapshot: Option<&'a str>,
    /// Empty for all.
    pub tables: &'a [String],
    /// Whether the folder is meant for a new cluster, which has none of the keys.
    pub is_for_new_cluster: bool,
}

fn part_folder(folder: &Path, number: usize) -> PathBuf {
    folder.join("rows").join(number.to_string())
}

/// Views fill by themselves, a new cluster has other streams for CDC, and the state of Paxos must not return.
fn is_derived(table: &str, views: &BTreeSet<String>) -> bool {
    views.contains(table) || table.ends_with(CDC_LOG) || table.ends_with("$paxos")
}

fn unwritable(path: &Path) -> impl Fn(io::Error) -> String {
    move |error| format!("{} cannot be written: {error}", path.display())
}

/// Only the owner may read the folder: it has rows, and the hashes of passwords.
fn create_folder(path: &Path) -> Result<(), String> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(unwritable(path))
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), String> {
    let new = path.with_added_extension("new");
    let mut options = fs::File::options();
    let file = options.write(true).create(true).truncate(true).mode(0o600).open(&new);

    file.and_then(|mut file| file.write_all(bytes).and_then(|()| file.sync_all()))
        .and_then(|()| fs::rename(&new, path))
        .map_err(unwritable(path))
}

/// Saving.
impl Transfer {
    /// Returns the number of SSTables. It changes no row.
    pub async fn save(&self, saving: &Saving<'_>) -> Result<usize, String> {
        let Saving { folder, tables, .. } = *saving;
        if folder.join(MANIFEST).exists() {
            return Err(format!(
                "{} has a snapshot already. Name another folder",
                folder.display()
            ));
        }
        create_folder(folder)?;

        let mut manifest = Manifest { format: FORMAT, ..Manifest::default() };
        let mut views = BTreeSet::new();
        if let Some(witness) = &saving.witness {
            views = Box::pin(self.save_schema(witness, saving, &mut manifest)).await?;
        }

        // All snapshots come first, so that they are of nearly the same moment.
        let snapshot = saving.snapshot.map_or_else(|| snapshot_name(TAG), str::to_owned);
        for (route, _) in saving.nodes.iter().filter(|_| saving.snapshot.is_none()) {
            let taken = self.access.snapshot(route, TAG, &[]).await;
            taken.map_err(|why| format!("{route} takes no snapshot: {}", why.reason()))?;
        }

        let mut disks = Vec::new();
        for (route, usual_folder) in &saving.nodes {
            let data = data_folder(&self.access, route).await.unwrap_or(usual_folder.clone());
            let disk = |folder| Disk { route, container: &self.container, folder };

            let places = disk(data.clone()).tables(&snapshot).await?;
            if places.is_empty() {
                return Err(format!("{route} has no snapshot {snapshot} in {data}"));
            }
            for place in places {
                let Some((table, id)) = table_at(&place) else { continue };
                let is_wanted = tables.is_empty() || tables.contains(&table);
                if is_wanted
                    && !INTERNAL.contains(&keyspace_of(&table))
                    && !is_derived(&table, &views)
                {
                    let disk = disk(format!("{data}/{place}"));
                    let listing = disk.list(&snapshot).await?;
                    manifest.parts.push(Part { node: route.to_string(), table, id, listing });
                    disks.push(disk);
                }
            }
        }

        manifest.check(tables, saving.is_for_new_cluster)?;
        for (number, (part, disk)) in manifest.parts.iter().zip(&disks).enumerate() {
            if !part.listing.sstables.is_empty() {
                let place = part_folder(folder, number);
                create_folder(&place)?;
                disk.download(&snapshot, &part.listing.files(), &place).await?;

                let count = counted(part.listing.sstables.len(), "SSTable");
                (self.say)(format!("saved {count} of {} from {}", part.table, part.node));
            }
        }

        let text = serde_json::to_vec_pretty(&manifest).map_err(|why| why.to_string())?;
        write(&folder.join(MANIFEST), &text)?;

        for (route, _) in saving.nodes.iter().filter(|_| saving.snapshot.is_none()) {
            if let Err(why) = self.access.delete_snapshot(route, TAG).await {
                (self.say)(format!("the snapshot {snapshot} stays on {route}: {}", why.reason()));
            }
        }
        Ok(manifest.parts.iter().map(|part| part.listing.sstables.len()).sum())
    }

    /// Writes the schema, and notes the members and the roles. Returns the views.
    async fn save_schema(
        &self,
        route: &Route,
        saving: &Saving<'_>,
        manifest: &mut Manifest,
    ) -> Result<BTreeSet<String>, String> {
        let mut session =
            self.access.patient_session(route).await.map_err(|why| why.reason().to_owned())?;
        let facts = session.facts().await.map_err(|why| format!("{route}: {why}"))?;
        manifest.members = facts.member_ids().chain([facts.host_id]).collect();

        let remote = session.keyspaces_in_object_storage().await.map_err(failed(route))?;
        if saving.is_for_new_cluster && saving.tables.is_empty() && !remote.is_empty() {
            return Err(format!(
                "no snapshot has the rows of {}, which are in object storage. Name the other tables \
                 with --table, and copy these rows by CQL",
                listed(&Vec::from_iter(&remote))
            ));
        }

        // Without a login, nobody may read or create roles.
        let has_roles = self.access.login.is_some();
        let is_wanted = |name: &str| !remote.contains(name) && !name.starts_with(ALTERNATOR);
        let mut statements = session.describe(is_wanted, has_roles).await.map_err(failed(route))?;

        let needs_superuser =
            |why| format!("{route}: the roles cannot be read: {why}. Log in as a superuser");
        if has_roles {
            manifest.roles = session.roles(&facts).await.map_err(needs_superuser)?;
        }
        if has_roles && !facts.has(Behavior::DescribesRoles) {
            let (grants, left_out) = session.grants(&facts).await.map_err(needs_superuser)?;
            statements.extend(grants);
            for grant in left_out {
                (self.say)(format!("NOT saved, so grant it again by hand: {grant}"));
            }
        }

        write(&saving.folder.join(SCHEMA), (statements.join("\n\n") + "\n").as_bytes())?;
        (self.say)(format!("saved the schema and {}", counted(manifest.roles.len(), "role")));
        session.names("system_schema.views", "view_name").await.map_err(failed(route))
    }
}

/// Reads `KEYSPACE/TABLE-ID`.
fn table_at(place: &str) -> Option<(String, Uuid)> {
    let (keyspace, folder) = place.split_once('/')?;
    let (table, id) = folder.rsplit_once('-')?;
    Some((format!("{keyspace}.{table}"), id.parse().ok()?))
}

impl Manifest {
    pub fn read(folder: &Path) -> Result<Self, String> {
        let path = folder.join(MANIFEST);
        let wrong = |why: String| {
            format!("{}: {why}. Name a folder that `snapshot save` has finished", path.display())
        };

        let bytes = file::read(&path, TEXT_BYTES_MAX).map_err(|why| wrong(why.to_string()))?;
        let manifest: Self =
            serde_json::from_slice(&bytes).map_err(|why| wrong(why.to_string()))?;
        if manifest.format > FORMAT {
            return Err(format!("a later release has saved {}. Use that one", folder.display()));
        }

        for (number, part) in manifest.parts.iter().enumerate() {
            for file in part.listing.sstables.iter().flatten() {
                let path = part_folder(folder, number).join(&file.name);
                if fs::metadata(&path).ok().map(|found| found.len()) != Some(file.bytes) {
                    return Err(format!(
                        "{} is missing, or has another size than {} bytes. Copy the folder again",
                        path.display(),
                        file.bytes
                    ));
                }
            }
        }
        Ok(manifest)
    }

    /// Fails if the `wanted` tables have no rows here, or none that the cluster could read.
    fn check(&self, wanted: &[String], is_for_new_cluster: bool) -> Result<(), String> {
        let is_there = |table: &&String| self.parts.iter().any(|part| part.table == **table);
        if let Some(table) = wanted.iter().find(|table| !is_there(table)) {
            return Err(format!("the snapshot has no table {table}. Write KEYSPACE.TABLE"));
        }

        let parts =
            || self.parts.iter().filter(|part| wanted.is_empty() || wanted.contains(&part.table));
        if parts().all(|part| part.listing.sstables.is_empty()) {
            return Err(
                "the snapshot has no rows of any table. Check that these are the right nodes"
                    .into(),
            );
        }

        let encrypted: BTreeSet<_> =
            parts().filter(|part| part.listing.is_encrypted).map(|part| &part.table).collect();
        if is_for_new_cluster && !encrypted.is_empty() {
            return Err(format!(
                "the SSTables of {} {ENCRYPTED}",
                listed(&Vec::from_iter(encrypted))
            ));
        }
        Ok(())
    }
}

/// Loading.
impl Loader {
    /// Loads the `wanted` tables, or else all. A new cluster first gets the roles and the schema. The
    /// cluster from which the folder comes gets only rows.
    pub async fn load_folder(
        &mut self,
        (folder, manifest): (&Path, &Manifest),
        wanted: &[String],
    ) -> Result<Loaded, String> {
        let schema = match file::read(&folder.join(SCHEMA), TEXT_BYTES_MAX)
            .and_then(|bytes| String::from_utf8(bytes).map_err(io::Error::other))
        {
            Ok(text) => Some(text),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(format!("{}: {error}", folder.join(SCHEMA).display())),
        };
        let is_new_cluster = if manifest.members.is_empty() {
            schema.is_some()
        } else {
            self.nodes.iter().all(|node| !manifest.members.contains(&node.facts.host_id))
        };
        manifest.check(wanted, is_new_cluster)?;

        let existing = self.names("system_schema.tables", "table_name").await?;
        if is_new_cluster {
            Box::pin(self.create_all(manifest, schema.as_deref(), folder)).await?;
        }

        let views = self.names("system_schema.views", "view_name").await?;
        let mut parts = BTreeMap::<&str, Vec<(usize, &Part)>>::new();
        for (number, part) in manifest.parts.iter().enumerate() {
            if (wanted.is_empty() || wanted.contains(&part.table))
                && !part.listing.sstables.is_empty()
                && !is_derived(&part.table, &views)
            {
                parts.entry(&part.table).or_default().push((number, part));
            }
        }

        // Every table is checked before the first one is loaded.
        let mut loads = Vec::new();
        for (name, parts) in parts {
            let checked = self.checked(&parts, is_new_cluster, existing.contains(name)).await;
            if let Some(table) = checked.map_err(|why| format!("{name} cannot be loaded: {why}"))? {
                loads.push((table, parts));
            }
        }

        let mut loaded = Loaded::default();
        for (table, parts) in loads {
            let source = |(number, part): (usize, &Part)| Source {
                node: number % self.nodes.len(),
                place: Place::Folder(part_folder(folder, number)),
                listing: part.listing.clone(),
            };
            let sources: Vec<_> = parts.into_iter().map(source).collect();

            let outcome = Box::pin(self.load(&table, &sources)).await;
            loaded +=
                outcome.map_err(|why| format!("{} is not loaded: {why}", table.full_name()))?;
        }
        Ok(loaded)
    }

    async fn names(&mut self, table: &str, column: &str) -> Result<BTreeSet<String>, String> {
        let node = &mut self.nodes[0];
        node.session.names(table, column).await.map_err(failed(&node.route))
    }

    async fn create_all(
        &mut self,
        manifest: &Manifest,
        schema: Option<&str>,
        folder: &Path,
    ) -> Result<(), String> {
        if !manifest.roles.is_empty() {
            let kept = self.create_roles(&manifest.roles).await.map_err(|why| {
                format!("{why}. The new cluster needs authentication, and you need a superuser")
            })?;

            (self.transfer.say)(format!(
                "every node has {}",
                counted(manifest.roles.len(), "role")
            ));
            if !kept.is_empty() {
                (self.transfer.say)(format!(
                    "The new cluster had these roles already, and they KEEP THEIR PASSWORDS: {}. \
                     Change a default password now.",
                    listed(&kept)
                ));
            }
        }

        let Some(schema) = schema else { return Ok(()) };
        self.create(schema).await.map_err(|why| {
            format!(
                "{why}. Change the new cluster or {}, and run this command again",
                folder.join(SCHEMA).display()
            )
        })?;
        (self.transfer.say)("created the schema and the grants".into());
        Ok(())
    }

    /// Returns the table for these parts, or `None` if its rows must stay out. No client has deleted
    /// rows of a table that this load has created.
    async fn checked(
        &mut self,
        parts: &[(usize, &Part)],
        is_new_cluster: bool,
        has_existed: bool,
    ) -> Result<Option<Table>, String> {
        let Some((_, oldest)) = parts.iter().min_by_key(|(_, part)| part.listing.taken_at) else {
            return Ok(None);
        };
        let Part { table: name, id, listing, .. } = oldest;

        let table = self.table(name).await?;
        if is_new_cluster && table.is_none() {
            return Err(format!(
                "the cluster lacks this table. Add it to {SCHEMA}, or create it through Alternator \
                 if it is one of those. Or name the other tables with --table"
            ));
        }
        let Some(table) = table.filter(|table| is_new_cluster || table.id == *id) else {
            (self.transfer.say)(format!(
                "{name} is left out, because the cluster has no table with its id"
            ));
            return Ok(None);
        };

        if !is_new_cluster && table.is_truncated_since(listing.taken_at) {
            (self.transfer.say)(format!("{name} is left out, because a TRUNCATE has emptied it"));
            return Ok(None);
        }
        if has_existed && !self.transfer.accepts_deleted_rows {
            table.check_tombstones(listing.taken_at, false)?;
        }
        Ok(Some(table))
    }
}

#[test]
fn each_folder_of_a_former_release_opens_whole() {
    let releases = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/project/released"));
    let folders = releases.unwrap().map(|entry| entry.unwrap().path().join("snapshot"));
    let folders: Vec<_> = folders.filter(|folder| folder.exists()).collect();
    assert!(!folders.is_empty());

    for folder in folders {
        let manifest = Manifest::read(&folder).unwrap();
        manifest.check(&["shop.rows".into(), "ring.rows".into()], true).unwrap();

        let stored: serde_json::Value =
            serde_json::from_slice(&fs::read(folder.join(MANIFEST)).unwrap()).unwrap();
        assert_eq!(serde_json::to_value(&manifest).unwrap(), stored, "a field was dropped");
    }
}
