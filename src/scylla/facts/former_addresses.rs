//! Finds the addresses that gossip still lists, although no member has them: a node has left, or
//! has changed its address. ScyllaDB enables a feature only if every address in gossip has announced
//! it, and such an address announces nothing new.

use super::{
    node::{Answers, Table},
    rows::Member,
    states::Standing,
};
use serde::Deserialize as _;
use std::{collections::BTreeSet, net::IpAddr};

/// The feature that starts the move of the schema to Raft.
const RAFT_FEATURE: &str = "SUPPORTS_RAFT_CLUSTER_MANAGEMENT";

/// Returns the former addresses that keep a node from enabling the feature for Raft. `enabled` is
/// the node's list of enabled features, with commas.
pub(crate) fn in_the_way(answers: &Answers, enabled: &str) -> BTreeSet<IpAddr> {
    if enabled.split(',').any(|name| name == RAFT_FEATURE) {
        return BTreeSet::new();
    }

    let rows = answers.get(&Table::ClusterStatus).into_iter().flatten();
    let entries = rows.filter_map(|row| Member::deserialize(row).ok());
    entries.filter(is_former).map(|entry| entry.peer).collect()
}

/// `system.cluster_status` takes the host id from the ring, so a member has one while it is down.
/// A host that joins may have none yet.
fn is_former(entry: &Member) -> bool {
    if entry.up {
        return false;
    }

    match entry.standing() {
        Standing::Gone => true,
        Standing::Normal | Standing::Shutdown => entry.host_id.is_none(),
        Standing::Joining | Standing::Leaving | Standing::Untold | Standing::Other => false,
    }
}

#[test]
fn only_an_address_without_a_member_is_in_the_way_and_only_until_the_feature_is_enabled() {
    let host = "c2c2396e-ff9f-43e2-ab47-a7070fbe7b9e";
    let rows = serde_json::json!([
        {"peer": "10.0.0.1", "host_id": null, "status": "shutdown", "up": false},
        {"peer": "10.0.0.2", "host_id": null, "status": "LEFT", "up": false},
        {"peer": "10.0.0.3", "host_id": host, "status": "shutdown", "up": false},
        {"peer": "10.0.0.4", "host_id": null, "status": "hibernate", "up": false},
        {"peer": "10.0.0.5", "host_id": null, "status": "NORMAL", "up": true},
    ]);
    let answers = Answers::from([(Table::ClusterStatus, serde_json::from_value(rows).unwrap())]);

    let former = BTreeSet::from([[10, 0, 0, 1].into(), [10, 0, 0, 2].into()]);
    assert_eq!(in_the_way(&answers, "CDC,LWT"), former);
    assert!(in_the_way(&answers, "CDC,SUPPORTS_RAFT_CLUSTER_MANAGEMENT").is_empty());
}
