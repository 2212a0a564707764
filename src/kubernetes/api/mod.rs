//! Connects to the API server, and reads the objects that every command needs: credentials and `Group0Upgrade`s.

pub(crate) mod certificate;
pub mod credentials;
pub(crate) mod errors;
pub(crate) mod kubeconfig;
mod kubeconfig_file;
pub(crate) mod node_credentials;
pub(crate) mod objects;
pub(crate) mod presence;
mod self_signed;
pub(crate) mod server;
pub(crate) mod upgrades;
