//! `status`: what the operator reports to people. The field `journal` holds the operator's own
//! persistent state.
//!
//! Release 0.1.0 stored that state in the fields that are marked as deprecated. Later releases read
//! these fields only from objects that release 0.1.0 wrote.

use super::{
    meta::{ConditionSchema, TimeSchema},
    status_parts::{
        FailedActionStatus, FindingStatus, HaltStatus, HealthStatus, IntentStatus, KnownCommit,
        NodeStatus, Phase, RecoveryStatus, Run, SetVersion, Stall, UnresponsiveHostStatus,
    },
};
use crate::stored::journal::Journal;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::KubeSchema;
use schemars::{Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;

/// The observations and actions of the operator. Values that change constantly, such as log
/// indexes, are updated with a delay.
#[skip_serializing_none]
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Group0UpgradeStatus {
    /// Healthy; Degraded if a node does not serve; NoQuorum if group 0 has no majority; Unhealthy
    /// for any other problem; or Unknown if facts are missing.
    #[schemars(length(max = 16))]
    pub verdict: Option<String>,
    /// What is happening, as one word: Idle, Watching, Checking, UpgradingToRaft, RollingOut,
    /// Recovering, or the reason of a wait.
    #[schemars(length(max = 64))]
    pub activity: Option<String>,
    /// What a person should do, the most important step first.
    #[schemars(length(max = 4))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<super::NextStep>,
    /// The phase of the upgrade.
    #[serde(default)]
    pub phase: Phase,
    /// NoQuorum if the upgrade is complete, but group 0 has no majority. The phase is then Stalled.
    /// Otherwise it is absent.
    #[schemars(length(max = 32))]
    pub alarm: Option<String>,
    /// How many of the nodes are done, such as 2/3. Before the point of no return, a node is done
    /// once it has the setting consistent_cluster_management. Afterwards, it is done once it has
    /// completed the upgrade.
    #[schemars(length(max = 16))]
    #[serde(default)]
    pub progress: String,
    /// The current action, or the reason why the run waits.
    #[schemars(length(max = 256))]
    #[serde(default)]
    pub step: String,
    /// The reason for the most important wait, as one word. Empty if the run waits for nothing.
    #[schemars(length(max = 64))]
    #[serde(default)]
    pub blocked_by: String,
    /// The reason in blockedBy as a sentence that says what to do. If the run waits for nothing,
    /// the current action.
    #[schemars(length(max = 1024))]
    #[serde(default)]
    pub message: String,
    /// One line for each pod, for people: its step, its part in group 0, and what it waits for.
    /// Programs read the field nodes.
    #[schemars(length(max = 100), inner(length(max = 512)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cluster: Vec<String>,
    /// The problems of a ScyllaDB cluster, the most important first. If blockedBy is
    /// ClusterNotReady or RecoveryRefused, it stands for the first of them.
    #[schemars(length(max = 16))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<FindingStatus>,
    /// The health of group 0 in a ScyllaDB cluster. It is reported for as long as this object
    /// exists, also in a dry run.
    pub health: Option<HealthStatus>,
    /// The other tools that write objects which the operator changes, with what to do about each.
    #[schemars(length(max = 16))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_writers: Vec<super::OtherWriter>,
    /// The Lease of the operator, as NAMESPACE/NAME. This status is current only while an operator renews it.
    #[schemars(length(max = 320))]
    pub operator_lease: Option<String>,
    /// The pod whose node leads group 0, if known.
    #[schemars(length(max = 253))]
    pub leader: Option<String>,
    /// The id of the run. It changes when a cancelled upgrade starts again.
    #[serde(default, rename = "runID")]
    #[schemars(length(max = 64))]
    pub run_id: String,
    /// The epoch that the acting operator has claimed on the nodes. The epoch grows whenever
    /// another operator process takes over. Nodes refuse requests from an operator with an older
    /// epoch.
    #[serde(default)]
    pub epoch: i64,
    /// The generation of the object (metadata.generation) that this status is based on.
    #[serde(default)]
    pub observed_generation: i64,
    /// When the run started.
    #[schemars(with = "Option<TimeSchema>")]
    pub started_at: Option<Time>,
    /// When all safety checks before the first restart had passed.
    #[schemars(with = "Option<TimeSchema>")]
    pub preflight_passed_at: Option<Time>,
    /// When the operator last restarted a node.
    #[schemars(with = "Option<TimeSchema>")]
    pub last_restart_at: Option<Time>,
    /// The time since which the cluster has been continuously healthy. The operator checks this
    /// time before it restarts the next node. Healthy means that all nodes see each other as up and
    /// have exchanged their schemas.
    #[schemars(with = "Option<TimeSchema>")]
    pub gate_held_since: Option<Time>,
    /// When the run last made progress. Starting or ending an intended wait, such as a pause,
    /// counts as progress.
    #[schemars(with = "Option<TimeSchema>")]
    pub last_progress_at: Option<Time>,
    /// When the lack of progress becomes a stall. Absent while the wait is intended.
    #[schemars(with = "Option<TimeSchema>")]
    pub deadline_at: Option<Time>,
    /// The estimated end of the rolling restart, based on the restarts so far. Absent while no estimate
    /// is possible.
    #[schemars(with = "Option<TimeSchema>")]
    pub eta: Option<Time>,
    /// For the dialect Group0 only: when the schemas of all nodes had been backed up.
    #[schemars(with = "Option<TimeSchema>")]
    pub backed_up_at: Option<Time>,
    /// When the cancelled run ended. For the dialect Group0, consistent_cluster_management had been removed
    /// from all nodes.
    #[schemars(with = "Option<TimeSchema>")]
    pub cancelled_at: Option<Time>,
    /// For the dialect Group0 only: the first pod that was restarted with the setting consistent_cluster_management. Absent once
    /// that pod is ready.
    #[schemars(length(max = 253))]
    pub canary: Option<String>,
    /// Why the rolling restart was halted.
    pub halted: Option<HaltStatus>,
    /// Actions that were begun and whose outcome is not known yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 512))]
    pub intents: Vec<IntentStatus>,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The last
    /// action that failed. Absent once the operator no longer plans this action.
    pub undone: Option<FailedActionStatus>,
    /// The most recent node restart that the operator requested. The operator clears this field
    /// when it observes the restart, and restarts no other node until then.
    pub taken: Option<IntentStatus>,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. For each
    /// StatefulSet, the newest resource version that the operator has observed. The operator
    /// ignores older versions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub sets: Vec<SetVersion>,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. A hash of
    /// everything that changes when the upgrade makes progress.
    #[schemars(length(max = 32))]
    pub progress_marker: Option<String>,
    /// For the dialect Group0 only: the safety checks that were overridden in this run, each with its reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(max = 1100)))]
    pub overridden: Vec<String>,
    /// When the run passed the point of no return. For the dialect Group0, the operator was then about to
    /// send the first Proceed, the call that lets a node start the upgrade. Absent if the run has found
    /// nothing to do.
    #[schemars(with = "Option<TimeSchema>")]
    pub point_of_no_return_at: Option<Time>,
    /// When the last node had completed the upgrade.
    #[schemars(with = "Option<TimeSchema>")]
    pub completed_at: Option<Time>,
    /// The hash of each StatefulSet's pod template, taken when the rolling restart began. The
    /// hashes do not include the environment variables that the operator itself sets.
    #[schemars(length(max = 1100))]
    pub template_hash: Option<String>,
    /// For the dialect Group0 only: how long schema changes were refused, in milliseconds. Measured from when the first node
    /// entered the state synchronize until the last node completed the upgrade.
    pub synchronize_window_millis: Option<i64>,
    /// The state of each node.
    #[schemars(length(max = 100))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["podName".into()]))]
    #[serde(default)]
    pub nodes: Vec<NodeStatus>,
    /// Why the upgrade is stalled. Absent if the upgrade is not stalled.
    pub stall: Option<Stall>,
    /// The remaining steps of the upgrade, in order, one per line. Before the first restart the
    /// list begins with the result of each safety check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 160), inner(length(max = 256)))]
    pub plan: Vec<String>,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The highest
    /// index in the log of group 0 that was ever known to be committed.
    pub known_commit: Option<KnownCommit>,
    /// Hosts that no peer sees up, and hosts whose loss is proven: in which pod each ran, and what
    /// proves its loss.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200))]
    pub silent: Vec<UnresponsiveHostStatus>,
    /// The hosts of spec.recovery.confirmDead whose declaration is in force: they are unresponsive, and have
    /// not answered since they were declared lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(max = 36)))]
    pub declared_lost: Vec<String>,
    /// The recovery that is refused, prepared or under way. If there is none, the last recovery.
    pub recovery: Option<RecoveryStatus>,
    /// The last ten runs and recoveries.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub history: Vec<Run>,
    /// The conditions. Each is always present, except ActionRequired, Healthy, ReadyForNextRelease,
    /// RecoveryPossible, RestoreNeeded, MetadataKept and FieldsWithoutEffect, which only ScyllaDB
    /// clusters have, and RacksUnlisted, ProtectionOverridden and SecretUnusable, which are present only while they are true.
    /// Ready, Reconciling and Stalled follow the conventions of kstatus.
    #[schemars(length(max = 32))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    #[serde(default)]
    #[schemars(with = "Vec<ConditionSchema>")]
    pub conditions: Vec<Condition>,
    /// The release of the nodes, or their oldest and their newest.
    #[schemars(length(max = 80))]
    pub release: Option<String>,
    /// With spec.rollout: the release of all nodes, while no rollout and no upgrade to Raft is left.
    #[schemars(length(max = 80))]
    pub completed_release: Option<String>,
    /// With spec.rollout: the annotation group0.dev/revision of all pods, while no rollout and no upgrade to Raft is left.
    #[schemars(length(max = 253))]
    pub completed_revision: Option<String>,
    /// With spec.rollout: what the present run changes in the pods.
    #[schemars(length(max = 1024))]
    pub change: Option<String>,
    /// With spec.rollout: why no client tests the present change, once a pod has passed with it.
    #[schemars(length(max = 1024))]
    pub unwatched: Option<String>,
    /// With spec.rollout: what is protected, and each gap with its fix.
    #[schemars(length(max = 32))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub protection: Vec<super::Protection>,
    /// In Kubernetes: the members of the cluster, each with the pod and the volumes in which it last
    /// answered.
    #[schemars(length(max = 200))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<super::MemberStatus>,
    /// The hosts that have left the cluster, as long as a PVC is bound to one of their volumes.
    #[schemars(length(max = 200))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_members: Vec<super::MemberStatus>,
    /// The StatefulSets that run members, and that spec.clusterRef.statefulSets lacks. The webhook
    /// judges their pods, but no run includes them.
    #[schemars(length(max = 16), inner(length(max = 253)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unlisted_stateful_sets: Vec<String>,
    /// The pods and volumes that no member needs. The API server refuses to remove any others, also
    /// while no operator runs.
    pub admission: Option<super::Admission>,
    /// For the dialect Group0 only: how long schema changes have failed. It is present from the first
    /// failure until all nodes are back, or until a recovery has ended and status.history has its figures.
    pub schema_outage: Option<super::SchemaOutage>,
    /// The operator's memory. Do not rely on its fields: they change from release to release.
    #[serde(default, deserialize_with = "super::packed_journal::read")]
    #[schemars(schema_with = "opaque")]
    pub journal: Option<Box<Journal>>,
}

/// The schema of an object whose fields the API server neither checks nor drops.
fn opaque(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

impl Group0UpgradeStatus {
    /// Returns the finding that `blockedBy` stands for, if it stands for one.
    pub(crate) fn blocking_finding(&self) -> Option<&FindingStatus> {
        let is_finding = ["ClusterNotReady", "RecoveryRefused"].contains(&self.blocked_by.as_str());
        self.findings.first().filter(|_| is_finding)
    }

    /// Whether the condition of this type has this value.
    pub(crate) fn is(&self, condition: &str, value: &str) -> bool {
        self.conditions.iter().any(|found| found.type_ == condition && found.status == value)
    }

    /// Returns the most specific code for the present wait.
    pub(crate) fn reason(&self) -> &str {
        self.blocking_finding().map_or(&self.blocked_by, |finding| &finding.code)
    }

    /// Clears the deprecated fields, whose content the journal has taken over.
    pub fn forget_deprecated_fields(&mut self) {
        self.undone = None;
        self.sets.clear();
        self.progress_marker = None;
        self.known_commit = None;
        self.recovery.iter_mut().for_each(|recovery| recovery.frozen = None);
        for node in &mut self.nodes {
            (node.pod_version, node.status_seq, node.host_pod_uid) = (0, 0, None);
        }
    }
}
