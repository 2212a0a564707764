//! The halts that differ between [`servers`] and [`pods`]: which release is a fault, and how a person goes on
//! from a failed node.

mod pods;
mod servers;

use crate::{
    scylla::{
        supervisor::Stop,
        upgrade::{context::ActiveRoll, reason::HaltRemedy, roll::HaltReason},
    },
    stored::journal::Turn,
};

/// Returns the fault of a node that runs a release for which nobody has asked.
pub(super) fn release_fault(active: ActiveRoll<'_>, turn: &Turn) -> Option<HaltReason> {
    match active.context.supervisor.stop {
        Stop::Service => servers::release_fault(active, turn),
        Stop::Eviction | Stop::ReadinessGate => pods::release_fault(active, turn),
    }
}

/// Chooses the next step after a node has failed.
pub(super) fn remedy(active: ActiveRoll<'_>, turn: &Turn) -> HaltRemedy {
    match active.context.supervisor.stop {
        Stop::Service => HaltRemedy::RunAgain,
        Stop::Eviction | Stop::ReadinessGate => pods::remedy(active, turn),
    }
}

/// Gives a failed node another chance, if a person has acted.
pub(super) fn retry(active: ActiveRoll<'_>, turn: &mut Turn) {
    match active.context.supervisor.stop {
        Stop::Service => servers::retry(active, turn),
        Stop::Eviction | Stop::ReadinessGate => pods::retry(active, turn),
    }
}
