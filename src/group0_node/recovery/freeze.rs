//! Evaluates the safety checks of a recovery, and makes the recovery plan if all of them pass.

use super::context;
use crate::{
    crd::RecoveryMode,
    group0_node::{
        health::Member,
        hosts::{DeadHost, Liveness},
        input::PlanInput,
    },
    observation::{HostId, NodeName},
    plan::blocker::Blocker,
    stored::journal::{MAX_PLAN_BYTES, Recovery, RecoveryPlan, StallClass, frozen_plan},
};
use std::collections::{BTreeMap, BTreeSet};

/// The members, divided into those that answer, those that are lost, and all others.
struct MembersByState<'a> {
    answering: BTreeMap<HostId, Member<'a>>,
    dead: &'a [DeadHost],
    unknown: Vec<HostId>,
}

/// Returns a recovery plan that excludes the currently lost hosts. If safety checks forbid such a
/// plan, returns their blockers as the error.
pub(super) fn plan(input: &PlanInput<'_>, trigger: StallClass) -> Result<Recovery, Vec<Blocker>> {
    let members = MembersByState::take(input);
    let frozen = members.choices(next_number(input));
    let mut refused = members.refused(input);
    if input.spec.recovery.mode == RecoveryMode::Disabled {
        refused.insert(0, Blocker::RecoveryDisabled);
    }
    if frozen.survivors.is_empty() {
        refused.push(Blocker::NobodyLeft);
    }
    if frozen.text.len() > MAX_PLAN_BYTES {
        refused.push(Blocker::PlanTooLarge { bytes: frozen.text.len() });
    }
    if refused.is_empty() { Ok(members.recovery(input, trigger, frozen)) } else { Err(refused) }
}

/// The number of the next plan: higher than any that the journal or a node knows, and at least the
/// highest incarnation. A plan's group gets an incarnation above both, so no two plans share one.
fn next_number(input: &PlanInput<'_>) -> u64 {
    let nodes = || input.observed.nodes.values().filter_map(|view| view.node.known());
    let stored =
        nodes().filter_map(|node| node.evidence.plan.as_ref()).map(|stored| stored.plan.number);
    let last = input.journal.recovery.as_ref().map(|recovery| recovery.plan.number);
    let after_plans = stored.chain(last).max().unwrap_or_default() + 1;
    nodes().map(|node| node.evidence.incarnation.0.into()).fold(after_plans, u64::max)
}

impl<'a> MembersByState<'a> {
    fn take(input: &'a PlanInput<'a>) -> Self {
        let cluster = input.cluster;
        let mut answering = context::answering(input);
        answering.retain(|host, _| cluster.members.contains(host));
        let is_unknown = |host: &HostId| !answering.contains_key(host) && !cluster.is_dead(*host);
        let unknown = cluster.members.iter().copied().filter(is_unknown).collect();
        Self { answering, dead: &cluster.dead, unknown }
    }

    fn choices(&self, number: u64) -> RecoveryPlan {
        let excluded = self.dead.iter().map(|dead| dead.host).collect();
        frozen_plan(number, self.answering.keys().copied().collect(), excluded)
    }

    fn refused(&self, input: &PlanInput<'_>) -> Vec<Blocker> {
        let mut refused: Vec<_> = self.unknown.iter().map(|host| unknown(input, *host)).collect();
        refused.extend(foreign_group(self.answering.values()));
        refused
    }

    fn recovery(&self, input: &PlanInput<'_>, trigger: StallClass, plan: RecoveryPlan) -> Recovery {
        let now = input.now;
        let unresponsive_since = |dead: &DeadHost| input.journal.unresponsive_since(dead.host);
        Recovery {
            lost_at: self.dead.iter().filter_map(unresponsive_since).max().unwrap_or(now),
            proven_at: self.dead.iter().map(|dead| dead.since).max().unwrap_or(now).min(now),
            ..Recovery::new(
                plan,
                trigger,
                self.dead.iter().map(|dead| (dead.host, dead.pod.clone())).collect(),
                now,
            )
        }
    }
}

/// Returns a blocker if two survivors have stored different groups.
pub(super) fn foreign_group<'a>(members: impl Iterator<Item = &'a Member<'a>>) -> Option<Blocker> {
    let mut groups = members.filter_map(|member| Some((member.name, member.node.evidence.group?)));
    let (other, first) = groups.next()?;
    let (node, _) = groups.find(|(_, group)| *group != first)?;
    Some(Blocker::ForeignGroup { node: node.clone(), other: other.clone() })
}

/// Returns the blocker for a member that does not answer but does not count as lost either. No
/// recovery plan can be made while there is such a member.
fn unknown(input: &PlanInput<'_>, host: HostId) -> Blocker {
    let record = input.journal.unresponsive.get(&host);
    let pod = record.and_then(|record| record.pod.as_ref()).or_else(|| input.journal.pod_of(host));
    let name = pod.map_or_else(|| "a node".to_owned(), |pod| pod.name.clone());
    if let Some(node) = joining(input, host) {
        return Blocker::StillJoining { node: node.clone() };
    }
    let PlanInput { spec, observed, journal, now, cluster } = *input;
    let why =
        Liveness { spec, observed, journal, now, removed: &cluster.removed }.why_not_dead(host);
    let is_alive = journal.unresponsive_since(host).is_none();
    if is_alive {
        Blocker::MemberUnreachable { host, name, why }
    } else {
        Blocker::NotProvenDead { host, name, why }
    }
}

/// The pod in which this host has not finished joining.
fn joining<'a>(input: &PlanInput<'a>, host: HostId) -> Option<&'a NodeName> {
    let nodes =
        input.observed.nodes.iter().filter_map(|(name, view)| Some((name, view.node.known()?)));
    nodes
        .into_iter()
        .find(|(_, node)| node.host == host && node.bootstrapped.is_err())
        .map(|(name, _)| name)
}

/// Returns the recovery plan that replaces `former`. It is made from the hosts as they are now.
pub(super) fn successor(
    input: &PlanInput<'_>,
    former: &Recovery,
) -> Result<Recovery, Vec<Blocker>> {
    let next = plan(input, former.trigger)?;
    let pods: BTreeMap<_, _> = former
        .pods
        .iter()
        .map(|(host, pod)| (*host, pod.clone()))
        .chain(next.pods.clone())
        .collect();
    let excluded: BTreeSet<HostId> = former
        .plan
        .excluded
        .difference(&next.plan.survivors)
        .chain(&next.plan.excluded)
        .copied()
        .collect();
    let plan = frozen_plan(next.plan.number, next.plan.survivors.clone(), excluded);
    let forward_only = former.forward_only || former.reset_at.is_some();
    Ok(Recovery { pods, plan, forward_only, lost_at: former.lost_at.min(next.lost_at), ..next })
}
