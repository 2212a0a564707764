//! The one place that plans a recovery: for `recovery-plan`, both commands `recover`, and the operator.

use super::{
    Procedure, RecoveryPlan, Situation, completion, exposure,
    leader::{self, LeaderRecovery},
    losses::{self, ReplicaLoss},
    refusal::{RecoveryReason, reasons},
    remaining, safety, safety_snapshot,
    steps::{self, RecoveryStep, StepKind},
    survivors::{self, RecoveryStage, Survivor},
};
use crate::{
    plan::finding::RefusalCode,
    scylla::facts::{
        node::Migration,
        placement::{AUTH, Location},
    },
    stored::journal::{RecoveryState, TableLoss, snapshot_tag},
};
use std::collections::BTreeMap;
use uuid::Uuid;

impl Situation<'_> {
    /// Returns the plan, or all reasons why there is none.
    pub fn plan(&self) -> Result<RecoveryPlan, Vec<RecoveryReason>> {
        let survivors = &self.survivors();
        let Some(first) = survivors.first() else {
            return Err(vec![self.no_survivor()]);
        };
        leader::is_present(self, survivors)?;

        if self.keeps_group() {
            return self.plan_for_minority(survivors);
        }

        let new_release = self.new_release();
        if let Some(recovery) = LeaderRecovery::begun(self, survivors, new_release) {
            let objections = recovery.objections();
            return if objections.is_empty() { Ok(recovery.plan(true)) } else { Err(objections) };
        }

        let members = survivors::members(survivors);
        let procedure = safety::procedure(self, survivors, &members)?;
        if procedure == Procedure::RecoveryLeader
            && let Some(recovery) = LeaderRecovery::new(self, survivors, new_release)
        {
            return Ok(recovery.plan(false));
        }

        // A survivor that lags may lack keyspaces.
        let newest = leader::choose(survivors).unwrap_or(first);
        Ok(WithoutLeader { situation: self, survivors, newest, members }.plan(procedure))
    }

    fn plan_for_minority(
        &self,
        survivors: &[Survivor<'_>],
    ) -> Result<RecoveryPlan, Vec<RecoveryReason>> {
        let Some(recovery) = LeaderRecovery::of_minority(self, survivors) else {
            return Err(vec![self.no_survivor()]);
        };

        let has_begun = self.has_begun_with_leader();
        let objections =
            if has_begun { recovery.objections() } else { safety::of_minority(self, survivors) };
        if !objections.is_empty() {
            return Err(objections);
        }

        let plan = recovery.plan(has_begun);
        match recovery.lacking_place(&plan) {
            Some(objection) if !has_begun => Err(vec![objection]),
            _ => Ok(plan),
        }
    }

    /// Whether a recovery with a leader is past its first deletion, or that of a minority past its
    /// first task.
    pub fn has_begun_with_leader(&self) -> bool {
        if self.keeps_group() {
            return self.begun.as_ref().is_some_and(RecoveryState::is_irreversible);
        }

        LeaderRecovery::begun(self, &self.survivors(), self.fixed_new_release()).is_some()
    }

    fn no_survivor(&self) -> RecoveryReason {
        let nodes = self.nodes.iter().map(|node| node.name.clone()).collect();
        let message = format!(
            "No node can be read: {}. Start at least one node, or fix this error.",
            reasons(self.nodes.iter())
        );

        RecoveryReason::new(RefusalCode::NoSurvivor, nodes, message)
    }
}

/// A recovery by the state `recovery`, or the return from that state.
struct WithoutLeader<'a> {
    situation: &'a Situation<'a>,
    survivors: &'a [Survivor<'a>],
    newest: &'a Survivor<'a>,
    members: BTreeMap<Uuid, Location>,
}

impl WithoutLeader<'_> {
    fn plan(&self, procedure: Procedure) -> RecoveryPlan {
        let Self { situation, survivors, .. } = *self;
        let lost: BTreeMap<_, _> = situation
            .lost
            .iter()
            .map(|host| (*host, survivors::address(&self.members, *host)))
            .collect();
        let data = self.loss();

        let (steps, completion) = match procedure {
            Procedure::LeaveRecovery => (steps::leave_recovery(survivors), None),
            Procedure::RecoveryState => (self.steps(&lost), completion::of(situation, survivors)),
            Procedure::RecoveryLeader => (self.steps(&lost), None),
        };

        let covered = completion::wanted(completion.as_ref(), situation);
        let mut afterwards = remaining::afterwards(procedure, survivors, lost.len(), &covered);
        if !covered.adds_nodes() {
            afterwards.extend(remaining::failing_clients(survivors, &situation.lost));
            afterwards.extend(completion::offer(situation));
        }
        afterwards.extend(exposure::to_restore(data.as_deref().unwrap_or_default()));

        RecoveryPlan {
            procedure,
            group: self.former_group(),
            losses: self.worst_losses(),
            afterwards,
            lost,
            steps,
            led: None,
            data,
            completion,
            strangers: Vec::new(),
            dropped: Vec::new(),
            later_steps: completion::titles(&covered, situation),
        }
    }

    /// The nil id stands for a group 0 that was never formed.
    fn former_group(&self) -> Option<Uuid> {
        let behind = self.survivors.iter().filter(|node| node.reached != RecoveryStage::Joined);
        let is_unformed = |node: &Survivor<'_>| {
            node.has_unfinished_move() && node.reached < RecoveryStage::Forgot
        };

        let stored = behind.filter_map(|node| node.facts.group).min();
        stored.or(self.survivors.iter().any(is_unformed).then(Uuid::nil))
    }

    fn steps(&self, lost: &BTreeMap<Uuid, String>) -> Vec<RecoveryStep> {
        let Self { situation, survivors, .. } = *self;
        let mut steps = steps::recovery_state(
            survivors,
            lost,
            &situation.names_of_the_lost(),
            situation.supervisor,
        );

        let former = situation.begun.as_ref().map(|begun| begun.group.0).or(self.former_group());
        let place = (StepKind::OrderRecovery, snapshot_tag(former.unwrap_or_default()));
        let is_past = safety_snapshot::is_past_in_recovery_mode(situation, survivors);

        // Only the isolation comes earlier.
        steps.splice(1..1, safety_snapshot::step(situation, survivors.iter(), place, is_past));
        steps
    }

    /// Returns the exact loss, as it was before the first write.
    fn loss(&self) -> Option<Vec<TableLoss>> {
        let lost = &self.situation.lost;
        if let Some(stored) = self.situation.begun.as_ref().and_then(|begun| begun.loss.as_ref()) {
            return Some(stored.clone());
        }

        // The first removal overwrites the evidence.
        if lost.is_empty() || lost.iter().any(|host| !self.members.contains_key(host)) {
            return None;
        }

        let placement = survivors::placement(self.survivors, self.newest)?;
        Some(exposure::of(placement, &self.members, lost))
    }

    fn worst_losses(&self) -> Vec<ReplicaLoss> {
        let details = self.newest.details;
        let mut owners = self.members.clone();
        owners.retain(|host, _| !details.without_tokens.contains(host));

        // On Raft, every node has the roles, and this keyspace is not used.
        let mut keyspaces = details.keyspaces.clone();
        if self.newest.facts.auth == Migration::Raft {
            keyspaces.remove(AUTH);
        }

        losses::of(&keyspaces, &owners, &self.situation.lost)
    }
}
