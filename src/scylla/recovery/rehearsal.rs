//! Checks, while the cluster is healthy, that a later recovery would be possible. After the loss of
//! a majority it is too late to grant a permission, and some logins no longer work.

use crate::scylla::{
    facts::node::{Facts, Migration},
    release::{Behavior, Release},
};

pub use crate::scylla::facts::rehearsal::Rehearsal;

/// The role whose password ScyllaDB reads with consistency level QUORUM.
const DEFAULT_SUPERUSER: &str = "cassandra";

impl Rehearsal {
    /// Returns what a recovery of this node would lack, as text for people.
    pub fn missing(&self, facts: &Facts) -> Option<String> {
        let has_tablets = match &self.has_tablets {
            Ok(has_tablets) => *has_tablets,
            Err(why) => return Some(why.clone()),
        };
        if !facts.version.parse().is_ok_and(Release::can_recover) {
            let release = &facts.version;
            return Some(format!("this program has no recovery procedure for release {release}"));
        }

        if has_tablets && !facts.has(Behavior::RecoveryLeader) {
            return Some(
                "some tables use tablets, and releases before 2025.2 cannot recover a cluster \
                 with tablets without a newer release: keep a backup"
                    .into(),
            );
        }

        let is_local = facts.topology == Migration::Raft;
        match &self.role {
            Some(name) if !is_local && name == DEFAULT_SUPERUSER => Some(format!(
                "the role {name} would be unable to log in after a quorum loss, because its login \
                 needs a majority of the nodes. Instead, use another role that is a superuser"
            )),
            Some(_) if !is_local => copies(facts),
            _ => None,
        }
    }
}

/// Returns a warning with its remedy if logins could fail after a quorum loss, because the keyspace
/// `system_auth` has too few replicas. Until the topology is on Raft, a login needs one live
/// replica of this keyspace to read its role.
///
/// The smallest quorum loss takes out half of the nodes, rounded up. So the keyspace needs one
/// replica more than that number, or a replica on every node.
fn copies(facts: &Facts) -> Option<String> {
    let nodes = facts.peers.len() + 1;
    let lost = nodes.div_ceil(2);
    let in_place = |place: &str| {
        let peers = facts.peers.iter().filter(|peer| peer.data_center.as_deref() == Some(place));
        if place == "replication_factor" {
            nodes
        } else {
            peers.count() + usize::from(facts.data_center == place)
        }
    };

    let short = facts
        .auth_copies
        .iter()
        .find(|(place, copies)| **copies < in_place(place.as_str()).min(lost + 1))?;

    Some(format!(
        "logins may fail after a quorum loss, because system_auth has {} replicas ({}), which is \
         too few. Increase its replication factor to {} with ALTER KEYSPACE system_auth. Then \
         repair this keyspace",
        short.1,
        short.0,
        in_place(short.0).min(lost + 1)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::facts::recorded::recorded;
    use std::collections::BTreeMap;

    fn facts(state: &str, copies: usize) -> Facts {
        let facts = recorded(state).remove(0).answer.unwrap();
        Facts { auth_copies: BTreeMap::from([("replication_factor".into(), copies)]), ..facts }
    }

    #[test]
    fn what_a_recovery_would_lack_is_named() {
        let as_role = |role: &str| Rehearsal {
            is_denied: false,
            role: Some(role.into()),
            has_tablets: Ok(false),
        };
        let (gossip, raft) = ("a-legacy-healthy", "e-done");
        for (rehearsal, facts, expected) in [
            (as_role("ops"), facts(gossip, 3), None),
            (as_role("ops"), facts(gossip, 1), Some("system_auth has 1 replicas")),
            (as_role("cassandra"), facts(gossip, 3), Some("use another role")),
            (as_role("cassandra"), facts(raft, 1), None),
            (
                Rehearsal { is_denied: false, role: None, has_tablets: Ok(false) },
                facts(gossip, 1),
                None,
            ),
            (
                Rehearsal { is_denied: false, role: None, has_tablets: Ok(true) },
                facts(raft, 1),
                Some("tablets"),
            ),
            (
                Rehearsal { is_denied: false, role: None, has_tablets: Err("no MODIFY".into()) },
                facts(raft, 1),
                Some("no MODIFY"),
            ),
        ] {
            let missing = rehearsal.missing(&facts);
            let fits = match expected {
                None => missing.is_none(),
                Some(words) => missing.as_ref().is_some_and(|text| text.contains(words)),
            };
            assert!(fits, "{rehearsal:?}: {missing:?}");
        }
    }
}
