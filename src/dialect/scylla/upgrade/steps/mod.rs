//! The steps of a run.

pub(super) mod comparison;
pub(super) mod gossip_key;
pub(super) mod group0;
pub(super) mod list;
pub(super) mod logins;
pub(super) mod restarts;
pub(super) mod schema;
pub(super) mod topology;
pub(super) mod verify;
pub(super) mod views;
