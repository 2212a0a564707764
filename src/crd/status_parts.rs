//! The parts of `status`.

use super::meta::TimeSchema;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::fmt;

/// The phase of an upgrade.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// The run has not started yet.
    #[default]
    Pending,
    /// The safety checks before the first restart have not all passed yet.
    Preflight,
    /// The operator restarts the nodes, one at a time, with the setting
    /// consistent_cluster_management.
    Rolling,
    /// The point of no return is passed. The first node founds group 0, and the other nodes join
    /// it.
    Forming,
    /// Schema changes are refused while the nodes make their schemas equal.
    Synchronizing,
    /// Every node has completed the upgrade and is a voter in the same group.
    Complete,
    /// spec.paused has stopped the run.
    Paused,
    /// The run has made no progress for too long, or it needs nodes that are permanently lost. See
    /// status.stall.
    Stalled,
    /// A recovery is under way.
    Recovering,
    /// The run was cancelled. The operator restarts the nodes without the setting
    /// consistent_cluster_management.
    Cancelling,
    /// The run was cancelled, and no node has the setting consistent_cluster_management any more.
    Cancelled,
    /// Another Group0Upgrade owns one of the StatefulSets. The operator does nothing until the
    /// other Group0Upgrade is deleted or its run is cancelled.
    Failed,
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// The state of one node.
#[skip_serializing_none]
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct NodeStatus {
    /// The name of the node's pod.
    #[schemars(length(max = 253))]
    pub pod_name: String,
    /// The host id of the node.
    #[serde(rename = "hostID")]
    #[schemars(length(max = 36))]
    pub host_id: Option<String>,
    /// The UID of the node's pod.
    #[serde(rename = "podUID")]
    #[schemars(length(max = 64))]
    pub pod_uid: Option<String>,
    /// Identifies the current start of the node's process.
    #[serde(rename = "bootID")]
    #[schemars(length(max = 64))]
    pub boot_id: Option<String>,
    /// How far the schema is upgraded to Raft: recovery, use_pre_raft_procedures, synchronize or
    /// use_post_raft_procedures.
    #[schemars(length(max = 64))]
    pub upgrade_state: Option<String>,
    /// How far the topology of a ScyllaDB node is upgraded to Raft: not_upgraded, done, or the
    /// server's name for a state between both.
    #[schemars(length(max = 64))]
    pub topology_state: Option<String>,
    /// With spec.rollout: the release that the node reports. Absent while it does not answer.
    #[schemars(length(max = 80))]
    pub release: Option<String>,
    /// With spec.rollout: whether the pod is Ready.
    pub ready: Option<bool>,
    /// Whether the pod has the setting consistent_cluster_management. Absent if that is not known.
    pub flag: Option<bool>,
    /// The node's role in group 0. Absent if it has no group.
    pub raft: Option<NodeRaft>,
    /// The schema version of the node.
    #[schemars(length(max = 36))]
    pub schema_version: Option<String>,
    /// The host ids of peers that the node sees down: the first ten, then "and N more".
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 11), inner(length(max = 64)))]
    pub does_not_see: Vec<String>,
    /// The upgrade step that the node has reached, or the node's state, such as "starting" or
    /// "down". The value "held" means that the node waits for the operator's permission to begin
    /// the upgrade. The value "final" means that it has completed the upgrade.
    #[schemars(length(max = 128))]
    pub step: String,
    /// Since when the upgrade procedure has been in this step.
    #[schemars(with = "Option<TimeSchema>")]
    pub since: Option<Time>,
    /// What Kubernetes and the log say about a node that has not served for ten seconds, the worst
    /// first. At most ten nodes have this field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8))]
    pub diagnostics: Vec<super::Diagnostic>,
    /// How often the operator has retried the node's upgrade procedure in this run.
    #[serde(default)]
    pub attempts: u32,
    /// When the operator last retried the procedure, or restarted the node to end a stall.
    #[schemars(with = "Option<TimeSchema>")]
    pub last_attempt_at: Option<Time>,
    /// How often the operator has restarted the node to end a stall.
    #[serde(default)]
    pub restarts: u32,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The pod's
    /// newest resource version that the operator has observed. The operator ignores older versions.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub pod_version: u64,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The sequence
    /// number of the newest status that the operator has received from the node. The operator
    /// ignores older statuses.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub status_seq: u64,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The UID of
    /// the pod in which this host last answered.
    #[serde(rename = "hostPodUID")]
    #[schemars(length(max = 64))]
    pub host_pod_uid: Option<String>,
    /// Whether the schema of the node was backed up in this run.
    #[serde(default)]
    pub backed_up: bool,
    /// The reason why the run waits for this node, as one word. Empty if the run does not wait
    /// for it.
    #[serde(default)]
    #[schemars(length(max = 64))]
    pub blocked_by: String,
    /// The reason in blockedBy as a sentence.
    #[serde(default)]
    #[schemars(length(max = 1024))]
    pub message: String,
}

