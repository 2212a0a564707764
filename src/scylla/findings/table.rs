//! The one table of what each finding means: how severe it is, who shows it, and what it forbids. The
//! match has no default, so a new code does not compile until it has every column.

use crate::plan::finding::{Code, RefusalCode, Severity};

/// The row of one code.
#[derive(Clone, Copy)]
pub(crate) struct Policy {
    /// The severity once the finding is certain.
    pub severity: Severity,
    pub shown: Shown,
    pub stop: Ban,
    pub removal: Ban,
    /// The move to Raft, and the next release.
    pub upgrade: Ban,
    /// The refusal with which it forbids a recovery to begin.
    pub recovery: Option<RefusalCode>,
}

/// The commands that show a finding. `check` also shows each one that forbids the upgrade.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    Both,
    Health,
    Check,
    /// Both, but `check` and `status.findings` have always used this code for it.
    As(Code),
}

/// Whether a finding forbids an act.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ban {
    No,
    /// Once it is certain, for the nodes that it names.
    Own,
    /// The same, even for the restart of a node that has failed, because its start would damage data.
    Harmful,
    /// Once it is certain, for every node.
    Lasting,
    /// For every node that is not dead.
    Living,
    /// Always, because nobody can tell whether the act is safe.
    Unknown,
    Yes,
}

