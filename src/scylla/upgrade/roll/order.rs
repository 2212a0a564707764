//! Chooses the nodes that stop next: rack after rack, with the leader of group 0 last, because its
//! stop costs an election. A node that is unready or has failed goes first, and an approved order holds.
//! Otherwise the first node is one with clients.

use super::{
    Batch,
    options::{Preference, RollOptions},
    returned,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::{Member, State},
            view::View,
            voters::rack,
        },
        findings::{self, STUCK_AFTER, finding::Finding},
        stop_check::verdict::{StopCode, StopReason, Verdict},
    },
    stored::{
        journal::{Roll, Turn, TurnStage},
        request::Goal,
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The place of a node in the order. Each field counts more than the next, and `false` goes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    unready_position: usize,
    is_unexposed: bool,
    has_not_failed: bool,
    approved_position: usize,
    is_outside_limit: bool,
    lacks_earlier_change: bool,
    is_no_canary: bool,
    is_leader: bool,
    is_unprepared: bool,
    is_in_idle_data_center: bool,
    is_in_rack_of_leader: bool,
}

/// Returns the members that are still to stop, in their order.
pub(crate) fn upcoming<'a>(
    roll: &Roll,
    view: &'a View<'_>,
    options: &RollOptions,
) -> Vec<&'a Member> {
    let Preference { unready, exposed, inside, stale, first, busy } = &options.preference;

    let open = roll.turns.iter().filter(|turn| turn.stage != TurnStage::Done);
    let mut left: Vec<_> = open.filter_map(|turn| Some((turn, view.member(turn.host)?))).collect();

    let leader = left.iter().find(|(_, member)| member.leader == Some(true));
    let rack_of_leader = leader.map(|(_, member)| rack(member));
    let busy_data_centers: BTreeSet<_> =
        busy.iter().filter_map(|host| Some(&view.member(*host)?.data_center)).collect();
    let rank = |turn: &Turn, member: &Member, canary: Option<Uuid>| Rank {
        unready_position: unready.iter().take_while(|host| **host != turn.host).count(),
        is_unexposed: !exposed.contains(&turn.host),
        has_not_failed: !turn.is_suspect,
        approved_position: options.order.iter().take_while(|host| **host != turn.host).count(),
        is_outside_limit: !inside.contains(&turn.host),
        lacks_earlier_change: !stale.contains(&turn.host),
        is_no_canary: canary != Some(turn.host),
        is_leader: member.leader == Some(true),
        is_unprepared: turn.stage == TurnStage::Waiting,
        is_in_idle_data_center: !busy_data_centers.contains(&member.data_center),
        is_in_rack_of_leader: Some(rack(member)) == rack_of_leader,
    };

    // Until a node with clients has passed, one of them goes next.
    let mut canary = *first;
    if canary.is_none() && roll.hosts_in(TurnStage::Done).is_disjoint(busy) {
        canary = left
            .iter()
            .filter(|(turn, _)| busy.contains(&turn.host))
            .min_by_key(|(turn, member)| rank(turn, member, None))
            .map(|(turn, _)| turn.host);
    }

    left.sort_by_cached_key(|(turn, member)| rank(turn, member, canary));
    left.into_iter().map(|(_, member)| member).collect()
}

pub(super) struct Chooser<'a> {
    roll: &'a Roll,
    view: &'a View<'a>,
    options: &'a RollOptions,
    findings: Vec<Finding>,
    /// The members that are still to stop, in their order.
    left: Vec<&'a Member>,
    /// The data centres in which a node has returned with the change. The first one of each goes
    /// alone.
    proven: BTreeSet<&'a String>,
}

impl<'a> Chooser<'a> {
    pub fn new(roll: &'a Roll, view: &'a View<'a>, options: &'a RollOptions) -> Self {
        let proven = roll
            .in_stage(TurnStage::Done)
            .filter(|turn| turn.was_stopped())
            .filter_map(|turn| Some(&view.member(turn.host)?.data_center))
            .collect();

        Self {
            roll,
            view,
            options,
            findings: findings::of(view, STUCK_AFTER),
            left: upcoming(roll, view, options),
            proven,
        }
    }

    pub const fn has_more(&self) -> bool {
        !self.left.is_empty()
    }

    /// Takes the next hosts that may stop together.
    pub fn batch(&mut self) -> Result<Batch, Vec<StopReason>> {
        if !self.options.restarts_first.is_empty() {
            self.permit_first_restart()?;
            return Ok(self.options.restarts_first.clone());
        }

        let first = self.left.first().copied();
        let mut batch: Batch = first.iter().map(|member| member.host_id).collect();
        self.permit(&batch)?;

        if let Some(first) = first {
            if self.options.is_parallel && self.proven.contains(&first.data_center) {
                let others = self.left.iter().copied().skip(1);
                let of_rack: Vec<_> = others.filter(|member| rack(member) == rack(first)).collect();
                self.add(&of_rack, &mut batch);
            }
            self.proven.insert(&first.data_center);
        }

        self.left.retain(|member| !batch.contains(&member.host_id));
        Ok(batch)
    }

