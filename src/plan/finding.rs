//! The problems that a dialect finds in a cluster. Each has a code, which the manual explains.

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

/// A finding as `check` and the status of readiness show it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct FindingSummary {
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
        HintsExpired,
        TombstonesExpired,
        MigratingToTablets,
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
        NodeLeft,
        CqlClosed,
        DiskFull,
        OperationSlow,
        AbandonedRequest,
        NoRecovery,
        BadConfiguration, MissingFile, InvalidYaml, OtherClusterName, GossipKeyInFile, BadImage,
        StartRefused, UpgradeRefused, StopHook, DataNotKept, OutdatedPod, FormerAddress,
        SharedMachine,
        SchemaMoving,
        TooFewNodes,
        RecoveryObstacle,
        RunOpen,
        RunHalted,
        NotCovered,
        SingleNode,
        SnapshotKept,
        RowsOnlyInSnapshot,
        JoinFailed,
        LoginsAudited,
        AuditWritesPending,
        SettingFor2027,
    }
}

codes! {
    /// The class of a reason against a recovery.
    RefusalCode {
        NoSurvivor, NotNeeded, NotDeclaredLost, AlreadyBegun, LostNodeAlive, UnknownHost,
        MissingRights, SurvivorStarting, SurvivorUnstable, SurvivorsApart, UnknownRelease,
        MixedReleases, TopologyDiffers, Tablets, GroupsDiffer, TemplatePending, OrderedPods,
        NodesReplaced, SurvivorUnreadable, NoLeader, UnknownState, NoView,
        WouldNotStart, NoSeed, WriteRefused, MigratingToTablets, UntestedFeature,
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Code {
    /// The findings that can delay a recovery. The others are the loss itself.
    pub(crate) const DELAYING_A_RECOVERY: [Self; 4] =
        [Self::BarrierStuck, Self::TabletMoveSlow, Self::OperationSlow, Self::DiskFull];

    /// Returns the code that also stands for this one in `--allow` and `--ignore`, or else this one.
    /// `BadConfiguration` is only such a group: no finding has it.
    pub(crate) const fn group(self) -> Self {
        match self {
            Self::MissingFile
            | Self::InvalidYaml
            | Self::OtherClusterName
            | Self::GossipKeyInFile
            | Self::BadImage
            | Self::StartRefused
            | Self::UpgradeRefused
            | Self::StopHook
            | Self::DataNotKept => Self::BadConfiguration,
            Self::OutdatedPod => Self::RunHalted,
            Self::FormerAddress => Self::MissingFeature,
            other => other,
        }
    }

    /// Whether a user who names this code means a finding with that one.
    pub(crate) fn covers(self, exact: Self) -> bool {
        self == exact || self == exact.group()
    }

    /// Whether `--allow` with this code permits a stop in spite of such a finding. No group permits the
    /// loss of data.
    pub(crate) fn allows(self, exact: Self) -> bool {
        if exact == Self::DataNotKept { self == exact } else { self.covers(exact) }
    }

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
fn a_code_allows_no_other_and_a_group_all_but_the_loss_of_data() {
    let allowing =
        |exact| Code::ALL.iter().copied().filter(|word| word.allows(exact)).collect::<Vec<_>>();

    assert_eq!(allowing(Code::StopHook), [Code::BadConfiguration, Code::StopHook]);
    assert_eq!(allowing(Code::FormerAddress), [Code::MissingFeature, Code::FormerAddress]);
    assert_eq!(allowing(Code::MissingFeature), [Code::MissingFeature]);
    assert_eq!(allowing(Code::DataNotKept), [Code::DataNotKept]);
}
