//! Reads the state of ScyllaDB nodes. [`ask`] reads tables through [`cql`], and further facts
//! through [`rest`]. [`route`] connects to the ports of a node, if need be through [`ssh`].
//!
//! The tables of the keyspace `system` contain different rows on each node, so this client connects
//! to each node separately.

mod activity;
pub mod ask;
pub(crate) mod copying;
pub mod cql;
mod cql_link;
pub(crate) mod directory;
pub(crate) mod error;
pub(crate) mod focus;
mod gossip;
mod idle;
pub(crate) mod job;
mod json;
mod keyspaces;
pub(crate) mod load;
mod login_audit;
mod maintenance;
mod metadata;
mod metrics;
pub(crate) mod pace;
mod parameters;
mod placement;
pub(crate) mod poll;
mod probe;
pub(crate) mod reading;
pub mod recovery;
mod relay;
mod repair;
pub mod rest;
pub mod route;
pub(crate) mod sample;
pub(crate) mod sessions;
mod space;
pub(crate) mod ssh;
pub(crate) mod stillness;
mod superuser;
mod tcp;
pub mod tls;
mod tombstones;
pub mod topology;
mod vitals;
mod volume;
pub(crate) mod wire;
