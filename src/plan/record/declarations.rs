//! Ends the declaration of a loss when its host is alive again.

use super::Nodes;
use crate::{
    crd::{ConfirmedDead, Recovery},
    observation::{HostId, NodeFacts},
    stored::journal::{Declaration, DeclarationState, Journal, RecoveryPhase, approval_hash},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// The peers of a host that has stopped see it up for 30 s at most.
const PEERS_NOTICE_WITHIN: SignedDuration = SignedDuration::from_mins(1);
/// The limit of ended declarations whose entries have got another reason since.
const REPLACED_MAX: usize = 100;
/// A reason has up to 1,024 characters, so the journal keeps only this many digits of its hash.
const DIGEST_CHARS: usize = 16;

/// Only an object keeps declarations. On servers, each run of `recover` declares its hosts anew.
pub(super) fn record(nodes: &Nodes<'_, impl NodeFacts>, spec: &Recovery, journal: &mut Journal) {
    let now = nodes.now;
    let last_signs = nodes.last_signs_of_life();
    let mut former = std::mem::take(&mut journal.declarations);
    let given_up = &given_up(journal) | &nodes.removed;
    let doubt_max = nodes.answer_max.saturating_add(PEERS_NOTICE_WITHIN);
    let answers = nodes.answers.values().filter_map(|answer| answer.fresh(nodes.answer_max).ok());
    let answering: BTreeSet<_> = answers.map(NodeFacts::host).collect();

    for entry in &spec.confirm_dead {
        let Some(mut declaration) = Declaration::new(entry, DeclarationState::Doubtful(now)) else {
            continue;
        };
        let host = declaration.host;
        let is_same = |stored: &Declaration| {
            stored.host == host && stored.reason_digest == declaration.reason_digest
        };
        if let Some(position) = former.iter().position(is_same) {
            declaration = former.remove(position);
        }

        let seems_alive = last_signs.get(&host) == Some(&now);
        declaration.state = match declaration.state {
            _ if given_up.contains(&host) => DeclarationState::InForce,
            DeclarationState::Ended => DeclarationState::Ended,
            DeclarationState::InForce if answering.contains(&host) => DeclarationState::Ended,
            DeclarationState::InForce if seems_alive => DeclarationState::Doubtful(now),
            DeclarationState::Doubtful(since) if now.duration_since(since) > doubt_max => {
                DeclarationState::Ended
            }
            DeclarationState::Doubtful(since) if seems_alive => {
                DeclarationState::Doubtful(since.min(now))
            }
            DeclarationState::InForce | DeclarationState::Doubtful(_) => DeclarationState::InForce,
        };
        journal.declarations.push(declaration);
    }

    // A sync from Git, or a declined `recover`, may bring the former reason back.
    let named: BTreeSet<_> = spec.declared_dead().collect();
    former.retain(|stored| stored.state == DeclarationState::Ended && named.contains(&stored.host));
    journal.declarations.extend(former.into_iter().take(REPLACED_MAX));
}

/// Returns the hosts that cannot return, because their recovery is past its point of no return.
fn given_up(journal: &Journal) -> BTreeSet<HostId> {
    let mut hosts = BTreeSet::new();

    if let Some(recovery) = &journal.recovery
        && recovery.withdrawn.is_none()
        && (recovery.reset_at.is_some() || recovery.forward_only)
    {
        hosts.extend(&recovery.plan.excluded);
    }

    if let Some(state) = journal.recovery_state() {
        hosts.extend(state.settled_hosts());
        if state.phase() != RecoveryPhase::Reversible {
            hosts.extend(&state.lost);
        }
    }

    hosts
}

impl Declaration {
    /// Returns `None` for a malformed host id.
    pub(crate) fn new(entry: &ConfirmedDead, state: DeclarationState) -> Option<Self> {
        let mut reason_digest = approval_hash(&entry.reason);
        reason_digest.truncate(DIGEST_CHARS);

        Some(Self { host: HostId(entry.host_id.parse().ok()?), reason_digest, state })
    }
}

impl Journal {
    /// Whether the host of this entry has been alive since the entry was written.
    pub(crate) fn has_outlived(&self, entry: &ConfirmedDead) -> bool {
        Declaration::new(entry, DeclarationState::Ended)
            .is_some_and(|ended| self.declarations.contains(&ended))
    }

    /// Returns the hosts that a person has declared permanently lost, and that have not returned since.
    /// A proven loss counts as a declaration.
    pub(crate) fn declared_lost(&self, spec: &Recovery) -> impl Iterator<Item = HostId> {
        let holding = spec.confirm_dead.iter().filter(|entry| !self.has_outlived(entry));
        holding.filter_map(|entry| entry.host_id.parse().ok().map(HostId)).chain(self.proven_loss)
    }

    /// Returns the proven loss until its recovery has ended.
    pub(crate) fn open_proven_loss(&self) -> Option<HostId> {
        let host = self.proven_loss?;
        let is_settled =
            self.recovery_state().is_some_and(|last| last.settled_hosts().contains(&host));

        (!is_settled).then_some(host)
    }

    /// Whether the spec names this host as lost, although it has returned since.
    pub(crate) fn has_returned(&self, spec: &Recovery, host: HostId) -> bool {
        spec.declared_dead().any(|named| named == host)
            && self.declared_lost(spec).all(|lost| lost != host)
    }
}
