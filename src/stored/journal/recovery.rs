//! Records a recovery: the choices that never change, and when each step was taken.

use super::StallClass;
use crate::stored::names::{HostId, NodeName};
use crate::text::sha256;
use group0_types::RecoveryPlan;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
};

/// The maximum size in bytes of a recovery plan's text, which the nodes store. The text for a
/// hundred hosts needs less than a tenth of this.
pub const MAX_PLAN_BYTES: usize = 64 << 10;
/// The rule that chooses the survivor whose log is kept (the donor). The choice is made in recovery
/// mode, when no survivor's log can grow any more. The rule is part of the recovery plan's text,
/// which a person approves.
const DONOR_RULE: &str = "donor: the largest (term, index) of the last log entry, or of the \
                          snapshot if the log is empty; ties: the smallest host id";

/// A recovery whose plan is frozen. The record of the last recovery stays until another one
/// replaces it.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// The frozen choices.
    pub plan: RecoveryPlan,
    /// The class of the stall that the recovery ends.
    pub trigger: StallClass,
    /// The pod of each excluded host, if known.
    pub pods: BTreeMap<HostId, Option<NodeName>>,
    /// The present step.
    pub step: Step,
    /// Since when the recovery has been in this step.
    pub step_since: Timestamp,
    /// When the plan was made, or taken over from the nodes.
    pub frozen_at: Timestamp,
    /// The latest time at which schema changes can have become impossible.
    pub lost_at: Timestamp,
    /// When the last of the excluded hosts counted as lost.
    pub proven_at: Timestamp,
    /// Whether a person must approve the recovery plan even in mode `Automatic`. True if an earlier
    /// plan lost its donor before it finished. The donor is the survivor whose Raft log is kept.
    #[serde(default)]
    pub needs_human: bool,
    /// Whether an earlier plan had passed its point of no return. The present plan can then not be
    /// withdrawn.
    #[serde(default)]
    pub forward_only: bool,
    /// Why the plan replaces an earlier plan, if it does.
    pub replan_reason: Option<ReplanReason>,
    /// When the plan was approved, or found to need no approval.
    pub approved_at: Option<Timestamp>,
    /// The host whose log is kept; chosen once.
    pub donor: Option<Donor>,
    /// When the intent of the first `ResetGroup0` was stored: the point of no return.
    pub reset_at: Option<Timestamp>,
    /// When the intent of the first `LeaveRecovery` was stored.
    pub leaving_at: Option<Timestamp>,
    /// When the new group was seen complete.
    pub verified_at: Option<Timestamp>,
    /// The pods whose PVCs the plan deletes. The list no longer changes after the approval. `None` until the
    /// operator has made it for a plan from the nodes, or from a release that stored no such list.
    pub emptied: Option<BTreeSet<NodeName>>,
    /// Pods whose volume claims were deleted, so that a new member starts there.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub replaced: BTreeSet<NodeName>,
    /// Why the plan was withdrawn before its point of no return.
    pub withdrawn: Option<String>,
    /// When the last survivor had closed or withdrawn the plan.
    pub ended_at: Option<Timestamp>,
}

/// Creates the recovery plan with this number for these hosts. The plan's text lists its number,
/// its hosts and its steps in a fixed form. This text must never change, because a person approves
/// its hash and the survivors store it. A recovery with other survivors or other excluded hosts
/// needs another plan.
pub fn frozen_plan(
    number: u64,
    survivors: BTreeSet<HostId>,
    excluded: BTreeSet<HostId>,
) -> RecoveryPlan {
    let mut text = format!("plan: {number}\n");
    for (role, hosts) in [("survivor", &survivors), ("excluded", &excluded)] {
        for host in hosts {
            let _ = writeln!(text, "{role}: {host}");
        }
    }
    let steps: Vec<_> = Step::ALL.iter().map(|step| step.name()).collect();
    let _ = writeln!(text, "{DONOR_RULE}\nsteps: {}", steps.join(" "));
    RecoveryPlan { number, survivors, excluded, text }
}

/// The hash of the plan's text. A person approves a plan by this hash.
pub fn plan_hash(plan: &RecoveryPlan) -> String {
    approval_hash(&plan.text)
}

/// Returns SHA-256 of this text, in hexadecimal digits.
pub fn approval_hash(text: &str) -> String {
    sha256(text)
}

/// Why a plan replaces an earlier one that was not finished.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct ReplanReason {
    /// The event that made a new plan necessary.
    pub event: ReplanEvent,
    /// A description of the event, for people.
    pub text: String,
}

/// An event that makes a plan impossible to finish.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReplanEvent {
    /// A survivor was lost.
    SurvivorLost,
    /// The survivor whose log was to be kept was lost.
    DonorLost,
    /// An excluded host is alive.
    Returned,
}

/// The survivor whose Raft log the recovery keeps.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Donor {
    /// No survivor has a log: nothing was ever committed to the group.
    Nobody,
    /// The log of this host.
    Host(HostId),
}

