//! Saves a snapshot of the nodes in a [`folder`](super::folder) of this computer.

use super::{
    Transfer,
    disk::Disk,
    folder::{
        FORMAT, MANIFEST, Manifest, Part, ROWS, SCHEMA, TEXT_BYTES_MAX, is_derived, part_folder,
    },
    loader::{data_folder, failed},
    sstables::is_component,
};
use crate::{
    client::route::Route,
    scylla::{
        facts::placement::{INTERNAL, keyspace_of},
        instance::SnapshotLife,
        release::Behavior,
    },
    stored::journal::snapshot_name,
    text::{byte_size, counted, listed},
};
use std::{
    collections::BTreeSet,
    fs,
    io::{self, Write as _},
    os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _},
    path::Path,
};
use uuid::Uuid;

/// The tag of the snapshot that a save takes, and deletes again.
const TAG: &str = "copy";
/// CQL cannot create the keyspaces of Alternator.
const ALTERNATOR: &str = "alternator_";
/// The most files that one command on a node sends. Their names must fit into its arguments.
const FILES_PER_COPY: usize = 1_000;

/// The nodes and tables to save, and the folder that gets them.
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

struct Schema {
    text: String,
    views: BTreeSet<String>,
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

/// Deletes the SSTables that an unfinished save has left in this folder. Every other file stays.
fn remove_rows(folder: &Path) -> Result<(), String> {
    let rows = folder.join(ROWS);
    let parts = match fs::read_dir(&rows) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        parts => parts.map_err(unwritable(&rows))?,
    };

    for part in parts {
        let part = part.map_err(unwritable(&rows))?;
        let is_numbered =
            part.file_name().to_str().is_some_and(|name| name.parse::<usize>().is_ok());
        if !is_numbered || !part.file_type().is_ok_and(|kind| kind.is_dir()) {
            continue;
        }

        for file in fs::read_dir(part.path()).map_err(unwritable(&rows))? {
            let file = file.map_err(unwritable(&rows))?;
            if file.file_name().to_str().is_some_and(is_component) {
                fs::remove_file(file.path()).map_err(unwritable(&file.path()))?;
            }
        }

        // This fails for a folder with other files, which is meant to stay.
        drop(fs::remove_dir(part.path()));
    }

    drop(fs::remove_dir(rows));
    Ok(())
}

fn require_room(folder: &Path, needed: u64) -> Result<(), String> {
    let disk = rustix::fs::statvfs(folder).map_err(|error| unwritable(folder)(error.into()))?;
    let free = disk.f_bavail.saturating_mul(disk.f_frsize);
    if free >= needed {
        return Ok(());
    }

    Err(format!(
        "{} has {} free, but the SSTables take {}. Free some space, name another folder, or save \
         fewer tables with --table",
        folder.display(),
        byte_size(free),
        byte_size(needed)
    ))
}

impl Transfer {
    /// Returns the number of SSTables. It changes no row. After a failure, and once `interrupt` has returned
    /// its reason, neither the folder nor the nodes keep anything of this save.
    pub async fn save(
        &self,
        saving: &Saving<'_>,
        interrupt: impl Future<Output = String>,
    ) -> Result<usize, String> {
        let folder = saving.folder;
        if folder.join(MANIFEST).exists() {
            return Err(format!(
                "{} has a snapshot already. Name another folder",
                folder.display()
            ));
        }
        create_folder(folder)?;
        remove_rows(folder)?;

        let mut asked = Vec::new();
        let outcome = tokio::select! {
            outcome = self.reporting(Box::pin(self.fill(saving, &mut asked))) => outcome,
            reason = interrupt => Err(reason),
        };

        if outcome.is_err()
            && let Err(why) = remove_rows(folder)
        {
            (self.say)(format!("the copied files stay: {why}"));
        }
        for route in asked {
            if let Err(why) = self.access.delete_snapshot(route, TAG).await {
                let name = snapshot_name(TAG);
                (self.say)(format!(
                    "the snapshot {name} may stay on {route}: {}. Remove it with `snapshot delete \
                     --name {name}`",
                    why.reason()
                ));
            }
        }

        outcome
    }

