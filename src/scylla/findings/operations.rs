//! Findings about operations that cannot go on, take long, or have failed.

use super::{
    Cluster, STUCK_AFTER, about,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
    named,
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::{Member, State},
            operations::Operation,
        },
        facts::{
            cluster::{TabletMove, TopologyRequest},
            states::{TabletWork, has_barrier},
        },
        release::Behavior,
    },
    text::listed,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The most failed requests that are shown.
const FAILURES_MAX: usize = 3;

impl Cluster<'_> {
    pub(super) fn of_operations(&self) -> Vec<ExplainedFinding> {
        let operations = self.operations();
        let held_up = self.blocked(&operations).or_else(|| self.waiting_barrier(&operations));
        let is_certain = |it: &ExplainedFinding| it.grade == Grade::Certain;
        let tablet = self
            .slow_tablet()
            .filter(|slow| held_up.as_ref().is_none_or(|it| !is_certain(it) && is_certain(slow)));
        let mut all: Vec<_> = held_up.into_iter().chain(tablet).collect();
        all.extend(self.slow_operation(&operations).filter(|_| !all.iter().any(is_certain)));
        all.extend(self.moving_tablets().filter(|_| all.is_empty()));
        all.into_iter().chain(self.failures()).chain(self.abandoned()).collect()
    }

    /// Returns a finding if an operation waits for a member that cannot answer its barrier.
    fn blocked(&self, operations: &[Operation]) -> Option<ExplainedFinding> {
        let is_subject = |it: &Member| operations.iter().any(|op| op.host == Some(it.host_id));
        let blockers = self.those(|it| {
            matches!(it.state, State::Down | State::Frozen | State::Halted | State::Behind)
                && !is_subject(it)
        });
        let waiting: Vec<_> = operations.iter().map(|it| it.description.as_str()).collect();
        let message = "An operation waits for this node, and all later ones wait behind it.";
        let finding = about(&blockers, Code::OperationBlocked, message);
        let mut finding = finding.filter(|_| self.stands_still())?.shown_by(listed(&waiting));
        // ScyllaDB excludes a host only after it has noticed its death.
        let dead = blockers.iter().filter(|it| it.state == State::Down && it.mode.is_none());
        let dead: Vec<_> = dead.map(|member| member.host_id).collect();
        let first_up = self.in_state(State::Up).into_iter().next();
        let can_exclude = self.reference.has(Behavior::ExcludeNode)
            && self.quorum().is_some_and(crate::plan::quorum::Quorum::is_majority);
        if let Some(on) = first_up.filter(|_| can_exclude && !dead.is_empty()) {
            let exclude = Remedy::Exclude(dead);
            finding.operations.push((on.node.clone(), exclude));
            finding.remedy = "It goes on when the node is back. Only if the node is permanently \
                              lost, exclude it: it can then never start again."
                .into();
        }
        Some(finding)
    }

    /// Returns a finding about moves that stand still. A slow move looks the same as a stuck one, so
    /// only its age decides. A repair may take any time.
    fn slow_tablet(&self) -> Option<ExplainedFinding> {
        let age = |it: &TabletMove| it.began.map_or(SignedDuration::ZERO, |at| self.age(at));
        // Other tablets can keep the version growing while one never arrives.
        let stands = |it: &&TabletMove| {
            TabletWork::read(&it.kind) != TabletWork::Other
                && !has_barrier(&it.stage)
                && (self.stands_still() || age(it) >= self.stuck_after.max(STUCK_AFTER))
        };
        let mut standing: Vec<_> = self.moves().iter().filter(stands).collect();
        let oldest = *standing.first()?;
        let is_stuck = oldest.began.is_some() && age(oldest) >= self.stuck_after;
        standing.retain(|it| !is_stuck || age(it) >= self.stuck_after);
        let targets: BTreeSet<_> =
            standing.iter().filter_map(|it| it.target.or(it.source)).collect();
        let targets = self.those(|member| targets.contains(&member.host_id));
        let since = oldest.began.map(|at| format!(", began {} ago", self.ago(at)));
        let evidence = self.describe(oldest) + &since.unwrap_or_default();
        Some(if is_stuck {
            let message =
                "A tablet does not arrive at this node, and other operations wait for it.";
            let remedy =
                "Look for streaming errors in the node's log, and for a limit on the throughput.";
            let finding = about(&targets, Code::TabletMoveSlow, message)?
                .shown_by(evidence)
                .on_each(&Remedy::Log);
            // A replacement that is killed never starts again.
            let is_new = targets.iter().any(|it| it.state != State::Up)
                || standing.iter().any(|it| TabletWork::read(&it.kind) == TabletWork::Rebuild);
            if is_new {
                finding.remedy(format!("{remedy} Do not stop the node."))
            } else {
                let last =
                    "If nothing arrives, kill and start the node: the migration then begins again.";
                finding
                    .remedy(format!("{remedy} {last}"))
                    .on_each(&Remedy::Kill)
                    .fixed_by(Fix::Interrupt)
            }
        } else {
            let message = "A tablet is on its way to this node, and has made no step between two \
                           samples. That is normal for a large tablet. It becomes a problem when \
                           it has taken too long (--stuck-after).";
            about(&targets, Code::TabletMoveSlow, message)?.shown_by(evidence).graded(Grade::Early)
        })
    }

    /// Returns a finding about old operations that show no step. Streaming of vnodes shows none either.
    fn slow_operation(&self, operations: &[Operation]) -> Option<ExplainedFinding> {
        let is_old = |at: Timestamp| self.age(at) >= self.stuck_after;
        let stepped = self.cluster_facts.activity.as_ref().and_then(|it| it.stepped);
        let advances =
            self.before.is_some_and(|it| it.topology_version != self.now.topology_version)
                || (!self.moves().is_empty() && stepped.is_some_and(|at| !is_old(at)));
        let is_requested =
            |it: &&Operation| self.requests().any(|request| Some(request.began) == it.since);
        let slow: Vec<_> = operations
            .iter()
            .filter(is_requested)
            .filter(|it| !advances && it.since.is_some_and(is_old))
            .collect();
        let (oldest, began) =
            slow.iter().filter_map(|it| Some((it, it.since?))).min_by_key(|it| it.1)?;
        let nodes = slow.iter().filter_map(|it| Some(self.name(it.host?))).collect();
        let message =
            "An operation takes longer than --stuck-after, and all later ones wait behind it.";
        let remedy = "If data still flows, wait, and raise --stuck-after. Otherwise read the logs \
                      of its node and of the leader.";
        let finding = named(Code::OperationSlow, nodes, message)
            .remedy(remedy)
            .on_each(&Remedy::Nodetool("netstats"));
        Some(finding.shown_by(format!("{}, for {}", oldest.description, self.ago(began))))
    }

    fn abandoned(&self) -> Option<ExplainedFinding> {
        let request = self.requests().find(|it| it.is_abandoned)?;
        let message = "A request was never marked done, but the topology no longer refers to it. \
                       It blocks nothing.";
        Some(ExplainedFinding::new(Code::AbandonedRequest, message).shown_by(format!(
            "{}, {} ago",
            request.kind,
            self.ago(request.began)
        )))
    }

    fn moving_tablets(&self) -> Option<ExplainedFinding> {
        let message = "Tablets are migrating, which is normal.";
        self.moves().first().map(|_| ExplainedFinding::new(Code::TabletsMoving, message))
    }

    fn failures(&self) -> impl Iterator<Item = ExplainedFinding> {
        let finding = |request: &TopologyRequest| {
            let (error, ended) = request.error.as_ref().zip(request.ended)?;
            let message = format!(
                "An operation ({}) has failed, and is over. It blocks nothing.",
                request.kind.replace('_', " ")
            );
            let is_gone = request.host.is_some_and(|host| self.reference.removed.contains(&host));
            let remedy = if is_gone { "To try again, wipe the new node first." } else { "" };
            Some(ExplainedFinding {
                hosts: request.host.into_iter().collect(),
                nodes: request.host.iter().map(|host| self.name(*host)).collect(),
                ..ExplainedFinding::new(Code::OperationFailed, message)
                    .shown_by(format!("{} ago: {error}", self.ago(ended)))
                    .remedy(remedy)
            })
        };
        self.requests().filter_map(finding).take(FAILURES_MAX)
    }
}
