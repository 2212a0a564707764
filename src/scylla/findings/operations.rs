//! Findings about operations that cannot go on, take long, or have failed.

use super::{
    Cluster, STUCK_AFTER,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    plan::{finding::Code, quorum::Quorum},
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
    pub(super) fn of_operations(&self) -> Vec<Finding> {
        let operations = self.operations();
        let blocked = self.blocked(&operations).or_else(|| self.waiting_barrier(&operations));
        let mut findings = Vec::from_iter(blocked);

        // A further explanation must be more certain than those before it.
        let is_explained = |findings: &[Finding]| findings.iter().any(Finding::is_certain);
        if let Some(slow) = self.slow_tablet()
            && (findings.is_empty() || (slow.is_certain() && !is_explained(&findings)))
        {
            findings.push(slow);
        }
        if !is_explained(&findings) {
            findings.extend(self.slow_operation(&operations));
        }
        if findings.is_empty() && !self.moves().is_empty() {
            let message = "Tablets are migrating, which is normal.";
            findings.push(Finding::new(Code::TabletsMoving, message));
        }

        let failures = self.requests().filter_map(|request| self.failure(request));
        findings.extend(failures.take(FAILURES_MAX));
        findings.extend(self.abandoned());
        findings
    }

    /// Returns a finding if an operation waits for a member that cannot answer its barrier.
    fn blocked(&self, operations: &[Operation]) -> Option<Finding> {
        if !self.stands_still() {
            return None;
        }

        let awaited = self.those(|member| {
            matches!(member.state, State::Down | State::Frozen | State::Halted | State::Behind)
                && operations.iter().all(|operation| operation.host != Some(member.host_id))
        });
        let waiting: Vec<_> = operations.iter().map(|operation| &operation.description).collect();
        let message = "An operation waits for this node, and all later ones wait behind it.";
        let finding = Finding::of_members(Code::OperationBlocked, &awaited, message)?
            .shown_by(listed(&waiting));

        // ScyllaDB excludes a host only after it has noticed its death.
        let is_dead = |member: &&&Member| member.state == State::Down && member.mode.is_none();
        let dead: Vec<_> = awaited.iter().filter(is_dead).map(|member| member.host_id).collect();
        let can_exclude = !dead.is_empty()
            && self.reference.has(Behavior::ExcludeNode)
            && self.quorum().is_some_and(Quorum::is_majority);

        if can_exclude && let Some(coordinator) = self.first_up() {
            let remedy = "It goes on when the node is back. Only if the node is permanently lost, \
                          exclude it: it can then never start again.";
            return Some(finding.irreversibly(remedy).on(&[coordinator], &NodeTask::Exclude(dead)));
        }

        Some(finding)
    }

    fn age_of(&self, tablet: &TabletMove) -> SignedDuration {
        tablet.began.map_or(SignedDuration::ZERO, |at| self.age(at))
    }

    /// A repair may take any time, and a barrier has its own finding.
    fn is_standing(&self, tablet: &TabletMove) -> bool {
        let streams =
            TabletWork::read(&tablet.kind) != TabletWork::Other && !has_barrier(&tablet.stage);

        // Other tablets can keep the version growing while one never arrives.
        streams && (self.stands_still() || self.age_of(tablet) >= self.stuck_after.max(STUCK_AFTER))
    }

    /// Returns a finding about moves that stand still. A slow move looks the same as a stuck one, so
    /// only its age decides.
    fn slow_tablet(&self) -> Option<Finding> {
        let mut standing: Vec<_> =
            self.moves().iter().filter(|tablet| self.is_standing(tablet)).collect();
        let oldest = *standing.first()?;
        let is_stuck = oldest.began.is_some_and(|at| self.age(at) >= self.stuck_after);
        if is_stuck {
            standing.retain(|tablet| self.age_of(tablet) >= self.stuck_after);
        }

        let hosts: BTreeSet<_> =
            standing.iter().filter_map(|tablet| tablet.target.or(tablet.source)).collect();
        let targets = self.those(|member| hosts.contains(&member.host_id));
        let evidence = match oldest.began {
            Some(at) => format!("{}, began {} ago", self.describe(oldest), self.ago(at)),
            None => self.describe(oldest),
        };

        if !is_stuck {
            let message = "A tablet is migrating to this node, and has made no progress between \
                           two samples. That is normal for a large tablet. It becomes a problem \
                           when it has taken too long (--stuck-after).";
            let finding = Finding::of_members(Code::TabletMoveSlow, &targets, message)?;
            return Some(finding.shown_by(evidence).graded(Grade::Early));
        }

        let message = "A tablet does not arrive at this node, and other operations wait for it.";
        let mut finding = Finding::of_members(Code::TabletMoveSlow, &targets, message)?
            .shown_by(evidence)
            .look("Look for streaming errors in the node's log, and for a limit on the throughput.")
            .on_each(&NodeTask::Log);

        // A replacement that is killed never starts again.
        let is_new = targets.iter().any(|member| member.state != State::Up)
            || standing.iter().any(|tablet| TabletWork::read(&tablet.kind) == TabletWork::Rebuild);
        if is_new {
            finding.remedy += " Do not stop the node.";
            return Some(finding);
        }

        finding.remedy +=
            " If nothing arrives, kill and start the node: the migration then begins again.";
        Some(finding.on_each(&NodeTask::Kill).fixed_by(Fix::Interrupt))
    }

    /// Returns a finding about old operations that show no step. Streaming of vnodes shows none
    /// either.
    fn slow_operation(&self, operations: &[Operation]) -> Option<Finding> {
        let is_old = |at: Timestamp| self.age(at) >= self.stuck_after;

        let stepped = self.cluster_facts.activity.as_ref().and_then(|activity| activity.stepped);
        let tablets_advance = !self.moves().is_empty() && stepped.is_some_and(|at| !is_old(at));
        let topology_advances =
            self.before.is_some_and(|before| before.topology_version != self.now.topology_version);
        if tablets_advance || topology_advances {
            return None;
        }

        let is_slow = |operation: &&Operation| {
            operation.since.is_some_and(is_old)
                && self.requests().any(|request| Some(request.began) == operation.since)
        };
        let slow: Vec<_> = operations.iter().filter(is_slow).collect();
        let oldest = slow.iter().min_by_key(|operation| operation.since)?;
        let nodes = slow.iter().filter_map(|operation| Some(self.name(operation.host?))).collect();

        let message =
            "An operation takes longer than --stuck-after, and all later ones wait behind it.";
        let evidence = format!("{}, for {}", oldest.description, self.ago(oldest.since?));
        let remedy = "If data still flows, wait, and raise --stuck-after. Otherwise read the logs \
                      of its node and of the leader.";
        let finding = Finding::of_nodes(Code::OperationSlow, nodes, message).shown_by(evidence);
        Some(finding.look(remedy).on_each(&NodeTask::Nodetool("netstats")))
    }

    fn failure(&self, request: &TopologyRequest) -> Option<Finding> {
        let error = request.error.as_ref().filter(|_| !self.is_superseded(request))?;
        let evidence = format!("{} ago: {error}", self.ago(request.ended?));
        let message = format!(
            "An operation ({}) has failed, and is over. It blocks nothing.",
            request.kind.replace('_', " ")
        );

        let mut finding = Finding::new(Code::OperationFailed, message).shown_by(evidence);
        if let Some(host) = request.host {
            finding.hosts.push(host);
            finding.nodes.push(self.name(host));
            if self.reference.removed.contains(&host) {
                finding = finding.irreversibly(format!(
                    "The host {host} can never join. To try again on its server, first wipe the \
                     data of that host."
                ));
            }
        }
        Some(finding)
    }

    /// Whether a later request has done what this one has failed to do.
    fn is_superseded(&self, failed: &TopologyRequest) -> bool {
        let adds_node = |request: &TopologyRequest| ["join", "replace"].contains(&&*request.kind);

        self.requests().any(|later| {
            let has_succeeded = later.ended.is_some() && later.error.is_none();
            let is_alike = (adds_node(later) && adds_node(failed))
                || (later.kind == failed.kind && later.host == failed.host);
            has_succeeded && later.began > failed.began && is_alike
        })
    }

    fn abandoned(&self) -> Option<Finding> {
        let request = self.requests().find(|request| request.is_abandoned)?;

        let message = "A request was never marked done, but the topology no longer refers to it. \
                       It blocks nothing.";
        let evidence = format!("{}, {} ago", request.kind, self.ago(request.began));
        Some(Finding::new(Code::AbandonedRequest, message).shown_by(evidence))
    }
}
