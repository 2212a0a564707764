//! Chooses the nodes that stop next: rack after rack, with the leader of group 0 last, because its stop
//! costs an election. A node that has failed goes first, and an approved order holds. Otherwise the first node
//! is one with clients.

use super::{
    returned,
    terms::{Preference, Terms},
};
use crate::{
    dialect::scylla::{
        cluster::{members::Member, view::View, voters::rack},
        findings::{self, STUCK_AFTER, finding::ExplainedFinding},
        gate::answer::{Ground, Objection, Ruling},
    },
    model::{
        finding::Code,
        journal::{Roll, Turn, TurnStage},
        request::Goal,
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the members that are still to stop, in their order.
pub(crate) fn upcoming<'a>(roll: &Roll, view: &'a View<'_>, terms: &Terms) -> Vec<&'a Member> {
    let open = roll.turns.iter().filter(|it| it.stage != TurnStage::Done);
    let mut left: Vec<_> = open.filter_map(|it| Some((it, view.member(it.host)?))).collect();
    let last_rack = left.iter().find(|it| it.1.leader == Some(true)).map(|it| rack(it.1));
    let Preference { inside, stale, first, busy } = &terms.preference;
    let used: BTreeSet<_> =
        busy.iter().filter_map(|it| Some(&view.member(*it)?.data_center)).collect();
    let rank = |turn: &Turn, it: &Member, pioneer: Option<Uuid>| {
        (
            !turn.is_suspect,
            terms.order.iter().position(|host| *host == turn.host).unwrap_or(usize::MAX),
            !inside.contains(&turn.host),
            !stale.contains(&turn.host),
            pioneer != Some(turn.host),
            it.leader == Some(true),
            turn.stage == TurnStage::Waiting,
            !used.contains(&it.data_center),
            Some(rack(it)) == last_rack,
        )
    };
    let is_tried = roll.in_stage(TurnStage::Done).any(|it| busy.contains(&it.host));
    let candidates = left.iter().filter(|it| !is_tried && busy.contains(&it.0.host));
    let pioneer =
        first.or_else(|| candidates.min_by_key(|it| rank(it.0, it.1, None)).map(|it| it.0.host));
    left.sort_by_cached_key(|it| rank(it.0, it.1, pioneer));
    left.into_iter().map(|it| it.1).collect()
}

pub(super) struct Chooser<'a> {
    roll: &'a Roll,
    view: &'a View<'a>,
    terms: &'a Terms,
    findings: Vec<ExplainedFinding>,
    /// The members that are still to stop, in their order.
    left: Vec<&'a Member>,
    /// The data centres in which a node has returned with the change. The first one of each goes alone.
    proven: BTreeSet<&'a String>,
}

impl<'a> Chooser<'a> {
    pub fn new(roll: &'a Roll, view: &'a View<'a>, terms: &'a Terms) -> Self {
        Self {
            findings: findings::of(view, STUCK_AFTER),
            left: upcoming(roll, view, terms),
            proven: roll
                .in_stage(TurnStage::Done)
                .filter(|it| it.was_stopped())
                .filter_map(|it| Some(&view.member(it.host)?.data_center))
                .collect(),
            roll,
            view,
            terms,
        }
    }

    pub const fn has_more(&self) -> bool {
        !self.left.is_empty()
    }

    /// Takes the next hosts that may stop together.
    pub fn batch(&mut self) -> Result<BTreeSet<Uuid>, Vec<Objection>> {
        if !self.terms.stranded.is_empty() {
            return self.permit_stranded().map(|()| self.terms.stranded.clone());
        }
        let room = self.terms.limit.saturating_sub(self.roll.turns.len() - self.left.len());
        let mut batch: BTreeSet<_> = self.left.iter().take(1).map(|it| it.host_id).collect();
        self.permit(&batch)?;
        let is_proven = self.left.first().is_some_and(|it| !self.proven.insert(&it.data_center));
        let own =
            self.left.first().map(|it| rack(it)).filter(|_| self.terms.is_parallel && is_proven);
        for other in self.left.iter().skip(1).filter(|it| Some(rack(it)) == own) {
            let is_early = other.leader == Some(true) && batch.len() + 1 < self.left.len();
            batch.insert(other.host_id);
            if is_early || batch.len() > room || self.permit(&batch).is_err() {
                batch.remove(&other.host_id);
            }
        }
        self.left.retain(|it| !batch.contains(&it.host_id));
        Ok(batch)
    }

    /// A node that its peers see down serves nobody. Of any other, only votes and replicas count, because its
    /// findings are the reason for the restart.
    fn permit_stranded(&self) -> Result<(), Vec<Objection>> {
        let hosts = &self.terms.stranded;
        let witnesses = self.view.those(|it| it.is_witness).len().max(1);
        let is_off = |it: &Member| {
            it.failure.is_some() && (it.state.is_dead() || it.unseen_by.len() >= witnesses)
        };
        if hosts.iter().all(|it| self.view.member(*it).is_some_and(is_off)) {
            return Ok(());
        }
        let objections = self.terms.gate(self.view, &[]).stop(hosts).objections;
        if objections.is_empty() { Ok(()) } else { Err(objections) }
    }

    /// The move of the schema cannot end while two nodes disagree, and the last restart begins it.
    fn demand_one_schema(&self, ruling: &mut Ruling) {
        let (view, first) = (self.view, self.view.reference);
        if let Some(other) = view.facts().find(|it| it.schema_version != first.schema_version) {
            ruling.object(
                Ground::Unhealthy,
                format!(
                    "{} and {} have different schema versions. Stop all schema changes, and wait \
                     until `nodetool describecluster` shows one version.",
                    view.name(first.host_id),
                    view.name(other.host_id)
                ),
            );
        }
    }

    /// Asks the gate, after the roll's own rules.
    pub fn permit(&self, hosts: &BTreeSet<Uuid>) -> Result<(), Vec<Objection>> {
        let mut ruling = Ruling::default();
        // A node that has ended after its restart may have ended because of the change.
        for turn in self.roll.turns.iter().filter(|it| it.stage != TurnStage::Restarting) {
            let member = self.view.member(turn.host);
            if member.is_none() || returned::process(self.view, turn.host).is_none() {
                let why = member
                    .and_then(|it| it.failure.as_ref())
                    .map(|it| format!(" ({it})"))
                    .unwrap_or_default();
                ruling.object(
                    Ground::Unhealthy,
                    format!(
                        "{} belongs to the roll, and cannot be read{why}. Bring it back: a roll \
                         starts no node that is down.",
                        turn.node
                    ),
                );
            }
        }
        let enables_raft = self.terms.goal == Goal::WithRaftSchema;
        if enables_raft {
            self.demand_one_schema(&mut ruling);
        }
        if enables_raft || matches!(self.terms.goal, Goal::Release(_)) {
            for it in self
                .findings
                .iter()
                .filter(|it| it.forbids_upgrade() && it.code != Code::MixedReleases)
                .filter(|it| !self.terms.allowed.contains(&it.code))
                .filter(|it| !enables_raft || it.code != Code::SchemaNotOnRaft)
            {
                ruling.object(Ground::Unhealthy, it.described());
            }
        }
        ruling.objections.extend(self.terms.gate(self.view, &self.findings).stop(hosts).objections);
        if ruling.objections.is_empty() { Ok(()) } else { Err(ruling.objections) }
    }
}
