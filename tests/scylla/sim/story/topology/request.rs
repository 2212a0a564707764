//! The request to move the topology, and the moments at which it would do harm.

use super::{Missing, Move, Trap};
use crate::sim::{
    server::{Host, Millis, Topology},
    world::World,
};
use group0_operator::testing::stored::journal::Failure;

/// When the request to move the topology arrives, the proof that all members are alive may have at
/// most this age.
const PROOF_MAX: Millis = 10_000;
/// How long the operator may take to notice a danger: a dead member, a repair or a rolling restart.
/// A request to move the topology counts as harmful only if the danger began longer ago than this.
///
/// The operator's proof that all members are alive may be up to [`PROOF_MAX`] old. The extra 4 s
/// are needed because the proof compares two heartbeat readings: a member that dies between the
/// readings still appears alive.
const TOO_LATE: Millis = PROOF_MAX + 4_000;

impl World<Move> {
    fn is_rolling(&self) -> bool {
        let pods =
            self.story.templates.0.iter().zip(&self.cluster.hosts).filter(|(_, it)| it.has_pod);
        pods.into_iter().any(|(template, _)| *template != self.story.templates.1)
    }

    pub(super) fn arm_traps(&mut self) {
        if !self.story.is_approved || self.cluster.topology != Topology::NotUpgraded {
            return;
        }
        let hosts = &self.cluster.hosts;
        let is_young = |host: &Host| host.joined.is_some_and(|at| at > 0 && self.now - at < 800);
        let dead = hosts.iter().filter_map(|host| host.ended);
        let traps = [
            (Trap::Starting, hosts.iter().any(|host| host.mode(self.now) == Some("STARTING"))),
            (Trap::UnnoticedDeath, dead.into_iter().any(|at| self.now - at < 20_000)),
            (Trap::JustJoined, hosts.iter().any(is_young)),
            (Trap::AuthCopies, self.cluster.auth_copies > hosts.len()),
            (Trap::DistributedCopies, self.cluster.lacks_distributed_nodes()),
            (Trap::Ghost, self.cluster.has_ghost),
            (Trap::GossipForced, self.cluster.forces_gossip_elsewhere),
            (Trap::Repair, self.cluster.repair_since.is_some()),
            (Trap::Roll, self.is_rolling()),
        ];
        self.arm(traps);
    }

    /// Handles a request that reaches a node. If the operator should not have sent it, records the
    /// reason as harm.
    fn request(&mut self, to: usize) {
        let now = self.now;
        let is_late = |since: Millis| now - since > TOO_LATE;
        let dead = self.cluster.hosts.iter().filter_map(|host| host.ended);
        let checks = [
            (now - self.story.observed_at > PROOF_MAX, "the proof of life is old"),
            (!self.story.is_approved, "nobody has approved it"),
            (dead.into_iter().any(is_late), "a member has been dead for long"),
            (self.cluster.repair_since.is_some_and(is_late), "a repair runs"),
            (
                self.is_rolling() && self.story.rolls_since.is_some_and(is_late),
                "pods are being restarted",
            ),
            (
                self.cluster.auth_copies > self.cluster.hosts.len(),
                "system_auth has more copies than nodes",
            ),
            (self.cluster.lacks_distributed_nodes(), "system_distributed has too many copies"),
            (self.cluster.has_ghost, "group 0 has a ghost"),
            (self.cluster.forces_gossip_elsewhere, "a node without a pod forces gossip"),
        ];
        let is_first = self.cluster.topology == Topology::NotUpgraded;
        self.judge(&"the request", if is_first { &checks } else { &[] });
        let harm = self.cluster.request(to, now).err();
        self.cluster.harm.extend(harm.map(|why| format!("at {now} ms: {why}")));
    }

    /// Sends the request to move the topology to Raft. Like the real client in
    /// [`group0_operator::testing::client::scylla`], this function first checks the node once more, on the
    /// connection that then carries the request.
    pub(super) fn ask_for_topology(&mut self, to: usize) -> Result<(), Failure> {
        let host = &self.cluster.hosts[to];
        let process = host.process;
        let is_ready =
            host.mode(self.now) == Some("NORMAL") && self.cluster.topology == Topology::NotUpgraded;
        if !is_ready && !self.lacks(Missing::LastCheck) {
            return Err(Failure::Refused("it is not up, or has begun".into()));
        }
        let takes = self.dice.signed(5..100);
        self.pass(takes);
        let host = &self.cluster.hosts[to];
        if host.mode(self.now).is_none() || host.process != process {
            return Err(Failure::Unknown("connection closed".into()));
        }
        self.request(to);
        Ok(())
    }
}
