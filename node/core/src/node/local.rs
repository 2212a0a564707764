//! Stores what a node remembers about itself: `system.scylla_local` and `system.local`.

use crate::{
    ids::{Generation, GroupId, HostId, Incarnation, Micros},
    store::{Persist, Table, Write},
    upgrade::UpgradeState,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The keys of the table. Those of `system.scylla_local` have the same names as in ScyllaDB.
pub mod key {
    /// The host id.
    pub const HOST_ID: &str = "host_id";
    /// The restart generation.
    pub const GENERATION: &str = "gossip_generation";
    /// A [`super::BootstrapState`]. Absent means NEEDS_BOOTSTRAP.
    pub const BOOTSTRAPPED: &str = "bootstrapped";
    /// The tokens, separated by commas.
    pub const TOKENS: &str = "tokens";
    /// The name of the cluster that the data belongs to.
    pub const CLUSTER_NAME: &str = "cluster_name";
    /// The upgrade state.
    pub const UPGRADE_STATE: &str = "group0_upgrade_state";
    /// The id of the group.
    pub const GROUP_ID: &str = "raft_group0_id";
    /// The Raft server id. Equal to the host id.
    pub const SERVER_ID: &str = "raft_server_id";
    /// The enabled features, separated by commas.
    pub const ENABLED_FEATURES: &str = "enabled_features";
    /// `founder` or `joiner`.
    pub const ROLE: &str = "group0_role";
    /// The id of the group, and the highest upgrade state that the node reached in it.
    pub const REACHED: &str = "group0_reached";
    /// The id of the group whose history a person has truncated.
    pub const HISTORY_TRUNCATED: &str = "group0_history_truncated";
    /// The incarnation of the group.
    pub const INCARNATION: &str = "group0_incarnation";
    /// The highest incarnation that another host may have given to a group that this node never
    /// heard of.
    pub const RESERVED_INCARNATION: &str = "group0_incarnation_reserved";
    /// See [`super::Local::purge_horizon`]. In microseconds.
    pub const PURGE_HORIZON: &str = "schema_purge_horizon";
    /// The permanently removed hosts, separated by commas. Nothing removes an entry.
    pub const REMOVED: &str = "removed_host_ids";
    /// Set by the operator's `Proceed` request. The setting `consistent_cluster_management_hold`
    /// then no longer delays the upgrade.
    pub const PROCEED: &str = "proceed";
    /// The highest epoch that an operator has claimed. Nothing lowers or erases it.
    pub const OPERATOR_EPOCH: &str = "operator_epoch";
    /// The last recovery plan, and its progress on this node.
    pub const OPERATOR_PLAN: &str = "operator_plan";
}

/// The progress of a host into and out of the ring, as `system.local` shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BootstrapState {
    /// The host has learned of an existing ring and is asking to join it. From now on, it never
    /// founds a ring itself, regardless of what other hosts answer.
    InProgress,
    /// In the ring.
    Completed,
    /// Permanently out of the ring.
    Decommissioned,
}

impl BootstrapState {
    /// The text that is stored.
    pub const fn name(self) -> &'static str {
        match self {
            Self::InProgress => "IN_PROGRESS",
            Self::Completed => "COMPLETED",
            Self::Decommissioned => "DECOMMISSIONED",
        }
    }
}

/// The table. Clones share their entries.
#[derive(Clone, Debug, Default)]
pub struct Local {
    entries: Arc<BTreeMap<String, String>>,
    /// The parsed value of [`key::REMOVED`], because every message needs it.
    removed: BTreeSet<HostId>,
}

/// A stored value is damaged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the stored value of '{key}' is damaged: '{value}'")]
pub struct DamagedSetting {
    key: String,
    value: String,
}

