//! The actions of operators, and the state of the cluster after each of them.

use crate::process::Pid;
use group0_core::ids::HostId;
use group0_operator::testing::crd::Group0Upgrade;
use std::{collections::BTreeSet, fmt, time::Duration};

/// An action that has taken effect.
#[derive(Clone, Debug)]
pub enum Act {
    /// An operator has written the status of the object.
    Wrote {
        /// The object before the write.
        before: Option<Box<Group0Upgrade>>,
    },
    /// An operator has evicted a pod.
    Evicted {
        node: Pid,
        /// The name of the pod.
        name: String,
        uid: String,
        /// Its resource version before the eviction.
        version: u64,
        /// Whether it was serving until then.
        served: bool,
        /// Whether it matches its template.
        is_right: bool,
    },
    /// An operator has deleted the volume and the pod of a lost member, so that both are created
    /// again.
    Replaced {
        /// The name of the pod.
        name: String,
        uid: String,
    },
    /// An operator has added the Raft settings to the template of a StatefulSet, or has removed
    /// them.
    Templated {
        /// The name of the StatefulSet.
        set: String,
        /// Its resource version before the change.
        version: u64,
        /// Whether the template has them now.
        flag: bool,
    },
    /// A node ends its process in order to restart, as an operator has ordered.
    Restarted {
        node: Pid,
        /// The name of its pod.
        name: String,
        /// The generation of the process that ends.
        generation: u64,
    },
    /// A node has stored that it received `Proceed`.
    Proceeded { node: Pid },
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wrote { .. } => write!(f, "a status is written"),
            Self::Evicted { name, uid, served, .. } => {
                write!(f, "{name} ({uid}) is evicted, served {served}")
            }
            Self::Replaced { name, uid } => write!(f, "{name} ({uid}) is deleted with its volume"),
            Self::Templated { set, flag, .. } => {
                write!(f, "the template of {set} has the flag: {flag}")
            }
            Self::Restarted { name, generation, .. } => {
                write!(f, "{name} ends its start {generation}")
            }
            Self::Proceeded { node } => write!(f, "the hold of n{} is lifted", node + 1),
        }
    }
}

/// The state of the cluster after an action.
#[derive(Clone, Copy, Debug)]
pub struct ClusterState<'a> {
    pub now: Duration,
    /// The object as it is stored.
    pub object: Option<&'a Group0Upgrade>,
    /// How often the object has been created.
    pub made: u64,
    /// Whether each pod is serving.
    pub serving: &'a [bool],
    /// The hosts that have a process.
    pub running: &'a BTreeSet<HostId>,
    /// The nodes that are lost at this moment.
    pub lost: &'a BTreeSet<Pid>,
    /// All hosts that were ever lost.
    pub gone: &'a BTreeSet<HostId>,
}
