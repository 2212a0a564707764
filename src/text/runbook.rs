//! The runbook for each reason of a ScyllaDB cluster, on each platform. The status, the commands and `explain` all
//! take it from here.

/// The place where the nodes of the reader run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deployment {
    Machines,
    Pods,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Runbook {
    Findings,
    Upgrade,
    /// For the reasons of an upgrade that only pods have.
    UpgradeOfPods,
    Rollout,
    Recovery,
    OtherWriters,
}

/// The released names of blockers, classes of stalls and findings. Other findings are explained where the manual lists them.
pub(crate) const BY_REASON: &[(&str, Runbook)] = &[
    ("ClusterNotReady", Runbook::Findings),
    ("ClusterUnhealthy", Runbook::Findings),
    ("MoveBlocked", Runbook::Findings),
    ("MoveStuck", Runbook::Findings),
    ("NodeUnreachable", Runbook::Findings),
    ("NodeNeeded", Runbook::Upgrade),
    ("NoProofOfLife", Runbook::Upgrade),
    ("TopologyRequested", Runbook::Upgrade),
    ("TopologySettling", Runbook::Upgrade),
    ("WorkUnderWay", Runbook::Upgrade),
    ("NodesReplaced", Runbook::UpgradeOfPods),
    ("RollFailed", Runbook::UpgradeOfPods),
    ("RollUnderWay", Runbook::UpgradeOfPods),
    ("RollWaits", Runbook::UpgradeOfPods),
    ("StopNeedsChange", Runbook::UpgradeOfPods),
    ("StopRefused", Runbook::UpgradeOfPods),
    ("RolloutHalted", Runbook::Rollout),
    ("RolloutRefused", Runbook::Rollout),
    ("RolloutUnguarded", Runbook::Rollout),
    ("RolloutWaits", Runbook::Rollout),
    ("QuorumLost", Runbook::Recovery),
    ("RecoveryByHand", Runbook::Recovery),
    ("RecoveryNeedsCommand", Runbook::Recovery),
    ("RecoveryRefused", Runbook::Recovery),
    ("RecoveryStepFailed", Runbook::Recovery),
    ("RecoveryStepRunning", Runbook::Recovery),
    ("RecoveryStuck", Runbook::Recovery),
    ("ChangeReverted", Runbook::OtherWriters),
];

impl Runbook {
    pub const fn of(reason: &str) -> Option<Self> {
        // A `const fn` has neither iterators nor `==` for strings.
        let mut rows = BY_REASON;
        while let [(name, runbook), rest @ ..] = rows {
            if name.eq_ignore_ascii_case(reason) {
                return Some(*runbook);
            }
            rows = rest;
        }
        None
    }

    /// Returns the path of its page in the manual.
    pub const fn page(self, deployment: Deployment) -> &'static str {
        match (self, deployment) {
            (Self::Findings, _) => super::manual::SCYLLA_FINDINGS,
            (Self::Upgrade, Deployment::Machines) => "scylladb/upgrade",
            (Self::Upgrade, Deployment::Pods) | (Self::UpgradeOfPods, _) => "tasks/upgrade-to-raft",
            (Self::Rollout, _) => "tasks/roll-out",
            (Self::Recovery, Deployment::Machines) => "scylladb/recover",
            (Self::Recovery, Deployment::Pods) => "tasks/recover-lost-majority",
            (Self::OtherWriters, _) => "operator/gitops",
        }
    }
}
