//! `spec`: what the user asks for.

use super::{
    Consistency, EvictionSpec, Group0UpgradeStatus,
    spec_parts::{
        Backup, ClusterRef, Deadlines, GuardOverride, Mode, Pacing, Recovery, RollSpec, Window,
    },
};
use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The CEL rule that keeps the racks while a plan counts on them. For a rollout of ScyllaDB, another
/// list is another commit, and so begins another run.
const RACKS_STAY: &str = "self.spec.clusterRef.statefulSets == oldSelf.spec.clusterRef.statefulSets \
                          || !has(oldSelf.status) || (oldSelf.status.phase != 'Recovering' && \
                          (self.spec.clusterRef.dialect == 'ScyllaDB' || \
                          !has(oldSelf.status.preflightPassedAt) || \
                          has(oldSelf.status.completedAt) || has(oldSelf.status.cancelledAt)))";

/// The CEL rule that notices a forgotten dialect, which cannot be corrected later. An object that has
/// a status is stored already, and stays valid.
const FITS_DIALECT: &str = "has(self.status) || self.spec.clusterRef.dialect == 'ScyllaDB' || \
                            !(has(self.spec.clusterRef.scylla) || \
                            (has(self.spec.roll) && self.spec.roll.enabled))";

/// Upgrades one cluster from gossip to Raft (group 0), monitors that group, and recovers it. It
/// also rolls out releases and settings. A field applies to both dialects, unless its
/// description names one.
///
/// A Group0Upgrade refers to existing StatefulSets, which you or another tool manage. If the
/// Group0Upgrade is deleted, the operator stops acting on this cluster and leaves it as it is.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[kube(
    group = "group0.dev",
    version = "v1alpha1",
    kind = "Group0Upgrade",
    plural = "group0upgrades",
    namespaced,
    shortname = "g0u",
    category = "all",
    status = "Group0UpgradeStatus",
    derive = "PartialEq",
    validation = Rule::new(RACKS_STAY).message("spec.clusterRef.statefulSets cannot be changed during a recovery, or during the upgrade of group0-node: let it end, or cancel it"),
    validation = Rule::new(FITS_DIALECT).message("clusterRef.scylla and roll are for ScyllaDB: set spec.clusterRef.dialect to ScyllaDB, or remove them for group0-node"),
    doc = "Upgrades one cluster from gossip to Raft (group 0), monitors that group, recovers it, \
           and rolls out releases and settings. The dialect Group0 upgrades the schema. The \
           dialect ScyllaDB upgrades schema and topology.",
    printcolumn(name = "HEALTH", type_ = "string", json_path = ".status.verdict"),
    printcolumn(name = "ACTIVITY", type_ = "string", json_path = ".status.activity"),
    printcolumn(name = "PHASE", type_ = "string", json_path = ".status.phase"),
    printcolumn(name = "PROGRESS", type_ = "string", json_path = ".status.progress"),
    printcolumn(
        name = "STALLED",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Stalled\")].status"
    ),
    printcolumn(name = "AGE", type_ = "date", json_path = ".metadata.creationTimestamp"),
    printcolumn(name = "RELEASE", type_ = "string", json_path = ".status.release"),
    printcolumn(
        name = "QUORUM",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"QuorumHealthy\")].status",
        priority = 1
    ),
    printcolumn(name = "BLOCKED-BY", type_ = "string", json_path = ".status.blockedBy", priority = 1),
    printcolumn(name = "STEP", type_ = "string", json_path = ".status.step", priority = 1),
    printcolumn(name = "LEADER", type_ = "string", json_path = ".status.leader", priority = 1),
    printcolumn(name = "ETA", type_ = "string", json_path = ".status.eta", priority = 1),
    printcolumn(name = "RUN", type_ = "string", json_path = ".status.runID", priority = 1),
    printcolumn(
        name = "FINDING",
        type_ = "string",
        json_path = ".status.findings[0].code",
        priority = 1
    ),
    printcolumn(
        name = "TO-DO",
        type_ = "string",
        json_path = ".status.nextSteps[0].text",
        priority = 1
    )
)]
#[serde(rename_all = "camelCase")]
pub struct Group0UpgradeSpec {
    /// The cluster: its StatefulSets and how to reach its nodes.
    pub cluster_ref: ClusterRef,
    /// Automatic runs to the end without asking. Supervised waits for approval before the point of
    /// no return. The dialect ScyllaDB always waits.
    #[serde(default)]
    pub mode: Mode,
    /// Stop before the next action. The operator keeps observing and updating status.
    #[serde(default)]
    pub paused: bool,
    /// Only show what the operator would do, and change nothing in the cluster. The field
    /// status.plan lists the remaining steps. Before the first restart, it also lists the result of
    /// each safety check. A recovery plan for ScyllaDB that you approve is still carried out.
    #[serde(default)]
    pub dry_run: bool,
    /// Cancel the run before its point of no return. For the dialect Group0, the operator then removes
    /// consistent_cluster_management from all nodes by another rolling restart. For ScyllaDB, the
    /// changes so far stay. A later run starts fresh. After the point of no return the run continues,
    /// and the status reports this.
    #[serde(default)]
    pub cancel: bool,
    /// To allow an upgrade run to pass the point of no return, copy its id from status.runID into
    /// this field. This approval is needed in mode Supervised, and always for ScyllaDB clusters.
    /// The approval is valid for that run only.
    #[serde(default, rename = "approvedRunID", skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub approved_run_id: Option<String>,
    /// How fast the rolling restart may go. For ScyllaDB clusters it applies only to rollouts.
    #[serde(default)]
    pub pacing: Pacing,
    /// The maintenance window in which the operator may restart nodes and pass the point of no
    /// return. If absent, it may do so at any time. Two things do not wait for the window: a
    /// recovery, and the restart of a pod that cannot run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<Window>,
    /// Time limits: for a restarted node to become ready, for the run to make progress, and for a
    /// call to a node.
    #[serde(default)]
    pub deadlines: Deadlines,
    /// For the dialect Group0 only: preflight checks to override, each with a reason and an expiry time. Each override
    /// that is used is recorded in status.history.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub overrides: Vec<GuardOverride>,
    /// For the dialect Group0 only: backups of the schema, made before irreversible steps.
    #[serde(default)]
    pub backup: Backup,
    /// The actions that the operator may take when nodes are permanently lost, or when a node was
    /// left in recovery mode.
    #[serde(default)]
    pub recovery: Recovery,
    /// For ScyllaDB clusters only: lets the operator restart the pods with the setting that an upgrade to Raft needs.
    /// The upgrade of the schema needs consistent_cluster_management: true. That of the topology needs a file
    /// without force_gossip_topology_changes.
    /// It is a special case of rollout, which includes it. roll.enabled alone declines all other rollouts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roll: Option<RollSpec>,
    /// For ScyllaDB clusters only: what each stop of a pod must keep working, in a drain or a rollout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eviction: Option<EvictionSpec>,
    /// The operator rolls out each change of the image, the pod template or scylla.yaml. A new object needs no such field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<super::RolloutSpec>,
}