impl NodeRaft {
    pub(crate) const fn role(&self) -> &'static str {
        match (self.leader, self.voter) {
            (true, _) => "leader",
            (false, true) => "voter",
            (false, false) => "learner",
        }
    }
}

impl NodeStatus {
    /// Returns why this node cannot run now.
    pub(crate) fn fault(&self) -> Option<&super::Diagnostic> {
        self.diagnostics.iter().find(|line| line.is_fault())
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// A node's role in group 0.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct NodeRaft {
    /// The id of the group.
    #[serde(rename = "groupID")]
    #[schemars(length(max = 36))]
    pub group_id: String,
    /// Whether the node is a voter.
    pub voter: bool,
    /// Whether the node is the leader.
    pub leader: bool,
}

/// Why the upgrade is stalled.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Stall {
    /// The class of the stall. The manual explains each class.
    #[schemars(length(max = 64))]
    pub class: String,
    /// The observation that shows the stall.
    #[schemars(length(max = 1024))]
    pub evidence: String,
    /// Since when the run has made no progress.
    #[schemars(with = "TimeSchema")]
    pub since: Time,
}

/// A recovery that is refused, prepared or under way.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryStatus {
    /// The current step of the recovery.
    #[schemars(length(max = 64))]
    pub step: String,
    /// The plan in words: the facts, the decisions, the changes that would be lost and the next
    /// steps, one per line.
    #[serde(default)]
    #[schemars(length(max = 256), inner(length(max = 512)))]
    pub plan: Vec<String>,
    /// The hash of the plan. To approve the plan, copy the hash to spec.recovery.approvedPlanHash.
    #[schemars(length(max = 128))]
    pub plan_hash: String,
    /// The safety checks that forbid the recovery, each with its reason. A long one continues in the next item.
    #[serde(default)]
    #[schemars(length(max = 32), inner(length(max = 512)))]
    pub blocked_by: Vec<String>,
    /// When the plan was made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<TimeSchema>")]
    pub started_at: Option<Time>,
    /// Deprecated: only release 0.1.0 writes this field, later releases use `journal`. The contents
    /// of the recovery plan, and the time of each step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frozen: Option<FrozenStatus>,
    /// The commands that a person must run now. Each leaves the list once it has taken effect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub due: Vec<DueCommand>,
    /// The tables that have lost rows, until spec.recovery.confirmDead is emptied. If no host
    /// was declared, remove spec.recovery.approvedPlanHash.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 1000), inner(length(max = 512)))]
    pub to_restore: Vec<String>,
    /// For ScyllaDB clusters only: the work whose end the recovery waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub running: Option<String>,
    /// For ScyllaDB clusters only: the expected end of the present replacement, removal or repair, by its
    /// pace so far. Absent until that step has advanced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<TimeSchema>")]
    pub expected_end: Option<Time>,
    /// Whether the plan needs no new group 0, and only replaces or removes the lost nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_group: bool,
}

/// A command that the operator leaves to a person.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct DueCommand {
    /// Its purpose.
    pub kind: DueKind,
    /// The pod that it is about.
    #[schemars(length(max = 253))]
    pub pod: String,
    /// One line for bash.
    #[schemars(length(max = 8192))]
    pub command: String,
}

