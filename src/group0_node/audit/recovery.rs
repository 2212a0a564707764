//! Checks the part of a plan that prepares or carries out a recovery. The rules read the
//! observation, the actions, the old journal and the new journal. They do not rely on the planner's
//! conclusions, so they can also detect mistakes in them.

use crate::{
    crd::{Group0UpgradeSpec, RecoveryMode},
    group0_node::node::{Observation, ObservedNode},
    observation::{HostId, NodeName, Part, PlanState, StoredPlan, UpgradeState},
    plan::{Plan, timing::answer_max},
    stored::journal::{Action, Donor, Journal, Loss, Recovery, RecoveryStep, plan_hash},
};

/// Returns the violations of a plan that prepares or carries out a recovery.
pub(super) fn audit(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    before: &Journal,
    plan: &Plan,
) -> Vec<String> {
    let Some(recovery) = plan.journal.recovery.as_ref() else {
        return plan_is_unchanged(before, plan).into_iter().collect();
    };
    let audit = Audit { spec, observed, before, plan, recovery };
    let rules = [
        plan_is_unchanged(before, plan),
        audit.recovery_is_needed(),
        audit.excluded_hosts_are_dead(),
        audit.requests_go_to_survivors(),
        audit.fence_after_all_stored_the_plan(),
        audit.recovery_mode_after_all_fenced(),
        audit.roll_forward_in_recovery_mode(),
        audit.reset_after_all_rolled_forward(),
        audit.approved_first(),
        audit.leave_after_all_reset(),
        audit.not_withdrawn_after_no_return(),
        audit.survivors_see_each_other(),
    ];
    rules.into_iter().flatten().collect()
}

/// Whether a restart of this node is a step of a recovery: the recovery is approved, and the node
/// is one of its survivors. For such a restart, the rules in this file replace the usual rule, "all
/// other nodes must serve clients".
pub(super) fn is_of_recovery(observed: &Observation, plan: &Plan, node: &NodeName) -> bool {
    let node = observed.nodes.get(node).and_then(|view| view.node.known());
    let host = node.map(|node| node.host);
    let recovery = plan.journal.recovery.as_ref().filter(|recovery| recovery.is_active());
    recovery.zip(host).is_some_and(|(recovery, host)| {
        recovery.approved_at.is_some() && recovery.plan.survivors.contains(&host)
    })
}

/// Returns a violation if this reconcile changes the recorded recovery plan or a related decision,
/// such as which survivor's log is kept. Only a recovery plan with a higher number may replace the
/// recorded one.
fn plan_is_unchanged(before: &Journal, plan: &Plan) -> Option<String> {
    let former = before.recovery.as_ref()?;
    let Some(next) = plan.journal.recovery.as_ref() else {
        return Some("to delete the record of the last recovery".into());
    };
    if next.plan.number > former.plan.number {
        return None;
    }
    let kept = next.plan == former.plan
        && (former.donor.is_none() || next.donor == former.donor)
        && (former.reset_at.is_none() || next.reset_at == former.reset_at)
        && (former.withdrawn.is_none() || next.withdrawn.is_some());
    (!kept)
        .then(|| format!("to change recovery plan {}, which must never change", former.plan.number))
}

struct Audit<'a> {
    spec: &'a Group0UpgradeSpec,
    observed: &'a Observation,
    before: &'a Journal,
    plan: &'a Plan,
    recovery: &'a Recovery,
}

