//! `status.protection`.

use kube::KubeSchema;
use serde::{Deserialize, Serialize};

/// One thing that spec.rollout protects, or one gap in that.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub struct Protection {
    /// images, settings, clients, drains, recovery, or everything.
    #[schemars(length(max = 16))]
    pub subject: String,
    /// False for a gap. A subject can have several.
    pub guarded: bool,
    /// What is protected, or what is not.
    #[schemars(length(max = 1024))]
    pub message: String,
    /// How to close the gap.
    #[schemars(length(max = 1024))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "cure")]
    pub fix: Option<String>,
}

impl Protection {
    /// The subject whose first gap says why no rollout is protected.
    pub(crate) const IMAGES: &str = "images";

    /// Returns its verdict for a list.
    pub(crate) fn line(&self) -> String {
        let verdict = if self.guarded { "protected" } else { "not protected" };
        format!("{verdict}: {}: {}", self.subject, self.message)
    }
}
