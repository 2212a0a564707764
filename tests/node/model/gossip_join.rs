//! Models the time before all nodes have enabled the Raft feature. A new node can then join the
//! ring through gossip, while the other nodes enable the feature one by one.
//!
//! The new node asks a member for approval to join. The member records the new node and approves.
//! The new node then pulls the schema and becomes a member. Answers may be late or lost.

use crate::model::{
    driver::Driver,
    world::{Bits, Node, NodeIndex, Rule, Setup, World, host, indexes, peer},
};
use group0_core::{
    discovery,
    gossip::{Endpoint, RingStatus},
    group0::joining,
    ids::{Generation, Incarnation},
    upgrade::{
        UpgradeState,
        feature::{self, Flag, JoinDecision},
        machine,
    },
};
use std::collections::BTreeSet;

/// A node's knowledge of the ring and the Raft feature. All fields are durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ring {
    /// The hosts of its `system.peers`. Gossip knows the same ones.
    pub peers: Bits,
    /// Whether the Raft feature is enabled on this node.
    pub is_enabled: bool,
    /// Whether the node has received `Proceed`, which lets a held-back node begin its upgrade.
    pub proceeds: bool,
}

/// An event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The first node asks the second one for join approval and gets it. The answer may be
    /// arbitrarily late.
    Ask(NodeIndex, NodeIndex),
    /// The new node receives the approval, pulls the schema, and is a member of the ring.
    Join(NodeIndex),
    /// The first node learns by gossip that the second one is a member.
    Learn(NodeIndex, NodeIndex),
    /// The node enables the Raft feature.
    Enable(NodeIndex),
    /// The operator sends `Proceed` to a node whose configuration holds its upgrade back.
    Proceed(NodeIndex),
    /// A person removes the node, which died before it had joined.
    Remove(NodeIndex),
}

/// The possible next events of this node.
pub fn possible(setup: &Setup, world: &World, at: NodeIndex) -> Vec<Transition> {
    let mut transitions = Vec::new();
    if !setup.starts_before_feature {
        return transitions;
    }
    let node = world.node(at);
    let Some(process) = &node.process else {
        transitions.extend(must_be_removed(setup, world, at).then_some(Transition::Remove(at)));
        return transitions;
    };
    if node.is_new {
        let gives = |by: &NodeIndex| {
            *by != at
                && process.approved_by != Some(*by)
                && decide_join(setup, world, *by, at) == JoinDecision::ByGossip
        };
        let has_asked = setup
            .indexes()
            .filter(|by| world.is_in_service(*by) && !world.node(*by).is_new)
            .filter(gives);
        transitions.extend(has_asked.map(|by| Transition::Ask(at, by)));
        transitions.extend(
            process.approved_by.filter(|by| world.is_up(*by)).map(|_| Transition::Join(at)),
        );
    } else {
        let is_member =
            |of: &NodeIndex| !world.node(*of).is_new || world.process(*of).approved_by.is_some();
        let unknown = setup
            .indexes()
            .filter(|of| *of != at && node.ring.peers & 1 << of == 0 && world.is_up(*of));
        transitions.extend(unknown.filter(is_member).map(|of| Transition::Learn(at, of)));
        transitions.extend(may_enable(setup, world, at).then_some(Transition::Enable(at)));
    }
    let is_over = world.nodes.iter().any(|node| node.upgrade_state == UpgradeState::PostRaft);
    transitions
        .extend((flag(setup, node, at).is_held() && !is_over).then_some(Transition::Proceed(at)));
    transitions
}

/// Processes an event.
pub fn perform(driver: &mut Driver<'_>, transition: Transition) {
    match transition {
        Transition::Ask(at, by) => {
            if driver.setup.enforces(Rule::ApprovalIsRecorded) {
                learn(driver, by, at);
            }
            driver.world.process_mut(at).approved_by = Some(by);
        }
        Transition::Join(at) => join(driver, at),
        Transition::Learn(at, of) => learn(driver, at, of),
        Transition::Enable(at) => {
            driver.world.node_mut(at).ring.is_enabled = true;
            driver.upgrade(at, machine::Event::Begin);
        }
        Transition::Proceed(at) => driver.world.node_mut(at).ring.proceeds = true,
        Transition::Remove(gone) => remove(driver, gone),
    }
}