impl Audit<'_> {
    fn nodes(&self) -> impl Iterator<Item = (&NodeName, &ObservedNode)> {
        let limit = answer_max(self.spec);
        self.observed.nodes.iter().filter_map(move |(name, view)| match &view.node {
            Part::Known { value, age } if *age <= limit => Some((name, value)),
            _ => None,
        })
    }

    /// The nodes that were not permanently removed. A removed node still reports the group from
    /// which it was removed.
    fn members(&self) -> impl Iterator<Item = &ObservedNode> {
        self.nodes().map(|(_, node)| node).filter(|node| !self.is_removed(node.host))
    }

    /// Whether any node reports that it has permanently removed this host. The age of the report
    /// does not matter, because a removal is never undone.
    fn is_removed(&self, host: HostId) -> bool {
        let nodes = || self.observed.nodes.values().filter_map(|view| view.node.known());
        nodes().any(|node| node.evidence.removed.contains(&host))
    }

    fn node(&self, name: &NodeName) -> Option<&ObservedNode> {
        self.observed.nodes.get(name).and_then(|view| view.node.known())
    }

    fn requests(&self) -> impl Iterator<Item = (&NodeName, u64, RecoveryStep)> {
        self.plan.actions.iter().filter_map(|action| match action {
            Action::Recover { node, plan, verb } => Some((node, *plan, *verb)),
            _ => None,
        })
    }

    fn requests_any(&self, of: fn(RecoveryStep) -> bool) -> bool {
        self.requests().any(|(_, number, verb)| number == self.recovery.plan.number && of(verb))
    }

    /// Returns the first survivor that does not answer, or for which `holds` returns `false`.
    fn not_all(&self, holds: impl Fn(&ObservedNode) -> bool) -> Option<HostId> {
        self.without(holds).next()
    }

    /// Returns the survivors that do not answer, or for which `holds` returns `false`.
    fn without(&self, holds: impl Fn(&ObservedNode) -> bool) -> impl Iterator<Item = HostId> {
        let holds_of =
            move |host: &HostId| self.nodes().any(|(_, node)| node.host == *host && holds(node));
        self.recovery.plan.survivors.iter().copied().filter(move |host| !holds_of(host))
    }

    fn stored<'b>(&self, node: &'b ObservedNode) -> Option<&'b StoredPlan> {
        node.evidence.plan.as_ref().filter(|it| {
            it.plan.number == self.recovery.plan.number && it.plan.text == self.recovery.plan.text
        })
    }

    fn is_at_least(&self, node: &ObservedNode, state: PlanState) -> bool {
        self.stored(node).is_some_and(|it| it.state >= state && it.state != PlanState::Withdrawn)
    }

    /// Returns a violation if this reconcile begins a recovery while group 0 works. Group 0 works
    /// if a majority of its voters answer and have completed the upgrade. The operator may still
    /// take over a recovery that the nodes have already begun.
    fn recovery_is_needed(&self) -> Option<String> {
        let former = self.before.recovery.as_ref();
        let is_new = former.is_none_or(|former| former.plan.number != self.recovery.plan.number);
        let begins = |verb| {
            matches!(
                verb,
                RecoveryStep::PrepareFence | RecoveryStep::Fence | RecoveryStep::EnterRecovery
            )
        };
        let may_end = self.recovery.reset_at.is_none() && !self.recovery.forward_only;
        let is_begun = is_new || (may_end && self.requests_any(begins));
        if !is_begun {
            return None;
        }
        let voters = self
            .members()
            .filter_map(|node| node.group.as_ref())
            .map(|group| &group.voters)
            .max_by_key(|it| it.len());
        let is_final = |node: &ObservedNode| node.state == Ok(UpgradeState::PostRaft);
        let whole = voters.filter(|voters| {
            self.members().filter(|node| is_final(node) && voters.contains(&node.host)).count() * 2
                > voters.len()
        });
        let adopted =
            is_new && self.nodes().any(|(_, node)| self.is_at_least(node, PlanState::Fenced));
        (whole.is_some() && !adopted)
            .then(|| "to begin a recovery although group 0 has a working majority".into())
    }

    fn is_alive(&self, host: HostId) -> bool {
        self.nodes()
            .any(|(_, node)| node.host == host || node.peers.get(&host).is_some_and(|peer| peer.up))
    }

    /// Returns a violation if a recovery continues although one of its excluded hosts is alive. The
    /// operator must withdraw such a recovery, unless the recovery has passed its point of no
    /// return. The rule does not apply to a host that a node has already removed permanently.
    fn excluded_hosts_are_dead(&self) -> Option<String> {
        let goes_on = self.requests().any(|(_, _, verb)| verb != RecoveryStep::LiftFence);
        let may_still_end =
            self.before.recovery.as_ref().is_none_or(|former| former.reset_at.is_none());
        let mut nodes = self.observed.nodes.values().filter_map(|view| view.node.known());
        let adopts = nodes.any(|node| self.is_at_least(node, PlanState::Resetting));
        let alive = self
            .recovery
            .plan
            .excluded
            .iter()
            .find(|host| self.is_alive(**host) && !self.is_removed(**host))?;
        (goes_on && may_still_end && !adopts)
            .then(|| format!("to remove host {alive} by a recovery, although this host is alive"))
    }

    fn requests_go_to_survivors(&self) -> Option<String> {
        let is_survivor = |node: &NodeName| {
            self.node(node).is_some_and(|it| self.recovery.plan.survivors.contains(&it.host))
        };
        let wrong = self.requests().find(|(node, number, verb)| {
            let is_leftover =
                *verb == RecoveryStep::LiftFence && *number != self.recovery.plan.number;
            let is_its = is_survivor(node) && *number == self.recovery.plan.number;
            !(is_leftover || is_its)
        });
        wrong.map(|(node, number, verb)| {
            format!(
                "to ask for step {} of recovery plan {number} on {node}, although that plan is not \
                 the current one, or {node} is not one of its survivors",
                verb.name()
            )
        })
    }

    fn fence_after_all_stored_the_plan(&self) -> Option<String> {
        let missing = self.not_all(|node| self.is_at_least(node, PlanState::Prepared))?;
        self.requests_any(|verb| verb == RecoveryStep::Fence).then(|| {
            format!(
                "to make survivors ignore the lost hosts although host {missing} has not stored \
                 the recovery plan"
            )
        })
    }

    fn recovery_mode_after_all_fenced(&self) -> Option<String> {
        let missing = self.not_all(|node| self.is_at_least(node, PlanState::Fenced))?;
        self.requests_any(|verb| verb == RecoveryStep::EnterRecovery).then(|| {
            format!(
                "to put nodes into recovery mode although host {missing} does not ignore the lost \
                 hosts yet"
            )
        })
    }

    fn roll_forward_in_recovery_mode(&self) -> Option<String> {
        let inside = |node: &ObservedNode| {
            node.evidence.in_recovery && self.is_at_least(node, PlanState::Fenced)
        };
        let rolls = self.requests().find_map(|(node, _, verb)| match verb {
            RecoveryStep::RollForward { donor } => Some((node, donor)),
            _ => None,
        });
        let (node, donor) = rolls?;
        if self.recovery.donor != Some(Donor::Host(donor)) {
            return Some(format!(
                "to copy the schema of host {donor}, which is not the survivor that was chosen as \
                 the source of the schema"
            ));
        }
        let is_donor = self.node(node).is_some_and(|it| it.host == donor);
        let donor_is_ready = self
            .nodes()
            .any(|(_, it)| it.host == donor && self.stored(it).is_some_and(|it| it.rolled_forward));
        match self.not_all(inside) {
            Some(host) => {
                Some(format!("to copy schemas although host {host} is not in recovery mode"))
            }
            None if !is_donor && !donor_is_ready => Some(format!(
                "to copy the schema of host {donor}, which has not applied its own Raft log yet"
            )),
            None => None,
        }
    }

    /// Returns a violation if the operator requests a step of a recovery plan before that plan is
    /// approved. Only the withdrawal of the plan needs no approval.
    fn approved_first(&self) -> Option<String> {
        let is_taken_for_approved = self.recovery.approved_at.is_some();
        if is_taken_for_approved && !self.is_approved() {
            return Some("to treat an unapproved recovery plan as approved".into());
        }
        let requests = self.requests_any(|verb| verb != RecoveryStep::LiftFence);
        (requests && !is_taken_for_approved)
            .then(|| "to carry out a recovery plan that is not approved".into())
    }

    fn reset_after_all_rolled_forward(&self) -> Option<String> {
        if !self.requests_any(|verb| verb == RecoveryStep::ResetGroup0) {
            return None;
        }
        if self.recovery.reset_at.is_none() {
            return Some(
                "to delete the old group 0 before the decision to delete it is recorded in status"
                    .into(),
            );
        }
        if !self.is_approved() {
            return Some("to delete the old group 0 without approval".into());
        }
        let is_saved = |node: &ObservedNode| match self.stored(node) {
            Some(stored) if stored.state == PlanState::Fenced => {
                let is_forward = stored.rolled_forward
                    || self.recovery.donor == Some(Donor::Nobody)
                    || self.has_begun();
                node.evidence.in_recovery && is_forward
            }
            Some(stored) => matches!(stored.state, PlanState::Resetting | PlanState::Done),
            None => false,
        };
        let is_first = !self.has_begun();
        let missing = if is_first { self.not_all(is_saved) } else { None };
        missing.map(|host| {
            format!("to delete the old group 0 although host {host} is not ready for that")
        })
    }

    /// Whether this recovery passed its point of no return in an earlier reconcile. All survivors
    /// were checked before that point, so a survivor that does not answer now need not be checked
    /// again.
    fn has_begun(&self) -> bool {
        let journalled = self.before.recovery.as_ref().is_some_and(|former| {
            former.plan.number == self.recovery.plan.number && former.reset_at.is_some()
        });
        journalled || self.nodes().any(|(_, node)| self.is_at_least(node, PlanState::Resetting))
    }

    /// Whether the recovery plan is approved. Any one of these is enough:
    ///
    /// - `spec.recovery.approvedPlanHash` matches the hash of the recovery plan.
    /// - The mode is `Automatic`, every excluded host is proven lost, and `needs_human` is not set.
    /// - The journal or a node shows that the recovery plan was approved earlier.
    fn is_approved(&self) -> bool {
        let was = self.before.recovery.as_ref();
        let by_hash =
            self.spec.recovery.approved_plan_hash.as_ref() == Some(&plan_hash(&self.recovery.plan));
        let is_proven = |host: &HostId| {
            let proof =
                self.plan.journal.unresponsive.get(host).and_then(|it| it.evidence.as_ref());
            proof.is_some_and(|proof| proof.loss != Loss::NodeDeleted)
        };
        let standing = self.spec.recovery.mode == RecoveryMode::Automatic
            && self.recovery.plan.excluded.iter().all(is_proven);
        let before = was.is_some_and(|was| {
            was.plan.number == self.recovery.plan.number && was.approved_at.is_some()
        });
        by_hash || (standing && !self.recovery.needs_human) || before || self.has_begun()
    }

    fn leave_after_all_reset(&self) -> Option<String> {
        let missing = self.not_all(|node| self.is_at_least(node, PlanState::Resetting))?;
        self.requests_any(|verb| verb == RecoveryStep::LeaveRecovery).then(|| {
            format!("to end recovery mode although host {missing} has not deleted its old group 0")
        })
    }

    fn not_withdrawn_after_no_return(&self) -> Option<String> {
        let lifts = self.requests_any(|verb| verb == RecoveryStep::LiftFence);
        (lifts && self.recovery.reset_at.is_some())
            .then(|| "to withdraw the recovery plan after its point of no return".into())
    }

    /// Returns a violation if this reconcile restarts one survivor while another survivor may be
    /// down. The restart is allowed only if every survivor answers and sees the current process of
    /// every other survivor as up. As exceptions, the check ignores:
    ///
    /// - a survivor that is now lost, if the recovery plan was withdrawn or has passed its point of
    ///   no return;
    /// - a survivor that does not answer, if the recovery plan was withdrawn and the restart takes
    ///   a node out of recovery mode.
    ///
    /// The check does not require that the survivors have exchanged schemas, because a node in
    /// recovery mode does not exchange schemas with a node in normal mode.
    fn survivors_see_each_other(&self) -> Option<String> {
        let restarted = self.plan.actions.iter().find_map(|action| match action {
            Action::Restart { node, .. } if is_of_recovery(self.observed, self.plan, node) => {
                Some(node)
            }
            _ => None,
        })?;
        let sees = |node: &ObservedNode| {
            let others = self.nodes().filter(|(_, it)| {
                it.host != node.host && self.recovery.plan.survivors.contains(&it.host)
            });
            others.into_iter().all(|(_, other)| {
                node.peers
                    .get(&other.host)
                    .is_some_and(|peer| peer.up && peer.generation == other.generation)
            })
        };
        let needs_nobody = self.recovery.withdrawn.is_some() || self.recovery.reset_at.is_some();
        // The restart returns the node to its group, which may have no majority without this node.
        let leaves = self.recovery.withdrawn.is_some()
            && self.node(restarted).is_some_and(|it| {
                it.state == Ok(UpgradeState::Recovery) && !it.evidence.recovery_stored
            });
        let is_away = |host: &HostId| leaves && !self.nodes().any(|(_, it)| it.host == *host);
        let record =
            |host: &HostId| self.plan.journal.unresponsive.get(host).filter(|_| needs_nobody);
        let is_lost = |host: &HostId| {
            record(host).is_some_and(|it| it.since.is_some() && it.evidence.is_some())
        };
        let missing = self.without(sees).find(|host| !is_lost(host) && !is_away(host))?;
        Some(format!(
            "to restart {restarted} although host {missing} does not answer, or does not see \
             another survivor up"
        ))
    }
}
