//! Builds a complete observation for the planner from the small state of the model.

use crate::recovery_model::{
    person,
    world::{Hashed, NODES, NodeIndex, Rule, Setup, World, indexes, others},
};
use group0_core::recovery::{Mode, Record};
use group0_operator::testing::{
    crd::{ClusterRef, Group0UpgradeSpec, GuardOverride, RecoveryMode},
    group0_node::{NodeView, Observation, ObservedNode, Peer},
    observation::{
        Evidence, GroupId, HostId, Incarnation, KubernetesNode, Micros, NodeName, Part, Pod,
        PodState, Position, Procedure, Set, UpgradeState, UpgradeStep,
    },
    stored::journal::Journal,
};
use group0_testkit::observed::{self, known, new_node, new_pod, new_set};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::Time,
    jiff::{SignedDuration, Timestamp},
};
use std::time::Duration;

/// The duration of a phase. A new phase begins when nodes are lost or come back.
const PHASE: SignedDuration = SignedDuration::from_secs(1000);

/// The observation of one reconcile.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ObservedState {
    phase: u8,
    /// The unreachable nodes.
    lost: u8,
    /// The approved hash, and whether every plan needs approval.
    hash: Option<String>,
    needs_approval: bool,
    nodes: [Option<NodeStatus>; NODES],
}

/// The status of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct NodeStatus {
    plan: Option<Hashed<Record>>,
    upgrade_state: UpgradeState,
    is_recovery_stored: bool,
    group: Option<crate::recovery_model::world::Group>,
    members: u8,
    takes_part: bool,
    incarnation: u8,
    removed: u8,
    last: (u8, usize),
    commit: u8,
    epoch: u64,
    generation: u8,
    mode: Mode,
    pulled: [u8; NODES],
    /// The generation of each other node that it sees up.
    up: [Option<u8>; NODES],
    /// The phase in which it last received a message from each other node, accepted or not.
    heard: [Option<u8>; NODES],
}

impl ObservedState {
    /// The current observation.
    pub fn of(setup: &Setup, world: &World) -> Self {
        let lost = world.lost_survivors | if world.is_partitioned { setup.lost } else { 0 };
        let status = |at: NodeIndex| {
            if lost & 1 << at != 0 { None } else { NodeStatus::by(setup, world, at) }
        };
        let (hash, needs_approval) = (person::approved_hash(setup, world), setup.needs_approval);
        Self { phase: world.phase, lost, hash, needs_approval, nodes: [0, 1, 2].map(status) }
    }

    /// The current time. It advances only when nodes are lost or come back.
    pub fn now(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH + PHASE * (i32::from(self.phase) + 1000)
    }

    /// The spec of the upgrade.
    pub fn spec(&self) -> Group0UpgradeSpec {
        spec(self.needs_approval, self.hash.clone())
    }

    /// Converts the observation to the planner's type.
    pub fn observation(&self) -> Observation {
        let nodes = (0..NODES).map(|at| (name(at), self.view(at))).collect();
        Observation { budgets: known(vec!["db".into()]), ..observed::observation(set(), nodes) }
    }

    fn view(&self, at: NodeIndex) -> NodeView {
        let node = self.nodes[at].as_ref().map(|status| known(self.node(at, status)));
        let is_lost = self.lost & 1 << at != 0;
        let machine = if is_lost { KubernetesNode::OutOfService } else { KubernetesNode::Exists };
        let state = if node.is_some() || is_lost {
            PodState::Running
        } else {
            PodState::Down("it crashed".into())
        };
        NodeView {
            pod: known(pod(at, state, machine)),
            node: node.unwrap_or_else(|| Part::Unknown("no answer".into())),
        }
    }

    fn node(&self, at: NodeIndex, status: &NodeStatus) -> ObservedNode {
        let is_final = status.upgrade_state == UpgradeState::PostRaft;
        let procedure = match status.upgrade_state {
            UpgradeState::PostRaft => Procedure::Done,
            UpgradeState::Recovery => Procedure::Idle,
            _ => Procedure::Running {
                step: UpgradeStep::AwaitMembers,
                waiting: vec![],
                since: Micros(0),
            },
        };
        let group = status.group.filter(|_| status.takes_part).map(|group| {
            observed::group(
                id(group),
                None,
                indexes(status.members).map(host).collect(),
                status.commit.into(),
            )
        });
        let peers = others(at)
            .filter(|other| status.removed & 1 << other == 0)
            .map(|other| (host(other), status.peer(other)));
        ObservedNode {
            sequence: 1,
            generation: status.generation.into(),
            flag: true,
            proceed: true,
            held: true,
            feature_enabled: true,
            state: Ok(status.upgrade_state),
            procedure,
            group,
            schema_version: if is_final { "final".into() } else { String::new() },
            epoch: status.epoch,
            disk_free: None,
            evidence: self.evidence(at, status),
            ..new_node(host(at), peers.collect())
        }
    }

