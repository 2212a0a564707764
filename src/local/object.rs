//! Reads and stores the `Group0Upgrade` of a local cluster. The object's spec is in the user's
//! file, which the user may edit at any time. The object's status and identity are stored in the
//! cluster's folder.

use super::{
    folder::{self, Folder},
    validate,
};
use crate::{
    crd::Group0Upgrade, error::Error, plan::act::Stored, reconcile::database::profile, text::yaml,
};
use group0_api::file;
use group0_types::text::{Encoding, decode};
use std::{
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

/// The user's file, and the stored record of the object.
#[derive(Debug)]
pub struct LocalObject {
    file: PathBuf,
    status: PathBuf,
    read_at: Option<(SystemTime, u64)>,
    /// The last valid content of the file, with the stored status.
    object: Group0Upgrade,
}

impl LocalObject {
    /// Reads the file, and the record that an earlier invocation has left, if there is one.
    pub fn open(folder: &Folder, file: &Path, new_uid: String) -> Result<Self, Error> {
        let read_at = stamp(file);
        let mut object = read(file)?;
        let status = folder.status();
        if let Some(recorded) = recorded(folder, &object)? {
            let is_other_spec = recorded.spec != object.spec;
            object.status = recorded.status;
            object.metadata.uid = recorded.metadata.uid;
            object.metadata.resource_version = recorded.metadata.resource_version;
            object.metadata.generation =
                Some(recorded.metadata.generation.unwrap_or(1) + i64::from(is_other_spec));
        } else {
            object.metadata.uid = Some(new_uid);
            object.metadata.generation = Some(1);
        }
        Ok(Self { file: file.to_owned(), status, read_at, object })
    }

    /// Returns the `Group0Upgrade` as it is now. If the user's file is invalid or names another
    /// cluster, logs the error and uses the last valid content.
    pub fn read(&mut self) -> Stored {
        let stamp = stamp(&self.file);
        if stamp != self.read_at {
            self.read_at = stamp;
            match read(&self.file).and_then(|object| self.same_cluster(object)) {
                Ok(object) if object.spec != self.object.spec => {
                    self.object.spec = object.spec;
                    self.object.metadata.generation =
                        Some(self.object.metadata.generation.unwrap_or_default() + 1);
                }
                Ok(_) => {}
                Err(error) => {
                    tracing::error!(
                        %error,
                        "the file is ignored until it is corrected; its last valid content stays \
                         in force"
                    );
                }
            }
        }
        Stored { object: self.object.clone(), version: self.version().to_string() }
    }

    /// The object as it was read last.
    pub fn last(&self) -> &Group0Upgrade {
        &self.object
    }

    /// Writes the status if the stored object is still at `version`, and returns the new version.
    /// Waits until the status is on disk only if `durably` is set.
    pub fn write(
        &mut self,
        version: &str,
        status: &crate::crd::Group0UpgradeStatus,
        durably: bool,
    ) -> Result<String, String> {
        let present = self.version();
        if version != present.to_string() {
            return Err(format!(
                "the object has changed in the meantime: its version is {present}, and the request \
                 was for version {version}"
            ));
        }
        let mut next = self.object.clone();
        next.status = Some(status.clone());
        next.metadata.resource_version = Some((present + 1).to_string());
        let text = yaml::written(&next)?;
        let written = if durably {
            folder::replace(&self.status, &text)
        } else {
            folder::replace_without_waiting(&self.status, &text)
        };
        written.map_err(|error| error.to_string())?;
        self.object = next;
        Ok((present + 1).to_string())
    }

    fn version(&self) -> u64 {
        self.object
            .metadata
            .resource_version
            .as_ref()
            .and_then(|text| text.parse().ok())
            .unwrap_or_default()
    }

    fn same_cluster(&self, object: Group0Upgrade) -> Result<Group0Upgrade, Error> {
        let is_same = object.metadata.name == self.object.metadata.name
            && object.spec.cluster_ref == self.object.spec.cluster_ref;
        if is_same {
            return Ok(object);
        }
        let file = self.file.display();
        Err(Error::mistake(format!(
            "{file}: metadata.name and spec.clusterRef cannot be changed: undo the change"
        )))
    }
}

/// The time and the length of the file, which change with its content.
pub fn stamp(path: &Path) -> Option<(SystemTime, u64)> {
    let metadata = fs::metadata(path).ok()?;
    Some((metadata.modified().ok()?, metadata.len()))
}

/// The upgrade that this file describes.
pub fn read(path: &Path) -> Result<Group0Upgrade, Error> {
    let (text, _) = text(path)?;
    let mistake = |error: String| Error::mistake(format!("{}: {error}", path.display()));
    let mut object = validate::upgrade(&text).map_err(|error| mistake(error.to_string()))?;
    if let Some(why) = profile(object.spec.cluster_ref.dialect).not_local {
        return Err(mistake(format!("spec.clusterRef.dialect: {why}")));
    }
    // A file from `kubectl get -o yaml` contains the status of the object in Kubernetes. Ignore
    // that status, as the API server does when the file is applied.
    object.status = None;
    match object.spec.cluster_ref.stateful_sets.as_slice() {
        [_] => Ok(object),
        _ => Err(mistake(
            "spec.clusterRef.statefulSets: must name exactly one StatefulSet when the nodes run on \
             this computer"
                .into(),
        )),
    }
}

/// The text of the file and its encoding. A file that is too long is an error.
pub fn text(path: &Path) -> Result<(String, Encoding), Error> {
    let mistake = |why: String| Error::mistake(format!("{}: {why}", path.display()));
    let bytes = file::read(path, validate::MAX_FILE_BYTES).map_err(|error| match error.kind() {
        std::io::ErrorKind::FileTooLarge => mistake(format!(
            "is longer than {} bytes: this cannot be a Group0Upgrade",
            validate::MAX_FILE_BYTES
        )),
        _ => mistake(format!("cannot be read: {error}")),
    })?;
    decode(&bytes).map_err(|why| mistake(why.into()))
}

/// Returns the `Group0Upgrade` that is stored in the folder, if there is one. Returns an error if
/// the folder belongs to a `Group0Upgrade` other than `object`.
fn recorded(folder: &Folder, object: &Group0Upgrade) -> Result<Option<Group0Upgrade>, Error> {
    let path = folder.status();
    let Some(text) = folder::read(&path)? else { return Ok(None) };
    let parsed = serde_saphyr::from_str(&text).map_err(|error| yaml::in_words(&error));
    let recorded: Group0Upgrade = parsed.and_then(yaml::typed).map_err(|why| {
        Error::failure(format!(
            "{}: cannot be understood: {why}; move the file away to start over",
            path.display()
        ))
    })?;
    let (theirs, ours) = (
        recorded.metadata.name.clone().unwrap_or_default(),
        object.metadata.name.clone().unwrap_or_default(),
    );
    if theirs != ours {
        let dir = folder.path().display();
        let remedy = "name another folder, or pass the file of the Group0Upgrade that owns it";
        return Err(Error::mistake(format!(
            "--dir {dir}: the file describes the Group0Upgrade {ours}, but the folder belongs to \
             {theirs}; {remedy}"
        )));
    }
    if recorded.spec.cluster_ref != object.spec.cluster_ref {
        let dir = folder.path().display();
        let remedy = "undo the change, or name another folder";
        return Err(Error::mistake(format!(
            "--dir {dir}: spec.clusterRef has changed since the folder was last used; {remedy}"
        )));
    }
    Ok(Some(recorded))
}
