//! Chooses the recovery procedure that fits the release and the topology of the survivors.

use super::{
    Procedure, leader,
    refusal::{NextStep, RecoveryReason},
    safety::SafetyChecks,
    snapshot::NEW_CLUSTER,
    survivors::{RecoveryStage, Survivor, names},
    version_upgrade,
};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::way::Way,
        facts::node::Migration,
        findings::RESET_STATE,
        release::{Behavior, Release},
    },
};
use std::collections::BTreeSet;

impl SafetyChecks<'_> {
    /// Chooses the procedure according to whether the topology is on Raft or on gossip. Ignores
    /// survivors in recovery mode, because they may already have emptied `system.topology`, even if
    /// they still store the id of their former group 0.
    pub(super) fn by_topology(&self) -> Result<Procedure, RecoveryReason> {
        let release = self.release()?;
        if let Some(refusal) = self.unknown_state().or_else(|| self.wrong_procedure(release)) {
            return Err(refusal);
        }

        let remembers = |node: &&Survivor<'_>| node.reached < RecoveryStage::InRecovery;
        let (on_raft, not): (Vec<_>, Vec<_>) = self
            .survivors
            .iter()
            .filter(remembers)
            .partition(|node| node.facts.stored_topology == Migration::Raft);

        if !on_raft.is_empty() && !not.is_empty() {
            let message = "These survivors have their topology on Raft, and the others do not. No \
                           known recovery procedure covers this case. Ask ScyllaDB's support.";
            return Err(RecoveryReason::new(RefusalCode::TopologyDiffers, names(on_raft), message));
        }

        let has_begun = self.survivors.iter().any(|node| node.reached != RecoveryStage::Nothing);
        if let Some(target) = self.new_release {
            let message = "A recovery with the state `recovery` is under way, which cannot change \
                           the release. Leave --to out, and remove spec.recovery.toRelease.";
            let is_under_way = |node: &Survivor<'_>| node.reached != RecoveryStage::Nothing;
            let refusal = self
                .if_any(RefusalCode::AlreadyBegun, is_under_way, message)
                .or_else(|| version_upgrade::refusal(target, self.survivors))
                .or_else(|| self.leader_can_be_chosen());
            return refusal.map_or(Ok(Procedure::RecoveryLeader), Err);
        }

        if !on_raft.is_empty() && Behavior::RecoveryLeader.holds(release) && !has_begun {
            return self.leader_can_be_chosen().map_or(Ok(Procedure::RecoveryLeader), Err);
        }
        if let Some(refusal) = self.two_series() {
            return Err(refusal);
        }

        if Behavior::StartConditions.holds(release) {
            let message = "This release recovers only a cluster whose schema and topology are on \
                           Raft, but these survivors lack a marker of that. Do not restart them, \
                           and ask ScyllaDB's support.";
            return Err(RecoveryReason::new(
                RefusalCode::TopologyDiffers,
                names(self.survivors),
                message,
            ));
        }

        // The other procedure empties the topology before any survivor joins a new group.
        let has_followed_leader = |node: &Survivor<'_>| {
            node.reached == RecoveryStage::Joined
                && node.facts.stored_topology == Migration::Raft
                && node.facts.has(Behavior::RecoveryLeader)
        };

        let message = "The node is in a group 0 without the declared hosts. Check their host ids. \
                       If a recovery with recovery_leader is under way, start each survivor, and \
                       resolve what `group0-operator health` says about it. Then try again.";
        if let Some(refusal) = self.if_any(RefusalCode::AlreadyBegun, has_followed_leader, message)
        {
            return Err(refusal);
        }

        let tablets = self.those(|node| node.details.has_tablets);
        if !tablets.is_empty() {
            let message = format!(
                "Some tables use tablets. After a recovery through the state `recovery`, the \
                 cluster would look healthy but crash at the next CREATE TABLE. {}",
                self.alternatives()
            );
            return Err(RecoveryReason::new(RefusalCode::Tablets, names(self.survivors), message)
                .leading_to(NextStep::NewCluster));
        }

        Ok(Procedure::RecoveryState)
    }

    /// Refuses a stored state that no release writes, because its meaning is unknown.
    fn unknown_state(&self) -> Option<RecoveryReason> {
        let is_unknown = |node: &Survivor<'_>| matches!(&node.facts.schema, Migration::Moving(state) if state != "synchronize");
        let message = "group0_upgrade_state in system.scylla_local has a value that ScyllaDB does \
                       not write. Find out who has changed it, and ask ScyllaDB's support.";
        self.if_any(RefusalCode::UnknownState, is_unknown, message)
    }

    /// Refuses to continue with the state `recovery` where the other procedure is the right one, as
    /// long as nothing was deleted. From 2026.2 on, a node with that state does not start.
    fn wrong_procedure(&self, release: Release) -> Option<RecoveryReason> {
        let stored = self.those(|node| node.facts.schema == Migration::Recovery);
        let is_intact = |node: &Survivor<'_>| {
            node.facts.stored_topology == Migration::Raft
                && node.reached <= RecoveryStage::InRecovery
                && self.situation.lost.iter().all(|host| self.members.contains_key(host))
        };
        let is_wrong = Behavior::StartConditions.holds(release)
            || (Behavior::RecoveryLeader.holds(release) && self.survivors.iter().all(is_intact));

        let restart = if self.survivors.iter().any(|node| node.reached == RecoveryStage::InRecovery)
        {
            " Then restart those that run in recovery mode."
        } else {
            ""
        };
        let message = format!(
            "The node has the state `recovery` stored, which is the wrong procedure for this \
             cluster. Do not restart the node with it. Run on each of these nodes in cqlsh: \
             {RESET_STATE};{restart} Afterwards, this command prints the right plan."
        );

        (is_wrong && !stored.is_empty())
            .then(|| RecoveryReason::new(RefusalCode::AlreadyBegun, stored, message))
    }

    /// Refuses to choose a recovery leader unless every survivor reports its commit index. A
    /// missing index may mean that a recovery is already under way and has deleted that survivor's
    /// group 0 data. The leader of that recovery must not change.
    fn leader_can_be_chosen(&self) -> Option<RecoveryReason> {
        let is_unknown = |node: &Survivor<'_>| {
            node.facts.group.is_none_or(|group| !node.details.committed.contains_key(&group))
        };
        let message = "The node does not report its group 0 commit index, so no recovery leader \
                       can be chosen. If a recovery is under way, start its leader: that leader \
                       must not change while other nodes wait for it.";

        let applying = "One survivor has the highest commit index, and another the newest \
                        history. A node is still applying its log. Try again in a minute. If \
                        nothing has changed by then, restart the survivors one after the other.";
        let is_applying = leader::choose(self.survivors).is_none();

        self.if_any(RefusalCode::AlreadyBegun, is_unknown, message).or_else(|| {
            is_applying
                .then(|| RecoveryReason::new(RefusalCode::SurvivorUnstable, vec![], applying))
        })
    }

    /// Refuses the state `recovery` for survivors of different series, on which it has never run.
    fn two_series(&self) -> Option<RecoveryReason> {
        let releases: BTreeSet<Release> =
            self.survivors.iter().filter_map(|node| node.facts.version.parse().ok()).collect();
        let (oldest, newest) = (releases.first()?, releases.last()?);
        if oldest.series() == newest.series() {
            return None;
        }

        let message = format!(
            "The survivors run {oldest} and {newest}, which have no procedure in common. {}",
            self.alternatives()
        );
        Some(
            RecoveryReason::new(RefusalCode::MixedReleases, names(self.survivors), message)
                .leading_to(NextStep::NewCluster),
        )
    }

    /// Names the ways for survivors that no procedure recovers on their releases, the best first.
    fn alternatives(&self) -> String {
        let nodes: Vec<_> = self.survivors.iter().map(|node| node.facts).collect();
        let warning = "Change no release yourself: such a node needs a majority to start.";
        if let Some(obstacle) = self.forbids_new_release() {
            return format!(
                "{obstacle} {warning} Bring a lost voter back if you can. Otherwise {NEW_CLUSTER}"
            );
        }

        match Way::of(&nodes, true) {
            Way::Jump(target) => format!(
                "{warning} The survivors can rejoin with {target}, which ScyllaDB does not \
                 document. For that plan, {}. Otherwise {NEW_CLUSTER}",
                (self.situation.supervisor.wording.new_release)(target)
            ),
            _ => format!("{warning} Bring a lost voter back if you can. Otherwise {NEW_CLUSTER}"),
        }
    }

    /// Returns the oldest release of the survivors.
    fn release(&self) -> Result<Release, RecoveryReason> {
        let mut releases = BTreeSet::new();
        let mut unknown = BTreeSet::new();
        for version in self.survivors.iter().map(|node| node.facts.version.as_str()) {
            match version.parse::<Release>() {
                Ok(release) if release.can_recover() => releases.insert(release),
                _ => unknown.insert(version),
            };
        }

        releases.pop_first().filter(|_| unknown.is_empty()).ok_or_else(|| {
            let message = format!(
                "This program has no recovery procedure for release {}. It supports 5.2 to 6.2, \
                 and 2023.1 and later. Follow ScyllaDB's manual for your release.",
                Vec::from_iter(unknown).join(", ")
            );
            RecoveryReason::new(RefusalCode::UnknownRelease, vec![], message)
        })
    }
}
