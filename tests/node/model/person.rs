//! Models a manual recovery. A person puts a node into recovery with a CQL write and a restart, and
//! ends the recovery in the same way. Each write is durable before it is acknowledged. In this
//! model, the write that ends a recovery and the restart after it are a single event.

use crate::model::{
    driver::Driver,
    transitions,
    world::{NodeIndex, Rule, Setup, World},
};
use group0_core::upgrade::{UpgradeState, machine};

/// An act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// Store the state `recovery`.
    Enter(NodeIndex),
    /// Restart the node, which then is in recovery.
    Restart(NodeIndex),
    /// Delete the stored state and stop the node.
    Leave(NodeIndex),
}

/// The next possible act on this node.
pub fn possible(setup: &Setup, world: &World, at: NodeIndex) -> Option<Transition> {
    let node = world.node(at);
    let process = node.process.as_ref()?;
    match (node.upgrade_state, process.is_in_recovery) {
        (UpgradeState::Recovery, false) => Some(Transition::Restart(at)),
        (UpgradeState::Recovery, true) => Some(Transition::Leave(at)),
        _ if world.recoveries > 0 && setup.recoverable & 1 << at != 0 => {
            Some(Transition::Enter(at))
        }
        _ => None,
    }
}

/// Carries out an act.
pub fn perform(driver: &mut Driver<'_>, step: Transition) {
    match step {
        Transition::Enter(at) => enter(driver, at),
        Transition::Restart(at) => transitions::end(driver, at),
        Transition::Leave(at) => leave(driver, at),
    }
}

fn enter(driver: &mut Driver<'_>, at: NodeIndex) {
    driver.world.recoveries -= 1;
    driver.world.node_mut(at).upgrade_state = UpgradeState::Recovery;
    if driver.setup.enforces(Rule::RecoveryEndsProcedure)
        && driver.world.process(at).upgrade.step().is_some()
    {
        driver.upgrade(at, machine::Event::StateConflict(UpgradeState::Recovery));
    }
}

/// Ends the recovery of a node. If the node had reached `synchronize` or had completed the upgrade
/// before the recovery, it resumes the upgrade in the state `synchronize`. Otherwise it begins the
/// upgrade again.
fn leave(driver: &mut Driver<'_>, at: NodeIndex) {
    let keeps = driver.setup.enforces(Rule::ReachedStateIsKept);
    let node = driver.world.node_mut(at);
    node.upgrade_state =
        if keeps { node.reached.min(UpgradeState::Synchronize) } else { UpgradeState::PreRaft };
    transitions::end(driver, at);
}
