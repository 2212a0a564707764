//! The platform of ScyllaDB clusters on machines. The journal lives in a [`mod@file`] and in a [`record`] on the
//! machines. Each machine is a [`host`], and a [`lock`] keeps other runs out.
//!
//! It reads the nodes in one of two ways. A recovery must not wait for dead nodes, so each is [`polled`] alone.
//! A stop needs one fresh reading of a cluster of any size, so a roll's nodes are [`sampled`] together.

pub mod actions;
pub(crate) mod host;
pub(crate) mod journal;
mod lock;
pub(crate) mod platform;
pub(crate) mod progress;
pub mod readers;
pub(crate) mod standin;