/// The purpose of a command that is due.
#[derive(schemars::JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the method `text` explains each")]
pub enum DueKind {
    DeleteNode,
    IsolatePod,
    HideJob,
    RestartWithLeader,
    RestartWithoutLeader,
    DeleteClaims,
    RetryReplacement,
    DeclareLost,
    #[serde(alias = "DeletePod")]
    CreatePod,
    LoadSnapshot,
}

impl DueKind {
    pub(crate) const fn is_run_by_plugin(self) -> bool {
        matches!(
            self,
            Self::HideJob
                | Self::RestartWithLeader
                | Self::RestartWithoutLeader
                | Self::LoadSnapshot
        )
    }
}

impl DueCommand {
    /// Says what the command does, and what must come before it.
    pub(crate) fn text(&self) -> String {
        let pod = &self.pod;
        match self.kind {
            DueKind::DeleteNode => {
                format!(
                    "switch the Kubernetes node of {pod} off permanently, and then delete its Node \
                     object"
                )
            }
            DueKind::IsolatePod => {
                format!("isolate {pod}, and check that your network plugin enforces the policy")
            }
            DueKind::RestartWithLeader => format!(
                "restart the container in {pod} with recovery_leader; the command can take minutes"
            ),
            DueKind::RestartWithoutLeader => format!(
                "restart the container in {pod} without recovery_leader; the command can \
                 take minutes"
            ),
            DueKind::HideJob => format!(
                "take a label from {pod}, or scylla-operator chooses it as the seed of the survivor"
            ),
            DueKind::DeleteClaims => format!("delete the data of the lost node in {pod}, once"),
            DueKind::RetryReplacement => {
                format!("remove the cause, and then give {pod} an empty disk, once")
            }
            DueKind::CreatePod => {
                format!("create the pod {pod}, which its StatefulSet holds back behind a lost one")
            }
            DueKind::LoadSnapshot => {
                "load the dropped rows from the snapshot; that needs pods/exec, and can take hours"
                    .into()
            }
            DueKind::DeclareLost => format!("if the new node in {pod} has ended, declare it lost"),
        }
    }
}

/// A recovery plan whose choices no longer change, and its progress.
#[skip_serializing_none]
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct FrozenStatus {
    /// The number of the plan, higher than that of any earlier plan.
    pub number: u64,
    /// The class of the stall that the plan ends.
    #[schemars(length(max = 64))]
    pub trigger: String,
    /// The host ids of the survivors.
    #[schemars(length(max = 100), inner(length(max = 36)))]
    pub survivors: Vec<String>,
    /// The hosts that the plan excludes permanently.
    #[schemars(length(max = 100))]
    pub excluded: Vec<ExcludedStatus>,
    /// The text of the plan. A person approves its hash, and the survivors store the text.
    #[schemars(length(max = 65536))]
    pub text: String,
    /// Since when the recovery has been in its current step.
    #[schemars(with = "TimeSchema")]
    pub step_since: Time,
    /// When the choices of the plan became fixed.
    #[schemars(with = "TimeSchema")]
    pub frozen_at: Time,
    /// When schema changes became impossible, at the latest.
    #[schemars(with = "TimeSchema")]
    pub lost_at: Time,
    /// When the last of the excluded hosts counted as lost.
    #[schemars(with = "TimeSchema")]
    pub proven_at: Time,
    /// Whether a person must approve the plan even with mode Automatic.
    #[serde(default)]
    pub needs_human: bool,
    /// Whether an earlier plan had passed its point of no return, so that the present plan cannot
    /// be withdrawn.
    #[serde(default)]
    pub forward_only: bool,
    /// Why the plan replaces an earlier one, if it does.
    #[schemars(length(max = 1024))]
    pub because: Option<String>,
    /// When the plan was approved, or found to need no approval.
    #[schemars(with = "Option<TimeSchema>")]
    pub approved_at: Option<Time>,
    /// The host id of the survivor whose Raft log is kept. It is chosen once. Empty if no survivor
    /// has a log.
    #[schemars(length(max = 36))]
    pub donor: Option<String>,
    /// When the recovery passed its point of no return. This is when the operator recorded its
    /// intent to send the first ResetGroup0, the call that deletes the old group on a node.
    #[schemars(with = "Option<TimeSchema>")]
    pub reset_at: Option<Time>,
    /// When the survivors began to leave recovery mode.
    #[schemars(with = "Option<TimeSchema>")]
    pub leaving_at: Option<Time>,
    /// When the operator saw that the new group was complete.
    #[schemars(with = "Option<TimeSchema>")]
    pub verified_at: Option<Time>,
    /// Pods whose PVCs were deleted, so that a new member starts there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(max = 253)))]
    pub replaced: Vec<String>,
    /// Why the plan was withdrawn.
    #[schemars(length(max = 512))]
    pub withdrawn: Option<String>,
    /// When the recovery ended.
    #[schemars(with = "Option<TimeSchema>")]
    pub ended_at: Option<Time>,
}

