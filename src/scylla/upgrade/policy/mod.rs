//! The policies of [`machines`], plain [`pods`] and [`scylla_operator`]. Each says how a node
//! stops, and names its column in the table of checks. Its driver adds the mandate.

mod kubelet;
pub(super) mod pods;
mod preparation;
mod restarts_first;
pub(super) mod scylla_operator;
pub(super) mod servers;
mod service_manager;
