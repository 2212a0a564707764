//! The facts around a cluster that only Kubernetes shows.

use super::{Diagnostics, Places, Shared};
use crate::crd::Dialect;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The objects around the pods. It is empty for local processes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// The pods and volumes of the members.
    pub(crate) places: Option<Arc<Places>>,
    /// The objects that the operator may have to change, and that another tool writes.
    pub shared: BTreeSet<Shared>,
    /// The StatefulSets whose pod template switches the Raft flag off.
    pub sets_against_flag: BTreeSet<String>,
    /// The diagnostics of the pods whose nodes do not serve, by their names.
    pub diagnostics: BTreeMap<String, Diagnostics>,
    /// The annotation `group0.dev/revision` of the templates of `group0-node`, if all have the same.
    pub revision: Option<String>,
    /// The first StatefulSet whose pods run another database than `clusterRef.dialect` says.
    pub other_database: Option<(String, Dialect)>,
    /// The names of the other `Group0Upgrade` objects that own a StatefulSet, by their UIDs.
    pub owner_names: BTreeMap<String, String>,
    /// The Lease of the operator, as `NAMESPACE/NAME`.
    pub lease: Option<String>,
    /// Why a Secret or a ConfigMap of `spec.clusterRef` cannot be used.
    pub unusable_secret: Option<String>,
}

impl Environment {
    /// Returns the names of the PVCs that its StatefulSet gives this pod.
    pub(crate) fn pvcs_of(&self, pod: &str) -> Vec<String> {
        let mut names = Vec::new();
        for set in self.places.iter().flat_map(|places| &places.sets) {
            if let Some(ordinal) = set.ordinal_of(pod) {
                names.extend(set.pvc_prefixes.iter().map(|prefix| format!("{prefix}{ordinal}")));
            }
        }
        names
    }
}
