//! The contract of a dialect. The engine calls [`Rules`]; platforms and commands read [`Profile`].

use super::{Plan, input::PlanInput, report::ClusterReport};
use crate::{
    crd::{ClusterRef, Group0UpgradeSpec, RecoveryStatus},
    observation::{HostId, NodeFacts, Observation},
    stored::journal::{Intent, Journal},
};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeSet, hash::DefaultHasher};

/// The decisions for one dialect, in the order of a reconcile. All of them are pure. The type of
/// its nodes' answers implements this trait.
pub trait Rules: NodeFacts {
    /// Returns the highest epoch that any node has accepted. 0 if nodes know no epochs.
    fn highest_epoch(observed: &Observation<Self>) -> u64;
    /// Returns the actions that may still take effect although the object has no journal.
    fn lost_intents(observed: &Observation<Self>, now: Timestamp) -> Vec<Intent>;
    /// Returns the permanently removed hosts. Their answers count for nothing.
    fn removed(observed: &Observation<Self>) -> BTreeSet<HostId>;
    /// Adds to the journal what only this dialect observes.
    fn record(observed: &Observation<Self>, removed: &BTreeSet<HostId>, journal: &mut Journal);
    /// Plans the next step of the upgrade or of a recovery, as if nothing held the operator back.
    fn decide(input: &PlanInput<'_, Self>) -> Plan;
    /// Describes the steps that are left, one a line.
    fn outlook(input: &PlanInput<'_, Self>, plan: &Plan) -> Vec<String>;
    /// Puts preparations first, and delays actions while an earlier one may still take effect.
    fn settle(input: &PlanInput<'_, Self>, plan: Plan) -> Plan;
    /// Hashes the facts of the nodes that change when the cluster makes progress.
    fn hash_progress(observed: &Observation<Self>, hasher: &mut DefaultHasher);
    /// Reports a stall, and adds the actions that its class allows. The plan has made no progress
    /// from `since` on, and is stalled at `stalled_at`, which may be in the future.
    fn stall(input: &PlanInput<'_, Self>, plan: &mut Plan, since: Timestamp, stalled_at: Timestamp);
    /// Whether the last failed action will be repeated, although this plan does not have it.
    fn will_repeat(journal: &Journal) -> bool;
    /// Returns the rules that the plan breaks. Uses none of the planner's conclusions.
    fn audit(
        spec: &Group0UpgradeSpec,
        observed: &Observation<Self>,
        before: &Journal,
        plan: &Plan,
        now: Timestamp,
    ) -> Vec<String>;
    /// Describes the cluster for people.
    fn report(plan: &Plan, observed: &Observation<Self>, now: Timestamp) -> ClusterReport;
}

/// The names, limits and sentences that differ between dialects.
pub(crate) struct Profile {
    /// The name of the software.
    pub software: &'static str,
    /// Returns the port and the path at which a node says how far its move to Raft is.
    pub progress_route: fn(&ClusterRef) -> (u16, &'static str),
    /// Why `local` cannot run such nodes, if it cannot.
    pub not_local: Option<&'static str>,
    /// Whether a person can override safety checks.
    pub has_guards: bool,
    /// Describes the nodes that are done, before the point of no return and after it.
    pub done_means: [&'static str; 2],
    /// Describes the effect of approving a run.
    pub after_approval: &'static str,
    /// Describes what follows a cancellation, when this many pods have the Raft flag.
    pub after_cancel: fn(usize) -> String,
    /// Whether the plan of this recovery can be approved now.
    pub awaits_approval: fn(&Group0UpgradeSpec, &RecoveryStatus) -> bool,
    /// The task that a person must do before approving a recovery.
    pub before_recovery: Option<&'static str>,
}
