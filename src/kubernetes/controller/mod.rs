//! Runs the reconciles. Several processes use a [`lease`] to elect a leader, which reconciles each
//! `Group0Upgrade` in a task of its own ([`leader`], [`task`]). A process that loses the lease stops at once.
//!
//! Where no such process runs, the plugin has an [`embedded`] operator.

pub(crate) mod embedded;
pub(crate) mod http;
pub(crate) mod leader;
pub(crate) mod lease;
pub(crate) mod platform;
pub(crate) mod preview;
pub(crate) mod task;
