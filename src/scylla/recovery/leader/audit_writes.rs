//! The step that ends the audit writes which would block a replacement or a removal. It comes before them, because a
//! restart beside a waiting barrier rolls the new node back.

use super::LeaderRecovery;
use crate::{
    crd::Consistency,
    plan::{finding::Code, step_failure::StepFailure},
    scylla::{
        cluster::{audit_writes::deadline, members::Member, view::View},
        facts::{cluster::ClusterFacts, options::FileOptions, states::Work},
        findings::{self, STUCK_AFTER},
        procedure::request::{NodeRequest, Request},
        recovery::steps::{RecoveryStep, StepKind},
        stop_check::{StopCheck, verdict::StopCode},
    },
    stored::journal::Mark,
    text::listed,
};
use k8s_openapi::jiff::Timestamp;

/// A login during the stop of one node can leave such a write on another, so restarts could alternate for ever.
const RESTARTS_MAX: usize = 2;

const WAIT: &str = "Wait for the audit writes of logins";

/// The verdict on a restart of the nodes that have such writes.
enum Restart {
    Harmless,
    /// A person may accept this cost.
    Costly(String),
    /// The node might not come back as it is.
    Forbidden {
        node: String,
        why: String,
    },
}

impl LeaderRecovery<'_> {
    /// Returns `None` unless a survivor has such writes, and ScyllaDB has not begun the work that they block.
    pub(super) fn audit_writes(&self) -> Option<RecoveryStep> {
        let mut vitals = self.situation.cluster_facts.vitals.values();
        if !vitals.any(|vitals| vitals.pending_audit_writes() > Some(0))
            || self.new_group().is_none()
            || self.lost_members().is_empty()
        {
            return None;
        }

        // A pod begins its next attempt as soon as it has an empty disk, so this step comes before that retry.
        let failure = match self.step_failure() {
            None => String::new(),
            Some(StepFailure::ReplacementFailed { host, error })
                if self.situation.supervisor.keeps_places =>
            {
                format!("The replacement of host {host} has failed: {error}. ")
            }
            Some(_) => return None,
        };

        let cluster_facts = self.facts_with_files();
        let placement = self.placement().ok_or("they are being read");
        let view = View::of(&cluster_facts)?.with_placement(placement);
        if changes_members(&view) {
            return None;
        }

        let holders = view.audit_write_holders();
        if holders.is_empty() {
            return None;
        }

        let names: Vec<_> = holders.iter().map(|member| &member.node).collect();
        let cause = format!(
            "{failure}Audit writes of logins on {} wait for a lost node. They block every replacement \
             and removal until they time out {}.",
            listed(&names),
            deadline(view.audit_writes_end(&holders))
        );

        let restarts = || names.iter().map(|name| NodeRequest::new(name, Request::Restart));
        let waiting = |note: String, orders| RecoveryStep {
            only_waits: true,
            ..RecoveryStep::new(StepKind::EndAuditWrites, WAIT, &note, orders)
        };

        Some(match self.restart_of(&view, &holders) {
            Restart::Harmless => {
                let title = format!("Restart {}, one after the other", listed(&names));
                let note =
                    format!("{cause} A restart ends them, and the pre-stop check allows it.");
                RecoveryStep::new(StepKind::EndAuditWrites, &title, &note, restarts().collect())
            }
            Restart::Costly(cost) => waiting(
                format!(
                    "{cause} Only waiting is safe. {cost} To continue sooner at that cost, restart \
                     each of these nodes yourself, one after the other."
                ),
                restarts().collect(),
            ),
            Restart::Forbidden { node, why } => waiting(
                format!("{cause} Only waiting is safe. Do not restart {node}: {why}"),
                vec![NodeRequest::new(&node, Request::Nodetool("status".into()))],
            ),
        })
    }

    fn facts_with_files(&self) -> ClusterFacts {
        let mut cluster_facts = self.situation.cluster_facts.clone();
        if !self.situation.supervisor.shares_settings {
            for (name, file) in &self.situation.configurations {
                cluster_facts
                    .files
                    .extend(FileOptions::of_file(file).map(|file| (name.clone(), file)));
            }
        }

        cluster_facts
    }

    /// Returns the worst verdict on these members. To restart only some of them would gain nothing.
    fn restart_of(&self, view: &View<'_>, holders: &[&Member]) -> Restart {
        let findings = findings::of(view, STUCK_AFTER);
        let stop_check = StopCheck {
            view,
            findings: &findings,
            levels: &Consistency::USUAL,
            ignored: &[],
            allowed: &[Code::AuditWritesPending, Code::BarrierStuck],
        };
        let mut costs = Vec::new();

        for holder in holders {
            let node = &holder.node;
            let reasons = stop_check.stop(&[holder.host_id].into()).reasons;
            let of = |ground| reasons.iter().find(|objection| objection.code == ground);

            let hazard = self.situation.restart_hazards.get(node).map(|why| format!("{why}."));
            if let Some(why) = hazard.or_else(|| Some(of(StopCode::Unhealthy)?.message.clone())) {
                return Restart::Forbidden { node: node.clone(), why };
            }

            let started = view.vitals(holder).and_then(|vitals| vitals.started);
            if of(StopCode::Replicas).is_some() {
                costs.push(format!("While {node} restarts, requests at QUORUM would fail."));
            } else if of(StopCode::Voters).is_some() {
                costs.push(format!("While {node} restarts, group 0 would have no majority."));
            } else if let Some(objection) = reasons.first() {
                costs.push(objection.message.clone());
            } else if self.earlier_restarts(node, started) >= RESTARTS_MAX {
                costs.push(format!("{node} has restarted {RESTARTS_MAX} times, and has new ones."));
            }
        }

        if !self.keeps_group || self.journal().is_some_and(|begun| begun.replacing().is_some()) {
            costs.push("A restart can make requests fail, and can roll a new node back.".into());
        }
        costs.into_iter().next().map_or(Restart::Harmless, Restart::Costly)
    }

    fn earlier_restarts(&self, name: &str, present: Option<Timestamp>) -> usize {
        let is_earlier = |mark: &&Mark| {
            matches!(mark, Mark::AuditRestart { node, started }
                if node == name && Some(*started) != present.map(Timestamp::as_second))
        };

        self.journal().map_or(0, |begun| begun.marks().filter(is_earlier).count())
    }
}

/// Whether a living node joins, or a member leaves or is being removed.
fn changes_members(view: &View<'_>) -> bool {
    !view.living_joiners().is_empty()
        || view.operations().iter().any(|operation| operation.work() == Work::OfMember)
}
