//! Turns the cached objects of Kubernetes into an observation: pods ([`pod`]), StatefulSets
//! ([`stateful_set`]), templates ([`template`]), and the [`layout`] of ScyllaDB pods. Follows the nodes
//! in those pods. It changes no object.

pub(crate) mod caches;
pub(crate) mod capacity;
pub(crate) mod crashes;
pub(crate) mod database;
pub(crate) mod diagnostics;
pub(crate) mod followed;
pub(crate) mod group0_node;
pub(crate) mod instances;
pub(crate) mod kubernetes_node;
pub(crate) mod layout;
pub(crate) mod measurements;
pub(crate) mod member_volumes;
pub(crate) mod network;
pub(crate) mod next_pod;
pub(crate) mod pod;
pub(crate) mod protected_sets;
pub(crate) mod quantity;
pub(crate) mod reader;
pub(crate) mod readiness;
pub(crate) mod scylla;
pub(crate) mod scylla_operator;
pub(crate) mod server_container;
pub(crate) mod stateful_set;
pub(crate) mod template;
pub(crate) mod volume;
pub(crate) mod writers;
