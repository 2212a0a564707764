//! Explores every possible order of events while three nodes recover from a loss. The model runs
//! the real code of the operator's planner and of each node's recovery state machine. At any
//! moment, one node can be lost, or two at once. In some searches, another node is lost later.
//!
//! * `world`: the state of the model
//! * `transitions`: the possible events
//! * [`group`]: the events in the former group and in the new one
//! * [`requests`]: the effects of an operator's requests on a node
//! * [`person`]: the approval of recovery plans
//! * `operator`: runs the planner
//! * `observation`: what the planner observes
//! * `properties`: the invariants
//! * `search`: connects the model with the model checker
//! * `losses`: the explored losses and faults
//! * `disabled_rules`: switches rules off, to prove that the checker notices
//!
//! `tests/node/model/README.md` lists the number of states of each search, and what the model
//! leaves out.

#![allow(clippy::unwrap_used, clippy::panic)]

mod disabled_rules;
mod group;
mod losses;
mod observation;
mod operator;
mod person;
mod properties;
mod requests;
mod search;
mod transitions;
mod world;
