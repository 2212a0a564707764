//! Reaches the cluster that a command is about. Nothing here changes a node.
//!
//! A [`source`] connects as the [`settings`] say. It finds the nodes from some addresses ([`find`]) or
//! in a Kubernetes namespace ([`pods`]), or takes their facts from a file ([`saved`]). Printed
//! [`commands`] connect in the same way.

pub(crate) mod args;
pub(crate) mod chosen;
mod commands;
mod cqlshrc;
mod default_cqlshrc;
pub(crate) mod files;
pub(crate) mod find;
pub(crate) mod pods;
mod rollouts;
mod saved;
pub(crate) mod search;
mod settings;
pub(crate) mod source;
pub(crate) mod ssh;
mod unloaded;
