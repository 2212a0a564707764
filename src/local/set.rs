//! The file that stands for the StatefulSet: it has the template of the pods and the owner.

use super::folder;
use crate::{
    error::Error,
    observation::{Owner, Set},
};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The file's content.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LocalSet {
    /// Grows with every write.
    pub version: u64,
    /// The number of nodes. It is durable before the first node is created.
    pub replicas: u32,
    /// Whether a recreated pod gets the Raft flag and the setting that holds the upgrade back.
    pub flag: bool,
    /// The UID of the object that owns it.
    pub owner: String,
}

impl LocalSet {
    /// The set in this file, if the file exists.
    pub fn read(path: &Path) -> Result<Option<Self>, Error> {
        let Some(text) = folder::read(path)? else { return Ok(None) };
        let set = serde_saphyr::from_str(&text).map_err(|error| {
            Error::failure(format!(
                "{}: cannot be understood: {}; correct the file, or name another folder",
                path.display(),
                crate::text::yaml::in_words(&error)
            ))
        });
        set.map(Some)
    }

    /// Creates the file, without an owner and without the Raft flag.
    pub fn make(path: &Path, replicas: u32) -> Result<Self, Error> {
        let mut set = Self { replicas, ..Self::default() };
        set.change(path, 0, |_| {}).map_err(Error::failure)?;
        Ok(set)
    }

    /// Makes the change durable if the set still has this version.
    pub fn change(
        &mut self,
        path: &Path,
        version: u64,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), String> {
        if version != self.version {
            return Err(format!(
                "the StatefulSet has changed in the meantime: its version is {}, and the request \
                 was for version {version}",
                self.version
            ));
        }
        let mut next = self.clone();
        change(&mut next);
        next.version += 1;
        let text = serde_saphyr::to_string(&next).map_err(|error| error.to_string())?;
        folder::replace(path, &text).map_err(|error| error.to_string())?;
        *self = next;
        Ok(())
    }

    /// Converts the record of the local StatefulSet into the planner's type. `program` is the path
    /// of the program that the nodes run. `uid` is the UID of the current `Group0Upgrade`. If the
    /// record names an owner with a different UID, that owner is assumed to have been deleted.
    pub fn observed(&self, name: &str, program: &Path, uid: &str) -> Set {
        Set {
            name: name.into(),
            version: self.version,
            replicas: self.replicas,
            flag: self.flag,
            hold: self.flag,
            template_hash: program.display().to_string().replace(' ', "_"),
            replaces_nodes: None,
            on_delete: true,
            parallel: true,
            kept: false,
            settled: true,
            owner: (!self.owner.is_empty())
                .then(|| Owner { uid: self.owner.clone(), exists: self.owner == uid }),
        }
    }
}
