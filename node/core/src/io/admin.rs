//! Requests of operators and people to a node, other than CQL, and their answers.

pub use group0_types::{RecoveryPlan, RecoveryStep};

use crate::{
    ids::{Generation, GroupId, HostId},
    schema::Rows,
    status::{Evidence, Status},
};
use std::{collections::BTreeMap, net::SocketAddr, num::NonZeroU64, time::Duration};

/// A request to the Admin service.
#[derive(Clone, Debug)]
pub enum AdminRequest {
    /// The whole status, once.
    GetStatus,
    /// The status now and after every change. Gets many replies.
    WatchStatus,
    /// Refuse orders with a lower epoch than this from now on.
    ClaimEpoch(NonZeroU64),
    /// Let the upgrade proceed despite the setting `consistent_cluster_management_hold`. The node
    /// advertises the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT` from now on.
    Proceed(Order),
    /// Start a failed upgrade procedure again.
    RetryUpgrade(Order),
    /// Restart the process. [`crate::io::Apply::Restart`] follows.
    Restart {
        /// The operator that orders the restart.
        order: Order,
        /// The generation of the process that must end.
        generation: Generation,
    },
    /// Every schema row with its timestamps. Used to compare nodes.
    GetSchema,
    /// Permanently remove a host that is down. Answered once the host is removed, or refused.
    RemoveNode {
        /// The operator that orders the removal. Absent if a person orders it: people need no
        /// epoch.
        order: Option<Order>,
        /// The host to remove.
        host: HostId,
        /// Other dead hosts, whose agreement is not needed. Not used after the upgrade.
        ignore: Vec<HostId>,
    },
    /// Permanently leave the cluster. Answered once this node has left, or refused.
    Decommission {
        /// The operator that orders the departure. Absent if a person orders it: people need no
        /// epoch.
        order: Option<Order>,
    },
    /// Wait until this node has applied every entry that group 0 had committed when the request
    /// arrived. The request is refused if its time limit passes first.
    ReadBarrier {
        /// The time limit. Absent: `group0_raft_op_timeout_in_ms`.
        within: Option<Duration>,
    },
    /// The token ring: all tokens with the addresses of their hosts.
    GetTokens,
    /// Announce the shutdown and stop taking part in the cluster. The process keeps running until
    /// it is stopped or restarted.
    Drain,
    /// Move the topology to Raft. Only for a node that imitates ScyllaDB in tests.
    UpgradeTopology,
    /// Transfer the leadership of group 0 to another voter that is up, if this node leads.
    StepDown,
    /// For tests: let the upgrade fail right before `synchronize`. `None` lets it succeed again.
    FailBeforeSynchronize(Option<InjectedFault>),
    /// Compact the log of that group up to the applied index.
    TriggerSnapshot(GroupId),
    /// The state of this node from which a recovery is planned.
    GetEvidence,
    /// Perform a step of a recovery.
    Recover {
        /// The operator that orders the step.
        order: Order,
        /// The number of the recovery plan to which the step belongs. The number 0 is allowed only
        /// for the step `LiftFence`, which then clears a stored `recovery` state that belongs to no
        /// recovery plan.
        number: u64,
        /// The step.
        step: RecoveryStep,
        /// The plan itself. Only `PrepareFence` needs it.
        plan: Option<RecoveryPlan>,
    },
}

/// How often an error that a test injects occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InjectedFault {
    /// Once; [`crate::io::Apply::FaultOccurred`] follows.
    Once,
    /// Each time.
    Always,
}

/// The operator that orders a change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Order {
    /// The id of the operator's run, for log messages.
    pub run_id: String,
    /// The epoch of the operator. An order with a lower epoch than the claimed one is refused.
    pub epoch: u64,
}

/// The answer to an [`AdminRequest`].
#[derive(Clone, Debug)]
pub enum AdminReply {
    /// To `GetStatus` and its watch.
    Status(Box<Status>),
    /// Done and durable.
    Done,
    /// To `GetSchema`.
    Schema(Rows),
    /// To `GetEvidence`.
    Evidence(Box<Evidence>),
    /// To `GetTokens`: each token, with the address at which peers reach its host.
    Tokens(BTreeMap<i64, SocketAddr>),
    /// Not done, for this reason.
    Refused(String),
}
