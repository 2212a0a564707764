//! Polls the nodes as the operator's client does, with its pauses and delays.

use super::{Missing, Move};
use crate::sim::{server::Millis, world::World};
use group0_operator::testing::{
    observation::Part,
    scylla::{
        ScyllaNode,
        facts::heartbeats::{Heartbeat, HeartbeatLog},
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::time::Duration;

/// The pause between two polls of a node in a pod.
const POLL: Millis = 2_000;
/// The pause between two polls of a node without a pod.
const REMOTE_PAUSE: Millis = 5_000;
/// The time until a poll of a dead node without a pod fails. Its network drops the packets, so the
/// former connection and a new one each run into their time limit.
const REMOTE_TIMEOUTS: Millis = 20_000;

/// The operator's view of one node, and the time of its next query to that node.
#[derive(Default)]
pub struct Follower {
    ask_at: Millis,
    /// The pending answer: the time at which it arrives, and its content when it was sent.
    asking: Option<(Millis, Result<ScyllaNode, String>)>,
    heard: HeartbeatLog,
    last: Option<(Millis, Result<ScyllaNode, String>)>,
}

impl World<Move> {
    /// Queries each node as the operator does. The next query begins some time after the last
    /// answer.
    pub(super) fn follow(&mut self) {
        self.story.followers.resize_with(self.cluster.hosts.len(), Follower::default);
        let is_rash = self.lacks(Missing::SafeReading);
        for (of, follower) in self.story.followers.iter_mut().enumerate() {
            let has_pod = self.cluster.hosts[of].has_pod;
            let pause = if has_pod { POLL } else { REMOTE_PAUSE };
            if let Some((arrives, said)) = follower.asking.take_if(|(at, _)| *at <= self.now) {
                let is_up = self.cluster.hosts[of].mode(self.now) == Some("NORMAL");
                let said = said.and_then(|database| {
                    if !is_up {
                        return Err("connection closed".to_owned());
                    }
                    if !has_pod {
                        return Ok(database);
                    }
                    let at = Duration::from_millis(u64::try_from(arrives).unwrap_or_default());
                    let heartbeats = follower.heard.add(at, self.cluster.heartbeats(of, self.now));
                    let under_way = self.cluster.under_way(self.now);
                    Ok(ScyllaNode { heartbeats, under_way, ..database })
                });
                follower.ask_at = self.now + if said.is_ok() { pause } else { 5 * pause };
                follower.last = Some((self.now, said));
            } else if follower.asking.is_none() && self.now >= follower.ask_at {
                let slow = if self.dice.chance(20_000) { 4_000 } else { 40 };
                let takes = self.dice.signed(10..slow);
                let said = self.cluster.answer(of, self.now, is_rash).unwrap_or_else(|harm| {
                    self.cluster.harm.push(harm.into());
                    Err("connection closed".into())
                });
                let takes = if said.is_err() && !has_pod { REMOTE_TIMEOUTS } else { takes };
                follower.asking = Some((self.now + takes, said));
            }
        }
    }

    pub(super) fn view(&self, of: usize) -> Part<ScyllaNode> {
        match self.story.followers.get(of).and_then(|follower| follower.last.as_ref()) {
            None => Part::Unknown("it has not been asked yet".into()),
            Some((_, Err(why))) => Part::Unknown(why.clone()),
            Some((at, Ok(node))) => Part::Known {
                value: self.lie(node.clone()),
                age: SignedDuration::from_millis(self.now - at),
            },
        }
    }

    /// Returns the answer of a node as the operator sees it. If a test has switched off a safety
    /// check, this function falsifies the answer so that the check passes.
    fn lie(&self, mut database: ScyllaNode) -> ScyllaNode {
        if self.lacks(Missing::Status) {
            for member in &mut database.facts.members {
                (member.status, member.up) = ("NORMAL".into(), true);
            }
        }
        let needs_no_pulse = self.lacks(Missing::ProofOfLife) || self.lacks(Missing::Status);
        if let Some(heartbeats) = database.heartbeats.as_mut().filter(|_| needs_no_pulse) {
            for (host, after) in &mut heartbeats.after {
                after.generation = after.generation.max(1);
                heartbeats.before.insert(*host, Heartbeat { version: 0, ..*after });
                after.version += 100;
            }
        }
        if self.lacks(Missing::AuthCopies) {
            database.facts.auth_copies.clear();
        }
        if self.lacks(Missing::DistributedCopies) {
            database.facts.distributed_copies.clear();
        }
        if self.lacks(Missing::Ghost) {
            database.facts.non_voters.clear();
        }
        database.facts.forces_gossip &= !self.lacks(Missing::Remote);
        if self.lacks(Missing::Work) {
            database.under_way.clear();
        }
        database
    }
}