/// A committed index of a group's log.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct KnownCommit {
    /// The id of the group.
    #[serde(rename = "groupID")]
    #[schemars(length(max = 36))]
    pub group_id: String,
    /// The log index.
    pub index: u64,
}

/// A host that a recovery plan excludes.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ExcludedStatus {
    /// The host id.
    #[serde(rename = "hostID")]
    #[schemars(length(max = 36))]
    pub host_id: String,
    /// The pod in which the host ran. Empty if that is not known.
    #[serde(default)]
    #[schemars(length(max = 253))]
    pub pod_name: String,
}

/// A host that no peer sees up, or whose loss is proven.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct UnresponsiveHostStatus {
    /// The host id.
    #[serde(rename = "hostID")]
    #[schemars(length(max = 36))]
    pub host_id: String,
    /// The pod in which the host ran. Empty if that is not known.
    #[serde(default)]
    #[schemars(length(max = 253))]
    pub pod_name: String,
    /// Since when no peer has seen the host up. Absent while a peer sees it up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<TimeSchema>")]
    pub since: Option<Time>,
    /// The proof that the host will not come back: `Machine` (its Kubernetes node is out of service),
    /// `Volume` (its volume is deleted), or `NodeDeleted` (its local volume went with its Kubernetes node). Empty if there is no proof.
    #[serde(default)]
    #[schemars(length(max = 16))]
    pub gone: String,
    /// The UID of the pod that showed the loss.
    #[serde(default, rename = "gonePodUID")]
    #[schemars(length(max = 64))]
    pub gone_pod_uid: String,
    /// When the loss was first observed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<TimeSchema>")]
    pub gone_at: Option<Time>,
    /// Whether the PVCs and the pod were deleted, so that another host starts there.
    #[serde(default)]
    pub given_up: bool,
}

/// A run or a recovery that has ended.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Run {
    /// The id of the run. The id of a recovery ends with the number of its plan.
    #[serde(rename = "runID")]
    #[schemars(length(max = 64))]
    pub run_id: String,
    /// When the run or the recovery started.
    #[schemars(with = "TimeSchema")]
    pub started_at: Time,
    /// When the run or the recovery ended.
    #[schemars(with = "TimeSchema")]
    pub ended_at: Time,
    /// Complete or Cancelled for an upgrade to Raft, RolledOut or RolledBack for a rollout, Recovered, Incomplete or Withdrawn for a recovery.
    #[schemars(length(max = 64))]
    pub result: String,
    /// Why no client has tested the change of a rollout. Absent if clients have, and for a rollback.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub unwatched: Option<String>,
    /// The user who approved with the kubectl plugin, or unknown after a plain patch. Empty if no
    /// approval was needed.
    #[serde(default)]
    #[schemars(length(max = 253))]
    pub approved_by: String,
    /// The safety checks that were overridden, each with its reason.
    #[serde(default)]
    #[schemars(length(max = 32), inner(length(max = 1100)))]
    pub overridden: Vec<String>,
    /// The hash of the plan of a recovery. Empty for a run.
    #[serde(default)]
    #[schemars(length(max = 128))]
    pub plan_hash: String,
    /// The host ids that the plan of a recovery excludes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(max = 36)))]
    pub excluded: Vec<String>,
    /// How long no node accepted schema changes, from the loss to the end of its recovery, in
    /// milliseconds, as observed by the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_changes_off_millis: Option<i64>,
    /// The part of schemaChangesOffMillis that passed before every lost host counted as dead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_for_proof_millis: Option<i64>,
}

