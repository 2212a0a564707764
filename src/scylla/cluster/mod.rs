//! The one [`view`] of a cluster, made from the answers of its nodes: [`members`] with their [`liveness`],
//! [`voters`] and [`operations`].
//!
//! [`start`] says whether a node would start again, and [`absence`] what it has missed.

pub(crate) mod absence;
pub(crate) mod audit_writes;
pub(crate) mod downgrade;
pub(crate) mod interrupted_join;
pub(crate) mod layout_reasons;
pub(crate) mod liveness;
pub(crate) mod members;
pub(crate) mod operations;
pub(crate) mod replication;
pub(crate) mod start;
pub(crate) mod upgrade_path;
pub(crate) mod view;
pub(crate) mod voters;
pub(crate) mod way;
