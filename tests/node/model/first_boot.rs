//! Models the first boot of a node in a cluster that has enabled the Raft feature.
//!
//! The new node takes no part in the upgrade of the others. It waits until a member has completed
//! the upgrade. That member adds the new node to the group as a non-voter. Then the new node
//! installs the member's snapshot, waits for a read barrier, completes its own upgrade and becomes
//! a voter.

use crate::model::{
    driver::Driver,
    gossip_join,
    world::{Entry, NodeIndex, Rule, Setup, World},
};
use group0_core::upgrade::UpgradeState;

/// An event of the first boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The second node adds the first one to the group.
    Add(NodeIndex, NodeIndex),
    /// The first node takes the snapshot of the second one.
    Snapshot(NodeIndex, NodeIndex),
    /// The new node has applied the whole log: it completes the upgrade and becomes a voter.
    Finish(NodeIndex),
}

/// The possible next steps of this node.
pub fn possible(setup: &Setup, world: &World, at: NodeIndex) -> impl Iterator<Item = Transition> {
    let node = world.node(at);
    let waits = node.is_new
        && setup.enforces(Rule::FirstBootWaits)
        && gossip_join::may_enter(setup, world, at);
    let is_added = world.members(world.log.len()) & 1 << at != 0;
    let may = move |by: NodeIndex, rules: &[Rule]| {
        let is_member = world.applied_members(by) & 1 << by != 0;
        let is_final = world.node(by).upgrade_state == UpgradeState::PostRaft;
        by != at
            && world.is_in_service(by)
            && is_member
            && (is_final || rules.iter().any(|rule| !setup.enforces(*rule)))
    };
    let helps = setup.indexes().filter_map(move |by| match (is_added, node.applied) {
        (false, _) => may(by, &[Rule::UpgradedMembersAdd]).then_some(Transition::Add(at, by)),
        (true, 0) => may(by, &[Rule::UpgradedMembersAdd, Rule::UpgradedMembersMakeSnapshots])
            .then_some(Transition::Snapshot(at, by)),
        (true, _) => None,
    });
    let is_current = is_added && node.applied == world.log.len();
    helps.chain(is_current.then_some(Transition::Finish(at))).filter(move |_| waits)
}

/// Carries out an event of the first boot.
pub fn perform(driver: &mut Driver<'_>, step: Transition) {
    match step {
        Transition::Add(at, _) => {
            driver.world.log.push(Entry::AddLearner(at));
            driver.world.node_mut(at).group = driver.world.group;
        }
        Transition::Snapshot(at, of) => {
            let (applied, schema) = (driver.world.node(of).applied, driver.world.node(of).schema);
            let node = driver.world.node_mut(at);
            (node.applied, node.schema) = (applied, schema);
        }
        Transition::Finish(at) => finish(driver, at),
    }
}

fn finish(driver: &mut Driver<'_>, at: NodeIndex) {
    driver.check_completion(at);
    let node = driver.world.node_mut(at);
    (node.upgrade_state, node.reached, node.is_new) =
        (UpgradeState::PostRaft, UpgradeState::PostRaft, false);
    node.ring.is_enabled = true;
    driver.world.log.push(Entry::Add(at));
    driver.start(at);
}
