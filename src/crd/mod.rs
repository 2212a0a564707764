//! The types of `Group0Upgrade`: `spec`, which the user writes, and `status`, which the operator
//! writes.
//!
//! The doc comment of a field is its description in the CRD. `group0-operator crd` prints the CRD,
//! and `crds/` holds the output. Validation rules that the API server can check are attributes of
//! these types. `local::validate` checks a file without an API server.

mod admission;
mod approvals;
mod diagnostic;
mod eviction;
mod generate;
mod members;
mod meta;
mod next_step;
mod outage;
mod packed_journal;
mod protection;
mod rollout;
mod rollout_default;
mod spec;
mod spec_parts;
mod status;
mod status_parts;

pub(crate) use admission::{ALLOW_MEMBER_LOSS, PROTECTION_OVERRIDDEN};
pub use admission::{Admission, ProtectedSet};
pub use diagnostic::{Diagnostic, Level};
pub(crate) use eviction::ALLOW_EVICTION;
pub use eviction::{Consistency, EvictionSpec};
pub(crate) use generate::definition;
pub use generate::{FILE_NAME, yaml};
pub use members::{MemberStatus, MemberVolume};
pub use next_step::{NextStep, RemedyKind};
pub use outage::SchemaOutage;
pub(crate) use packed_journal::pack;
pub use protection::Protection;
pub(crate) use rollout::CONSENT;
pub use rollout::RolloutSpec;
pub(crate) use rollout_default::Restarts;
pub use spec::{Group0Upgrade, Group0UpgradeSpec};
pub use spec_parts::{
    Backup, ClusterRef, ConfirmedDead, DURATION, Deadlines, Dialect, GuardOverride, HOST_ID, HOUR,
    Mode, OBJECT_NAME, Pacing, Recovery, RecoveryMode, RollSpec, ScyllaAccess, Weekday, Window,
};
pub(crate) use spec_parts::{DURATION_MAX, RELEASE};
pub use status::Group0UpgradeStatus;
pub use status_parts::{
    DueCommand, DueKind, ExcludedStatus, FailedActionStatus, FindingStatus, FrozenStatus,
    HaltStatus, HealthFinding, HealthStatus, IntentStatus, KnownCommit, NodeRaft, NodeStatus,
    OtherWriter, Phase, RecoveryStatus, Run, SetVersion, Stall, UnresponsiveHostStatus,
};

/// `apiVersion` of the object.
pub const API_VERSION: &str = "group0.dev/v1alpha1";
/// `kind` of the object.
pub const KIND: &str = "Group0Upgrade";
/// The environment variable for the Raft flag, the node's setting `consistent_cluster_management`.
/// A node takes part in the upgrade only if it was started with this flag.
pub const FLAG: &str = "GROUP0_CONSISTENT_CLUSTER_MANAGEMENT";
/// The environment variable that holds the upgrade back. The upgrade begins only after every node
/// has advertised the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT`. If both this variable and
/// [`FLAG`] are set, a node does not advertise the feature until the operator sends `Proceed`.
pub const HOLD: &str = "GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD";
/// The most members that one cluster may have. The size limits of `status` and of the journal in it
/// are chosen for this number.
pub const MAX_NODES: usize = 100;
/// The field manager of a person's changes. Flux drops the fields of every manager whose name begins with `kubectl`.
pub(crate) const PERSON: &str = "group0-plugin";
/// The annotation with the time until which `kubectl group0 recover` counts as running.
pub(crate) const ATTENDED_UNTIL: &str = "group0.dev/attended-until";
