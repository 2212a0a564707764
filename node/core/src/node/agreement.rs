//! Delays the answer to a schema change until all live nodes have the change, or until a short time
//! limit has passed. After the answer, the client therefore reads the new schema from any live node.
//!
//! A member that has the change in its Raft log counts as having it, because it delays reads until
//! it has applied the change (see [`super::reads`]). Only the leader knows the logs of the others.
//! Every other node waits until they report the change by gossip.

use super::{Node, Timer, admin::RELEASE};
use crate::{
    cql::reply::ClientReply,
    gossip::Endpoint,
    ids::{HostId, TimeUuid},
    io::{Reply, RequestId},
    upgrade::UpgradeState,
};
use std::{collections::BTreeSet, time::Duration};

/// The maximum delay of the answer to a client while a schema change spreads to all live nodes. The
/// change is already durable, so it is safe to answer before a slow node has it.
pub(super) const AGREEMENT_LIMIT: Duration = Duration::from_millis(500);

/// A completed schema change whose client has not been answered yet. The client gets its answer
/// once all other live hosts have the change, or after `AGREEMENT_LIMIT`.
#[derive(Debug)]
pub struct Agreement {
    reply: ClientReply,
    missing: Missing,
}

/// The confirmations that an answer waits for.
#[derive(Debug)]
pub enum Missing {
    /// Hosts that have not answered our push.
    Pushes(BTreeSet<HostId>),
    /// Every live, fully upgraded host must show this change to its clients.
    Command(Applied),
}

/// A change that this node has applied.
#[derive(Clone, Copy, Debug)]
pub struct Applied {
    pub state: TimeUuid,
    /// An index of the Raft log at or after its command.
    pub index: u64,
}

impl Node {
    pub(super) fn await_agreement(&mut self, id: RequestId, reply: ClientReply, missing: Missing) {
        self.operations.agreements.insert(id, Agreement { reply, missing });
        self.timers.set(Timer::AgreementExpired(id), self.now.elapsed + AGREEMENT_LIMIT);
        self.check_agreement(id);
    }

    pub(super) fn push_answered(&mut self, id: RequestId, host: HostId) {
        if let Some(Agreement { missing: Missing::Pushes(hosts), .. }) =
            self.operations.agreements.get_mut(&id)
        {
            hosts.remove(&host);
        }
        self.check_agreement(id);
    }

    /// The schema version, the Raft log or the liveness of a host has changed.
    pub(super) fn agreement_changed(&mut self) {
        let ids: Vec<_> = self.operations.agreements.keys().copied().collect();
        for id in ids {
            self.check_agreement(id);
        }
    }

    fn check_agreement(&mut self, id: RequestId) {
        let Some(agreement) = self.operations.agreements.get(&id) else { return };
        let live = |host: &HostId| self.cluster.is_up(*host);
        let agreed = match &agreement.missing {
            Missing::Pushes(hosts) => !hosts.iter().any(live),
            Missing::Command(change) => self.do_peers_show(*change),
        };
        if agreed {
            self.agreement_expired(id);
        }
    }

    /// The last change that this node has applied from the log of group 0.
    pub(super) fn last_applied(&self) -> Option<Applied> {
        Some(Applied { state: self.history.last()?, index: self.group0.applied() })
    }

    /// Whether each live, fully upgraded peer shows this change to its clients.
    pub(super) fn do_peers_show(&self, change: Applied) -> bool {
        let mut peers = self.cluster.endpoints().values().filter(|peer| self.is_awaited(peer));
        peers.all(|peer| {
            has_applied(peer.schema_version, change.state)
                || self.delays_reads_for(peer, change.index)
        })
    }

    /// The schema version that a client of this peer reads, as far as this node knows.
    pub(super) fn version_shown_by(&self, peer: &Endpoint) -> uuid::Uuid {
        let has_our_log = self.upgrade_state() == UpgradeState::PostRaft
            && self.is_awaited(peer)
            && self.delays_reads_for(peer, self.group0.applied());
        match self.history.last() {
            Some(state) if has_our_log => state.0,
            _ => peer.schema_version,
        }
    }

    /// Whether that host needs gossip to learn that this node has one of its changes.
    pub(super) fn awaits_our_version(&self, creator: HostId) -> bool {
        let leader = self.group0.raft.as_ref().and_then(|(_, group)| group.role().leader);
        let release = self.cluster.endpoints().get(&creator).map(|peer| peer.release.as_str());
        creator != self.host && (leader != Some(creator) || release != Some(RELEASE))
    }

    fn is_awaited(&self, peer: &Endpoint) -> bool {
        peer.is_final && self.cluster.is_up(peer.host)
    }

    /// Whether the peer is known to answer no read before it has applied its log up to `index`. A
    /// peer that runs another release may not delay reads.
    fn delays_reads_for(&self, peer: &Endpoint, index: u64) -> bool {
        let matched = self.group0.raft.as_ref().and_then(|(_, group)| group.matched(peer.host));
        peer.release == RELEASE && matched.is_some_and(|matched| matched >= index)
    }

    pub(super) fn agreement_expired(&mut self, id: RequestId) {
        self.timers.unset(Timer::AgreementExpired(id));
        if let Some(Agreement { reply, .. }) = self.operations.agreements.remove(&id) {
            self.effects.reply.push(Reply::Client { id, reply });
        }
    }
}

/// Whether a host that reports the schema version `version` has applied the command with the id
/// `state`. That is the case if `version` is a time-based id and not older than `state`. After the
/// upgrade, a host reports the id of the last command that it applied. Until its first command, the
/// host reports a digest of its schema instead, and the result is `false`.
fn has_applied(version: uuid::Uuid, state: TimeUuid) -> bool {
    version.get_version_num() == 1 && TimeUuid(version) >= state
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::Micros;

    #[test]
    fn a_digest_does_not_count_as_an_applied_state() {
        let state = |micros| TimeUuid::new(Micros(micros), 0);
        let digest = uuid::Builder::from_md5_bytes([0xff; 16]).into_uuid();
        assert!(TimeUuid(digest) > state(5), "as a time, this digest would be late");
        assert!(!has_applied(digest, state(5)));
        assert!(
            !has_applied(state(4).0, state(5))
                && has_applied(state(5).0, state(5))
                && has_applied(state(6).0, state(5))
        );
    }
}