impl Group0UpgradeSpec {
    /// Returns the needs of the clients with their defaults, and with the keyspaces that `spec.roll` names.
    pub(crate) fn client_needs(&self) -> EvictionSpec {
        let mut needs = self.eviction.clone().unwrap_or_default();
        if needs.consistency.is_empty() {
            needs.consistency = Consistency::USUAL.into();
        }

        needs
            .ignore_keyspaces
            .extend(self.roll.iter().flat_map(|roll| roll.ignore_keyspaces.clone()));
        needs
    }
}

impl Group0Upgrade {
    /// Returns the hosts that have last answered in one of the pods.
    pub(crate) fn hosts_in_pods(&self) -> BTreeSet<Uuid> {
        let members = self.status.iter().flat_map(|status| &status.members);
        let local = members.filter(|member| member.pod_name.is_some());
        local.filter_map(|member| member.host_id.parse().ok()).collect()
    }

    /// Returns the hosts that the journal knows to be of the ScyllaDB cluster.
    pub(crate) fn own_hosts(&self) -> BTreeSet<Uuid> {
        let journal = self.status.as_ref().and_then(|status| status.journal.as_ref());
        journal.map_or_default(|journal| journal.own_hosts.clone())
    }
}

impl Group0UpgradeSpec {
    /// A spec for this cluster, with all other fields at their defaults.
    pub fn new_for(cluster_ref: ClusterRef) -> Self {
        Self {
            cluster_ref,
            mode: Mode::default(),
            paused: false,
            dry_run: false,
            cancel: false,
            approved_run_id: None,
            pacing: Pacing::default(),
            window: None,
            deadlines: Deadlines::default(),
            overrides: Vec::new(),
            backup: Backup::default(),
            recovery: Recovery::default(),
            roll: None,
            eviction: None,
            rollout: None,
        }
    }
}
