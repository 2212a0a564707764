//! The guards: safety checks that must pass before the first restart and before the point of no
//! return. A person can override most of them by name in `spec.overrides`.

use super::{health::Member, input::PlanInput};
use crate::{
    crd::GuardOverride,
    observation::{HostId, Set, UpgradeState},
    plan::blocker::Blocker,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// How far a node's clock may be off. Timestamps of schema changes are compared between nodes.
const MAX_CLOCK_OFFSET: SignedDuration = SignedDuration::from_secs(1);
/// The least free disk space of a node, in bytes. The log of a group and its snapshots stay far
/// below this.
const MIN_DISK_FREE: u64 = 64 << 20;

/// The maximum length, in characters, of the text that records an override. The text consists of
/// the guard's name and the reason for the override. The limit keeps the status small: its history
/// holds the overrides of ten runs.
const MAX_OVERRIDE_CHARS: usize = 300;

/// The name of the safety check that keeps a recovery from losing committed entries. The check
/// fails if no survivor's log contains all entries that are known to be committed.
pub const DONOR_BEHIND: &str = "DonorBehindKnownCommit";

/// When a guard is evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GuardTiming {
    /// Before the first restart, before each further one, and before the point of no return.
    EachRestart,
    /// Before the first restart, and before the point of no return.
    StartAndNoReturn,
    /// Before the first restart.
    Start,
}

