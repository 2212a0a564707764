//! The parts of a healthy cluster, by the names of its pods.

pub use group0_testkit::observed::{known, new_pod, new_set, peer};

use group0_operator::testing::{
    group0_node::{ObservedNode, Peer},
    observation::{HostId, NodeName},
};
use group0_testkit::observed;
use std::collections::BTreeMap;

pub fn host(name: &NodeName) -> HostId {
    HostId::of(u128::try_from(name.rack).unwrap() * 16 + u128::from(name.ordinal) + 1)
}

pub fn new_node(name: &NodeName, peers: BTreeMap<HostId, Peer>) -> ObservedNode {
    observed::new_node(host(name), peers)
}
