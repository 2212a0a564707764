//! The problems that a dialect finds in a cluster. Each has a code, which never changes.

use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! codes {
    ($(#[doc = $doc:literal])+ $codes:ident { $($name:ident,)+ }) => {
        $(#[doc = $doc])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        SnapshotKept,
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

/// The exact cause of a finding whose code has several. `docs/scylladb/findings.md` explains each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Cause {
    MissingFile,
    InvalidYaml,
    OtherClusterName,
    GossipKeyInFile,
    BadImage,
    StartRefused,
    UpgradeRefused,
    StopHook,
    DataNotKept,
    OutdatedPod,
    FormerAddress,
}

impl Cause {
    pub const ALL: [Self; 11] = [
        Self::MissingFile,
        Self::InvalidYaml,
        Self::OtherClusterName,
        Self::GossipKeyInFile,
        Self::BadImage,
        Self::StartRefused,
        Self::UpgradeRefused,
        Self::StopHook,
        Self::DataNotKept,
        Self::OutdatedPod,
        Self::FormerAddress,
    ];

    /// Returns the released code under which it is reported.
    pub const fn code(self) -> Code {
        match self {
            Self::MissingFile
            | Self::InvalidYaml
            | Self::OtherClusterName
            | Self::GossipKeyInFile
            | Self::BadImage
            | Self::StartRefused
            | Self::UpgradeRefused
            | Self::StopHook
            | Self::DataNotKept => Code::BadConfiguration,
            Self::OutdatedPod => Code::RunHalted,
            Self::FormerAddress => Code::MissingFeature,
        }
    }
}

/// A word by which a user names findings, as in `--allow`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FindingName {
    Code(Code),
    Cause(Cause),
}

impl FindingName {
    pub fn all() -> impl Iterator<Item = Self> {
        Code::ALL.iter().copied().map(Self::Code).chain(Cause::ALL.map(Self::Cause))
    }

    /// Whether this word means a finding with that exact name. A code stands for all its causes.
    pub fn covers(self, exact: Self) -> bool {
        self == exact
            || matches!((self, exact), (Self::Code(code), Self::Cause(cause)) if cause.code() == code)
    }

    /// Whether `--allow` with this word permits a stop in spite of such a finding. No code permits the
    /// loss of data.
    pub fn allows(self, exact: Self) -> bool {
        if exact == Self::Cause(Cause::DataNotKept) { self == exact } else { self.covers(exact) }
    }
}

impl From<Code> for FindingName {
    fn from(code: Code) -> Self {
        Self::Code(code)
    }
}

impl fmt::Display for FindingName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Code(code) => f.write_str(code.name()),
            Self::Cause(cause) => write!(f, "{cause:?}"),
        }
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

#[test]
fn a_cause_allows_no_other_and_a_code_all_but_the_loss_of_data() {
    for cause in Cause::ALL {
        let exact = FindingName::Cause(cause);
        let allowing: Vec<_> = FindingName::all().filter(|word| word.allows(exact)).collect();

        if cause == Cause::DataNotKept {
            assert_eq!(allowing, [exact]);
        } else {
            assert_eq!(allowing, [cause.code().into(), exact]);
        }
    }
}
