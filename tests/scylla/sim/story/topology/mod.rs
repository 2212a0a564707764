//! The operator moves the topology of a cluster to Raft. Meanwhile, nodes die, start and join, and
//! repairs run. The operator itself is slow at times, or is killed.

mod client;
mod request;
mod setup;

use super::{Story, assert_harmless, assert_needed};
use crate::sim::{
    server::{Family, Host, Millis, Process, Topology},
    world::World,
};
use group0_operator::testing::{
    crd::{Group0UpgradeStatus, Phase},
    observation::{HostId, Pod},
    plan::act::Stored,
    reconcile::{database::Observed, operator::Reconciled},
    scylla::inventory::RemoteNode,
    stored::journal::{Action, Failure, MaintenanceTask},
};
use std::ops::Range;

/// At this time, people repair everything that is broken. Nothing happens to the servers later.
const QUIET: Millis = 240_000;
/// The upgrade must complete within this time after [`QUIET`], when the last event happens to the
/// cluster.
const PATIENCE: Millis = 400_000;
/// When all pods are ready, the controller of the StatefulSet waits for this time before it deletes
/// the next pod.
const ROLL_PAUSE: Millis = 12_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// Every member seems to send heartbeats.
    ProofOfLife,
    /// Every member seems to be `NORMAL` and up, and to send heartbeats.
    Status,
    /// The operation mode of the node is not checked right before the request.
    LastCheck,
    /// The replication of `system_auth` is hidden from the operator.
    AuthCopies,
    /// The replication of `system_distributed` is hidden from the operator.
    DistributedCopies,
    /// Group 0 seems to have no member without a vote.
    Ghost,
    /// The settings of the nodes without a pod are hidden from the operator.
    Remote,
    /// `system.cluster_status` is read in every state.
    SafeReading,
    /// No topology change or repair seems to be in progress.
    Work,
    /// Every pod seems to have been created from the current template.
    Roll,
    /// A person seems to have approved the upgrade.
    Approval,
    /// The operator's clock stands still while it writes, so that a slow write seems to take no
    /// time.
    Deadline,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trap {
    /// A node is starting.
    Starting,
    /// A node is dead, and ScyllaDB has not noticed.
    UnnoticedDeath,
    /// A node is `NORMAL`, but the other nodes do not know this yet.
    JustJoined,
    /// `system_auth` has more copies than there are nodes.
    AuthCopies,
    /// `system_distributed` has more copies than there are nodes.
    DistributedCopies,
    /// Group 0 has a member that is no node of the cluster.
    Ghost,
    /// A node without a pod would not start again after the move.
    GossipForced,
    /// A repair runs.
    Repair,
    /// Pods are restarted one after the other.
    Roll,
    /// The write before the request took so long that the proof of life is too old.
    SlowWrite,
}

#[derive(Clone, Copy, Debug)]
pub enum Happening {
    /// A process is killed, and announces nothing.
    Kill(usize),
    /// A node loses its network to the other nodes, until it is started again.
    CutOff(usize),
    /// A stopped node is started, and its start takes this time.
    Start(usize, Millis),
    /// A new node joins, which takes this time.
    Join(Millis),
    /// A repair begins (`true`) or ends (`false`).
    Repair(bool),
    /// Somebody changes the pod template, so the pods are restarted one after the other.
    Roll,
    /// A person approves the run.
    Approve,
    /// A person corrects the replication factors and the settings, and removes the ghost.
    Mend,
}

#[derive(Default)]
pub struct Move {
    /// Whether a person has really approved the upgrade. A test may show the operator something
    /// else.
    is_approved: bool,
    /// The version of the template from which each pod was created, and the current version.
    templates: (Vec<u8>, u8),
    rolls_since: Option<Millis>,
    /// The time since which all pods have been ready.
    ready_since: Option<Millis>,
    /// The time of the operator's last observation.
    observed_at: Millis,
    followers: Vec<client::Follower>,
}

impl Story for Move {
    type Happening = Happening;
    type Trap = Trap;
    type Missing = Missing;
    const STEP: Millis = 50;
    const KILLS: (u64, Range<u64>) = (10_000, 0..200);

    fn run(seed: u64, missing: Option<Missing>) -> (World<Self>, bool) {
        let mut world = setup::world(seed, missing);
        while world.cluster.harm.is_empty() && world.now <= QUIET + PATIENCE {
            let pause = match world.reconcile() {
                // A cluster of 5.4 is complete from the start, and must get no request later.
                Some(Reconciled::Planned(_, status))
                    if status.phase == Phase::Complete
                        && (world.cluster.family != Family::V5_4 || world.now > QUIET + 60_000) =>
                {
                    return (world, true);
                }
                Some(Reconciled::Planned(plan, _)) => world.until(plan.reconcile_at),
                _ => 500,
            };
            world.pass(pause.clamp(20, 1_000));
        }
        (world, false)
    }