    /// Adds each node that it asks for a snapshot to `asked`.
    async fn fill<'a>(
        &self,
        saving: &'a Saving<'_>,
        asked: &mut Vec<&'a Route>,
    ) -> Result<usize, String> {
        let folder = saving.folder;
        let mut manifest = Manifest { format: FORMAT, ..Manifest::default() };

        let mut schema = None;
        if let Some(witness) = &saving.witness {
            schema = Some(Box::pin(self.read_schema(witness, saving, &mut manifest)).await?);
        }

        // All snapshots come first, so that they are of nearly the same moment.
        if saving.snapshot.is_none() {
            for (route, _) in &saving.nodes {
                self.require_room_for_snapshot(route).await?;
            }
            for (route, _) in &saving.nodes {
                self.progress.begin(format!("taking a snapshot on {route}"), 0);
                asked.push(route);
                let taken = self.access.snapshot(route, TAG, &[]).await;
                taken.map_err(|why| format!("{route} takes no snapshot: {}", why.reason()))?;
            }
        }

        let snapshot = saving.snapshot.map_or_else(|| snapshot_name(TAG), str::to_owned);
        let views = schema.as_ref().map_or_default(|schema| schema.views.clone());
        let disks = self.list_parts(saving, &snapshot, &views, &mut manifest).await?;
        manifest.check(saving.tables, saving.is_for_new_cluster)?;

        let text = serde_json::to_vec(&manifest).map_err(|why| why.to_string())?;
        if text.len() as u64 > TEXT_BYTES_MAX {
            return Err(
                "there are too many SSTables for one folder. Divide them with --table".into()
            );
        }

        let sizes = manifest.parts.iter().map(|part| part.listing.bytes());
        let bytes = sizes.fold(0, u64::saturating_add);
        require_room(folder, bytes.saturating_add(text.len() as u64))?;

        self.progress.begin("copying the SSTables".into(), bytes);
        for (number, (part, disk)) in manifest.parts.iter().zip(&disks).enumerate() {
            if !part.listing.sstables.is_empty() {
                let place = part_folder(folder, number);
                create_folder(&place)?;
                for files in part.listing.files().chunks(FILES_PER_COPY) {
                    disk.download(&snapshot, files, &place).await?;
                }

                let count = counted(part.listing.sstables.len(), "SSTable");
                (self.say)(format!("saved {count} of {} from {}", part.table, part.node));
            }
        }

        // The manifest promises that all files are whole. One sync is much quicker than one for each file.
        let synced = fs::File::open(folder).and_then(|open| Ok(rustix::fs::syncfs(open)?));
        synced.map_err(unwritable(folder))?;

        if let Some(schema) = schema {
            write(&folder.join(SCHEMA), schema.text.as_bytes())?;
            (self.say)(format!("saved the schema and {}", counted(manifest.roles.len(), "role")));
        }
        write(&folder.join(MANIFEST), &text)?;

        Ok(manifest.parts.iter().map(|part| part.listing.sstables.len()).sum())
    }

    async fn require_room_for_snapshot(&self, route: &Route) -> Result<(), String> {
        if self.accepts_little_space {
            return Ok(());
        }
        let Some(volume) = self.access.volume(route, &self.container).await else {
            (self.say)(format!("the free space of {route} cannot be read, so it is not checked"));
            return Ok(());
        };

        let needed = SnapshotLife::Short.needed_space(volume.data);
        if volume.free >= needed {
            return Ok(());
        }
        Err(format!(
            "{route} has {} free, but its snapshot can keep {} from being freed during the copy. \
             Free some space, or add --accept little-space",
            byte_size(volume.free),
            byte_size(needed)
        ))
    }

    /// Adds the wanted tables of each node to the manifest. Returns the folder of each part.
    async fn list_parts<'a>(
        &'a self,
        saving: &'a Saving<'_>,
        snapshot: &str,
        views: &BTreeSet<String>,
        manifest: &mut Manifest,
    ) -> Result<Vec<Disk<'a>>, String> {
        let mut disks = Vec::new();

        for (route, usual_folder) in &saving.nodes {
            self.progress.begin(format!("listing the SSTables of {route}"), 0);
            let data = data_folder(&self.access, route).await.unwrap_or(usual_folder.clone());
            let disk = |folder| Disk { route, transfer: self, folder };

            let places = disk(data.clone()).tables(snapshot).await?;
            if places.is_empty() {
                return Err(format!("{route} has no snapshot {snapshot} in {data}"));
            }

            for place in places {
                let Some((table, id)) = table_at(&place) else { continue };
                let is_wanted = saving.tables.is_empty() || saving.tables.contains(&table);
                if is_wanted
                    && !INTERNAL.contains(&keyspace_of(&table))
                    && !is_derived(&table, views)
                {
                    let disk = disk(format!("{data}/{place}"));
                    let listing = disk.list(snapshot).await?;
                    manifest.parts.push(Part { node: route.to_string(), table, id, listing });
                    disks.push(disk);
                }
            }
        }

        Ok(disks)
    }

    /// Also notes the members and the roles in the manifest.
    async fn read_schema(
        &self,
        route: &Route,
        saving: &Saving<'_>,
        manifest: &mut Manifest,
    ) -> Result<Schema, String> {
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

        // A cluster that needs no login refuses all statements about roles.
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

        let views = session.names("system_schema.views", "view_name").await;
        Ok(Schema { text: statements.join("\n\n") + "\n", views: views.map_err(failed(route))? })
    }
}

/// Reads `KEYSPACE/TABLE-ID`.
fn table_at(place: &str) -> Option<(String, Uuid)> {
    let (keyspace, folder) = place.split_once('/')?;
    let (table, id) = folder.rsplit_once('-')?;
    Some((format!("{keyspace}.{table}"), id.parse().ok()?))
}

#[test]
fn only_the_sstables_of_an_unfinished_save_are_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let kept = ["rows/0/notes.txt", "rows/mine/me-1-big-Data.db", "me-1-big-Data.db"];
    for name in kept.iter().chain(&["rows/0/me-1-big-TOC.txt", "rows/1/me-2-big-Data.db"]) {
        let path = folder.path().join(name);
        create_folder(path.parent().unwrap()).unwrap();
        fs::write(path, "").unwrap();
    }

    remove_rows(folder.path()).unwrap();
    assert!(kept.iter().all(|name| folder.path().join(name).exists()));
    assert!(!folder.path().join("rows/0/me-1-big-TOC.txt").exists());
    assert!(!folder.path().join("rows/1").exists());
}