/// Defines the guards, one per row. A row consists of:
///
/// - the condition, as a doc comment that is copied into the manual
/// - the guard's name in `spec.overrides`
/// - when the guard is evaluated
/// - whether a person may override the guard
/// - the function that returns the guard's blockers
///
/// The condition lists, in parentheses, the reason codes that the guard reports when it fails. If
/// it lists none, the reason code is the guard's name. A guard that reads the StatefulSets can also
/// report `SetUnknown`. To add a guard, add its row and write its function.
macro_rules! guards {
    ($($(#[doc = $doc:literal])+ $name:ident: $timing:ident, $may_be_overridden:literal => $refuse:expr,)+) => {
        /// One condition that must hold.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Guard { $($(#[doc = $doc])+ $name,)+ }

        impl Guard {
            /// All guards, in the order in which they are evaluated.
            pub const ALL: &[Self] = &[$(Self::$name),+];

            /// Returns the condition that the guard checks, as the manual shows it.
            pub const fn meaning(self) -> &'static str {
                match self { $(Self::$name => concat!($($doc),+),)+ }
            }

            /// When the guard is evaluated.
            pub const fn timing(self) -> GuardTiming {
                match self { $(Self::$name => GuardTiming::$timing,)+ }
            }

            /// Whether a person may override this guard. Three kinds of guard cannot be overridden:
            /// - guards that keep two operators from acting at once;
            /// - guards that require an answer from every node;
            /// - guards that require the initial upgrade state on every node.
            pub const fn may_be_overridden(self) -> bool {
                match self { $(Self::$name => $may_be_overridden,)+ }
            }

            fn refuses(self, input: &PlanInput<'_>) -> Vec<Blocker> {
                match self { $(Self::$name => $refuse(input),)+ }
            }
        }
    };
}

guards! {
    /// no other `Group0Upgrade` owns a StatefulSet
    ClusterTaken: EachRestart, false => taken,
    /// pods are recreated only when they are deleted (`NotOnDelete`)
    OnDelete: EachRestart, true => not_on_delete,
    /// pods start in parallel
    OrderedReady: StartAndNoReturn, true => not_parallel,
    /// the pod template has not changed since this run first passed all checks (`TemplateChanged`,
    /// `TemplateUnsettled`); if this check is overridden, the rolling restart also applies the
    /// changed template
    TemplateChanged: EachRestart, true => template,
    /// each StatefulSet has as many pods as it should have
    Scaling: EachRestart, true => scaling,
    /// exactly one PodDisruptionBudget selects the pods (`BudgetMissing`, `BudgetsOverlap`,
    /// `BudgetsUnknown`)
    OneBudget: EachRestart, true => budget,
    /// there is at least one pod, and every node answers and serves clients (`NoPods`, `PodBroken`,
    /// `PodDown`, `PodHangs`, `PodNotReady`, `NodeUnknown`, `UnknownNodeState`, `FlagNotTaken`,
    /// `ExcludedAlive`); a single unhealthy node is allowed if it needs a restart anyway; that node
    /// is restarted first
    NodesReachable: StartAndNoReturn, false => unreachable_nodes,
    /// no node is in recovery mode or in the middle of an upgrade (`InRecovery`, `UnexpectedState`)
    UpgradeState: StartAndNoReturn, false => not_pre_raft,
    /// no pod has `consistent_cluster_management` without `consistent_cluster_management_hold`; the
    /// node in such a pod could begin the upgrade by itself
    LeftoverRun: Start, true => |input: &PlanInput<'_>| blockers_of_members(input, leftover),
    /// the clock of each node is off by a second at most
    ClockOff: StartAndNoReturn, true => |input: &PlanInput<'_>| blockers_of_members(input, clock),
    /// all nodes run one release (`ReleaseDiffers`)
    OneRelease: StartAndNoReturn, true => different_releases,
    /// each node has at least 64 MiB of free disk space
    DiskFull: StartAndNoReturn, true => |input: &PlanInput<'_>| blockers_of_members(input, disk),
    /// the nodes know only hosts that run in the pods of the StatefulSets
    ForeignMembers: StartAndNoReturn, true => foreign_members,
}

impl Guard {
    /// Returns the guard's name, as it appears in `spec.overrides`, in `status.plan` and in the
    /// history of runs. The name may differ from the reason code ([`Blocker::code`]) that the guard
    /// reports when it fails.
    pub fn name(self) -> String {
        format!("{self:?}")
    }

    /// Returns the guard that reports this reason code ([`Blocker::code`]) when it fails. Returns
    /// `None` if no guard or more than one guard reports the code.
    pub fn refusing_with(reason: &str) -> Option<Self> {
        let of_other_name = match reason {
            "NotOnDelete" => Some(Self::OnDelete),
            "TemplateUnsettled" => Some(Self::TemplateChanged),
            "BudgetMissing" | "BudgetsOverlap" | "BudgetsUnknown" => Some(Self::OneBudget),
            "InRecovery" | "UnexpectedState" => Some(Self::UpgradeState),
            "ReleaseDiffers" => Some(Self::OneRelease),
            "NoPods" | "PodBroken" | "PodDown" | "PodHangs" | "PodNotReady" | "NodeUnknown"
            | "UnknownNodeState" | "FlagNotTaken" | "ExcludedAlive" => Some(Self::NodesReachable),
            _ => None,
        };
        of_other_name.or_else(|| Self::ALL.iter().copied().find(|guard| guard.name() == reason))
    }
}

/// Returns the names of the guards that a person may override, both for the rolling restart and for
/// a recovery.
pub fn overridable() -> Vec<String> {
    let of_a_roll =
        Guard::ALL.iter().filter(|guard| guard.may_be_overridden()).map(|guard| guard.name());
    of_a_roll.chain([DONOR_BEHIND.into()]).collect()
}

/// Returns the guard that refuses for this reason, if there is one.
pub fn refusing(reason: &str) -> Option<String> {
    if reason == DONOR_BEHIND {
        return Some(reason.into());
    }
    Guard::refusing_with(reason).map(Guard::name)
}

/// The result of a guard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuardResult {
    /// The guard.
    pub guard: Guard,
    /// Why the guard refuses. Empty if it passes.
    pub refused: Vec<Blocker>,
    /// The reason that a person gave for overriding the guard, if it is overridden.
    pub overridden: Option<String>,
}

impl GuardResult {
    /// Whether the guard lets the run continue.
    pub fn passes(&self) -> bool {
        self.refused.is_empty() || self.overridden.is_some()
    }
}

/// Evaluates the guards that `which` selects, and returns the result of each.
pub(super) fn evaluate(input: &PlanInput<'_>, which: impl Fn(Guard) -> bool) -> Vec<GuardResult> {
    let judge = |guard: Guard| GuardResult {
        guard,
        refused: guard.refuses(input),
        overridden: overridden(input, guard),
    };
    Guard::ALL.iter().copied().filter(|guard| which(*guard)).map(judge).collect()
}

