//! The platform of ScyllaDB clusters on servers, for `roll`, `upgrade` and `recover`.
//!
//! | module | job |
//! |---|---|
//! | [`reconcile`] | one pass: read, plan, audit, store, act, store |
//! | [`platform`] | joins the parts below |
//! | [`actions`] | carries out each write |
//! | [`readers`] | reads the nodes, each alone or all together |
//! | [`journal`] | stores the run in a local file, and in a record on the servers |
//! | [`lock`] | keeps other runs out |
//! | [`host`] | operates one server, by ssh and systemd or by the user's hooks |
//! | [`progress`], [`input`] | talks to the user |

pub(crate) mod actions;
pub(crate) mod host;
pub(crate) mod input;
pub(crate) mod journal;
mod lock;
pub(crate) mod platform;
pub(crate) mod progress;
pub(crate) mod readers;
pub(crate) mod reconcile;
