//! Defines the actions of the operator. Each action is idempotent. If an action could do harm by
//! arriving late, it carries the `resourceVersion`, UID or generation of its target as a
//! precondition. The action fails if that value has changed since the action was planned.

use super::{DatabaseTask, MaintenanceTask, Write};
use crate::stored::names::{HostId, NodeName};
use group0_types::RecoveryStep;
use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One action.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Action {
    /// Record in the StatefulSet that this upgrade owns it.
    Own {
        /// The StatefulSet.
        set: String,
        /// The version that the StatefulSet must still have.
        version: u64,
    },
    /// Give the StatefulSet a new `resourceVersion` and change nothing else. A delayed write that
    /// requires an earlier `resourceVersion` then fails.
    TouchSet {
        /// The StatefulSet.
        set: String,
        /// The version that the StatefulSet must still have.
        version: u64,
    },
    /// Give the pod a new `resourceVersion` and change nothing else. A delayed eviction that
    /// requires an earlier `resourceVersion` then fails.
    TouchPod {
        /// The pod.
        node: NodeName,
        /// The UID that the pod must still have.
        uid: String,
    },
    /// Make the node refuse orders of every older epoch.
    ClaimEpoch {
        /// The node.
        node: NodeName,
    },
    /// Set the operator's two environment variables in the pod template, or remove both. `FLAG`
    /// enables Raft, and `HOLD` keeps the node from starting the upgrade. This action restarts no
    /// pod.
    SetTemplate {
        /// The StatefulSet.
        set: String,
        /// The version that the StatefulSet must still have.
        version: u64,
        /// `true` sets both variables, `false` removes them.
        flag: bool,
    },
    /// Evict the pod, so that its StatefulSet recreates it from the present template.
    Recreate {
        /// The pod.
        node: NodeName,
        /// The UID that the pod must still have.
        uid: String,
        /// The version that the pod must still have.
        version: u64,
    },
    /// Restart the process in its pod, with the environment that it has.
    Restart {
        /// The node.
        node: NodeName,
        /// The generation that the process must still have. It grows with each start.
        generation: u64,
    },
    /// Back up the node's schema with its timestamps.
    Backup {
        /// The node.
        node: NodeName,
    },
    /// Allow this node to begin the upgrade.
    Proceed {
        /// The node.
        node: NodeName,
    },
    /// Retry the failed upgrade procedure of this node.
    RetryUpgrade {
        /// The node.
        node: NodeName,
    },
    /// Carry out a step of a recovery on this node. The plan itself is in [`crate::plan::act::Order`].
    Recover {
        /// The node, which is a survivor.
        node: NodeName,
        /// The number of the plan. 0 if the step belongs to no plan.
        plan: u64,
        /// The step.
        verb: RecoveryStep,
    },
    /// Make this node remove a dead host permanently.
    RemoveHost {
        /// The node that removes it.
        node: NodeName,
        /// The dead host.
        host: HostId,
        /// Other dead hosts, whose agreement is not needed.
        ignore: Vec<HostId>,
    },
    /// Delete the claims and the pod of a lost node, so that a new member starts in its place.
    Replace {
        /// The lost node.
        node: NodeName,
        /// The UID that the pod must still have. Empty if there is no pod.
        uid: String,
    },
    /// Ask this node to move the topology of its cluster to Raft. Only ScyllaDB has such a request.
    UpgradeTopology {
        /// The node.
        node: NodeName,
    },
    /// Carry out a task of the recovery of a ScyllaDB cluster.
    RecoverDatabase {
        /// The node, which is a survivor.
        node: NodeName,
        /// The task.
        task: DatabaseTask,
    },
    /// Remove the ownership record from the StatefulSet.
    Disown {
        /// The StatefulSet.
        set: String,
        /// The version that the StatefulSet must still have.
        version: u64,
    },
    /// Remove `force_gossip_topology_changes` from the file or the ConfigMap of a ScyllaDB node. No node restarts.
    RemoveForcedGossip {
        /// The pod.
        node: NodeName,
    },
    /// Carry out a task of `roll` or `upgrade` on machines.
    Maintain {
        /// The node that gets the request.
        node: NodeName,
        /// The task.
        task: MaintenanceTask,
    },
    /// Set `consistent_cluster_management: true` in the file or the ConfigMap of a ScyllaDB node. No node restarts.
    EnableRaftSchema {
        /// The pod.
        node: NodeName,
    },
}