/// The blockers of all guards that refuse and are not overridden, each once.
pub(super) fn refusals(verdicts: &[GuardResult]) -> Vec<Blocker> {
    let mut reasons = Vec::new();
    for why in
        verdicts.iter().filter(|verdict| !verdict.passes()).flat_map(|verdict| &verdict.refused)
    {
        if !reasons.contains(why) {
            reasons.push(why.clone());
        }
    }
    reasons
}

/// The record of each override that was needed.
pub(super) fn overrides_used(verdicts: &[GuardResult]) -> impl Iterator<Item = String> {
    let used = verdicts.iter().filter(|verdict| !verdict.refused.is_empty());
    let text = |verdict: &GuardResult| {
        Some(format!("{}: {}", verdict.guard.name(), verdict.overridden.as_ref()?))
    };
    used.filter_map(text).map(|text| text.chars().take(MAX_OVERRIDE_CHARS).collect())
}

fn overridden(input: &PlanInput<'_>, guard: Guard) -> Option<String> {
    let valid = valid_override(input, &guard.name());
    valid.filter(|_| guard.may_be_overridden()).map(|entry| entry.reason.clone())
}

/// The override of this guard, unless it has expired.
pub(super) fn valid_override<'a>(input: &PlanInput<'a>, name: &str) -> Option<&'a GuardOverride> {
    input.spec.overrides.iter().find(|entry| entry.guard == name && entry.expires_at.0 > input.now)
}

fn taken(input: &PlanInput<'_>) -> Vec<Blocker> {
    input.racks().unavailable()
}

fn not_on_delete(input: &PlanInput<'_>) -> Vec<Blocker> {
    blockers_of_sets(input, |_, set| {
        (!set.on_delete).then(|| Blocker::NotOnDelete { set: set.name.clone() })
    })
}

fn not_parallel(input: &PlanInput<'_>) -> Vec<Blocker> {
    blockers_of_sets(input, |_, set| {
        (!set.parallel).then(|| Blocker::OrderedReady { set: set.name.clone() })
    })
}

fn blockers_of_sets(
    input: &PlanInput<'_>,
    refuse: impl Fn(usize, &Set) -> Option<Blocker>,
) -> Vec<Blocker> {
    let racks = 0..input.spec.cluster_ref.stateful_sets.len();
    racks.filter_map(|rack| input.set_of(rack).map_or_else(Some, |set| refuse(rack, set))).collect()
}

fn template(input: &PlanInput<'_>) -> Vec<Blocker> {
    let began_with: Vec<&str> =
        input.journal.template_hash.as_deref().map_or_default(|text| text.split(' ').collect());
    blockers_of_sets(input, |rack, set| {
        let differs = began_with.get(rack).is_some_and(|hash| *hash != set.template_hash);
        match (set.settled, differs) {
            (_, true) => Some(Blocker::TemplateChanged { set: set.name.clone() }),
            (false, false) => Some(Blocker::TemplateUnsettled { set: set.name.clone() }),
            (true, false) => None,
        }
    })
}

fn scaling(input: &PlanInput<'_>) -> Vec<Blocker> {
    blockers_of_sets(input, |rack, set| {
        let pods = input.observed.nodes.keys().filter(|name| name.rack == rack).count();
        let is_whole = usize::try_from(set.replicas) == Ok(pods);
        (!is_whole).then(|| Blocker::Scaling {
            set: set.name.clone(),
            pods,
            replicas: set.replicas,
        })
    })
}

/// Checks the PodDisruptionBudget. The check passes if there are no pods, because a budget then has
/// nothing to select. The guard `NodesReachable` reports missing pods.
fn budget(input: &PlanInput<'_>) -> Vec<Blocker> {
    if input.observed.nodes.is_empty() {
        return Vec::new();
    }
    match input.fresh(&input.observed.budgets).map(Vec::as_slice) {
        Ok([_]) => Vec::new(),
        Ok([]) => vec![Blocker::BudgetMissing],
        Ok(budgets) => vec![Blocker::BudgetsOverlap { budgets: budgets.to_vec() }],
        Err(why) => vec![Blocker::BudgetsUnknown { why }],
    }
}

