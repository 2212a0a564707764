//! Decides when a node advertises the Raft feature (`SUPPORTS_RAFT_CLUSTER_MANAGEMENT`). The
//! upgrade starts once every member advertises this feature. This module also decides whether a
//! host may join the ring.

use super::UpgradeState;
use crate::gossip::Endpoint;
use std::collections::BTreeSet;

/// The Raft feature: the cluster feature that starts the upgrade. A node advertises it if
/// `consistent_cluster_management` is on and `consistent_cluster_management_hold` does not hold the
/// upgrade back.
pub const SUPPORTS_RAFT_CLUSTER_MANAGEMENT: &str = "SUPPORTS_RAFT_CLUSTER_MANAGEMENT";

/// The cluster feature that ScyllaDB needs before `consistent_cluster_management`, and that scripts
/// therefore wait for. Every node advertises it, whatever `force_schema_commit_log` says. It changes
/// nothing else: this node always logs its schema changes.
pub const SCHEMA_COMMITLOG: &str = "SCHEMA_COMMITLOG";

/// The settings that decide whether a node advertises the Raft feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Flag {
    /// The setting `consistent_cluster_management`. If it is absent, it counts as false until the
    /// Raft feature is enabled in the cluster, and as true afterwards.
    pub configured: Option<bool>,
    /// `consistent_cluster_management_hold`
    pub hold: bool,
    /// Whether `Proceed` was received. Durable.
    pub proceed: bool,
    /// Whether the Raft feature is enabled in the cluster. This is durable and never undone.
    pub enabled: bool,
}

/// The node lacks an enabled feature and must not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "Feature '{SUPPORTS_RAFT_CLUSTER_MANAGEMENT}' was previously enabled in the cluster, but this \
     node is configured with consistent_cluster_management: false. The upgrade to group 0 cannot \
     be undone. Remove the setting or set it to true, then start the node again. The setting is \
     in the configuration file or in the variable GROUP0_CONSISTENT_CLUSTER_MANAGEMENT"
)]
pub struct FeatureWithdrawn;

impl Flag {
    /// Returns an error if a node with these settings must not start. This is the case if the Raft
    /// feature is enabled in the cluster, and `consistent_cluster_management` is false on this
    /// node.
    pub const fn check(self) -> Result<(), FeatureWithdrawn> {
        if self.enabled && matches!(self.configured, Some(false)) {
            Err(FeatureWithdrawn)
        } else {
            Ok(())
        }
    }

    /// Whether the setting `consistent_cluster_management` is on. If it is absent from the
    /// configuration, it counts as on once the Raft feature is enabled in the cluster.
    pub const fn is_on(self) -> bool {
        match self.configured {
            Some(on) => on,
            None => self.enabled,
        }
    }

    /// Whether `consistent_cluster_management_hold` is the only reason why the node does not
    /// advertise the Raft feature.
    pub const fn is_held(self) -> bool {
        self.is_on() && self.hold && !self.proceed && !self.enabled
    }

    /// Whether the node advertises the Raft feature.
    pub const fn advertises(self) -> bool {
        self.is_on() && !self.is_held()
    }

    /// Whether the node must erase its stored `Proceed` at startup. `Proceed` is the operator's
    /// request to release the hold on the upgrade. The node must do so if
    /// `consistent_cluster_management` was switched off again before the Raft feature was enabled.
    pub const fn erases_proceed(self) -> bool {
        self.proceed && !self.is_on() && !self.enabled
    }
}

/// Whether the Raft feature can be enabled in the cluster. This node and every known member must
/// advertise the feature. A member whose endpoint is unknown (`None`) counts as not advertising the
/// feature.
pub fn can_enable<'a>(flag: Flag, members: impl IntoIterator<Item = Option<&'a Endpoint>>) -> bool {
    let advertised =
        |endpoint: Option<&Endpoint>| endpoint.is_some_and(|known| has(&known.features));
    flag.advertises() && members.into_iter().all(advertised)
}

/// The decision of a host of the ring on a host that asks for join approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinDecision {
    /// Approved: the host joins through gossip. This node first records the host, and so the
    /// upgrade waits for it.
    ByGossip,
    /// Refused until the host advertises the Raft feature. Without this feature, the host could
    /// join the ring but never group 0.
    LacksFeature,
    /// The host must wait until a member has completed the upgrade.
    Wait,
    /// The host joins through the group.
    Group,
}

/// Decides whether and how a host may join the ring, based on the upgrade state of this node.
///
/// While the upgrade runs, hosts must wait. The exception is a host that this node recorded as a
/// peer before the Raft feature was enabled (`is_recorded`). The first step of the upgrade waits
/// for all recorded peers, so making that host wait would block the upgrade.
pub const fn decide_join(
    is_enabled: bool,
    state: UpgradeState,
    is_recorded: bool,
    advertises: bool,
) -> JoinDecision {
    match (is_enabled, state) {
        (_, UpgradeState::PostRaft) => JoinDecision::Group,
        (true, UpgradeState::PreRaft) if is_recorded && advertises => JoinDecision::ByGossip,
        (true, UpgradeState::PreRaft) if is_recorded => JoinDecision::LacksFeature,
        (true, _) => JoinDecision::Wait,
        (false, _) => JoinDecision::ByGossip,
    }
}

/// Whether these cluster features include the Raft feature.
pub fn has(features: &BTreeSet<String>) -> bool {
    features.contains(SUPPORTS_RAFT_CLUSTER_MANAGEMENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flag(configured: Option<bool>, hold: bool, proceed: bool, enabled: bool) -> Flag {
        Flag { configured, hold, proceed, enabled }
    }

    #[test]
    fn the_hold_ends_with_proceed_and_has_no_effect_once_enabled() {
        assert!(flag(Some(true), true, false, false).is_held());
        assert!(flag(Some(true), true, true, false).advertises());
        assert!(flag(Some(true), true, false, true).advertises());
        assert!(!flag(Some(false), false, false, false).advertises());
    }

    #[test]
    fn an_absent_flag_counts_as_true_once_the_feature_is_enabled() {
        assert!(!flag(None, false, false, false).is_on());
        assert!(flag(None, false, false, true).is_on());
        assert_eq!(flag(None, false, false, true).check(), Ok(()));
        assert_eq!(flag(Some(false), false, false, true).check(), Err(FeatureWithdrawn));
        assert_eq!(flag(Some(false), false, false, false).check(), Ok(()));
    }

    #[test]
    fn a_start_without_the_flag_erases_proceed() {
        assert!(flag(None, true, true, false).erases_proceed());
        assert!(!flag(Some(true), true, true, false).erases_proceed());
        assert!(!flag(None, true, true, true).erases_proceed());
    }

    #[test]
    fn an_unknown_member_prevents_enabling_the_raft_feature() {
        let on = flag(Some(true), false, false, false);
        assert!(can_enable(on, []));
        assert!(!can_enable(on, [None]));
    }
}
