//! Findings about pods whose replacement would not find the data of their node.

use super::{
    Cluster,
    finding::{Finding, Fix},
};
use crate::{
    plan::finding::Code,
    scylla::{
        facts::cluster::ClusterFacts,
        instance::{Backing, Mount, PvcState, Server, Storage},
    },
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// The annotation of a StatefulSet with which a person vouches for its template.
pub(crate) const LASTING_DATA: &str = "group0.dev/lasting-data";

pub(crate) const USUAL_FOLDER: &str = "/var/lib/scylla/data";

const MOVE: &str = "Add a StatefulSet with volumeClaimTemplates, and decommission these nodes one \
                    after the other.";

/// The user may have kept the volume by other means, so `--allow` passes this finding.
fn data_not_kept(cause: String, remedy: impl Into<String>) -> Finding {
    Finding::new(Code::DataNotKept, cause).remedy(remedy).fixed_by(Fix::Stop)
}

impl Cluster<'_> {
    /// Pods with the same cause share a finding.
    pub(super) fn ephemeral_data(&self) -> Vec<Finding> {
        let mut by_text = BTreeMap::new();
        for (pod, mut finding) in of_pods(self.cluster_facts) {
            finding.message.insert_str(0, "A stop of the pod would lose its node. ");
            by_text.entry(finding.text()).or_insert(finding).nodes.push(pod.clone());
        }

        by_text.into_values().collect()
    }
}

/// Returns each pod whose node answers, and would lose its data in a stop. The pod of a dead node
/// is left out, because a replacement deletes its PVCs on purpose.
pub(crate) fn of_pods(cluster_facts: &ClusterFacts) -> Vec<(&String, Finding)> {
    let mut findings = Vec::new();

    for node in &cluster_facts.nodes {
        let (Ok(facts), Some(pod)) = (&node.answer, cluster_facts.pods.get(&node.name)) else {
            continue;
        };
        let Some(layout) = pod.layout.as_ref().filter(|_| !facts.is_group0_node()) else {
            continue;
        };
        let (Ok(present), Some(storage)) = (&layout.present, &layout.storage) else { continue };

        let options =
            cluster_facts.vitals.get(&facts.host_id).and_then(|vitals| vitals.options.as_ref());
        let folder = options.and_then(|options| options.data_folder());
        let pod = Pod { present, next: layout.next.as_ref().ok(), storage };
        findings.extend(pod.finding(folder).map(|finding| (&node.name, finding)));
    }

    findings
}

/// Returns the PVC with the data of the host in this pod.
pub(crate) fn data_pvc<'a>(
    cluster_facts: &'a ClusterFacts,
    pod: &str,
    host: uuid::Uuid,
) -> Option<&'a str> {
    let layout = cluster_facts.pods.get(pod)?.layout.as_ref()?;
    let present = layout.present.as_ref().ok()?;
    let pod = Pod { present, next: None, storage: layout.storage.as_ref()? };

    let options = cluster_facts.vitals.get(&host).and_then(|vitals| vitals.options.as_ref());
    let told = options.and_then(|options| options.data_folder());
    match &place(present, told.unwrap_or_else(|| pod.likely_folder()))?.0.backing {
        Backing::Pvc(name) => Some(name),
        _ => None,
    }
}

struct Pod<'a> {
    present: &'a Server,
    next: Option<&'a Server>,
    storage: &'a Storage,
}

/// Returns the mount that has this folder, and the path of the folder in its volume.
fn place<'a>(server: &'a Server, folder: &str) -> Option<(&'a Mount, PathBuf)> {
    let covering = server.mounts.iter().filter_map(|mount| {
        let rest = Path::new(folder).strip_prefix(&mount.path).ok()?;
        Some((mount, Path::new(&mount.sub_path).join(rest)))
    });

    // A deeper mount hides the folder in which it lies.
    covering.max_by_key(|(mount, _)| mount.path.len())
}

