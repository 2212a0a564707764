//! Says what a restarted node still lacks. Its own word is not enough: peers send it no requests
//! until they see it up.

use crate::{
    scylla::{
        cluster::{members::State, view::View},
        facts::{
            answer::ReadFailure,
            cluster::{Barrier, Vitals},
            states::Mode,
        },
    },
    stored::journal::Turn,
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use std::fmt;

/// A node that restarts, or bakes.
#[derive(Clone, Debug)]
pub(crate) struct Returning {
    pub node: String,
    pub lack: ReturnReason,
}

/// The next thing that a node needs before it is done.
#[derive(Clone, Debug)]
pub(crate) enum ReturnReason {
    /// An answer by CQL. The failure is there if it says more than a closed port.
    Cql(Option<ReadFailure>),
    Stop,
    EndOfStart,
    /// Gossip with these peers.
    Gossip(Vec<String>),
    RaftLog,
    RunningValues,
    BakeTime(SignedDuration),
    Readiness(String),
    ClientCount,
    ClientVerdict(String),
    OwnCheck,
    Inspection,
}

impl ReturnReason {
    /// Returns `None` if the node is back in its cluster.
    pub fn of(turn: &Turn, view: &View<'_>) -> Option<Self> {
        let Some(member) = view.member(turn.host) else {
            return Some(Self::Cql(None));
        };

        let is_read =
            view.facts().any(|facts| facts.host_id == turn.host && facts.unread.is_empty());
        let vitals = match view.cluster_facts.vitals.get(&turn.host) {
            Some(vitals) if is_read && vitals.started.is_some() => vitals,
            _ if matches!(member.failure, Some(ReadFailure::Other(_))) => {
                return Some(Self::Cql(None));
            }
            _ => return Some(Self::Cql(member.failure.clone())),
        };
        if vitals.started == turn.process {
            return Some(Self::Stop);
        }

        // Without the REST API the mode is unknown, and the peers decide.
        if member.mode.is_some_and(|mode| mode != Mode::Normal) {
            return Some(Self::EndOfStart);
        }

        let apart = view.those(|peer| {
            let is_apart = !peer.is_witness
                || member.unseen_by.contains(&peer.host_id)
                || peer.unseen_by.contains(&turn.host);
            peer.failure.is_none() && is_apart
        });
        if !apart.is_empty() {
            return Some(Self::Gossip(apart.iter().map(|peer| peer.node.clone()).collect()));
        }

        if member.state != State::Up || !has_caught_up(vitals, view) {
            return Some(Self::RaftLog);
        }

        None
    }
}

fn has_caught_up(vitals: &Vitals, view: &View<'_>) -> bool {
    match vitals.barrier.known() {
        Some(barrier) => *barrier == Barrier::Passed,
        // Releases before 6.1 have no read barrier.
        None => view.cluster_facts.vitals.values().all(|peer| peer.changed() <= vitals.changed()),
    }
}

/// The journal keeps this text for a node that does not return.
impl fmt::Display for ReturnReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cql(None) => f.write_str("it does not serve CQL"),
            Self::Cql(Some(failure)) => write!(f, "it does not serve CQL ({failure})"),
            Self::Stop => f.write_str("it has not stopped yet"),
            Self::EndOfStart => f.write_str("it is still starting"),
            Self::Gossip(peers) => write!(f, "it and {} do not see each other up", listed(peers)),
            Self::RaftLog => f.write_str("it has not caught up in group 0"),
            Self::RunningValues => f.write_str("its settings are not read yet"),
            Self::BakeTime(time) => write!(f, "it is back, and must stay so for {time:#}"),
            Self::Readiness(why) => write!(f, "its pod is not Ready yet: {why}"),
            Self::ClientCount => f.write_str("it is back, and the requests of clients are counted"),
            Self::ClientVerdict(why) => write!(f, "it is back, and {why}"),
            Self::OwnCheck => f.write_str("it is back, and your check runs"),
            Self::Inspection => f.write_str("its server is not read yet"),
        }
    }
}

impl fmt::Display for Returning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.node, self.lack)
    }
}