impl Action {
    /// The name of the action in `status.intents`, and in the journal of release 0.1.0.
    pub fn verb(&self) -> &'static str {
        match self {
            Self::Own { .. } => "Own",
            Self::Disown { .. } => "Disown",
            Self::TouchSet { .. } => "TouchSet",
            Self::TouchPod { .. } => "TouchPod",
            Self::ClaimEpoch { .. } => "ClaimEpoch",
            Self::SetTemplate { flag: true, .. } => "SetFlag",
            Self::SetTemplate { flag: false, .. } => "UnsetFlag",
            Self::Recreate { .. } => "Recreate",
            Self::Restart { .. } => "Restart",
            Self::Backup { .. } => "Backup",
            Self::Proceed { .. } => "Proceed",
            Self::RetryUpgrade { .. } => "RetryUpgrade",
            Self::Recover { verb, .. } => verb.name(),
            Self::RemoveHost { .. } => "RemoveHost",
            Self::Replace { .. } => "Replace",
            Self::RemoveForcedGossip { .. } => "RemoveForcedGossip",
            Self::EnableRaftSchema { .. } => "EnableRaftSchema",
            Self::Maintain { .. } => "Maintain",
            Self::UpgradeTopology { .. } => "UpgradeTopology",
            Self::RecoverDatabase { .. } => "RecoverDatabase",
        }
    }

    /// Returns how old the last observation of the cluster may be when this action starts, or
    /// `None` if there is no limit. Only the request to move the topology to Raft has a limit,
    /// because it needs recent proof that every member is alive.
    pub fn begin_within(&self) -> Option<SignedDuration> {
        matches!(self, Self::UpgradeTopology { .. }).then_some(SignedDuration::from_secs(3))
    }

    /// Returns the action without the values that may change between attempts, such as the version
    /// of an object. Two attempts at the same action then compare as equal.
    #[must_use]
    pub fn request(&self) -> Self {
        let mut request = self.clone();
        match &mut request {
            Self::Own { version, .. }
            | Self::Disown { version, .. }
            | Self::TouchSet { version, .. }
            | Self::SetTemplate { version, .. } => *version = 0,
            Self::TouchPod { uid, .. }
            | Self::Replace { uid, .. }
            | Self::RecoverDatabase { task: DatabaseTask::RestartPod { uid }, .. } => uid.clear(),
            Self::Recreate { uid, version, .. } => {
                uid.clear();
                *version = 0;
            }
            Self::Restart { generation, .. } => *generation = 0,
            Self::RemoveHost { ignore, .. }
            | Self::RecoverDatabase { task: DatabaseTask::RemoveHost { ignore, .. }, .. } => {
                ignore.clear();
            }
            Self::ClaimEpoch { .. }
            | Self::Backup { .. }
            | Self::Proceed { .. }
            | Self::RetryUpgrade { .. }
            | Self::UpgradeTopology { .. }
            | Self::RemoveForcedGossip { .. }
            | Self::EnableRaftSchema { .. }
            | Self::Maintain { .. }
            | Self::RecoverDatabase { .. }
            | Self::Recover { .. } => {}
        }
        request
    }

    /// Returns a placeholder for a request to recreate this pod, for use when the journal is lost.
    ///
    /// An earlier operator process may have sent such a request, and it could still take effect.
    /// The placeholder makes the operator change the pod's `resourceVersion` (`TouchPod`), so that
    /// the API server refuses the earlier request.
    pub fn lost_recreate(node: &NodeName) -> Self {
        Self::Recreate { node: node.clone(), uid: String::new(), version: 0 }
    }

    /// Returns a placeholder for a request to change the pod template, for use when the journal is
    /// lost.
    ///
    /// An earlier operator process may have sent such a request, and it could still take effect.
    /// The placeholder makes the operator change the StatefulSet's `resourceVersion` (`TouchSet`),
    /// so that the API server refuses the earlier request.
    pub fn lost_template(set: &str) -> Self {
        Self::SetTemplate { set: set.into(), version: 0, flag: false }
    }

    /// Whether this is a placeholder for a request of an earlier operator whose journal is lost.
    pub fn is_lost(&self) -> bool {
        match self {
            Self::Recreate { node, .. } => *self == Self::lost_recreate(node),
            Self::SetTemplate { set, .. } => *self == Self::lost_template(set),
            _ => false,
        }
    }

    /// The node that is down while the action takes place, if any.
    pub fn disrupts(&self) -> Option<&NodeName> {
        match self {
            Self::Recreate { node, .. } | Self::Restart { node, .. } => Some(node),
            _ => None,
        }
    }

    /// The pod that the action concerns, if any.
    pub fn pod(&self) -> Option<&NodeName> {
        match self {
            Self::Own { .. }
            | Self::Disown { .. }
            | Self::TouchSet { .. }
            | Self::SetTemplate { .. } => None,
            Self::TouchPod { node, .. }
            | Self::ClaimEpoch { node }
            | Self::Recreate { node, .. }
            | Self::Restart { node, .. }
            | Self::Backup { node }
            | Self::Proceed { node }
            | Self::RetryUpgrade { node }
            | Self::UpgradeTopology { node }
            | Self::RemoveForcedGossip { node }
            | Self::EnableRaftSchema { node }
            | Self::Maintain { node, .. }
            | Self::RecoverDatabase { node, .. }
            | Self::Recover { node, .. }
            | Self::RemoveHost { node, .. }
            | Self::Replace { node, .. } => Some(node),
        }
    }

    /// Whether the action makes a change that another writer can revert.
    pub(crate) const fn can_be_reverted(&self) -> bool {
        matches!(
            self,
            Self::RemoveForcedGossip { .. }
                | Self::EnableRaftSchema { .. }
                | Self::RecoverDatabase { task: DatabaseTask::Configure { .. }, .. }
                | Self::Maintain {
                    task: MaintenanceTask::Prepare(_)
                        | MaintenanceTask::RaiseLogins { .. }
                        | MaintenanceTask::VersionSchema,
                    ..
                }
        )
    }

    /// Whether the action could do harm if it took effect late, after the plan has changed.
    pub fn is_harmful_when_late(&self) -> bool {
        matches!(
            self,
            Self::Recreate { .. }
                | Self::Restart { .. }
                | Self::SetTemplate { .. }
                | Self::Replace { .. }
        )
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Own { set, .. } => {
                write!(f, "record this Group0Upgrade as the owner of the StatefulSet {set}")
            }
            Self::Disown { set, .. } => {
                write!(f, "remove this Group0Upgrade as the owner of the StatefulSet {set}")
            }
            Self::TouchSet { set, .. } => write!(
                f,
                "give the StatefulSet {set} a new resourceVersion, so that the API server refuses \
                 any delayed request to change it"
            ),
            Self::TouchPod { node, .. } => write!(
                f,
                "give the pod {node} a new resourceVersion, so that the API server refuses any \
                 delayed request to evict it"
            ),
            Self::ClaimEpoch { node } => {
                write!(f, "make {node} refuse requests from earlier operator processes")
            }
            Self::SetTemplate { set, flag: true, .. } => {
                write!(
                    f,
                    "set consistent_cluster_management and consistent_cluster_management_hold in \
                     the pod template of {set}"
                )
            }
            Self::SetTemplate { set, flag: false, .. } => {
                write!(
                    f,
                    "remove consistent_cluster_management and consistent_cluster_management_hold \
                     from the pod template of {set}"
                )
            }
            Self::Recreate { node, .. } => write!(f, "recreate pod {node}"),
            Self::Restart { node, .. } => write!(f, "restart the process of {node} in its pod"),
            Self::Backup { node } => write!(f, "back up the schema of {node}"),
            Self::Proceed { node } => write!(f, "allow {node} to begin the upgrade (Proceed)"),
            Self::RetryUpgrade { node } => write!(f, "retry the upgrade procedure of {node}"),
            Self::Recover { node, plan, verb } => write_step(f, node, *plan, *verb),
            Self::RemoveHost { node, host, .. } => {
                write!(f, "permanently remove host {host} from the cluster, by a request to {node}")
            }
            Self::RemoveForcedGossip { node } => {
                write!(f, "remove force_gossip_topology_changes from scylla.yaml of {node}")
            }
            Self::EnableRaftSchema { node } => {
                write!(f, "set consistent_cluster_management: true in scylla.yaml of {node}")
            }
            Self::Maintain { node, task } => task.describe(f, node),
            Self::UpgradeTopology { node } => {
                write!(f, "ask {node} to upgrade the topology to Raft")
            }
            Self::RecoverDatabase { node, task } => write_task(f, node, task),
            Self::Replace { node, .. } => {
                write!(f, "delete the pod {node} and its PVCs, so that a new node starts there")
            }
        }
    }
}

