//! Describes the survivors of a recovery plan as they are observed now, and gives them orders.

use crate::{
    group0_node::{health::Member, input::PlanInput},
    observation::{HostId, PlanState, StoredPlan, UpgradeState},
    plan::blocker::Blocker,
    stored::journal::{Action, Recovery, RecoveryStep},
};
use std::{cmp::Reverse, collections::BTreeMap};

/// The actions or conditions that a recovery step still needs.
pub(super) enum Missing {
    /// Actions that the operator can carry out.
    Actions(Vec<Action>),
    /// Conditions that the operator can only wait for.
    Blockers(Vec<Blocker>),
}

impl Missing {
    /// These actions, if there are any.
    pub fn actions(actions: Vec<Action>) -> Option<Self> {
        (!actions.is_empty()).then_some(Self::Actions(actions))
    }

    /// These blockers, if there are any.
    pub fn blockers(blockers: Vec<Blocker>) -> Option<Self> {
        (!blockers.is_empty()).then_some(Self::Blockers(blockers))
    }
}

/// The input from which each step of a recovery decides what is still missing.
pub(super) struct StepContext<'a> {
    pub input: &'a PlanInput<'a>,
    pub recovery: Recovery,
    /// The survivors that answer, by host.
    pub survivors: BTreeMap<HostId, Member<'a>>,
    /// Why the others do not answer.
    pub absent: Vec<Blocker>,
}

impl<'a> StepContext<'a> {
    /// Collects each survivor's progress in this recovery. If one survivor has passed the point of
    /// no return, the whole recovery counts as past that point, even if the journal does not say
    /// so.
    pub fn new(input: &'a PlanInput<'a>, recovery: &Recovery) -> Self {
        let mut survivors = answering(input);
        survivors.retain(|host, _| recovery.plan.survivors.contains(host));
        // A survivor may itself have been lost during the recovery. A lost survivor is ignored if
        // the new group works without it, or if the plan was withdrawn.
        let has_new_group = recovery.reset_at.is_some() && input.has_working_group();
        let needs_nobody =
            recovery.verified_at.is_some() || recovery.withdrawn.is_some() || has_new_group;
        let is_not_needed = |host: &HostId| needs_nobody && input.cluster.is_dead(*host);
        let absent = recovery
            .plan
            .survivors
            .iter()
            .filter(|host| !survivors.contains_key(host) && !is_not_needed(host));
        let absent = absent.map(|host| why_absent(input, *host)).collect();
        let mut context = Self { input, recovery: recovery.clone(), survivors, absent };
        if context.members().any(|member| context.has_reset(member)) {
            context.recovery.approved_at.get_or_insert(input.now);
            context.recovery.reset_at.get_or_insert(input.now);
        }
        context
    }

    pub fn members(&self) -> impl Iterator<Item = &Member<'a>> {
        self.survivors.values()
    }

    /// Returns the survivors for which `holds` returns `false`.
    pub fn without(&self, holds: impl Fn(&Member<'a>) -> bool) -> Vec<Member<'a>> {
        self.members().filter(|member| !holds(member)).copied().collect()
    }

    /// The state of this plan on a survivor; `None` if the survivor has not stored this plan.
    pub fn state(&self, member: &Member<'_>) -> Option<PlanState> {
        self.stored(member).map(|stored| stored.state)
    }

    pub fn stored<'b>(&self, member: &Member<'b>) -> Option<&'b StoredPlan> {
        let stored = member.node.evidence.plan.as_ref()?;
        (stored.plan.number == self.recovery.plan.number
            && stored.plan.text == self.recovery.plan.text)
            .then_some(stored)
    }

    /// Whether a survivor has reset its group by this plan.
    pub fn has_reset(&self, member: &Member<'_>) -> bool {
        matches!(self.state(member), Some(PlanState::Resetting | PlanState::Done))
    }

    /// Whether the node was started in recovery mode.
    pub fn is_in_recovery(member: &Member<'_>) -> bool {
        member.node.evidence.in_recovery
    }

    /// Whether the node reports the upgrade state `recovery`. A node reports this state as soon as
    /// it is asked to enter recovery mode. Even if that request is withdrawn, the node keeps
    /// reporting the state until its next restart.
    pub fn reports_recovery(member: &Member<'_>) -> bool {
        member.node.state == Ok(UpgradeState::Recovery)
    }

    /// Whether a restart ends this node's recovery mode. The node starts in recovery mode again if
    /// the `recovery` state is stored on its disk.
    pub fn next_start_ends_recovery(member: &Member<'_>) -> bool {
        Self::reports_recovery(member) && !member.node.evidence.recovery_stored
    }

    /// Returns the actions that request this recovery step from each of these survivors.
    pub fn request_step(&self, members: &[Member<'_>], verb: RecoveryStep) -> Vec<Action> {
        let request_step = |member: &Member<'_>| Action::Recover {
            node: member.name.clone(),
            plan: self.recovery.plan.number,
            verb,
        };
        members.iter().map(request_step).collect()
    }

    /// Plans an in-place restart of the first of these survivors. Before the restart, all survivors
    /// must answer, see each other up, and have noticed each other's latest restart. If these
    /// conditions are not met, returns the blockers.
    pub fn restart_one(&self, mut members: Vec<Member<'_>>) -> Option<Missing> {
        members.sort_by_key(|member| (member.name.rack, Reverse(member.name.ordinal)));
        let first = members.first()?;
        let waiting: Vec<_> = self.absent.iter().cloned().chain(self.disconnected()).collect();
        let restart =
            Action::Restart { node: first.name.clone(), generation: first.node.generation };
        Missing::blockers(waiting).or_else(|| Missing::actions(vec![restart]))
    }

    /// Returns a blocker for each pair of survivors that do not see each other's current process
    /// as up.
    fn disconnected(&self) -> Vec<Blocker> {
        let pairs = self
            .members()
            .flat_map(|a| self.members().filter(|b| b.name != a.name).map(move |b| (a, b)));
        pairs.filter_map(|(a, b)| a.misses(b)).collect()
    }
}

/// The full members that answer, by host.
pub(super) fn answering<'a>(input: &'a PlanInput<'a>) -> BTreeMap<HostId, Member<'a>> {
    let answers =
        input.observed.nodes.iter().filter_map(|(name, view)| input.answering(name, view).ok());
    answers
        .filter(|member| member.node.bootstrapped.is_ok())
        .map(|member| (member.node.host, member))
        .collect()
}

fn why_absent(input: &PlanInput<'_>, host: HostId) -> Blocker {
    let view =
        input.journal.pod_of(host).and_then(|name| Some((name, input.observed.nodes.get(name)?)));
    let gone = || Blocker::HostMissing { host };
    let Some((name, view)) = view else { return gone() };
    match input.answering(name, view) {
        Err(why) => why,
        Ok(member) if member.node.host == host => {
            let why = member.node.bootstrapped.clone().err().unwrap_or_default();
            Blocker::PodNotReady { node: name.clone(), why }
        }
        Ok(_) => gone(),
    }
}