    /// Adds as many of these members as the pre-stop check and the user's limit permit, the first
    /// ones first. Usually all may stop, which one check shows. Otherwise each half is tried alone.
    fn add(&self, members: &[&Member], batch: &mut Batch) {
        let mut larger = batch.clone();
        larger.extend(members.iter().map(|member| member.host_id));

        let finished = self.roll.turns.len() - self.left.len();
        let has_early_leader = members.iter().any(|member| member.leader == Some(true))
            && larger.len() < self.left.len();
        let exceeds_limit = self.options.limit.is_some_and(|limit| finished + larger.len() > limit);

        if !has_early_leader && !exceeds_limit && self.permit(&larger).is_ok() {
            *batch = larger;
        } else if members.len() > 1 {
            let (first, second) = members.split_at(members.len() / 2);
            self.add(first, batch);
            self.add(second, batch);
        }
    }

    /// A node that its peers see down serves nobody, so its vote and its replicas do not count. Its findings are
    /// the reason for the restart, except for those that make its start harmful.
    fn permit_first_restart(&self) -> Result<(), Vec<StopReason>> {
        let hosts = &self.options.restarts_first;
        let witnesses = self.view.those(|member| member.is_witness).len().max(1);
        let is_down = |member: &Member| {
            member.failure.is_some()
                && (member.state.is_dead() || member.unseen_by.len() >= witnesses)
        };

        let mut reasons = self.options.stop_check(self.view, &self.findings).revival(hosts).reasons;
        if !hosts.iter().all(|host| self.view.member(*host).is_some_and(is_down)) {
            reasons.extend(self.options.stop_check(self.view, &[]).stop(hosts).reasons);
        }

        if reasons.is_empty() { Ok(()) } else { Err(reasons) }
    }

    /// Asks the pre-stop check, after the roll's own rules.
    pub fn permit(&self, hosts: &Batch) -> Result<(), Vec<StopReason>> {
        let mut verdict = Verdict::default();
        self.demand_all_nodes(&mut verdict);

        match self.options.goal {
            Goal::WithRaftSchema => {
                self.demand_one_schema(&mut verdict);
                self.demand_readiness(&[Code::MixedReleases, Code::SchemaNotOnRaft], &mut verdict);
            }
            Goal::Release(_) => self.demand_readiness(&[Code::MixedReleases], &mut verdict),
            Goal::Restart | Goal::WithoutForcedGossip => {}
        }

        let stop_check = self.options.stop_check(self.view, &self.findings);
        verdict.reasons.extend(stop_check.stop(hosts).reasons);

        if verdict.reasons.is_empty() { Ok(()) } else { Err(verdict.reasons) }
    }

    /// A node that has ended after its restart may have ended because of the change.
    fn demand_all_nodes(&self, verdict: &mut Verdict) {
        for turn in self.roll.turns.iter().filter(|turn| turn.stage != TurnStage::Restarting) {
            let member = self.view.member(turn.host);
            if member.is_some() && returned::process(self.view, turn.host).is_some() {
                continue;
            }

            if member.is_some_and(|member| member.state == State::Joining) {
                let message = format!(
                    "{} is joining the cluster, so no node stops. No action is needed: the rolling \
                     restart continues once it serves.",
                    turn.node
                );
                verdict.refuse(StopCode::Operation, message);
                continue;
            }

            let cause = match member.and_then(|member| member.failure.as_ref()) {
                Some(failure) => format!(" ({failure})"),
                None => String::new(),
            };
            let advice = self.view.advice_for_silent(turn.host);
            let message = format!(
                "{} belongs to the rolling restart, and cannot be read{cause}. No other node stops \
                 meanwhile. {advice}",
                turn.node
            );
            verdict.refuse(StopCode::Unhealthy, message);
        }
    }

    /// The move of the schema cannot end while two nodes disagree, and the last restart begins it.
    fn demand_one_schema(&self, verdict: &mut Verdict) {
        let view = self.view;
        let version = view.reference.schema_version;

        if let Some(other) = view.facts().find(|facts| facts.schema_version != version) {
            let message = format!(
                "{} and {} have different schema versions. Stop all schema changes, and wait \
                 until `nodetool describecluster` shows one version.",
                view.name(view.reference.host_id),
                view.name(other.host_id)
            );
            verdict.refuse(StopCode::Unhealthy, message);
        }
    }

    /// Refuses for each finding that forbids an upgrade, unless it is `expected` during this roll.
    fn demand_readiness(&self, expected: &[Code], verdict: &mut Verdict) {
        for finding in self.findings.iter().filter(|finding| finding.forbids_upgrade()) {
            if !expected.contains(&finding.code)
                && !self.options.allowed.iter().any(|word| word.allows(finding.code))
            {
                verdict.refuse(StopCode::Unhealthy, finding.described());
            }
        }
    }
}
