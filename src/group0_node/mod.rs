//! Decides about a cluster of `group0-node`, without I/O. Its nodes upgrade their schema to Raft
//! after a rolling restart.
//!
//! One of these modules chooses the next action:
//!
//! - [`recovery`], while a recovery is in progress.
//! - [`preflight`], before the first restart. It evaluates the safety checks in [`guard`].
//! - [`rolling`], which restarts each node with the Raft flag, its setting
//!   `consistent_cluster_management`.
//! - [`forming`], from the point of no return on. It follows the nodes while they upgrade.
//! - [`rollout`], after the upgrade. It brings each new pod template to the pods.
//! - [`cancel`], which restarts the nodes without the Raft flag.
//!
//! [`restart`] restarts one pod at a time, after the health check in [`gate`] has passed. [`intents`]
//! delays actions while an earlier one may still take effect. [`stall`] reacts if the upgrade makes
//! no progress, and [`diagnosis`] finds the cause.

pub(crate) mod audit;
mod cancel;
mod diagnosis;
pub(crate) mod eviction;
mod forming;
mod gate;
pub mod guard;
mod health;
mod hosts;
mod input;
pub(crate) mod intents;
pub(crate) mod node;
mod outlook;
pub(crate) mod planner;
mod preflight;
mod profile;
mod quorum;
mod record;
mod recovery;
mod removal;
pub(crate) mod report;
mod restart;
mod rolling;
mod rollout;
mod stall;
mod template;

pub use node::{Group, NodeView, Observation, ObservedNode, Peer, UpgradeTimes};
pub(crate) use profile::PROFILE;
