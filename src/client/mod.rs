//! Talks to the nodes. The modules at this level are transports: [`cql`], [`rest`], [`tls`] and [`ssh`],
//! over a [`route`] to a node's ports. [`scylla`] and [`group0_node`] have the requests of each database.

pub mod cql;
pub(crate) mod error;
pub(crate) mod follow;
pub mod group0_node;
pub(crate) mod json;
pub mod rest;
pub mod route;
pub mod scylla;
pub(crate) mod ssh;
pub(crate) mod tcp;
pub mod tls;
pub(crate) mod wire;