/// An action that was begun and whose outcome is not known yet.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct IntentStatus {
    /// The name of the action.
    #[schemars(length(max = 64))]
    pub verb: String,
    /// The pod or StatefulSet that the action concerns.
    #[schemars(length(max = 253))]
    pub target: String,
    /// The UID of the pod, or the id of the host, that the action names.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 64))]
    pub uid: String,
    /// The version of the object, the start of the process or the number of the plan that the
    /// action names.
    #[serde(default)]
    pub version: u64,
    /// The epoch of the operator that began the action.
    pub epoch: u64,
    /// When the action was begun.
    #[schemars(with = "TimeSchema")]
    pub at: Time,
}

/// Records that the operator halted the rolling restart, because the first pod that it restarted
/// with the setting consistent_cluster_management did not become ready.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct HaltStatus {
    /// The pod that did not become ready with the setting consistent_cluster_management.
    #[schemars(length(max = 253))]
    pub pod_name: String,
    /// The problem of the pod.
    #[schemars(length(max = 1024))]
    pub why: String,
    /// The generation of spec when the restart was halted. The operator tries again once spec has
    /// changed.
    pub generation: i64,
}

/// The last action that failed.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct FailedActionStatus {
    /// The action, in words.
    #[schemars(length(max = 1024))]
    pub action: String,
    /// Why the action failed.
    #[schemars(length(max = 1024))]
    pub why: String,
}

/// The newest known version of a StatefulSet.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct SetVersion {
    /// The name of the StatefulSet.
    #[schemars(length(max = 63))]
    pub name: String,
    /// The version.
    pub version: u64,
}

/// A problem of a ScyllaDB cluster, or a reason against its recovery.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct FindingStatus {
    /// Its code, which `kubectl group0 explain` explains.
    #[schemars(length(max = 64))]
    pub code: String,
    /// The problem and its remedy, after the nodes that have it.
    #[schemars(length(max = 1024))]
    pub message: String,
    /// Whether the problem usually ends by itself.
    #[serde(default)]
    pub transient: bool,
}

/// The health of group 0 in a ScyllaDB cluster, as `kubectl group0 health` judges it.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct HealthStatus {
    /// healthy, unhealthy, or unknown if facts are missing.
    #[schemars(length(max = 16))]
    pub status: String,
    /// How many more voters may fail. Absent without a majority.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voters_may_fail: Option<i32>,
    /// The findings, the most severe first, and each cause before its consequences.
    #[schemars(length(max = 16))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<HealthFinding>,
}

/// A finding on the health of a cluster.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct HealthFinding {
    /// Its code, which `kubectl group0 explain` explains.
    #[schemars(length(max = 64))]
    pub code: String,
    /// Deprecated: only release 0.5.0 writes this field. Later releases have that name in `code`.
    #[schemars(length(max = 64))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// problem, risk or note.
    #[schemars(length(max = 16))]
    pub severity: String,
    /// The ids of the hosts at fault.
    #[schemars(length(max = 16), inner(length(max = 36)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// The finding and its remedy, after the nodes that have it.
    #[schemars(length(max = 1024))]
    pub message: String,
}

/// Another tool that writes an object which the operator changes.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub struct OtherWriter {
    /// The kind and the name of the object.
    #[schemars(length(max = 512))]
    pub object: String,
    /// The tool, such as Flux, Argo CD or Helm.
    #[schemars(length(max = 512))]
    pub writer: String,
    /// The next step for the administrator.
    #[schemars(length(max = 512))]
    pub advice: String,
    /// The command that suspends or resumes the tool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub command: Option<String>,
}

impl OtherWriter {
    pub(crate) fn text(&self) -> String {
        format!("the {} is written by {}. {}", self.object, self.writer, self.advice)
    }
}