    fn evidence(&self, at: NodeIndex, status: &NodeStatus) -> Evidence {
        let heard = |other: NodeIndex| Some((host(other), self.ago(status.heard[other]?)));
        Evidence {
            group: status.group.map(id),
            incarnation: Incarnation(status.incarnation.into()),
            last: if status.group.is_some() { position(status.last) } else { Position::default() },
            commit: if status.group.is_some() { u64::from(status.commit) + 1 } else { 0 },
            in_recovery: status.mode == Mode::Yes,
            recovery_stored: status.is_recovery_stored,
            heard: others(at).filter_map(heard).collect(),
            removed: indexes(status.removed).map(host).collect(),
            plan: status.plan.as_deref().map(|record| record.stored.clone()),
            forward_only: status.plan.as_deref().is_some_and(|record| record.is_reset),
        }
    }

    /// The time since the end of a phase. A phase ends 1 s before the next one begins.
    fn ago(&self, phase: u8) -> Duration {
        let since = i32::from(self.phase) - i32::from(phase);
        let ago = if since == 0 {
            SignedDuration::ZERO
        } else {
            PHASE * (since - 1) + SignedDuration::from_secs(1)
        };
        ago.try_into().unwrap()
    }
}

impl NodeStatus {
    fn by(setup: &Setup, world: &World, at: NodeIndex) -> Option<Self> {
        let node = &world.nodes[at];
        let process = node.process.as_ref()?;
        let last = if setup.enforces(Rule::CompareLastEntries) {
            node.last()
        } else {
            (1, usize::from(node.commit))
        };
        let in_group = |other: &NodeIndex| world.nodes[*other].group == node.group;
        let members = if node.group == Some(crate::recovery_model::world::FORMER_GROUP)
            && !setup.is_forming
        {
            (1 << NODES) - 1
        } else {
            (0..NODES).filter(in_group).fold(0, |members, other| members | 1 << other)
        };
        let sees_up = |other: NodeIndex| {
            world.accepts_messages(setup, at, other).then_some(world.nodes[other].generation)
        };
        Some(Self {
            plan: node.plan.clone(),
            upgrade_state: if process.mode == Mode::No {
                node.upgrade_state
            } else {
                UpgradeState::Recovery
            },
            is_recovery_stored: node.upgrade_state == UpgradeState::Recovery,
            group: node.group,
            members,
            takes_part: node.takes_part(),
            incarnation: node.incarnation,
            removed: node.removed,
            last,
            commit: node.commit,
            epoch: node.epoch,
            generation: node.generation,
            mode: process.mode,
            pulled: process.pulled,
            up: [0, 1, 2].map(sees_up),
            heard: process.heard,
        })
    }

    fn peer(&self, other: NodeIndex) -> Peer {
        let generation = u64::from(self.up[other].unwrap_or_default());
        let (up, pulled) = (self.up[other].is_some(), self.pulled[other]);
        Peer { up, status: "NORMAL".into(), generation, pulled_from_generation: pulled.into() }
    }
}

/// A spec without waiting times. A delay of the operator would have the same effect as a later
/// reconcile.
fn spec(needs_approval: bool, hash: Option<String>) -> Group0UpgradeSpec {
    let stateful_sets = vec!["db".into()];
    let cluster = ClusterRef::new(stateful_sets);
    let mut spec = Group0UpgradeSpec::new_for(cluster);
    spec.backup.enabled = false;
    spec.recovery.mode =
        if needs_approval { RecoveryMode::Approve } else { RecoveryMode::Automatic };
    spec.recovery.approved_plan_hash = hash;
    spec.recovery.dead_after = Duration::ZERO.into();
    spec.recovery.replace_lost_nodes = false;
    let reason = "changes that only lost nodes had may be lost".into();
    spec.overrides = vec![GuardOverride {
        guard: "DonorBehindKnownCommit".into(),
        reason,
        expires_at: Time(Timestamp::MAX),
    }];
    spec
}

/// The journal of an operator that has followed the upgrade up to the initial state.
pub fn journal() -> Journal {
    let begun = Some(Timestamp::UNIX_EPOCH);
    Journal {
        epoch: 1,
        preflight_passed_at: begun,
        point_of_no_return_at: begun,
        template_hash: Some("v1".into()),
        ..Journal::begin("run".into(), Timestamp::UNIX_EPOCH)
    }
}

fn name(at: NodeIndex) -> NodeName {
    NodeName::new(0, "db", u32::try_from(at).unwrap())
}

fn host(at: NodeIndex) -> HostId {
    crate::recovery_model::world::host(at)
}

fn id(group: crate::recovery_model::world::Group) -> GroupId {
    GroupId::of(0x600 + u128::from(group.number))
}

/// The log contains one entry before those of the model.
fn position((term, index): (u8, usize)) -> Position {
    Position { term: term.into(), index: u64::try_from(index).unwrap() + 1 }
}

fn set() -> Set {
    Set { flag: true, hold: true, ..new_set("db", 3) }
}

fn pod(at: NodeIndex, state: PodState, machine: KubernetesNode) -> Pod {
    Pod {
        uid: at.to_string(),
        version: 1,
        state,
        kubernetes_node: machine,
        ..new_pod(0, true, Timestamp::UNIX_EPOCH)
    }
}
