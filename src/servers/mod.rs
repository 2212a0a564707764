//! The platform of ScyllaDB clusters on machines. The journal lives in a [`mod@file`] and in a [`record`] on the
//! machines. Each machine is a [`host`], and a [`lock`] keeps other runs out.
//!
//! It reads the nodes in one of two ways. A recovery must not wait for dead nodes, so each is [`polled`] alone.
//! A stop needs one fresh reading of a cluster of any size, so a roll's nodes are [`sampled`] together.

pub(crate) mod file;
pub(crate) mod host;
pub(crate) mod inspections;
mod lock;
pub(crate) mod polled;
pub(crate) mod progress;
pub(crate) mod record;
pub(crate) mod sampled;
pub(crate) mod site;
pub(crate) mod standin;