impl Local {
    /// Reads the stored rows.
    pub fn load<'a>(rows: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let entries = Arc::new(rows.map(|(key, value)| (text(key), text(value))).collect());
        let mut local = Self { entries, removed: BTreeSet::new() };
        local.removed = local.list(key::REMOVED).filter_map(|text| text.parse().ok()).collect();
        local
    }

    /// The stored text.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.entries.get(key).map(String::as_str)
    }

    /// All entries, for `system.scylla_local`.
    pub fn entries(&self) -> &BTreeMap<String, String> {
        &self.entries
    }

    /// Stores a value, unless it is already stored.
    pub fn set(&mut self, persist: &mut Persist, key: &str, value: impl Into<String>) {
        let value = value.into();
        if self.get(key) != Some(&value) {
            persist.writes.push(Write::Put(Table::Local, key.into(), value.clone().into_bytes()));
            Arc::make_mut(&mut self.entries).insert(key.into(), value);
        }
    }

    /// Removes a value.
    pub fn erase(&mut self, persist: &mut Persist, key: &str) {
        if Arc::make_mut(&mut self.entries).remove(key).is_some() {
            persist.writes.push(Write::Delete(Table::Local, key.into()));
        }
    }

    /// Parses a stored value.
    pub fn parsed<T: std::str::FromStr>(&self, key: &str) -> Result<Option<T>, DamagedSetting> {
        let damaged = |value: &str| DamagedSetting { key: key.into(), value: value.into() };
        self.get(key).map(|value| value.parse().map_err(|_| damaged(value))).transpose()
    }

    fn list(&self, key: &str) -> impl Iterator<Item = &str> {
        self.get(key).unwrap_or_default().split(',').filter(|part| !part.is_empty())
    }

    /// The host id. `None` on the first boot.
    pub fn host(&self) -> Result<Option<HostId>, DamagedSetting> {
        self.parsed(key::HOST_ID)
    }

    /// The generation of the previous process.
    pub fn generation(&self) -> Result<Generation, DamagedSetting> {
        Ok(Generation(self.parsed(key::GENERATION)?.unwrap_or_default()))
    }

    /// Whether the first boot is completed.
    pub fn is_bootstrapped(&self) -> bool {
        self.get(key::BOOTSTRAPPED) == Some(BootstrapState::Completed.name())
    }

    /// Whether this host has ever learned of a ring.
    pub fn knows_of_ring(&self) -> bool {
        self.get(key::BOOTSTRAPPED).is_some()
    }

    /// Whether this host has permanently left the cluster.
    pub fn has_left(&self) -> bool {
        self.get(key::BOOTSTRAPPED) == Some(BootstrapState::Decommissioned.name())
    }

    /// The group id.
    pub fn group(&self) -> Result<Option<GroupId>, DamagedSetting> {
        self.parsed(key::GROUP_ID)
    }

    /// The incarnation of the group that the node is or was in.
    pub fn incarnation(&self) -> Incarnation {
        Incarnation(
            self.get(key::INCARNATION).and_then(|text| text.parse().ok()).unwrap_or_default(),
        )
    }

    /// A write timestamp up to which this node has had every cell of the cluster's schema. If it
    /// lacks such a cell, the cell was dropped, even if the deletion is purged by now. `None` until
    /// all members have once had the same schema.
    pub fn purge_horizon(&self) -> Option<Micros> {
        self.get(key::PURGE_HORIZON)?.parse().ok().map(Micros)
    }

    /// Raises [`Self::purge_horizon`]. It never falls.
    pub fn raise_purge_horizon(&mut self, persist: &mut Persist, horizon: Option<Micros>) {
        if let Some(horizon) = horizon.max(self.purge_horizon()) {
            self.set(persist, key::PURGE_HORIZON, horizon.0.to_string());
        }
    }

    /// Returns the stored upgrade state. If there is no valid one, returns:
    /// - `recovery` if the stored value is not a known state;
    /// - `synchronize` if nothing is stored, but the node had already reached `synchronize` or a
    ///   later state in its current group 0;
    /// - `use_pre_raft_procedures` otherwise.
    pub fn upgrade_state(&self) -> UpgradeState {
        let stored = self.get(key::UPGRADE_STATE);
        match stored.map(UpgradeState::parse) {
            Some(Some(upgrade_state)) => upgrade_state,
            Some(None) => {
                let names = UpgradeState::ALL.map(UpgradeState::name).join(", ");
                tracing::error!(
                    target: "raft_group0_upgrade", stored,
                    "the stored group0_upgrade_state has an unknown value, so this node treats it \
                     as 'recovery'. Known values: {names}"
                );
                UpgradeState::Recovery
            }
            None if self.has_reached_synchronize() => UpgradeState::Synchronize,
            None => UpgradeState::PreRaft,
        }
    }

    /// The last group in which this node has reached an upgrade state.
    pub fn reached_group(&self) -> Option<&str> {
        Some(self.get(key::REACHED)?.split_once(' ')?.0)
    }

    fn has_reached_synchronize(&self) -> bool {
        let reached = self.get(key::REACHED).and_then(|text| text.split_once(' '));
        let same_group = reached.is_some_and(|(group, _)| self.get(key::GROUP_ID) == Some(group));
        same_group
            && reached.and_then(|(_, upgrade_state)| UpgradeState::parse(upgrade_state))
                >= Some(UpgradeState::Synchronize)
    }

    /// Stores the upgrade state, also as the highest one that the node has reached in this group.
    pub fn set_upgrade_state(&mut self, persist: &mut Persist, upgrade_state: UpgradeState) {
        self.set(persist, key::UPGRADE_STATE, upgrade_state.name());
        if let Some(group) = self.get(key::GROUP_ID).map(String::from) {
            self.set(persist, key::REACHED, format!("{group} {upgrade_state}"));
        }
    }

    /// Records the id of a group 0 before the node forgets that group, so that the node never joins
    /// the group again. The node may have voted there, and will no longer know how it voted.
    pub fn record_forgotten_group(&mut self, persist: &mut Persist, group: &str) {
        if self.reached_group() != Some(group) {
            self.set(persist, key::REACHED, format!("{group} {}", UpgradeState::PreRaft));
        }
    }

    /// The highest epoch that an operator has claimed; 0 if none has.
    pub fn operator_epoch(&self) -> Result<u64, DamagedSetting> {
        Ok(self.parsed(key::OPERATOR_EPOCH)?.unwrap_or_default())
    }

    /// Whether this cluster feature is enabled.
    pub fn has_feature(&self, name: &str) -> bool {
        self.list(key::ENABLED_FEATURES).any(|enabled| enabled == name)
    }

    /// Enables a cluster feature. Nothing disables it again.
    pub fn add_feature(&mut self, persist: &mut Persist, name: &str) {
        let features: BTreeSet<_> = self.list(key::ENABLED_FEATURES).chain([name]).collect();
        self.set(persist, key::ENABLED_FEATURES, Vec::from_iter(features).join(","));
    }

    /// The permanently removed hosts.
    pub const fn removed(&self) -> &BTreeSet<HostId> {
        &self.removed
    }

    /// Adds a permanently removed host.
    pub fn add_removed(&mut self, persist: &mut Persist, host: HostId) {
        self.removed.insert(host);
        let text: Vec<_> = self.removed.iter().map(ToString::to_string).collect();
        self.set(persist, key::REMOVED, text.join(","));
    }

    /// The tokens of this node.
    pub fn tokens(&self) -> BTreeSet<i64> {
        self.list(key::TOKENS).filter_map(|text| text.parse().ok()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(entries: &[(&str, &str)]) -> Local {
        let mut local = Local::default();
        for (key, value) in entries {
            local.set(&mut Persist::default(), key, *value);
        }
        local
    }

    #[test]
    fn a_node_that_reached_synchronize_never_returns_to_an_earlier_state() {
        let group = GroupId::of(1).to_string();
        let reached = format!("{group} use_post_raft_procedures");
        assert_eq!(with(&[]).upgrade_state(), UpgradeState::PreRaft);
        assert_eq!(
            with(&[(key::GROUP_ID, &group), (key::REACHED, &reached)]).upgrade_state(),
            UpgradeState::Synchronize
        );
        assert_eq!(with(&[(key::REACHED, &reached)]).upgrade_state(), UpgradeState::PreRaft);
    }

    #[test]
    fn removed_hosts_are_loaded_as_they_were_stored() {
        let (mut local, hosts) = (Local::default(), [HostId::of(1), HostId::of(2)]);
        for host in hosts {
            local.add_removed(&mut Persist::default(), host);
        }
        let rows: Vec<_> =
            local.entries().iter().map(|(key, value)| (key.as_bytes(), value.as_bytes())).collect();
        let loaded = Local::load(rows.into_iter());
        assert_eq!((local.removed(), loaded.removed()), (&hosts.into(), &hosts.into()));
    }

    #[test]
    fn an_unknown_upgrade_state_counts_as_recovery() {
        assert_eq!(
            with(&[(key::UPGRADE_STATE, "sideways")]).upgrade_state(),
            UpgradeState::Recovery
        );
    }
}
