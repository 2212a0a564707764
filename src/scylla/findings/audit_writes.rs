//! Findings about the audit of logins, whose writes can block the topology for an hour.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{audit_writes::deadline, members::Member},
        facts::{cluster::Vitals, node::Migration, states::awaited},
        release::{Behavior, Release},
    },
};
use k8s_openapi::jiff::SignedDuration;

/// Without metrics, a barrier that has waited this long after a failure is put down to audit writes.
const SUSPECT_AFTER: SignedDuration = SignedDuration::from_secs(30);

impl Cluster<'_> {
    /// Names the risk, or else the writes that no barrier waits for yet.
    pub(super) fn audited_logins(&self, earlier: &[Finding]) -> Option<Finding> {
        let holders = self.audit_write_holders();
        if holders.is_empty() {
            return self.audit_risk();
        }

        let has_barrier = earlier.iter().any(|finding| finding.code == Code::BarrierStuck);
        if has_barrier || self.is_quorum_lost() {
            return None;
        }

        let message = format!(
            "The node has audit writes of logins that wait for a failed replica. Until they time \
             out {}, no node can be replaced, removed or added.",
            deadline(self.audit_writes_end(&holders))
        );
        let finding = Finding::of_members(Code::AuditWritesPending, &holders, message)?;
        Some(finding.wait(
            "Wait, or leave them to `recover`. A restart of this node ends them, and `recover` \
             restarts it only if group 0 and every keyspace keep their quorum meanwhile.",
        ))
    }

    /// On gossip, the risk begins with the upgrade to Raft, whose restarts can apply the fix, too.
    fn audit_risk(&self) -> Option<Finding> {
        let affected = self.facts().filter(|facts| {
            let vitals = self.cluster_facts.vitals.get(&facts.host_id);
            vitals.is_some_and(|vitals| vitals.login_audit.is_some())
                && facts.has(Behavior::AuditWritesBlockTopology)
        });
        let release: Release = affected.filter_map(|facts| facts.version.parse().ok()).min()?;
        if self.members.len() <= 1 || self.has_dead_member() {
            return None;
        }

        let has_barriers = self.reference.topology == Migration::Raft;
        let begin =
            if has_barriers { "If" } else { "Once the topology is on Raft, this is a risk: if" };
        let message = format!(
            "Logins are audited into a table. {begin} a server loses its power or its network, one \
             login in the next 20 s blocks its replacement for an hour."
        );

        let fix = match Behavior::AuditWritesBlockTopology.fixed_in(release) {
            Some(patch) => format!("Install {patch} or a later patch release, which fixes this."),
            None => {
                "Upgrade to the newest patch release of a later feature release, which fixes this."
                    .into()
            }
        };
        let remedy = format!(
            "{fix} Until then, you can set audit: syslog in scylla.yaml, or stop auditing logins by \
             taking AUTH out of audit_categories."
        );

        let finding = Finding::new(Code::LoginsAudited, message).remedy(remedy);
        Some(finding.graded(Grade::certain_if(has_barriers)))
    }

    /// Explains the barrier that waits, if audit writes hold it.
    pub(super) fn audit_barrier(&self) -> Option<Finding> {
        if !self.stands_still() {
            return None;
        }

        let hosts = awaited(self.leaders_command()?);
        let awaited = self.those(|member| hosts.contains(&member.host_id));
        let message = format!(
            "The barrier of an operation waits for this node. {} Such writes time out {}.",
            self.audit_cause(&awaited)?,
            deadline(self.audit_writes_end(&awaited))
        );
        let finding = Finding::of_members(Code::BarrierStuck, &awaited, message)?;

        if !self.living_joiners().is_empty() {
            return Some(finding.wait(
                "Wait. A restart of this node ends them sooner, but can roll the new node back.",
            ));
        }

        let remedy = if self.lacks_replicas() {
            "Requests at QUORUM fail meanwhile, so kill and start each of these nodes, one after \
             the other."
        } else {
            "Wait. To continue sooner, kill and start each of these nodes, one after the other."
        };
        Some(finding.remedy(remedy).on_each(&NodeTask::AnnouncedKill).fixed_by(Fix::Interrupt))
    }

    /// Says how certain it is that audit writes hold these members up. `None` if nothing hints at it.
    fn audit_cause(&self, awaited: &[&Member]) -> Option<&'static str> {
        if !awaited.iter().any(|member| self.has_slow_audit_writes(member)) {
            return None;
        }

        let age = self.age(self.last_step()?);
        let pending_writes =
            |member: &Member| self.vitals(member).and_then(Vitals::pending_audit_writes);
        if awaited.iter().any(|member| pending_writes(member) > Some(0)) {
            return Some("It has audit writes of logins that wait for a failed replica.");
        }

        let lacks_metrics = awaited.iter().any(|member| pending_writes(member).is_none());
        let runs_repair = self.members.iter().any(|member| self.runs_repair(member) == Some(true));
        let has_lost_peer = awaited
            .iter()
            .filter_map(|member| self.vitals(member))
            .any(|vitals| vitals.audit_writes_end(self.cluster_facts.at).is_some());

        (lacks_metrics && has_lost_peer && !runs_repair && age >= SUSPECT_AFTER).then_some(
            "The likely cause is an audit write of a login that waits for a failed replica, but no \
             metric confirms that.",
        )
    }

    /// Whether some data of the users is known to lack a quorum of its replicas.
    fn lacks_replicas(&self) -> bool {
        let Ok(placement) = self.placement else { return false };
        let answers = |host: &&_| self.member(**host).is_some_and(Member::answers);

        let locations = self.locations();
        let mut spreads = placement.spreads(locations, |name| placement.is_of_users(name));
        spreads.any(|spread| {
            let mut replicas = spread.ranges.iter().map(|range| &range.replicas);
            replicas.any(|hosts| hosts.iter().filter(answers).count() * 2 <= hosts.len())
        })
    }
}
