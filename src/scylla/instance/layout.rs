//! The one reading of a ScyllaDB pod and its template. Commands, operator and webhook share it.
//!
//! `--save` writes it to a file, so a field must keep its name, and none may hold a secret.

use super::{Mount, Storage};
use crate::observation::NodeName;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// A part that is known, or the reason why it is not.
pub(crate) type Reading<T> = Result<T, String>;

/// All that Kubernetes shows about how the servers of a cluster run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Layouts {
    /// A pod has no entry while its StatefulSet cannot be read.
    pub pods: BTreeMap<NodeName, Layout>,
    pub webhook: Webhook,
    /// The last attempt to read the metrics of a node. `None` before the first.
    pub metrics: Option<Reading<()>>,
}

/// Whether the eviction webhook guards a namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Webhook {
    #[default]
    Off,
    /// It has answered the dry run of an eviction.
    Reached,
    /// It is on, but that dry run has ended in this way.
    Unreached(String),
    /// The text says why nothing could be tried.
    Unknown(String),
}

/// One pod of a StatefulSet, whether it exists or not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Layout {
    pub namespace: String,
    pub set: String,
    pub updater: Updater,
    /// The server of the pod's successor.
    pub next: Reading<Server>,
    /// The server in the template from which the pod was created.
    pub present: Reading<Server>,
    /// Whether these two templates differ.
    pub is_outdated: Reading<bool>,
    pub file: FileSource,
    /// The other objects from which the server may take settings. We see no change of them.
    pub unwatched: Vec<String>,
    pub seed: Reading<SeedRole>,
    /// `None` without a pod, and in facts that a former release has saved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<Storage>,
}

/// The program that gives a changed template to the pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Updater {
    /// Nothing does: the StatefulSet has `OnDelete`.
    Nobody,
    Kubernetes,
    ScyllaOperator,
    /// The same, but its pods have our readiness gate.
    HeldScyllaOperator,
}

/// The server in one pod template.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Server {
    pub container: String,
    pub image: String,
    /// The release that the template claims. Only the node knows which one it runs.
    pub release: Reading<String>,
    #[serde(skip)]
    pub arguments: Arguments,
    /// Whether the template replaces the entry point of the image.
    pub has_command: bool,
    /// The annotation by which the template changes with its settings.
    pub checksum: Option<String>,
    /// The annotation `group0.dev/revision`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    pub stop_hook: Reading<StopHook>,
    pub user: User,
    /// Whether an init container changes the owner of files.
    pub changes_owner: bool,
    /// The user to whom it gives them, if its command spells that out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_owner: Option<String>,
    /// The name and the path of each mounted volume that outlasts the pod.
    pub data_mounts: Vec<(String, String)>,
    #[serde(default)]
    pub mounts: Vec<Mount>,
}

/// The options on a command line, by the names of `scylla.yaml`. A value is `None` if only the
/// running container knows it.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Arguments(pub BTreeMap<String, Option<String>>);

/// The source of the `scylla.yaml` of the next start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum FileSource {
    /// The server reads the file as this ConfigMap has it. The text is "the ConfigMap NAME".
    Mounted(String),
    /// This ConfigMap has the file, and a script probably copies or rewrites it.
    Copied(String),
    /// No volume has the file, so it changes only with the template.
    Image,
    /// It comes from this volume, which is no ConfigMap.
    Elsewhere(String),
    /// A ConfigMap that may have it cannot be read, for this reason.
    Unread(String),
}

/// Whether the seeds of its own cluster lead to a pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum SeedRole {
    None,
    InTemplate,
    InFile,
}

/// The effect of a pod's `preStop` hooks on its node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum StopHook {
    Harmless,
    /// The container with this name decommissions the node, which then never starts again.
    Decommissions(String),
}

/// The user as which a server runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum User {
    Id(i64),
    /// The template names none, so the image decides.
    OfImage,
}

impl Layout {
    pub const fn is_managed(&self) -> bool {
        matches!(self.updater, Updater::ScyllaOperator | Updater::HeldScyllaOperator)
    }

    /// An unknown seed is named, but proves no hazard.
    pub const fn is_own_seed(&self) -> bool {
        matches!(self.seed, Ok(SeedRole::InTemplate | SeedRole::InFile))
    }

    /// Returns the container that would decommission the node when this pod stops.
    pub fn decommissioning_container(&self) -> Option<&str> {
        self.present.as_ref().ok()?.decommissioning_container()
    }
}

impl FileSource {
    pub const NO_CONFIG_MAP: &str =
        "the operator cannot change scylla.yaml, because the pods take it from no ConfigMap";

    /// Whether it is known that no write of ours can reach the file.
    pub const fn is_fixed(&self) -> bool {
        matches!(self, Self::Image | Self::Elsewhere(_))
    }
}

impl Server {
    pub fn decommissioning_container(&self) -> Option<&str> {
        match &self.stop_hook {
            Ok(StopHook::Decommissions(container)) => Some(container),
            Ok(StopHook::Harmless) | Err(_) => None,
        }
    }
}

impl Arguments {
    /// Returns the value of a switch, if the command line is known to set it.
    pub fn flag(&self, key: &str) -> Option<bool> {
        match self.0.get(key)?.as_ref()?.to_lowercase().as_str() {
            "1" | "true" | "yes" | "on" => Some(true),
            "0" | "false" | "no" | "off" => Some(false),
            _ => None,
        }
    }
}

/// A value may be a password.
impl fmt::Debug for Arguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}