#[rustfmt::skip]
#[expect(clippy::match_same_arms, reason = "the rows are grouped by their meaning")]
pub(crate) const fn policy(code: Code) -> Policy {
    use {Ban::{Harmful, Lasting, Living, No, Own, Unknown, Yes}, Code as C, RefusalCode as R};
    use {Severity::{Note, Problem, Risk}, Shown::{As, Both, Check, Health}};
    let (severity, shown, stop, removal, upgrade, recovery) = match code {
        //                                                 severity shown             stop     removal  upgrade  recovery
        // Facts are missing.
        C::NoAnswer                                    => (Risk,    Both,             Lasting, Lasting, Unknown, None),
        C::AccessRefused | C::TableUnreadable          => (Risk,    Both,             Yes,     Yes,     Unknown, None),
        C::MissingRights                               => (Risk,    Both,             Yes,     Yes,     Unknown, Some(R::MissingRights)),
        C::UnknownRelease                              => (Risk,    Both,             Yes,     Yes,     Unknown, Some(R::UnknownRelease)),
        C::NoGossip                                    => (Risk,    Check,            Yes,     Yes,     Unknown, None),
        // A node is away. The pre-stop check counts its vote and its replicas as missing.
        C::NodeDown | C::NodeFrozen                    => (Problem, As(C::NoAnswer),  No,      No,      Unknown, None),
        C::NodeRestarting                              => (Note,    As(C::NoAnswer),  No,      No,      Unknown, None),
        C::Excluded | C::CqlClosed | C::NotSeenUp      => (Problem, Both,             No,      No,      Yes,     None),
        C::Group0Halted | C::Group0Behind              => (Problem, Both,             No,      Yes,     Yes,     None),
        C::DiskFull                                    => (Problem, Both,             No,      No,      Yes,     None),
        // A node was away for long. A restart of a node that is down would start it.
        C::HintsExpired                                => (Risk,    Health,           No,      No,      No,      None),
        C::TombstonesExpired                           => (Problem, Health,           Harmful, No,      No,      None),
        // A node is not what it should be.
        C::OtherHost | C::Stranger | C::Removed        => (Problem, Both,             No,      No,      Yes,     None),
        C::WouldBeJoiner | C::GhostInGroup0            => (Problem, Both,             No,      No,      Yes,     None),
        // A node would not start again.
        C::GossipForced | C::NoSchemaVersion           => (Risk,    Both,             Own,     No,      Yes,     Some(R::WouldNotStart)),
        C::MarkerMissing                               => (Risk,    Both,             Own,     No,      Yes,     Some(R::WouldNotStart)),
        C::LeftOutOfTopology                           => (Problem, Both,             Own,     Own,     Yes,     Some(R::WouldNotStart)),
        C::NoGroup0                                    => (Problem, Both,             Own,     Yes,     Yes,     None),
        C::BadConfiguration                            => (Risk,    Both,             Own,     No,      Yes,     None),
        C::MissingFile | C::InvalidYaml | C::BadImage  => (Risk,    Both,             Own,     No,      Yes,     None),
        C::OtherClusterName | C::GossipKeyInFile       => (Risk,    Both,             Own,     No,      Yes,     None),
        C::StartRefused | C::UpgradeRefused            => (Risk,    Both,             Own,     No,      Yes,     None),
        C::StopHook | C::DataNotKept                   => (Risk,    Both,             Harmful, No,      Yes,     None),
        // Group 0 does not work, or is not one.
        C::QuorumLost                                  => (Problem, Both,             Living,  Yes,     Yes,     None),
        C::InRecovery                                  => (Problem, Both,             Yes,     Yes,     Yes,     None),
        C::OtherGroup0                                 => (Problem, Both,             Yes,     Yes,     Yes,     Some(R::GroupsDiffer)),
        C::SchemaDiffers                               => (Problem, Both,             Lasting, Lasting, Lasting, None),
        // The move to Raft.
        C::SchemaMoving                                => (Problem, As(C::SchemaNotOnRaft), Yes, Yes, Yes,     None),
        C::TopologyMoving                              => (Problem, Both,             Yes,     Yes,     Yes,     None),
        C::TooFewAuthNodes | C::TooFewDistributedNodes => (Problem, Both,             No,      No,      Yes,     None),
        C::SchemaNotOnRaft | C::TopologyNotOnRaft      => (Note,    Both,             No,      No,      Yes,     None),
        C::AuthNotOnRaft | C::ViewsNotOnRaft           => (Note,    Both,             No,      No,      Yes,     None),
        C::MissingFeature | C::FormerAddress           => (Note,    Both,             No,      No,      Yes,     None),
        C::NotNormal                                   => (Note,    Check,            No,      No,      Yes,     None),
        C::MixedReleases                               => (Note,    Both,             No,      Yes,     Yes,     Some(R::MixedReleases)),
        // Operations. The pre-stop check refuses during the operation itself, with or without a finding.
        C::NodeJoining | C::NodeLeaving                => (Note,    As(C::NotNormal), No,      No,      Yes,     None),
        C::JoinFailed                                  => (Problem, As(C::NotNormal), No,      No,      Yes,     None),
        C::AuditWritesPending                          => (Risk,    Health,           No,      No,      No,      None),
        C::BarrierStuck | C::TabletMoveSlow            => (Problem, Health,           No,      Lasting, Lasting, None),
        C::OperationSlow                               => (Problem, Health,           No,      Lasting, Lasting, None),
        C::OperationBlocked                            => (Problem, Health,           No,      No,      No,      None),
        C::MigratingToTablets                          => (Risk,    Health,           Own,     Yes,     No,      None),
        C::OperationFailed | C::AbandonedRequest       => (Note,    Health,           No,      No,      No,      None),
        // The pre-stop check counts the replicas itself, and lets the user ignore a keyspace.
        C::TooFewNodes                                 => (Problem, Health,           No,      No,      No,      None),
        // Remarks.
        C::VotersInOneDataCenter | C::VotersInOneRack  => (Risk,    Health,           No,      No,      No,      None),
        C::SharedMachine | C::RecoveryObstacle         => (Risk,    Health,           No,      No,      No,      None),
        C::LoginsAudited                               => (Risk,    Health,           No,      No,      No,      None),
        C::RunHalted | C::OutdatedPod                  => (Risk,    Both,             No,      No,      No,      None),
        C::RunOpen                                     => (Note,    Both,             No,      No,      No,      None),
        C::NotCovered | C::SingleNode                  => (Note,    Health,           No,      No,      No,      None),
        C::RowsOnlyInSnapshot                          => (Problem, Health,           No,      No,      No,      None),
        C::SnapshotKept | C::NodeLeft                  => (Note,    Health,           No,      No,      No,      None),
        C::NoRecovery                                  => (Risk,    Health,           No,      No,      No,      Some(R::Tablets)),
        C::TabletsMoving | C::NonVoters | C::NoRestApi => (Note,    Health,           No,      No,      No,      None),
        C::UntestedRelease | C::UnusedAddress          => (Note,    Both,             No,      No,      No,      None),
        C::StalePeer | C::SettingFor2027               => (Note,    Check,            No,      No,      No,      None),
    };
    Policy { severity, shown, stop, removal, upgrade, recovery }
}
