//! The policies of [`machines`], plain [`pods`] and [`scylla_operator`]. Each says how a node
//! stops, and names its column in the table of checks. Its driver adds the mandate.

mod kubelet;
pub(super) mod machines;
pub(super) mod pods;
mod preparation;
pub(super) mod scylla_operator;
mod service_manager;
mod stranded;
