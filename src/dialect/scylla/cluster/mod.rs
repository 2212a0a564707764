//! What is known of a cluster. Nothing here says whether that is good or bad.
//!
//! [`questions`] has the statements, and [`facts`] reads their [`rows`] into the [`answer`] of one node.
//! A [`survey`] holds all answers. The [`view`] is made from it: [`members`] with their [`liveness`],
//! [`voters`], [`operations`], the [`placement`] of the replicas, and [`disks`].
//! [`start`] says whether a node would start again, [`storage`] whether it would find its data, and
//! [`absence`] what it has missed.

pub(crate) mod absence;
pub(crate) mod addresses;
pub(crate) mod answer;
pub(crate) mod audit_writes;
pub(crate) mod caveats;
pub(crate) mod details;
pub(crate) mod disks;
pub(crate) mod downgrade;
pub(crate) mod fact;
pub mod facts;
pub(crate) mod former_addresses;
pub(crate) mod gossip_key;
mod hosts;
pub(crate) mod identity;
pub(crate) mod ignored_keys;
pub(crate) mod impediments;
pub(crate) mod interrupted_join;
pub(crate) mod jump;
pub(crate) mod liveness;
pub(crate) mod members;
pub(crate) mod operations;
pub mod placement;
pub(crate) mod pod;
pub(crate) mod questions;
pub(crate) mod quorum;
#[cfg(test)]
pub mod recorded;
pub(crate) mod rehearsal;
pub mod release;
pub(crate) mod route;
pub(crate) mod rows;
mod safe_reading;
pub(crate) mod shortfall;
pub(crate) mod start;
pub(crate) mod states;
pub(crate) mod storage;
pub(crate) mod survey;
pub(crate) mod view;
pub(crate) mod voters;
pub(crate) mod way;

pub use safe_reading::may_read_cluster_status;
