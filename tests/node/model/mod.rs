//! Explores every possible order of events in small clusters that upgrade to group 0. The model
//! runs the real state machines of the node's core, but replaces Raft with a simple shared log.
//!
//! * `world`: the state of the model
//! * `transitions`: the possible events; [`person`], [`first_boot`], [`gossip_join`] and
//!   [`statement`] define some of them
//! * `driver`: carries out the actions of the state machines
//! * `properties`: the invariants
//! * `search`: connects the model with the model checker
//! * `clusters`: the explored clusters
//! * `disabled_rules`: switches rules off, to prove that the checker notices
//! * `traces`: switches further rules off, to show which known failures they prevent
//!
//! `tests/node/model/README.md` lists the number of states of each search, and what the model
//! leaves out.

#![allow(clippy::unwrap_used)]

mod clusters;
mod disabled_rules;
mod driver;
mod first_boot;
mod gossip_join;
mod person;
mod properties;
mod search;
mod statement;
mod traces;
mod transitions;
mod world;