impl Pod<'_> {
    /// `told` is the folder that the server has named.
    fn finding(&self, told: Option<&str>) -> Option<Finding> {
        let folder = told.unwrap_or_else(|| self.likely_folder());
        let found = place(self.present, folder);

        if let Some((mount, _)) = &found
            && let Some(finding) = self.of_objects(mount)
        {
            return Some(finding);
        }
        if self.storage.is_vouched {
            return None;
        }

        let (cause, remedy) = self.of_template(folder, found)?;
        let remedy = format!(
            "{remedy} If the replacement pod does find the data, give the StatefulSet the \
             annotation {LASTING_DATA}=true."
        );
        Some(data_not_kept(cause, remedy))
    }

    /// Without the server's word, a lasting volume at any path may have the data.
    fn likely_folder(&self) -> &str {
        match self.present.data_mounts.first() {
            Some((_, path)) if place(self.present, USUAL_FOLDER).is_none() => path,
            _ => USUAL_FOLDER,
        }
    }

    fn of_template(
        &self,
        folder: &str,
        found: Option<(&Mount, PathBuf)>,
    ) -> Option<(String, &'static str)> {
        let Some((Mount { volume, backing, .. }, path)) = found else {
            let cause =
                format!("No volume is mounted at {folder}, so the data is in the container.");
            return Some((cause, MOVE));
        };
        if let Backing::Scratch(kind) = backing {
            let cause = format!(
                "The data is in the {kind} volume {volume}, which is deleted with the pod."
            );
            return Some((cause, MOVE));
        }

        let next = place(self.next?, folder);
        match next.filter(|(next, inner)| is_same(&next.backing, backing) && *inner == path) {
            None => Some((
                format!(
                    "The new template does not mount the volume {volume} at {folder} as before."
                ),
                "Restore that mount.",
            )),
            Some((Mount { backing: Backing::HostPath { is_pinned: false, .. }, .. }, _)) => Some((
                format!(
                    "The data is in the hostPath volume {volume}, and the replacement pod may get \
                     another Kubernetes node."
                ),
                "Bind the pod to its Kubernetes node, by a nodeSelector on kubernetes.io/hostname.",
            )),
            Some(_) => None,
        }
    }

    fn of_objects(&self, mount: &Mount) -> Option<Finding> {
        match &mount.backing {
            Backing::Pvc(pvc) => of_pvc(self.storage, pvc),
            Backing::HostPath { .. } => of_local_volume(self.storage, &mount.volume),
            Backing::Network | Backing::Scratch(_) => None,
        }
    }
}

/// Returns why this PVC would not outlast its pod.
pub(crate) fn of_pvc(storage: &Storage, pvc: &str) -> Option<Finding> {
    // The pre-stop check names PVCs that cannot be read.
    let cause = match storage.pvcs.as_ref().ok()?.get(pvc) {
        Some(PvcState::Lasting) => return None,
        Some(PvcState::OnGoingMachine) => return of_local_volume(storage, pvc),
        Some(PvcState::VolumeDeleted) => {
            "has a PersistentVolume that is being deleted, which no new pod can attach"
        }
        Some(PvcState::Deleted) => "is being deleted, and lasts only as long as the pod",
        Some(PvcState::OwnedByPod) => "belongs to the pod, and is deleted with it",
        None => "does not exist any more",
    };

    let remedy = "Keep the pod running, and set persistentVolumeReclaimPolicy of its volume to \
                  Retain. `group0-operator explain scylladb/layouts` has the next steps.";
    Some(data_not_kept(format!("The PVC {pvc} {cause}."), remedy))
}

fn of_local_volume(storage: &Storage, volume: &str) -> Option<Finding> {
    let machine = storage.going_machine.as_ref()?;

    let cause = format!(
        "The Kubernetes node {machine} is about to be deleted, and its local volume {volume} with \
         it."
    );
    let remedy = "First decommission the node, or plan its replacement: `ok-to-remove` says what \
                  that costs.";
    Some(data_not_kept(cause, remedy))
}

/// A pod that gets bound to its Kubernetes node keeps its folder.
fn is_same(one: &Backing, other: &Backing) -> bool {
    match (one, other) {
        (Backing::HostPath { path: one, .. }, Backing::HostPath { path: other, .. }) => {
            one == other
        }
        _ => one == other,
    }
}
