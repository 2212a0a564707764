//! The approvals that the operator waits for, each with its instruction.

use std::fmt;

/// The step or plan that a person has to approve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Approval {
    /// The request that moves the topology of a ScyllaDB cluster.
    Topology {
        /// The id of the run.
        run_id: String,
    },
    /// The run, before its point of no return.
    Run {
        /// The id of the run.
        run_id: String,
    },
    /// The recovery of a ScyllaDB cluster that has lost the majority of its voters.
    DatabaseRecovery {
        /// The hash of the plan.
        hash: String,
        /// The hash that is approved now, if there is one.
        approved: Option<String>,
    },
    /// The plan of a recovery.
    Plan {
        /// The number of the plan.
        number: u64,
        /// The hash of the plan.
        hash: String,
        /// The hash that is approved now, if there is one.
        approved: Option<String>,
        /// Why mode `Automatic` does not approve the plan, if this mode is set.
        not_automatic: Option<&'static str>,
    },
    /// The removal of lost hosts of `group0-node`, which needs no new group 0.
    Removal {
        /// The hash of the plan.
        hash: String,
    },
    /// The restarts of ScyllaDB pods, and the move that follows them.
    Roll {
        /// The id of the run.
        run_id: String,
    },
    /// The restarts that move the schema of a ScyllaDB cluster to Raft.
    Schema {
        /// The id of the run.
        run_id: String,
    },
    /// The restart of the last ScyllaDB pod that has the former release, or of all such pods if no
    /// commit has named the new one.
    Release {
        /// The id of the run.
        run_id: String,
        /// The new release.
        release: String,
    },
}

impl fmt::Display for Approval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topology { run_id } => write!(
                f,
                "every node is ready to upgrade the topology to Raft. From your approval until the \
                 phase is Complete, do not change the schema, add or remove nodes, or run a \
                 repair. First suspend ScyllaDB Manager with sctool suspend, and set \
                 automaticOrphanedNodeCleanup: false in scylla-operator. Then, to approve the \
                 upgrade, set spec.approvedRunID to {run_id}"
            ),
            Self::Schema { run_id } => write!(
                f,
                "the pods can restart with consistent_cluster_management: true, one at a time. The \
                 last restart is the point of no return: the schema is then upgraded to Raft. From \
                 your approval until the phase is Complete, do not change the schema, add or \
                 remove nodes, or run a repair. First suspend ScyllaDB Manager, and set the key in \
                 any source from which the ConfigMap is applied. Then, to approve, set \
                 spec.approvedRunID to {run_id}"
            ),
            Self::Roll { run_id } => write!(
                f,
                "the pods can restart without force_gossip_topology_changes, one at a time, and \
                 the topology can then be upgraded to Raft. From your approval until the phase is \
                 Complete, do not change the schema, add or remove nodes, or run a repair. First \
                 suspend ScyllaDB Manager, and take the key out of any source from which the \
                 ConfigMap is applied. Then, to approve the restarts and the upgrade, set \
                 spec.approvedRunID to {run_id}"
            ),
            Self::Release { run_id, release } => write!(
                f,
                "the restarted pods run {release}. The last pod is the point of no return: after \
                 it, the cluster enables any new features, and only a backup undoes that. Watch your \
                 applications for as long as you like. Then, to approve, set spec.approvedRunID to {run_id}"
            ),
            Self::Run { run_id } => {
                write!(
                    f,
                    "every node is ready. The next step is the point of no return: it cannot be \
                     undone. To approve it, set spec.approvedRunID to {run_id}"
                )
            }
            Self::DatabaseRecovery { hash, approved } => {
                write!(
                    f,
                    "the recovery of group 0 is ready. Read status.recovery.plan, and cut the \
                     lost nodes off as described in the plan's first step. Then approve the plan: \
                     set spec.recovery.approvedPlanHash to {hash}"
                )?;
                approved.as_ref().map_or(Ok(()), |other| {
                    write!(f, ". The hash that is set now, {other}, belongs to another plan")
                })
            }
            Self::Removal { hash } => write!(
                f,
                "the removal of the lost nodes is ready: read status.recovery.plan, then set \
                 spec.recovery.approvedPlanHash to {hash} to approve it"
            ),
            Self::Plan { number, hash, approved, not_automatic } => {
                write!(
                    f,
                    "recovery plan {number} is ready: read status.recovery.plan, then set \
                     spec.recovery.approvedPlanHash to {hash} to approve it"
                )?;
                if let Some(why) = not_automatic {
                    write!(
                        f,
                        ". Although spec.recovery.mode is Automatic, this plan needs a person's \
                         approval, because {why}"
                    )?;
                }
                approved.as_ref().map_or(Ok(()), |other| {
                    write!(f, ". The hash that is set now, {other}, belongs to another plan")
                })
            }
        }
    }
}

/// Says who removes the lost hosts of `group0-node` from the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remover {
    /// The operator, after an approval or in the mode `Automatic`.
    Operator,
    /// The operator, once a person has approved its plan.
    AfterApproval,
    /// `recovery.mode` is `Disabled`.
    Nobody,
}

impl fmt::Display for Remover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Operator => {
                "the operator removes the lost nodes, as soon as no other node is in recovery mode \
                 or still upgrading"
            }
            Self::AfterApproval => {
                "to remove the lost nodes, run `kubectl group0 recover`, or approve \
                 status.recovery.plan"
            }
            Self::Nobody => {
                "spec.recovery.mode is Disabled, so set it to Approve, or remove the lost nodes by \
                 hand"
            }
        })
    }
}
