//! Findings about nodes that answer, but do not apply the log of group 0 as the others do.

use super::{
    Cluster, about, each,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::members::{Member, State},
        facts::cluster::{Barrier, Vitals},
    },
    text::{counted, shortened},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;

/// Linux gives a connection to a silent address up after two minutes. A peer may try twice.
const RECONNECTS_WITHIN: SignedDuration = SignedDuration::from_mins(5);

/// The request that tells a halted node from a slow one.
const READ_BARRIER: Remedy = Remedy::Rest("POST", "/raft/read_barrier?timeout=5");

impl Cluster<'_> {
    pub(super) fn of_logs(&self) -> impl Iterator<Item = ExplainedFinding> {
        [self.halted(), self.behind(), self.schemas(), self.unread(), self.without_rest()]
            .into_iter()
            .flatten()
    }

    fn halted(&self) -> Option<ExplainedFinding> {
        let halted = self.in_state(State::Halted);
        let message = "The node's Raft server has stopped after an error. The node still serves \
                       clients, with a schema and a topology that no longer change.";
        let remedy = "Look for that error in its log, and restart it.";
        let error = |it: &Member| match self.vitals(it).and_then(|it| it.barrier.known()) {
            Some(Barrier::Stopped(error)) => {
                format!("a read barrier fails: {}", shortened(error, 300))
            }
            _ => String::new(),
        };
        let finding = about(&halted, Code::Group0Halted, message)?;
        Some(
            finding
                .shown_by(each(&halted, error))
                .remedy(remedy)
                .on_each(&Remedy::Restart)
                .fixed_by(Fix::Interrupt),
        )
    }

    fn behind(&self) -> Option<ExplainedFinding> {
        let behind = self.in_state(State::Behind);
        let message = "The node is behind in group 0, and does not catch up. It serves clients \
                       with an old schema and topology.";
        let evidence = each(&behind, |it| {
            let age = self.vitals(it).and_then(Vitals::changed).map(|at| self.ago(at));
            let lag = it.lag.and_then(|lag| usize::try_from(lag).ok()).filter(|lag| *lag > 0);
            let lag = lag.map(|lag| format!(", and lacks {}", counted(lag, "commit")));
            let (age, lag) = (age.unwrap_or_default(), lag.unwrap_or_default());
            format!("in both samples its newest change is {age} old{lag}")
        });
        let finding = about(&behind, Code::Group0Behind, message)?.shown_by(evidence);
        let finding = finding.fixed_by(Fix::Interrupt);
        Some(if self.is_quorum_lost() {
            finding.remedy("No node can catch up without a majority. Restore that first.")
        } else if behind.iter().any(|member| self.has_just_started(member)) {
            finding.remedy(
                "It has just started, so wait some minutes. If it has a new address, its peers \
                 still try the former one, and a further restart would renew that.",
            )
        } else if behind.iter().all(|member| member.mode.is_some()) {
            let remedy = "Check its network to the leader, its disk and its load. If they are \
                          fine, restart it.";
            finding.remedy(remedy).on_each(&Remedy::Restart)
        } else {
            let remedy = "Without its REST API, a halted node looks the same. Send a read barrier \
                          on its machine: after stopped_error, ask `ok-to-stop` and restart the \
                          node. After a time-out, check its network to the leader, its disk and \
                          its load.";
            finding.remedy(remedy).on_each(&READ_BARRIER)
        })
    }

    fn has_just_started(&self, member: &Member) -> bool {
        let started = self.vitals(member).and_then(|vitals| vitals.started);
        started.is_some_and(|at| self.age(at) < RECONNECTS_WITHIN)
    }

    /// Returns a finding about nodes that have applied the same changes, but keep other schemas.
    fn schemas(&self) -> Option<ExplainedFinding> {
        let mut by_version = BTreeMap::<_, Vec<&Member>>::new();
        for member in self.in_state(State::Up) {
            let before = self.cluster_facts.earlier.get(&member.host_id);
            let Some((now, before)) = self.vitals(member).zip(before) else { continue };
            let is_at_rest = now.history == self.now.history
                && (now.history, now.schema_version) == (before.history, before.schema_version);
            if let Some(version) = now.schema_version.filter(|_| is_at_rest) {
                by_version.entry(version).or_default().push(member);
            }
        }
        let most = by_version.iter().max_by_key(|(_, members)| members.len());
        let common = most.map(|(version, _)| *version).filter(|_| by_version.len() > 1)?;
        let agree = by_version.remove(&common).map_or(0, |members| members.len());
        let others: Vec<_> = by_version.into_values().flatten().collect();
        let evidence = each(&others, |it| {
            let own = self.vitals(it).and_then(|it| it.schema_version).unwrap_or_default();
            format!("version {own} in both samples, against {common} on {}", counted(agree, "node"))
        });
        let message = "The schema of the node differs, although it has applied the same changes.";
        let remedy = "Do not change the schema. Compare DESCRIBE SCHEMA on both sides. Before the \
                      schema is on Raft, a restart of the node makes it pull the schema again. On \
                      Raft the difference stays: ask ScyllaDB's support.";
        // Two releases may compute different versions for one schema.
        let answers = self.cluster_facts.nodes.iter().flat_map(|node| &node.answer);
        let is_mixed = answers.into_iter().any(|facts| facts.version != self.reference.version);
        let grade = if is_mixed { Grade::Suspected } else { Grade::Certain };
        Some(
            about(&others, Code::SchemaDiffers, message)?
                .graded(grade)
                .fixed_by(Fix::Stop)
                .shown_by(evidence)
                .remedy(remedy),
        )
    }

    fn unread(&self) -> Option<ExplainedFinding> {
        let failure = |it: &Member| self.vitals(it).and_then(|it| it.failure.clone());
        let unread = self.those(|it| failure(it).is_some());
        let message = "The node answers, but does not say which changes it has applied.";
        let finding = about(&unread, Code::TableUnreadable, message)?;
        let finding = finding.shown_by(each(&unread, |it| failure(it).unwrap_or_default()));
        Some(finding.remedy("Try again, and then read the node's log.").graded(Grade::Doubt))
    }

    fn without_rest(&self) -> Option<ExplainedFinding> {
        let without = self.those(|it| it.failure.is_none() && it.mode.is_none());
        let hidden = if self.hides_operations() {
            " It is also unknown whether a node leaves the cluster."
        } else {
            ""
        };
        let message = format!(
            "The REST API of {} cannot be reached from here; by default it listens on 127.0.0.1, \
             where --ssh reaches it. Without it, a halted node shows as behind, and a stuck \
             barrier has no host.{hidden}",
            counted(without.len(), "node")
        );
        (!without.is_empty()).then(|| ExplainedFinding::new(Code::NoRestApi, message))
    }
}
