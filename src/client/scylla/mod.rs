//! Reads and changes ScyllaDB nodes. [`ask`] reads the facts of one node, and [`read`] has the further questions.
//! [`sample`] reads all nodes at once, and [`poll`] follows each alone. [`mod@write`] and [`load`] change them.
//!
//! The tables of the keyspace `system` contain different rows on each node, so this client connects
//! to each node separately.

pub mod ask;
mod cql_link;
pub(crate) mod directory;
mod gossip;
pub(crate) mod load;
pub(crate) mod poll;
pub mod read;
pub(crate) mod reading;
mod relay;
pub(crate) mod sample;
pub(crate) mod sessions;
pub(crate) mod stillness;
pub mod topology;
pub mod write;
