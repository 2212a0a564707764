//! Simulates the API server: the `Group0Upgrade`, its StatefulSet and the pods.

use super::shown::Shown;
use crate::sim::recorder;
use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
    observation::{NodeName, Owner, Part, Pod, Set},
    plan::act::Stored,
    scylla::{NodeView, Observation, ScyllaNode, inventory::Pods},
    stored::journal::{Action, DatabaseRecovery, Failure, MaintenanceTask},
};
use group0_testkit::observed::{known, new_pod, new_set, observation, scylla_spec};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The objects of one cluster.
#[derive(Serialize, Deserialize)]
pub struct Kubernetes {
    /// The `Group0Upgrade` as the API server stores it.
    pub object: Group0Upgrade,
    /// How often each pod was deleted, by its ordinal.
    deletions: BTreeMap<usize, u64>,
    /// When a person has restarted the container of a pod.
    pub started: BTreeMap<usize, Timestamp>,
    /// Whether the StatefulSet creates its pods in their order.
    pub is_ordered: bool,
    #[serde(skip)]
    pub shown: Shown,
    version: u64,
    generation: i64,
    is_owned: bool,
}

impl Kubernetes {
    pub fn new() -> Self {
        let mut object = Group0Upgrade::new("db", scylla_spec());
        // Only the stories of rollouts simulate the pod templates.
        object.spec.rollout = serde_json::from_str(r#"{"enabled": false}"#).unwrap();
        object.metadata.uid = Some("own-uid".into());
        Self {
            object,
            deletions: BTreeMap::new(),
            started: BTreeMap::new(),
            is_ordered: false,
            shown: Shown::default(),
            version: 1,
            generation: 1,
            is_owned: false,
        }
    }

    /// Returns the spec to a person who changes it.
    pub fn edit(&mut self) -> &mut Group0UpgradeSpec {
        self.version += 1;
        self.generation += 1;
        &mut self.object.spec
    }

    pub fn plans_for_minority(&self) -> bool {
        let recovery = self.object.status.as_ref().and_then(|status| status.recovery.as_ref());
        recovery.is_some_and(|recovery| recovery.keeps_group)
    }

    /// A person approves the recovery plan that the status shows, if it waits for that.
    pub fn approve_recovery(&mut self) {
        let waits =
            self.object.status.as_ref().filter(|status| status.blocked_by == "AwaitingApproval");
        let hash = waits.and_then(|status| Some(status.recovery.as_ref()?.plan_hash.clone()));
        if hash.as_ref().is_some_and(|hash| !hash.is_empty())
            && self.object.spec.recovery.approved_plan_hash != hash
        {
            self.edit().recovery.approved_plan_hash = hash;
        }
    }

    pub fn recovery(&self) -> Option<&DatabaseRecovery> {
        self.object.status.as_ref()?.journal.as_ref()?.database_recovery.as_ref()
    }

    pub fn pod(&self, of: usize) -> Pod {
        new_pod(
            1 + self.deletions.get(&of).unwrap_or(&0),
            false,
            self.started.get(&of).copied().unwrap_or_default(),
        )
    }

    /// Deletes a pod, which the StatefulSet creates anew.
    pub fn delete_pod(&mut self, of: usize) {
        *self.deletions.entry(of).or_default() += 1;
    }

    pub fn read(&self) -> Stored {
        Stored { object: self.object.clone(), version: self.version.to_string() }
    }

    pub fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        if version != self.version.to_string() {
            return Err(Failure::Refused("somebody else has written".into()));
        }
        self.shown.note(self.object.status.as_ref(), status);
        self.object.status = Some(status.clone());
        recorder::keep(&self.object);
        self.version += 1;
        Ok(self.version.to_string())
    }

    /// Returns the inventory of these pods and their nodes, by their ordinals, under this template.
    pub fn inventory(
        &self,
        pods: impl Iterator<Item = (usize, Pod, Part<ScyllaNode>)>,
        template_hash: &str,
    ) -> Pods {
        Pods::new(self.observation(pods, template_hash), &self.object.spec.cluster_ref)
    }

    pub fn observation(
        &self,
        pods: impl Iterator<Item = (usize, Pod, Part<ScyllaNode>)>,

        template_hash: &str,
    ) -> Observation {
        let named = |(of, pod, node)| (pod_name(of), NodeView { pod: known(pod), node });
        let set = Set {
            owner: self.is_owned.then(|| Owner { uid: "own-uid".into(), exists: true }),
            parallel: !self.is_ordered,
            template_hash: template_hash.into(),
            ..new_set("db", 1)
        };
        let mut observed = observation(set, pods.map(named).collect());
        observed.object.generation = self.generation;
        observed
    }

    /// Carries out an action on the StatefulSet. Returns any other action as harm.
    pub fn act(&mut self, action: &Action) -> Option<String> {
        match action {
            Action::Own { .. } => self.is_owned = true,
            Action::Disown { .. }
            | Action::TouchSet { .. }
            | Action::Maintain {
                task:
                    MaintenanceTask::ReadKeyspaces
                    | MaintenanceTask::Prepare(_)
                    | MaintenanceTask::DeleteSnapshot { .. },
                ..
            } => {}
            other => return Some(format!("the operator would {other}")),
        }
        None
    }
}

pub fn pod_name(of: usize) -> NodeName {
    NodeName::new(0, "db", u32::try_from(of).unwrap())
}