/// Describes the effect of a task in the recovery of a ScyllaDB cluster.
fn write_task(f: &mut fmt::Formatter<'_>, node: &NodeName, task: &DatabaseTask) -> fmt::Result {
    match task {
        DatabaseTask::Write { write: Write::OrderRecovery, .. } => {
            write!(f, "make {node} start in recovery mode the next time")
        }
        DatabaseTask::Write { write: Write::ForgetGroup, group } => {
            write!(f, "delete group 0 {} on {node}", group.0)
        }
        DatabaseTask::Write { write: Write::LeaveRecovery, .. } => {
            write!(f, "make {node} start in normal mode the next time")
        }
        DatabaseTask::Write { write: Write::ForgetMembership, group } => {
            write!(f, "make {node} forget group 0 {}", group.0)
        }
        DatabaseTask::Write { write: Write::ClearLeader, .. } => {
            write!(f, "clear recovery_leader on {node}")
        }
        DatabaseTask::Write { write: Write::DeleteLog, group } => {
            write!(f, "delete the log of the former group 0 {} on {node}", group.0)
        }
        DatabaseTask::Configure { key, value: Some(value) } => {
            write!(f, "add to the settings of {node}: {key}: {value}")
        }
        DatabaseTask::Configure { key, value: None } => {
            write!(f, "remove {key} from the settings of {node}")
        }
        DatabaseTask::Exclude { .. } => write!(f, "exclude the lost hosts, by a request to {node}"),
        DatabaseTask::Replace { host, .. } => {
            write!(f, "replace the lost host {host} by an empty node in {node}")
        }
        DatabaseTask::RepairTable { table, .. } => {
            write!(f, "repair {table}, by a request to {node}")
        }
        DatabaseTask::AddNode { .. } => write!(f, "start a new node with an empty disk in {node}"),
        DatabaseTask::Refill { .. } => write!(f, "repair all vnodes of the new node {node}"),
        DatabaseTask::Load { .. } => f.write_str("load the dropped rows from the snapshot"),
        DatabaseTask::Repair { tablets: true } => {
            write!(f, "repair all tablets, by a request to {node}")
        }
        DatabaseTask::Repair { tablets: false } => write!(f, "repair the primary ranges of {node}"),
        DatabaseTask::RemoveHost { host, .. } | DatabaseTask::RemoveExcluded { host } => {
            write!(f, "permanently remove host {host} from the cluster, by a request to {node}")
        }
        DatabaseTask::RestartPod { .. } => {
            write!(f, "restart {node}, and keep its data")
        }
    }
}

