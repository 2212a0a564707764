//! The format of a folder that `snapshot save` writes, and that `snapshot load` reads.
//!
//! The folder has `schema.cql`, the SSTables in `rows/NUMBER`, and the [`Manifest`], which is written last.

use super::{roles::Roles, sstables::Listing};
use crate::{scylla::facts::placement::CDC_LOG, text::listed};
use group0_api::file;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};
use uuid::Uuid;

pub(super) const MANIFEST: &str = "snapshot.json";
pub(super) const SCHEMA: &str = "schema.cql";
pub(super) const ROWS: &str = "rows";
/// The limit in bytes for the manifest, and for the schema. It suffices for about three million SSTables.
pub(super) const TEXT_BYTES_MAX: u64 = 2 << 30;
/// Grows when an earlier release would misread the folder.
pub(super) const FORMAT: u32 = 1;

const ENCRYPTED: &str = "are encrypted, and this command copies no encryption keys. Name the other \
                         tables with --table, and restore these by ScyllaDB's procedure for \
                         encrypted data";

/// The content of a folder.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Manifest {
    #[serde(rename = "group0Snapshot")]
    pub(super) format: u32,
    /// The members of the cluster from which it comes. Empty if no node had CQL.
    pub(super) members: BTreeSet<Uuid>,
    pub(super) roles: Roles,
    /// The snapshot of one table on one node has the folder `rows/` with its position in this list.
    pub(super) parts: Vec<Part>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Part {
    pub(super) node: String,
    /// `KEYSPACE.TABLE`.
    pub(super) table: String,
    pub(super) id: Uuid,
    pub(super) listing: Listing,
}

pub(super) fn part_folder(folder: &Path, number: usize) -> PathBuf {
    folder.join(ROWS).join(number.to_string())
}

/// Views fill by themselves, a new cluster has other streams for CDC, and the state of Paxos must not return.
pub(super) fn is_derived(table: &str, views: &BTreeSet<String>) -> bool {
    views.contains(table) || table.ends_with(CDC_LOG) || table.ends_with("$paxos")
}

/// Returns `None` if the folder has no schema.
pub(super) fn read_schema(folder: &Path) -> Result<Option<String>, String> {
    let path = folder.join(SCHEMA);
    let text = file::read(&path, TEXT_BYTES_MAX)
        .and_then(|bytes| String::from_utf8(bytes).map_err(io::Error::other));

    match text {
        // An editor may have added a byte order mark.
        Ok(text) => Ok(Some(text.trim_start_matches('\u{feff}').to_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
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
    pub(super) fn check(&self, wanted: &[String], is_for_new_cluster: bool) -> Result<(), String> {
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
