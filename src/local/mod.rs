//! The platform of processes on this machine. Files in one folder stand for the `Group0Upgrade`, its
//! StatefulSet and its pods.

pub(crate) mod folder;
pub(crate) mod node;
pub(crate) mod object;
pub(crate) mod platform;
mod process;
mod restarts;
pub(crate) mod set;
pub(crate) mod subnet;
pub mod validate;

pub use subnet::Subnet;
