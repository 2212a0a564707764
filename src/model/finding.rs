//! The problems that a dialect finds in a cluster. Each has a code, which never changes.

use serde::{Deserialize, Serialize};

macro_rules! codes {
    ($(#[doc = $doc:literal])+ $codes:ident { $($name:ident,)+ }) => {
        $(#[doc = $doc])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[expect(missing_docs, reason = "the manual explains each code")]
        pub enum $codes { $($name,)+ }

        impl $codes {
            /// Every code.
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            pub(crate) const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)+ }
            }
        }
    };
}

/// The result of the check. The greatest variant among all findings decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Outcome {
    /// Nothing is left to do on this release.
    Ready,
    /// Readiness cannot be determined.
    Unknown,
    /// Something is left to do.
    Todo,
}

/// How much a finding on the health of a cluster matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    /// The state is normal, or passes by itself.
    Note,
    /// Group 0 works, but is exposed to one failure, or cannot be seen in full.
    Risk,
    /// Something does not work until a person acts.
    Problem,
}

impl Severity {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Note => "note",
            Self::Risk => "risk",
            Self::Problem => "problem",
        }
    }
}

/// One thing that keeps a cluster from being ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// Its class.
    pub code: Code,
    /// `Todo` if the problem is certain, `Unknown` if facts are missing, `Ready` for a note.
    pub outcome: Outcome,
    /// The nodes that have the problem. Empty if it concerns the whole cluster.
    pub nodes: Vec<String>,
    /// The problem and its remedy, as text for people.
    pub message: String,
}

codes! {
    /// The class of a finding.
    Code {
        NoAnswer, MissingRights, UnknownRelease, MixedReleases, InRecovery, NoGroup0,
        OtherGroup0, QuorumLost, SchemaNotOnRaft, NotNormal, NotSeenUp, MissingFeature,
        TooFewAuthNodes, GossipForced, Removed, TopologyMoving, TopologyNotOnRaft,
        LeftOutOfTopology, AuthNotOnRaft, ViewsNotOnRaft, AccessRefused, OtherHost, Stranger,
        Excluded, TableUnreadable, NoGossip, GhostInGroup0, TooFewDistributedNodes,
        WouldBeJoiner, NoSchemaVersion, MarkerMissing, UntestedRelease, StalePeer,
        UnusedAddress,
        NodeDown,
        NodeFrozen,
        NodeRestarting,
        NodeJoining,
        Group0Halted,
        Group0Behind,
        SchemaDiffers,
        OperationBlocked,
        OperationFailed,
        BarrierStuck,
        TabletMoveSlow,
        TabletsMoving,
        VotersInOneDataCenter,
        VotersInOneRack,
        NonVoters,
        NoRestApi,
        NodeLeaving,
        CqlClosed,
        DiskFull,
        OperationSlow,
        AbandonedRequest,
        NoRecovery,
        BadConfiguration,
        SharedMachine,
        SchemaMoving,
        TooFewNodes,
        RecoveryObstacle,
        RunOpen,
        RunHalted,
        NotCovered,
    }
}

codes! {
    /// The class of a reason against a recovery.
    RefusalCode {
        NoSurvivor, NotNeeded, NotDeclaredLost, AlreadyBegun, LostNodeAlive, UnknownHost,
        MissingRights, SurvivorStarting, SurvivorUnstable, SurvivorsApart, UnknownRelease,
        MixedReleases, TopologyDiffers, Tablets, GroupsDiffer, TemplatePending, OrderedPods,
        NodesReplaced, SurvivorUnreadable, NoLeader, UnknownState, NoView,
        WouldNotStart, NoSeed, WriteRefused,
    }
}

impl Code {
    /// Whether a step of `upgrade` ends the finding.
    pub(crate) const fn is_ended_by_upgrade(self) -> bool {
        matches!(
            self,
            Self::SchemaNotOnRaft
                | Self::SchemaMoving
                | Self::GossipForced
                | Self::TopologyNotOnRaft
                | Self::TopologyMoving
                | Self::AuthNotOnRaft
                | Self::ViewsNotOnRaft
                | Self::NoSchemaVersion
        )
    }

    /// Whether the finding usually ends without a person.
    pub(crate) const fn is_transient(self) -> bool {
        matches!(self, Self::SchemaNotOnRaft | Self::NotNormal | Self::TopologyMoving)
    }
}
