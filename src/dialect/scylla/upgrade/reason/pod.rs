//! The obstacles that only pods have.

use crate::{
    dialect::scylla::{
        cluster::{gossip_key::GossipKey, release::Release},
        roll::hazards::Hazard,
    },
    model::{finding::Finding, journal::AuthVeto, observe::PodName, request::Target},
};

/// Why the next pod must not be evicted now.
#[derive(Clone, Debug)]
pub(crate) enum PodObstacle {
    HostWithoutPod,
    Unreadable(PodName),
    InTransit(PodName),
    /// `OrderedReady` would not recreate the `next` pod.
    UnreadyPredecessor {
        pod: PodName,
        next: PodName,
        why: String,
    },
    UnreadyWithChange {
        pod: PodName,
        why: String,
    },
}

/// A part of the set-up that a person must change first.
#[derive(Clone, Debug)]
pub(crate) enum SetupFault {
    NoReadinessGate,
    NotOnDelete {
        namespace: String,
        set: String,
    },
    /// The platform says why it cannot write `scylla.yaml`.
    FixedSettings(&'static str),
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
pub(crate) enum CommitFault {
    UnknownRelease,
    TooLateForRollback {
        target: Target,
        oldest: Release,
    },
    /// `releases` may follow instead.
    NoUpgradePath {
        why: String,
        releases: String,
    },
    RollbackNeedsTables(Target),
    Cancelled,
    MemberWithoutPod(String),
    NeedsMoveFirst,
    EndsGossip(GossipKey),
    BadConfiguration(Finding),
    Hazard {
        hazard: Hazard,
        file: String,
    },
}