    fn happen(world: &mut World<Self>, happening: Happening) {
        let now = world.now;
        match happening {
            Happening::Kill(of) | Happening::CutOff(of) => {
                let host = &mut world.cluster.hosts[of];
                host.is_cut_off = matches!(happening, Happening::CutOff(_))
                    && host.ended.is_none()
                    && now >= host.process.normal_at;
                host.ended.get_or_insert(now);
            }
            Happening::Start(of, takes) => world.cluster.start(of, takes, world.now),
            Happening::Join(takes) if world.cluster.topology == Topology::NotUpgraded => {
                let host = Host {
                    process: Process { since: now, normal_at: now + takes },
                    joined: None,
                    ..Host::member(world.cluster.hosts.len())
                };
                world.cluster.hosts.push(host);
                world.story.templates.0.push(world.story.templates.1);
            }
            Happening::Join(_) => {}
            Happening::Repair(begins) => world.cluster.repair_since = begins.then_some(now),
            Happening::Roll => {
                world.story.templates.1 += 1;
                world.story.rolls_since.get_or_insert(now);
            }
            // There is nothing to approve before the operator has begun a run.
            Happening::Approve if world.api.object.status.is_none() => {
                world.schedule([(now + 1_000, Happening::Approve)]);
            }
            Happening::Approve => {
                world.story.is_approved = true;
                let run = world.api.object.status.as_ref().map(|status| status.run_id.clone());
                world.api.edit().approved_run_id = run;
            }
            Happening::Mend => {
                (world.cluster.auth_copies, world.cluster.distributed_copies) = (1, 3);
                world.cluster.forces_gossip_elsewhere = false;
                // During the move, ScyllaDB refuses the removal.
                world.cluster.has_ghost &= world.cluster.topology != Topology::NotUpgraded;
            }
        }
    }

    fn step(world: &mut World<Self>, _: Millis) {
        world.roll();
        // Soon after each move, a new node tries to join, and gives up.
        world.cluster.has_stranger = matches!(world.cluster.topology, Topology::Done(at)
            if (5_000..15_000).contains(&(world.now - at.max(0))));
        world.follow();
    }

    fn read(world: &mut World<Self>) -> Stored {
        let mut stored = world.api.read();
        if world.lacks(Missing::Approval) {
            stored.object.spec.approved_run_id =
                stored.object.status.as_ref().map(|status| status.run_id.clone());
        }
        stored
    }

    fn write(world: &mut World<Self>, status: &Group0UpgradeStatus) {
        let now = world.now;
        let is_settled = matches!(world.cluster.topology, Topology::Done(at) if now - at >= 60_000);
        if status.phase == Phase::Complete && !is_settled && world.cluster.family != Family::V5_4 {
            world
                .cluster
                .harm
                .push(format!("at {now} ms: Complete before the topology has settled"));
        }
        world.frozen = world.lacks(Missing::Deadline).then_some(now);
        let is_slow = world.dice.chance(60_000);
        let takes = world.dice.signed(if is_slow { 1_000..30_000 } else { 5..50 });
        world.arm([(Trap::SlowWrite, takes > 10_000)]);
        world.pass(takes);
    }

    fn observe(world: &mut World<Self>) -> Observed {
        world.story.observed_at = world.now;
        world.arm_traps();
        let (world, (templates, newest)) = (&*world, &world.story.templates);
        let hosts = || world.cluster.hosts.iter().enumerate();
        let pods = hosts().filter(|(_, host)| host.has_pod).map(|(of, _)| {
            let is_current = world.lacks(Missing::Roll) || templates[of] == *newest;
            let template_hash = if is_current { "v1" } else { "v0" }.into();
            (of, Pod { template_hash, ..world.api.pod(of) }, world.view(of))
        });
        let remote = hosts().filter(|(_, host)| !host.has_pod).map(|(of, host)| {
            let (address, node) = (host.address(), world.view(of));
            (HostId(host.id), RemoteNode { address, node, refuses: false })
        });
        let mut pods = world.api.inventory(pods, "v1");
        pods.remote = remote.collect();
        Observed::Scylla(pods)
    }

    fn act(world: &mut World<Self>, action: &Action) -> Option<Result<(), Failure>> {
        if let Action::Maintain { task: MaintenanceTask::CompareMetadata, .. } = action {
            return Some(Ok(()));
        }
        let Action::UpgradeTopology { node } = action else { return None };
        Some(world.ask_for_topology(node.ordinal as usize))
    }

    fn forget(&mut self) {
        self.followers.clear();
    }
}

impl World<Move> {
    /// The StatefulSet's controller restarts the next pod once all are ready.
    fn roll(&mut self) {
        let all_are_ready =
            self.cluster.hosts.iter().all(|host| host.mode(self.now) == Some("NORMAL"));
        self.story.ready_since = all_are_ready.then(|| self.story.ready_since.unwrap_or(self.now));
        let is_due = self.story.ready_since.is_some_and(|since| self.now - since >= ROLL_PAUSE);
        if self.story.rolls_since.is_none() || !is_due {
            return;
        }
        let current = self.story.templates.1;
        let hosts = self.story.templates.0.iter().zip(&self.cluster.hosts);
        match hosts.into_iter().position(|(template, host)| *template != current && host.has_pod) {
            Some(next) => {
                self.story.templates.0[next] = current;
                self.cluster.hosts[next].ended = Some(self.now);
                self.cluster.start(next, 6_000, self.now);
            }
            None => self.story.rolls_since = None,
        }
    }
}

#[test]
fn clusters_move_once_without_harm() {
    assert_harmless::<Move>(10);
}

#[test]
fn without_any_one_guard_harm_is_done_within_100_seeds() {
    use Missing::{
        Approval, AuthCopies, Deadline, DistributedCopies, Ghost, LastCheck, ProofOfLife, Remote,
        Roll, SafeReading, Status, Work,
    };
    let can_move = |seed: &u64| !matches!(setup::family(*seed), Family::V5_4 | Family::V2026_2);
    let seeds = (0..).filter(can_move).take(100);
    assert_needed::<Move>(
        &[ProofOfLife, Status, LastCheck, AuthCopies, DistributedCopies, Ghost],
        &seeds,
    );
    assert_needed::<Move>(&[Remote, SafeReading, Work, Roll, Approval, Deadline], &seeds);
}
