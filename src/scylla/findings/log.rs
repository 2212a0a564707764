//! Findings about nodes that answer, but do not apply the log of group 0 as the others do.

use super::{
    Cluster, evidence,
    finding::{Finding, Fix, Grade, NodeTask},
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
use uuid::Uuid;

/// Linux gives up a connection to an unresponsive address after two minutes. A peer may try twice.
const RECONNECTS_WITHIN: SignedDuration = SignedDuration::from_mins(5);

/// The request that tells a halted node from a slow one.
const READ_BARRIER: NodeTask = NodeTask::Rest("POST", "/raft/read_barrier?timeout=5");

impl Cluster<'_> {
    pub(super) fn of_logs(&self) -> impl Iterator<Item = Finding> {
        [self.halted(), self.behind(), self.other_schemas(), self.unread_log(), self.without_rest()]
            .into_iter()
            .flatten()
    }

    fn halted(&self) -> Option<Finding> {
        let halted = self.in_state(State::Halted);
        let message = "The node's Raft server has stopped after an error. The node still serves \
                       clients, with a schema and a topology that no longer change.";
        let finding = Finding::of_members(Code::Group0Halted, &halted, message)?;

        let evidence = evidence::of_each(&halted, |member| match self.read_barrier(member) {
            Some(Barrier::Stopped(error)) => {
                format!("a read barrier fails: {}", shortened(error, 300))
            }
            _ => String::new(),
        });
        let remedy = "Look for that error in its log, and restart it.";

        let finding = finding.shown_by(evidence).remedy(remedy);
        Some(finding.on_each(&NodeTask::Restart).fixed_by(Fix::Interrupt))
    }

    fn behind(&self) -> Option<Finding> {
        let behind = self.in_state(State::Behind);
        let message = "The node is behind in group 0, and does not catch up. It serves clients \
                       with an old schema and topology.";
        let finding = Finding::of_members(Code::Group0Behind, &behind, message)?
            .shown_by(evidence::of_each(&behind, |member| self.lag_text(member)))
            .fixed_by(Fix::Interrupt);

        if self.is_quorum_lost() {
            let remedy = "No node can catch up without a majority. Restore that first.";
            return Some(finding.remedy(remedy));
        }
        if behind.iter().any(|member| self.has_just_started(member)) {
            return Some(finding.wait(
                "It has just started, so wait some minutes, unless its log shows a cause. If it has \
                 a new address, its peers still try the former one, and a further restart would \
                 renew that.",
            ));
        }
        if behind.iter().any(|member| member.mode.is_none()) {
            let remedy = "Without its REST API, a halted node looks the same. Send a read barrier \
                          on its server: after stopped_error, ask `ok-to-stop` and restart the \
                          node. After a time-out, check its network to the leader, its disk and \
                          its load.";
            return Some(finding.look(remedy).on_each(&READ_BARRIER));
        }

        let remedy = "The cause is unknown, unless its log shows one. Check its network to the \
                      leader, its disk and its load. If they are fine, restart it.";
        Some(finding.remedy(remedy).on_each(&NodeTask::Restart))
    }

    fn lag_text(&self, member: &Member) -> String {
        let changed = self.vitals(member).and_then(Vitals::changed);
        let age = changed.map_or_default(|at| self.ago(at));
        let text = format!("in both samples its newest change is {age} old");

        match member.lag.map(usize::try_from) {
            Some(Ok(lag)) if lag > 0 => format!("{text}, and lacks {}", counted(lag, "commit")),
            _ => text,
        }
    }

    fn has_just_started(&self, member: &Member) -> bool {
        let started = self.vitals(member).and_then(|vitals| vitals.started);
        started.is_some_and(|at| self.age(at) < RECONNECTS_WITHIN)
    }

    /// Returns a finding about nodes that have applied the same changes, but keep other schemas.
    fn other_schemas(&self) -> Option<Finding> {
        let mut by_version = BTreeMap::<_, Vec<&Member>>::new();
        for member in self.in_state(State::Up) {
            if let Some(version) = self.settled_schema(member) {
                by_version.entry(version).or_default().push(member);
            }
        }

        let (&common, _) = by_version.iter().max_by_key(|(_, members)| members.len())?;
        let majority = counted(by_version.remove(&common)?.len(), "node");
        let others: Vec<_> = by_version.into_values().flatten().collect();
        let message = "The schema of the node differs, although it has applied the same changes.";
        let finding = Finding::of_members(Code::SchemaDiffers, &others, message)?;

        let evidence = evidence::of_each(&others, |member| {
            let version = self.settled_schema(member).unwrap_or_default();
            format!("version {version} in both samples, against {common} on {majority}")
        });
        let remedy = "Do not change the schema. Compare DESCRIBE SCHEMA on both sides. Before the \
                      schema is on Raft, a restart of the node makes it pull the schema again. On \
                      Raft the difference stays: ask ScyllaDB's support.";

        // Two releases may compute different versions for one schema.
        let is_mixed = self.facts().any(|node| node.version != self.reference.version);
        let grade = if is_mixed { Grade::Suspected } else { Grade::Certain };
        Some(finding.shown_by(evidence).remedy(remedy).graded(grade).fixed_by(Fix::Stop))
    }

    /// Returns the schema version of a member that had it, and the newest change, in both samples.
    fn settled_schema(&self, member: &Member) -> Option<Uuid> {
        let now = self.vitals(member)?;
        let before = self.cluster_facts.earlier.get(&member.host_id)?;

        let is_settled = now.history == self.now.history
            && now.history == before.history
            && now.schema_version == before.schema_version;
        if is_settled { now.schema_version } else { None }
    }

    fn unread_log(&self) -> Option<Finding> {
        let error = |member: &Member| self.vitals(member)?.failure.clone();
        let unread = self.those(|member| error(member).is_some());
        let message = "The node answers, but does not say which changes it has applied.";
        let finding = Finding::of_members(Code::TableUnreadable, &unread, message)?;

        let evidence = evidence::of_each(&unread, |member| error(member).unwrap_or_default());
        let remedy = "Try again, and then read the node's log.";
        Some(finding.shown_by(evidence).look(remedy).graded(Grade::Doubt))
    }

    fn without_rest(&self) -> Option<Finding> {
        let members = self.those(|member| member.answers() && member.mode.is_none());
        if members.is_empty() {
            return None;
        }

        let mut message = format!(
            "The REST API of {} cannot be reached from here; by default it listens on 127.0.0.1, \
             where --ssh reaches it. Without it, a halted node shows as behind, and a stuck \
             barrier has no host.",
            counted(members.len(), "node")
        );
        if self.hides_operations() {
            message += " It is also unknown whether a node is leaving the cluster.";
        }
        Some(Finding::new(Code::NoRestApi, message))
    }
}
