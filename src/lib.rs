//! Moves the schema of a live cluster from gossip to Raft (group 0). This crate is the operator.
//!
//! [`reconcile`] is one pass of the control loop. [`observe`] reads the state of the cluster into
//! one plain value. [`plan`] decides on the next actions, and [`act`] carries them out. [`journal`]
//! stores what the operator must remember. [`status`] reports to people with the types in [`crd`].
//! The actions apply to processes on this machine ([`local`]) or to pods ([`kubernetes`]).
//!
//! The commands `check` and `recovery-plan` are separate. [`check`] reads facts from the nodes of a
//! ScyllaDB cluster with the client in [`scylla`]. [`readiness`] judges whether the cluster is
//! ready for its next release, and [`quorum_loss`] plans a recovery.
//!
//! [`kubectl`] is the plugin for monitoring and controlling upgrades in Kubernetes.

pub mod act;
pub mod admin;
pub mod args;
pub mod check;
pub mod crd;
pub mod error;
pub mod journal;
pub mod kubectl;
pub mod kubernetes;
pub mod local;
pub mod manual;
pub mod observe;
pub mod plan;
pub mod quorum_loss;
pub mod readiness;
pub mod reconcile;
pub mod scylla;
pub mod status;
pub mod terminal;
mod text;
pub mod unique;
pub mod validate;
