//! The one table of which safety check applies on which platform, or why not.
//!
//! The steps ask it before a check that a platform can lack. Plan, status and manual take their
//! "not covered" from it.

use std::collections::{BTreeMap, BTreeSet};

/// A column of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Platform {
    Machines,
    /// Pods that `spec.rollout` evicts.
    Pods,
    /// Pods that `spec.roll` alone evicts, for a move to Raft.
    PodsWithoutRollout,
    /// Pods that scylla-operator replaces, while `spec.rollout` holds it.
    ScyllaOperator,
}

/// Something that `--ssh` gives, and that the user's own commands may lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Capability {
    Restart,
    Systemd,
    Lock,
    ShowConfig,
    IsRunning,
    ShowLog,
    ShowRelease,
    ShowFreeSpace,
}

/// A cell of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Coverage {
    Yes,
    /// It applies. Without the capability, the plan names this gap.
    With(Capability, &'static str),
    /// It does not run, and leaves no gap, for this reason.
    Needless(&'static str),
    /// It does not run, for this reason. That is a gap.
    No(&'static str),
}

/// Defines [`Check`]. A row has its subject, and a cell for each [`Platform`] in their order.
macro_rules! checks {
    ($($name:ident, $subject:literal: $cells:expr,)+) => {
        /// A row of the table.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Check { $($name,)+ }

        impl Check {
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            const fn subject(self) -> &'static str {
                match self { $(Self::$name => $subject,)+ }
            }

            pub const fn on(self, platform: Platform) -> Coverage {
                use Coverage::{Needless, With, Yes};

                let [machines, pods, without_rollout, scylla_operator] = match self {
                    $(Self::$name => $cells,)+
                };
                match platform {
                    Platform::Machines => machines,
                    Platform::Pods => pods,
                    Platform::PodsWithoutRollout => without_rollout,
                    Platform::ScyllaOperator => scylla_operator,
                }
            }
        }
    };
}

const NO_HOST: Coverage = Coverage::Needless("Kubernetes runs the server");
const IMAGE: Coverage = Coverage::Needless("the image has the packages");
const SAME_RELEASE: Coverage = Coverage::Needless("it changes no release");
const REMEMBERED: Coverage = Coverage::Needless("the object remembers each halt");
const NEEDS_ROLLOUT: Coverage = Coverage::No("only spec.rollout checks that");
const FOREIGN_STOP: Coverage = Coverage::No("scylla-operator stops the pods");
const FOREIGN_FILE: Coverage = Coverage::No("only a new release is held");
const NO_EXEC: Coverage = Coverage::No("the operator runs no command in a pod");
const NO_FILES: Coverage = Coverage::No("the operator keeps no files");
const DRAINED: Coverage =
    Coverage::No("a killed pod leaves no trace. Each has 15 minutes to drain");
const REPORTED: Coverage =
    Coverage::Needless("the run ends there, and ReadyForNextRelease stays false");

checks! {
    MachineAccess, "the access to each server": [
        With(Capability::Restart, "The servers were not checked. Add --ssh."),
        NO_HOST, NO_HOST, NO_HOST,
    ],
    Reverts, "a revert of scylla.yaml": [
        With(
            Capability::ShowConfig,
            "The scylla.yaml of the next start, so a revert can stay unseen. Add --show-config.",
        ),
        Yes, Yes, FOREIGN_FILE,
    ],
    FailedStart, "a failed start": [
        With(
            Capability::IsRunning,
            "Whether a server has ended, so a failed start looks slow. Add --is-running.",
        ),
        Yes, Yes, Yes,
    ],
    CleanStop, "the proof of a clean stop": [
        With(
            Capability::Systemd,
            "Whether a server has stopped cleanly, and a crash before it serves.",
        ),
        DRAINED, DRAINED, FOREIGN_STOP,
    ],
    StartError, "the error in the log": [
        With(Capability::ShowLog, "The error of a failed start. Add --show-log."),
        Yes, Yes, Yes,
    ],
    InstalledRelease, "the installed release": [
        With(Capability::ShowRelease, "The installed release. Add --show-release."),
        IMAGE, IMAGE, IMAGE,
    ],
    FreeSpace, "the free space for the snapshot": [
        With(Capability::ShowFreeSpace, "The free disk space. Add --show-free-space."),
        Yes, SAME_RELEASE, Coverage::No("scylla-operator takes the snapshots"),
    ],
    LeftoverCommands, "the commands of a killed run": [
        With(
            Capability::Systemd,
            "Your commands that a killed run has left running. Let them end before the next run.",
        ),
        NO_HOST, NO_HOST, NO_HOST,
    ],
    SecondRun, "a second run": [
        With(
            Capability::Lock,
            "A second run with another journal. The lock, and the state file on the servers, need \
             --ssh.",
        ),
        Yes, Yes, Yes,
    ],
    Quorums, "votes and replicas before each stop": [Yes, Yes, Yes, FOREIGN_STOP],
    Repairs, "running repairs": [
        Yes, Yes, Needless("the preconditions of the upgrade to Raft name them"), FOREIGN_STOP,
    ],
    Logins, "the replicas of system_auth": [Yes, Yes, Yes, FOREIGN_STOP],
    Settings, "risky settings": [Yes, Yes, NEEDS_ROLLOUT, FOREIGN_FILE],
    EarlierRuns, "a halt in another journal": [Yes, REMEMBERED, REMEMBERED, REMEMBERED],
    Jump, "the upgrade path": [Yes, Yes, SAME_RELEASE, Yes],
    Packages, "the new and the former packages": [Yes, IMAGE, IMAGE, IMAGE],
    Processor, "the type of processor": [Yes, NO_EXEC, SAME_RELEASE, NO_EXEC],
    SchemaCopy, "a copy of the schema": [Yes, NO_FILES, SAME_RELEASE, NO_FILES],
    Snapshot, "a snapshot": [Yes, Yes, SAME_RELEASE, Needless("scylla-operator takes its own")],
    Hints, "the delivery of hints": [Yes, Yes, SAME_RELEASE, FOREIGN_STOP],
    Crashes, "crashes after a restart": [Yes, Yes, Yes, Yes],
    RunningRelease, "an unexpected release": [Yes, Yes, Yes, Yes],
    SettingsInEffect, "the new values in system.config": [
        Yes,
        Yes,
        Needless("each node shows the one key that changes"),
        FOREIGN_FILE,
    ],
    Readiness, "the readiness of the pod": [Needless("it has no pods"), Yes, NEEDS_ROLLOUT, Yes],
    UserCommand, "your own check": [
        Yes,
        Needless("use a readiness probe"),
        NEEDS_ROLLOUT,
        Needless("use a readiness gate"),
    ],
    Clients, "the errors of clients": [Yes, Yes, NEEDS_ROLLOUT, FOREIGN_STOP],
    Metadata, "a halt at roles that the upgrade to Raft has changed": [Yes, Yes, REPORTED, Yes],
    Views, "built views after a new release": [Yes, Yes, SAME_RELEASE, Yes],
}

impl Check {
    /// Whether only a roll with a new release needs it.
    const fn concerns_install(self) -> bool {
        matches!(
            self,
            Self::FreeSpace
                | Self::Jump
                | Self::Packages
                | Self::Processor
                | Self::SchemaCopy
                | Self::Snapshot
                | Self::Hints
                | Self::Views
        )
    }
}

impl Platform {
    /// Returns the gaps of a roll for `status.plan`, one line for each reason.
    pub fn gaps(self, installs: bool) -> Vec<String> {
        let mut subjects = BTreeMap::<_, Vec<_>>::new();
        for check in Check::ALL {
            if let Coverage::No(reason) = check.on(self)
                && (installs || !check.concerns_install())
            {
                subjects.entry(reason).or_default().push(check.subject());
            }
        }

        subjects
            .into_iter()
            .map(|(reason, subjects)| {
                format!("not covered: {}, because {reason}", subjects.join(", "))
            })
            .collect()
    }

    pub const fn covers(self, check: Check) -> bool {
        matches!(check.on(self), Coverage::Yes | Coverage::With(..))
    }
}

/// Returns the gaps of a command that lacks these capabilities.
pub(crate) fn gaps_on_machines(missing: &BTreeSet<Capability>) -> Vec<&'static str> {
    let gap = |check: &Check| match check.on(Platform::Machines) {
        Coverage::With(capability, gap) if missing.contains(&capability) => Some(gap),
        Coverage::No(gap) => Some(gap),
        Coverage::Yes | Coverage::With(..) | Coverage::Needless(_) => None,
    };

    Check::ALL.iter().filter_map(gap).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_has_the_table_of_checks() {
        const HEAD: &str = "|---|---|---|---|---|\n";
        let platforms = [
            Platform::Machines,
            Platform::Pods,
            Platform::PodsWithoutRollout,
            Platform::ScyllaOperator,
        ];

        let mut rows = Vec::new();
        for check in Check::ALL {
            let cells = platforms.map(|platform| match check.on(platform) {
                Coverage::Yes => "yes".into(),
                Coverage::With(..) => "yes, with `--ssh`".into(),
                Coverage::Needless(reason) => format!("needless: {reason}"),
                Coverage::No(reason) => format!("**no**: {reason}"),
            });

            // A reason stands once in a row.
            let mut shown = cells.clone();
            for (column, pair) in cells.windows(2).enumerate() {
                if let Some((verdict, _)) = pair[1].split_once(": ")
                    && pair[0] == pair[1]
                {
                    shown[column + 1] = format!("{verdict}: the same");
                }
            }
            rows.push(format!("| {} | {} |\n", check.subject(), shown.join(" | ")));
        }

        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/scylladb/safety-checks.md");
        let page = std::fs::read_to_string(path).unwrap();
        let (text, table) = page.split_once(HEAD).unwrap();
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(path, [text, HEAD, &rows.concat()].concat()).unwrap();
        } else {
            assert_eq!(table, rows.concat(), "run `make generate`");
        }
    }
}
