//! Explores every possible order of events during a rolling restart of three pods. The model runs
//! the real operator, with its planner, audit and journal, and suspends it at each `await`.
//!
//! * `world`: the state of the model
//! * `moves`: the possible events
//! * `verbs`: the effects of the operator's actions
//! * `operator`: runs the operator step by step
//! * `seen`: what the operator observes
//! * `properties`: the invariants
//! * `search`: connects the model with the model checker
//! * `rolls`: the explored combinations of faults
//! * `broken`: switches rules off, to prove that the checker notices

#![allow(clippy::unwrap_used, clippy::panic)]

mod broken;
mod moves;
mod operator;
mod properties;
mod rolls;
mod search;
mod seen;
mod verbs;
mod world;