/// Lists the steps of a recovery in their order. Each row names a step and its function in
/// `group0/recovery/steps.rs`, which returns the remaining work of that step. To add a step, add its
/// row and write that function. `$apply` is the macro that receives all rows.
macro_rules! for_each_step {
    ($apply:ident) => {
        $apply! {
            /// A person approves the plan, or mode `Automatic` does. Then every schema is backed
            /// up.
            Approve => approve,
            /// All survivors store the plan, then ignore the excluded hosts.
            Fence => fence,
            /// All survivors are restarted in recovery mode.
            EnterRecovery => enter,
            /// The longest log is applied to its end, and the result is merged into all survivors.
            RollForward => roll_forward,
            /// The old group is deleted on every survivor.
            ResetGroup0 => reset,
            /// The excluded hosts are removed from every survivor's ring.
            RemoveLost => remove_lost,
            /// All survivors have compared their schemas.
            AgreeSchema => agree_schema,
            /// All survivors are restarted in normal mode and form a new group.
            LeaveRecovery => leave,
            /// All survivors have completed the upgrade and are voters of the new group.
            Verify => verify,
            /// New members take the places of the lost ones.
            Replace => replace,
        }
    };
}
pub(crate) use for_each_step;

macro_rules! define_steps {
    ($($(#[doc = $doc:literal])+ $name:ident => $lacks:ident,)+) => {
        /// The steps in their order, and the two ways in which a recovery ends.
        #[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Step {
            /// The plan is being made.
            Freeze,
            $($(#[doc = $doc])+ $name,)+
            /// The recovery is finished.
            Done,
            /// The plan is withdrawn.
            Withdraw,
        }

        impl Step {
            /// The steps of a plan in their order.
            pub const ALL: &[Self] = &[Self::Freeze, $(Self::$name),+];
        }
    };
}
for_each_step!(define_steps);

impl Step {
    /// Its name in status, in the plan's text and in the manual.
    pub fn name(self) -> String {
        format!("{self:?}")
    }

    /// The step with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL
            .iter()
            .copied()
            .chain([Self::Done, Self::Withdraw])
            .find(|step| step.name() == name)
    }
}

impl Recovery {
    /// Returns the record of a plan that was just made, or found on the nodes. No step of the plan
    /// has been carried out yet.
    pub fn new(
        plan: RecoveryPlan,
        trigger: StallClass,
        pods: BTreeMap<HostId, Option<NodeName>>,
        now: Timestamp,
    ) -> Self {
        Self {
            plan,
            trigger,
            pods,
            step: Step::Approve,
            step_since: now,
            frozen_at: now,
            lost_at: now,
            proven_at: now,
            needs_human: false,
            forward_only: false,
            replan_reason: None,
            approved_at: None,
            donor: None,
            reset_at: None,
            leaving_at: None,
            verified_at: None,
            emptied: None,
            replaced: BTreeSet::new(),
            withdrawn: None,
            ended_at: None,
        }
    }

    /// Whether there is still anything to do for it.
    pub fn is_active(&self) -> bool {
        self.ended_at.is_none() || (self.withdrawn.is_none() && self.step != Step::Done)
    }

    /// Whether it may still be withdrawn.
    pub fn may_be_withdrawn(&self) -> bool {
        self.reset_at.is_none() && !self.forward_only
    }

    /// The pod of an excluded host, for messages.
    pub fn name_of(&self, host: HostId) -> String {
        match self.pods.get(&host) {
            Some(Some(pod)) => pod.name.clone(),
            _ => "a node".into(),
        }
    }

    /// How long schema changes were impossible, as far as the operator can know.
    pub fn outage(&self) -> Option<SignedDuration> {
        Some(self.verified_at?.duration_since(self.lost_at))
    }

    /// The part of the outage that was spent waiting for proof of the losses.
    pub fn wait_for_proof(&self) -> SignedDuration {
        self.proven_at.duration_since(self.lost_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(number: u128) -> HostId {
        HostId::of(number)
    }

    #[test]
    fn the_plan_hash_depends_on_number_and_hosts_only() {
        let plan = |number, excluded| {
            frozen_plan(number, [host(2), host(1)].into(), [host(excluded)].into())
        };
        let hash = |number, excluded| plan_hash(&plan(number, excluded));
        assert_eq!(
            hash(1, 3),
            plan_hash(&frozen_plan(1, [host(1), host(2)].into(), [host(3)].into()))
        );
        assert_ne!(hash(1, 3), hash(2, 3));
        assert_ne!(hash(1, 3), hash(1, 4));
    }

    /// This text must not change: people have approved its hash, and nodes have stored it.
    #[test]
    fn the_text_of_a_released_plan_stays_the_same() {
        let plan = frozen_plan(7, [host(1)].into(), [host(2)].into());
        expect_test::expect![[r"
            plan: 7
            survivor: 00000000-0000-0000-0000-000000000001
            excluded: 00000000-0000-0000-0000-000000000002
            donor: the largest (term, index) of the last log entry, or of the snapshot if the log is empty; ties: the smallest host id
            steps: Freeze Approve Fence EnterRecovery RollForward ResetGroup0 RemoveLost AgreeSchema LeaveRecovery Verify Replace
        "]]
        .assert_eq(&plan.text);
    }

    #[test]
    fn a_plan_of_a_hundred_hosts_is_far_below_the_limit() {
        let hosts = |from: u128| (from..from + 50).map(host).collect();
        assert!(frozen_plan(u64::MAX, hosts(1), hosts(51)).text.len() * 10 < MAX_PLAN_BYTES);
    }
}
