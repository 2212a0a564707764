//! Finds the nodes whose audit writes block the topology.
//!
//! The releases with [`Behavior::AuditWritesBlockTopology`] write the audit row of a login with a timeout of one hour. If a replica vanishes without closing its
//! connections, each login before the failure detector notices that leaves a pending write. Every topology barrier
//! waits for those writes, and only their timeout or a restart of their coordinator ends them.

use super::{members::Member, view::View};
use crate::scylla::{facts::cluster::Vitals, release::Behavior};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// The timeout of such a write, and a minute for the failure detector.
const PENDING_MAX: SignedDuration = SignedDuration::from_mins(61);

impl Vitals {
    /// Returns `None` if the number was not read.
    pub fn pending_audit_writes(&self) -> Option<u64> {
        self.login_audit.as_ref()?.pending_writes.known().copied()
    }

    /// Returns the time by which the writes to the hosts that this node sees down have timed out, unless it has passed.
    pub fn audit_writes_end(&self, now: Timestamp) -> Option<Timestamp> {
        let end = self.heard.values().max()?.checked_add(PENDING_MAX).ok()?;
        (end > now).then_some(end)
    }
}

impl View<'_> {
    /// Returns the members whose metrics show pending audit writes.
    pub fn audit_write_holders(&self) -> Vec<&Member> {
        self.those(|member| {
            self.vitals(member).and_then(Vitals::pending_audit_writes) > Some(0)
                && self.has_slow_audit_writes(member)
        })
    }

    /// Whether this member's release lets an audit write wait for an hour.
    pub fn has_slow_audit_writes(&self, member: &Member) -> bool {
        let mut answers = self.facts().filter(|facts| facts.host_id == member.host_id);
        answers.any(|facts| facts.has(Behavior::AuditWritesBlockTopology))
    }

    /// Returns the time by which the writes of these members have timed out, if a failure in the last hour is known.
    pub fn audit_writes_end(&self, members: &[&Member]) -> Option<Timestamp> {
        let own = || members.iter().filter_map(|member| self.vitals(member));
        let of_losses =
            own().filter_map(|vitals| vitals.audit_writes_end(self.cluster_facts.at)).max();

        // A write to a peer that has restarted since is as old as that restart at most.
        let oldest = own().filter_map(|vitals| vitals.started).min();
        let starts = self.members.iter().filter_map(|member| self.vitals(member)?.started);
        let newest = starts.filter(|started| Some(*started) > oldest).max();
        let of_restarts = newest.and_then(|started| started.checked_add(PENDING_MAX).ok());

        of_losses.max(of_restarts.filter(|end| *end > self.cluster_facts.at))
    }
}

/// Words the end of the writes, to follow "They time out".
pub(crate) fn deadline(end: Option<Timestamp>) -> String {
    match end {
        Some(end) => format!("by {end:.0}"),
        None => "within an hour".into(),
    }
}
