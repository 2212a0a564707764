//! The observed state of a pod and of its node, in parsed form.

use super::Database;
use group0_types::{Evidence, GroupId, HostId, Procedure, UpgradeState};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// A pod. Without Kubernetes, a local process takes its place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pod {
    /// The UID. A recreated pod has another one.
    pub uid: String,
    /// Grows with every change of the pod, by any client.
    pub version: u64,
    /// Whether it runs.
    pub state: PodState,
    /// When its container last started, or else when the pod was created.
    pub since: Timestamp,
    /// Whether its environment sets the Raft flag (`consistent_cluster_management`).
    pub flag: bool,
    /// Whether its environment has the setting that holds the upgrade back.
    pub hold: bool,
    /// The hash of the template that it was created from, without the operator's variables.
    pub template_hash: String,
    /// The state of its Kubernetes node.
    pub kubernetes_node: KubernetesNode,
    /// Whether its volume is permanently lost.
    pub volume_gone: bool,
}

/// The state of a pod's Kubernetes node, as far as the API server knows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KubernetesNode {
    /// The Kubernetes node exists. It may be unreachable.
    #[default]
    Exists,
    /// The Kubernetes node has the taint `out-of-service`, and the pod has no volume of its own
    /// that another Kubernetes node could use. So the host's data is lost.
    OutOfService,
    /// The pod's volume is lost: it can be used only on certain Kubernetes nodes, and all of them
    /// are out of service. The pod itself may already run on another Kubernetes node.
    VolumeOutOfService,
    /// The Node object was deleted. Containers may still run there.
    Deleted,
}

/// Whether a pod runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PodState {
    /// The container runs. The node itself reports whether it is ready.
    Running,
    /// The pod is being started or stopped.
    Changing,
    /// The pod was deleted and has not ended yet.
    Ending,
    /// The pod was deleted and should have terminated by now, but its Kubernetes node has not
    /// confirmed the termination. The string is the name of that Kubernetes node. Kubernetes keeps
    /// the pod until the Kubernetes node answers, or until a person declares that the machine is
    /// off.
    Hanging(String),
    /// The container does not run, for this reason. It is started again without the operator.
    Down(String),
    /// The pod cannot run as it is. The string gives the reason: for example, the image cannot be
    /// pulled, or the pod cannot be scheduled.
    Broken(String),
}

/// The status that a node reports.
#[derive(Clone, Debug, PartialEq)]
pub struct ObservedNode {
    /// The number of the status. It grows with every change.
    pub sequence: u64,
    /// Its host id.
    pub host: HostId,
    /// Grows with each start of the process.
    pub generation: u64,
    /// Its release.
    pub release: String,
    /// Its wall clock minus the operator's, when the status arrived.
    pub clock_offset: SignedDuration,
    /// Whether it serves clients; if not, why.
    pub ready: Result<(), String>,
    /// Whether it is a full member; if not, what it waits for.
    pub bootstrapped: Result<(), String>,
    /// Whether its process was started with the Raft flag (`consistent_cluster_management`).
    pub flag: bool,
    /// Whether `Proceed` was received.
    pub proceed: bool,
    /// Whether the node holds the upgrade back until it receives `Proceed` from the operator. Until
    /// then, the node does not advertise the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`.
    /// The upgrade cannot begin until every node advertises this feature.
    pub held: bool,
    /// Whether the node has enabled the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`. A node
    /// enables this feature once all nodes advertise it. The upgrade then begins.
    pub feature_enabled: bool,
    /// Its upgrade state; the text that it reports if this release does not know the state.
    pub state: Result<UpgradeState, String>,
    /// Its upgrade procedure.
    pub procedure: Procedure,
    /// Its group, if it has one.
    pub group: Option<Group>,
    /// Its schema version.
    pub schema_version: String,
    /// The other hosts of the ring as it knows them.
    pub peers: BTreeMap<HostId, Peer>,
    /// The times at which parts of the upgrade took place, if this process has completed an
    /// upgrade.
    pub upgrade_times: Option<UpgradeTimes>,
    /// The highest epoch that an operator process has claimed on this node; 0 if none has.
    pub epoch: u64,
    /// The free disk space in bytes, if known.
    pub disk_free: Option<u64>,
    /// The facts from which a recovery is planned.
    pub evidence: Evidence,
    /// Further facts, if it is a ScyllaDB node.
    pub database: Option<Box<Database>>,
}

impl ObservedNode {
    /// Whether this status is older than `former`. The sequence numbers of two different hosts
    /// cannot be compared. So if `former` is the status of another host, the result is `false`.
    pub fn is_older_than(&self, former: &Self) -> bool {
        self.host == former.host && self.sequence < former.sequence
    }

    /// Whether it leads its group.
    pub fn is_leader(&self) -> bool {
        self.group.as_ref().is_some_and(|group| group.leader == Some(self.host))
    }

    /// Whether this is another status than `former`.
    pub fn differs_from(&self, former: &Self) -> bool {
        (self.host, self.sequence) != (former.host, former.sequence)
    }
}

/// Group 0 as one member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Its id.
    pub id: GroupId,
    /// The leader, if known.
    pub leader: Option<HostId>,
    /// Voters of the applied configuration.
    pub voters: BTreeSet<HostId>,
    /// Members without a vote: nodes that are joining.
    pub learners: BTreeSet<HostId>,
    /// Whether the configuration is joint.
    pub joint: bool,
    /// The commit index.
    pub commit: u64,
    /// The last state id; empty if there is none.
    pub state_id: String,
}

/// Another host, as one node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Whether it is seen up.
    pub up: bool,
    /// Its gossip status.
    pub status: String,
    /// The generation of the peer's process, as far as this node knows it.
    pub generation: u64,
    /// The peer's generation when this node last pulled the peer's schema. The generation grows
    /// with each start of the peer. The value is 0 if this node has not pulled that schema since
    /// its own last start.
    pub pulled_from_generation: u64,
}

/// The times at which the parts of an upgrade took place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpgradeTimes {
    /// The time at which the node knew that every other node advertises
    /// `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`.
    pub started: Timestamp,
    /// The time at which the upgrade state `synchronize` was durable.
    pub synchronize: Timestamp,
    /// The time at which the upgrade state `use_post_raft_procedures` was durable. This state
    /// completes the upgrade.
    pub finished: Timestamp,
}
