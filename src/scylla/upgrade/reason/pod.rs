//! The reasons that only pods have.

use super::setting::SettingReason;
use crate::{
    crd::Diagnostic,
    observation::NodeName,
    plan::finding::FindingSummary,
    scylla::{
        cluster::{downgrade::Downgrade, start::Violation},
        facts::gossip_key::GossipKey,
        release::Release,
    },
    stored::{journal::AuthVeto, request::Target},
};

/// Why the next pod must not be evicted now.
#[derive(Clone, Debug)]
pub(crate) enum PodReason {
    HostWithoutPod,
    Unreadable(NodeName),
    InTransit(NodeName),
    /// In bytes. An estimate follows from the capacity of the PVC.
    LittleSpace {
        pod: NodeName,
        free: u64,
        needed: u64,
        is_estimate: bool,
    },
    UnknownSpace {
        pod: NodeName,
        why: String,
    },
    /// `OrderedReady` would not recreate the `next` pod.
    UnreadyPredecessor {
        pod: UnreadyPod,
        next: NodeName,
    },
    Unready(UnreadyPod),
    /// This outdated pod cannot stop while a later one is `down`, which waits for it in turn.
    Deadlock {
        pod: UnreadyPod,
        down: NodeName,
    },
    /// This outdated pod has failed, and would not return before an earlier one that has lost its volume.
    BehindLostVolume {
        pod: UnreadyPod,
        emptied: NodeName,
        set: String,
    },
    /// This outdated pod has failed, and no known node runs in it.
    Stray {
        pod: UnreadyPod,
        ends_rollback: bool,
    },
}

#[derive(Clone, Debug)]
pub(crate) struct UnreadyPod {
    pub namespace: String,
    pub name: NodeName,
    pub why: String,
    /// Whether its server has failed, or its container cannot start.
    pub has_failed: bool,
    /// The worst line of its diagnostics.
    pub diagnostic: Option<Diagnostic>,
    /// Whether it has lost the volume of its member.
    pub is_emptied: bool,
    /// The word for `--lost` that means that member, if one is certain.
    pub lost_name: Option<String>,
    /// Whether each member of the cluster answers in another pod.
    pub has_no_member: bool,
}

/// A part of the set-up that a person must change first.
#[derive(Clone, Debug)]
pub(crate) enum SetupReason {
    NoReadinessGate,
    /// Our readiness gate keeps the `held` pod unready, so Kubernetes does not create the `missing` one.
    HeldBack {
        held: NodeName,
        missing: NodeName,
    },
    NotOnDelete {
        namespace: String,
        set: String,
    },
    /// The platform says why it cannot write `scylla.yaml`.
    FixedSettings(&'static str, GossipKey),
    /// An argument of the server keeps gossip, and wins over `scylla.yaml`.
    GossipArgument(GossipKey),
    /// The text says why the server's container is not found.
    UnknownServer(String),
    /// The run was approved under a release whose plan did not move the schema.
    FormerPlan,
    ChangingAddresses(String),
    /// A person must run this statement, or approve it.
    TooFewAuthReplicas {
        veto: AuthVeto,
        statement: String,
    },
    /// The `file` of these nodes has a key that the run may not remove.
    ReturnedGossipKey {
        key: GossipKey,
        file: Option<String>,
        nodes: Vec<String>,
    },
}

/// Why a new template or `scylla.yaml` must reach no pod.
#[derive(Clone, Debug)]
pub(crate) enum CommitReason {
    UnknownRelease,
    Downgrade {
        target: Target,
        oldest: Release,
        downgrade: Downgrade,
    },
    /// `releases` may follow instead.
    NoUpgradePath {
        why: String,
        releases: String,
    },
    /// The text says that this program is too old for the release.
    NewerRelease(String),
    RollbackNeedsTables(Target),
    RefusedStart(Target, Violation),
    Cancelled,
    MemberWithoutPod(String),
    NeedsMoveFirst,
    EndsGossip(GossipKey),
    /// The stop of these pods would decommission their nodes.
    StopHook {
        container: String,
        pods: Vec<String>,
    },
    /// The same would hold for their successors, by this container.
    NewStopHook(String),
    OtherOwner(OwnerChange),
    BadConfiguration(FindingSummary),
    /// Without a `file`, an argument has the setting.
    Setting {
        setting: SettingReason,
        file: Option<String>,
    },
    /// The refused release has reached pods all the same.
    AfterSpread(Box<CommitReason>, Spread),
}

/// The pods that have a refused release.
#[derive(Clone, Debug)]
pub(crate) struct Spread {
    pub pods: Vec<String>,
    /// The release of the others.
    pub former: Release,
    pub undo: Undo,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Undo {
    Commit,
    /// scylla-operator cannot go back.
    Impossible,
}

/// A template whose server would run as another user.
#[derive(Clone, Debug)]
pub(crate) struct OwnerChange {
    pub namespace: String,
    pub set: String,
    pub from: Account,
    pub to: Account,
    /// The new image, and the name and the path of each volume with data.
    pub image: String,
    pub mounts: Vec<(String, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Account {
    Id(i64),
    /// The user of the official image, whose id only that image knows.
    Scylla,
}