/// Describes the effect of a recovery step on a node. `plan` is 0 if the step belongs to no plan.
fn write_step(
    f: &mut fmt::Formatter<'_>,
    node: &NodeName,
    plan: u64,
    step: RecoveryStep,
) -> fmt::Result {
    match step {
        RecoveryStep::PrepareFence => write!(f, "store recovery plan {plan} on {node}"),
        RecoveryStep::Fence => {
            write!(f, "make {node} ignore the hosts that recovery plan {plan} removes")
        }
        RecoveryStep::LiftFence if plan == 0 => {
            write!(f, "delete the stored recovery state of {node}")
        }
        RecoveryStep::LiftFence => write!(f, "withdraw recovery plan {plan} on {node}"),
        RecoveryStep::EnterRecovery => {
            write!(f, "make {node} start in recovery mode the next time (recovery plan {plan})")
        }
        RecoveryStep::RollForward { donor } => {
            write!(
                f,
                "bring the schema of {node} up to date with the Raft log of host {donor} \
                 (recovery plan {plan})"
            )
        }
        RecoveryStep::ResetGroup0 => {
            write!(f, "delete the old group 0 on {node} (recovery plan {plan})")
        }
        RecoveryStep::LeaveRecovery => {
            write!(f, "make {node} start in normal mode the next time (recovery plan {plan})")
        }
        RecoveryStep::CloseRecovery => write!(f, "complete recovery plan {plan} on {node}"),
    }
}
