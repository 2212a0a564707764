//! Tells the loss of a minority from that of a majority. A minority is only replaced or removed: no
//! survivor restarts, and group 0 stays.

use super::{
    RecoveryPlan, Situation,
    steps::StepKind,
    survivors::{RecoveryStage, Survivor},
};
use crate::scylla::{
    facts::{node::Migration, quorum},
    release::Behavior,
};

impl Situation<'_> {
    /// Whether the plan is that for a lost minority.
    pub fn keeps_group(&self) -> bool {
        if let Some(begun) = &self.begun {
            return begun.keeps_group();
        }
        if !self.options.replaces_minority || self.names_leader() {
            return false;
        }

        // A lost member blocks a move to Raft, and only a new group 0 ends that.
        let is_settled = |node: &Survivor<'_>| {
            node.reached == RecoveryStage::Nothing
                && node.facts.group.is_some()
                && node.facts.schema == Migration::Raft
                && !matches!(node.facts.stored_topology, Migration::Moving(_))
        };
        let has_lost_member =
            |node: &Survivor<'_>| self.lost.iter().any(|host| node.facts.has_member(*host));

        let survivors = self.survivors();
        survivors.iter().all(is_settled)
            && survivors.iter().any(has_lost_member)
            && !self.has_lost_majority()
    }

    /// Whether too few voters are left without the declared hosts. One that answers is not lost.
    pub fn has_lost_majority(&self) -> bool {
        let is_left =
            |host| !self.lost.contains(&host) || self.answers().any(|facts| facts.host_id == host);

        let witnesses = self.answers().filter(|facts| !facts.voters.is_empty());
        let furthest = witnesses.max_by_key(|facts| self.cluster_facts.rank(facts));
        furthest.is_some_and(|facts| !quorum::count(facts, is_left).is_majority())
    }

    /// Returns the task of a person, if this release cannot repair the tablets by one request.
    pub fn manual_tablet_repair(&self) -> Option<String> {
        let lacks_request = |node: &Survivor<'_>| {
            node.details.has_tablets && !node.facts.has(Behavior::ClusterRepair)
        };

        (self.new_release().is_none() && self.survivors().iter().any(lacks_request)).then(|| {
            "Repair the tables with tablets: run nodetool repair on each node, one after the other."
                .into()
        })
    }
}

impl RecoveryPlan {
    /// Whether it has the fates of the lost hosts, but no step that founds a group.
    pub(crate) fn keeps_group(&self) -> bool {
        self.led.is_some() && self.steps.iter().all(|step| step.kind != StepKind::RestartLeader)
    }
}