/// Returns a blocker for each unhealthy node, or one blocker if there are no pods. Returns no
/// blocker if exactly one node is unhealthy and that node needs a restart anyway. The operator
/// restarts that node first, and checks its health before the next restart.
fn unreachable_nodes(input: &PlanInput<'_>) -> Vec<Blocker> {
    if let Some(why) = input.racks().scaled_to_zero(input.observed.nodes.len()) {
        return vec![why];
    }
    let judge = |(name, view)| {
        input.healthy(name, view).err().map(|why| (why, input.needs_restart(name, view)))
    };
    let unhealthy: Vec<_> = input.observed.nodes.iter().filter_map(judge).collect();
    match unhealthy.as_slice() {
        [(_, true)] => Vec::new(),
        _ => unhealthy.into_iter().map(|(why, _)| why).collect(),
    }
}

fn members<'a>(input: &PlanInput<'a>) -> Vec<Member<'a>> {
    input.observed.nodes.iter().filter_map(|(name, view)| input.healthy(name, view).ok()).collect()
}

fn blockers_of_members(
    input: &PlanInput<'_>,
    refuse: impl Fn(&Member<'_>) -> Option<Blocker>,
) -> Vec<Blocker> {
    members(input).iter().filter_map(refuse).collect()
}

fn not_pre_raft(input: &PlanInput<'_>) -> Vec<Blocker> {
    blockers_of_members(input, |member| member.wrong_state(&[UpgradeState::PreRaft]))
}

/// Returns a blocker if the pod has the Raft flag (`consistent_cluster_management`) but lacks the
/// hold (`consistent_cluster_management_hold`). Without the hold, the node would begin the upgrade
/// by itself as soon as all nodes have the flag. This operator always sets the two together, so
/// somebody else must have configured such a pod.
fn leftover(member: &Member<'_>) -> Option<Blocker> {
    let left = member.pod.flag && !member.pod.hold;
    left.then(|| Blocker::LeftoverRun { node: member.name.clone() })
}

fn clock(member: &Member<'_>) -> Option<Blocker> {
    let offset = member.node.clock_offset;
    let millis = i64::try_from(offset.as_millis()).unwrap_or(i64::MAX);
    (offset.abs() > MAX_CLOCK_OFFSET)
        .then(|| Blocker::ClockOff { node: member.name.clone(), millis })
}

fn different_releases(input: &PlanInput<'_>) -> Vec<Blocker> {
    members(input).windows(2).filter_map(release).collect()
}

fn release(pair: &[Member<'_>]) -> Option<Blocker> {
    let [other, node] = pair else { return None };
    (node.node.release != other.node.release).then(|| Blocker::ReleaseDiffers {
        node: node.name.clone(),
        other: other.name.clone(),
        releases: Box::new([node.node.release.clone(), other.node.release.clone()]),
    })
}

fn disk(member: &Member<'_>) -> Option<Blocker> {
    let free = member.node.disk_free.filter(|free| *free < MIN_DISK_FREE)?;
    Some(Blocker::DiskFull { node: member.name.clone(), free })
}

/// Checks for foreign hosts, which belong to the cluster but run in no pod of the StatefulSets. The
/// check is skipped while any node is unhealthy. `members` lists only healthy nodes, so an
/// unhealthy node would be mistaken for a foreign host.
fn foreign_members(input: &PlanInput<'_>) -> Vec<Blocker> {
    let members = members(input);
    if members.len() != input.observed.nodes.len() {
        return Vec::new();
    }
    let ours: BTreeSet<HostId> = members.iter().map(|m| m.node.host).collect();
    let foreign = |m: &Member<'_>| {
        let host = m.node.peers.keys().find(|host| !ours.contains(host)).copied();
        host.map(|host| Blocker::ForeignMembers { by: m.name.clone(), host })
    };
    members.iter().filter_map(foreign).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reason_of_a_guard_leads_to_it() {
        for guard in Guard::ALL {
            let (_, reasons) = guard.meaning().split_once("(`").unwrap_or_default();
            let reasons = reasons.split(')').next().unwrap_or_default().split('`');
            let reasons = reasons.filter(|reason| reason.starts_with(char::is_uppercase));
            for reason in reasons.chain([guard.name().as_str()]) {
                let found = Guard::refusing_with(reason);
                assert!(found == Some(*guard), "{reason}: {found:?}");
            }
        }
    }
}
