//! Plans the way from gossip to the next release, on machines and in pods. A plain roll is its
//! shortest form.
//!
//! Each part imports only those above it:
//!
//! - [`reason`] has the typed reasons for which a run waits.
//! - [`context`] has what a step sees: the observation, the state of the run, and its supervisor.
//! - [`checks`] judge a node before its stop and after its restart.
//! - [`restarter`] stops a node: on servers, in plain pods, or under scylla-operator.
//! - [`wording`] turns reasons and rolls into text, for a terminal or for a status.
//! - [`steps`] say whether they are done, and return an action or a reason.
//! - [`drivers`] choose the steps and get their approval: for a command, a move or a rollout.

mod checks;
mod context;
mod drivers;
mod reason;
mod restarter;
pub(crate) mod roll;
mod steps;
mod wording;

pub(super) use checks::inspections::reread;
pub(super) use context::{migration::REQUEST_EVERY, uncontested};
pub(super) use drivers::{
    decide,
    recovery::{approved_move, recovering},
    rollout::{control::record_control, owner::other_owner},
};
pub(super) use reason::wait::Wait;
pub(super) use restarter::scylla_operator::admit;
pub(super) use steps::{step::Step, topology::SETTLING};
