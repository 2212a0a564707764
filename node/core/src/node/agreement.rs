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
    /// Every live, fully upgraded host must report the state id `state` or a later one as its schema
    /// version, or have the Raft log up to `index`.
    Command { state: TimeUuid, index: u64 },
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
            Missing::Command { state, index } => {
                self.peers_without(*state).all(|peer| self.delays_reads_for(peer, *index))
            }
        };
        if agreed {
            self.agreement_expired(id);
        }
    }

    /// The live, fully upgraded peers that have not reported the state id `state` or a later one.
    pub(super) fn peers_without(&self, state: TimeUuid) -> impl Iterator<Item = &Endpoint> {
        self.cluster.endpoints().values().filter(move |peer| {
            peer.is_final
                && self.cluster.is_up(peer.host)
                && !has_applied(peer.schema_version, state)
        })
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