/// Returns the Raft settings of a node. Every node has the Raft flag,
/// `consistent_cluster_management`. Some nodes also have the hold, which keeps them from starting
/// the upgrade.
fn flag(setup: &Setup, node: &Node, at: NodeIndex) -> Flag {
    let Ring { is_enabled, proceeds, .. } = node.ring;
    Flag {
        configured: Some(true),
        hold: setup.held & 1 << at != 0,
        proceed: proceeds,
        enabled: is_enabled,
    }
}

/// Whether a new node may join through group 0. Normally the hold does not prevent this. It does so
/// only in tests that switch off `Rule::HoldEndsWithTheFeature`.
pub fn may_enter(setup: &Setup, world: &World, at: NodeIndex) -> bool {
    setup.enforces(Rule::HoldEndsWithTheFeature) || !flag(setup, world.node(at), at).is_held()
}

fn decide_join(setup: &Setup, world: &World, by: NodeIndex, at: NodeIndex) -> JoinDecision {
    let node = world.node(by);
    let is_enabled = node.ring.is_enabled && setup.enforces(Rule::ApprovalEndsWithTheFeature);
    let is_recorded = node.ring.peers & 1 << at != 0 && setup.enforces(Rule::RecordedMayJoin);
    let upgrade_state = if setup.enforces(Rule::ApprovalEndsWithTheFeature) {
        node.upgrade_state
    } else {
        UpgradeState::PreRaft
    };
    feature::decide_join(
        is_enabled,
        upgrade_state,
        is_recorded,
        flag(setup, world.node(at), at).advertises(),
    )
}

fn may_enable(setup: &Setup, world: &World, at: NodeIndex) -> bool {
    let node = world.node(at);
    let may = !node.ring.is_enabled && node.upgrade_state != UpgradeState::Recovery;
    may && feature::can_enable(flag(setup, node, at), endpoints(setup, world, at).iter().map(Some))
}

/// Returns what a node knows through gossip about the nodes in its `system.peers`. The model leaves
/// out gossip delays, because a delay would only make the node enable the Raft feature later.
fn endpoints(setup: &Setup, world: &World, at: NodeIndex) -> Vec<Endpoint> {
    let endpoint = |of: NodeIndex| {
        let features = flag(setup, world.node(of), of)
            .advertises()
            .then(|| feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT.into());
        Endpoint {
            host: host(of),
            generation: Generation(1),
            version: 1,
            status: RingStatus::Normal,
            address: peer(of).address,
            rpc_address: peer(of).address,
            data_center: String::new(),
            rack: String::new(),
            release: String::new(),
            tokens: BTreeSet::new(),
            features: features.into_iter().collect(),
            schema_version: uuid::Uuid::nil(),
            group: None,
            incarnation: Incarnation(0),
            is_final: false,
        }
    };
    indexes(world.node(at).ring.peers).map(endpoint).collect()
}

/// A node learns about a member. The upgrade procedure of the node waits for this member from then
/// on.
fn learn(driver: &mut Driver<'_>, at: NodeIndex, of: NodeIndex) {
    driver.world.node_mut(at).ring.peers |= 1 << of;
    driver.upgrade(at, machine::Event::Changed);
}

/// The new node becomes a member. It may miss schema changes that follow its pull.
fn join(driver: &mut Driver<'_>, at: NodeIndex) {
    let Some(by) = driver.world.process_mut(at).approved_by.take() else { return };
    let schema = driver.world.node(by).schema;
    let node = driver.world.node_mut(at);
    node.schema |= schema;
    node.is_new = false;
}

/// Whether this node blocks the upgrade until a person removes it. A node does so if it was lost
/// while joining, after another node had recorded it as joining.
///
/// A real cluster refuses the removal while another node is down. The model omits that check,
/// because in setups with a lost node no other node is ever down.
fn must_be_removed(setup: &Setup, world: &World, at: NodeIndex) -> bool {
    let is_lost = setup.lost & 1 << at != 0
        && world.node(at).is_new
        && world.members(world.log.len()) & 1 << at == 0;
    is_lost
        && setup.enforces(Rule::LostNodesCanBeRemoved)
        && world.nodes.iter().any(|node| node.ring.peers & 1 << at != 0)
}

fn remove(driver: &mut Driver<'_>, gone: NodeIndex) {
    for at in driver.setup.indexes().filter(|at| *at != gone) {
        driver.world.node_mut(at).ring.peers &= !(1 << gone);
        if driver.world.is_up(at) {
            driver.join(
                at,
                joining::Event::Discovery(discovery::Event::Removed(BTreeSet::from([host(gone)]))),
            );
            driver.upgrade(at, machine::Event::Changed);
        }
    }
}
