//! Checks that no node completes the upgrade too early (invariant S2 in `node/README.md`). When
//! the first node of a group completes the upgrade, two conditions must hold:
//! * Every other member has reached `synchronize`.
//! * The first node has the schema rows of all members.
//!
//! The other nodes may complete the upgrade at any later time.

use super::{Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::{
    ids::{GroupId, HostId},
    schema::Schema,
    store::{Point, Table, Write},
    upgrade::UpgradeState,
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct EveryoneSeen {
    /// The greatest upgrade state that each host has reached in its present group.
    states: BTreeMap<HostId, UpgradeState>,
    /// Hosts that have been in recovery mode, and still belong to the same group as before. Such a
    /// host may have changed its schema locally, and submits these changes to group 0 later. The
    /// check therefore ignores its schema rows.
    recovered: BTreeSet<HostId>,
    /// Hosts that have forgotten their group. In the next group, their upgrade state begins anew.
    forgetful: BTreeSet<HostId>,
    /// The schema that each host has stored, as encoded rows.
    stored: BTreeMap<HostId, BTreeMap<Vec<u8>, Vec<u8>>>,
    /// Groups with a member that has completed the upgrade.
    have_final: BTreeSet<GroupId>,
    /// The hosts in the newest known configuration of each group, and the applied index of the node
    /// that reported it.
    members: BTreeMap<GroupId, (u64, BTreeSet<HostId>)>,
}

impl EveryoneSeen {
    /// Checks a node that completes the upgrade before any other member of its group. Every other
    /// member must have reached `synchronize`, and must have no schema row that this node lacks.
    fn first(&self, turn: &Turn) -> Verdict {
        let Some(group) = &turn.group else { return Err("it is final, and in no group".into()) };
        if !group.hosts.contains(&turn.host) {
            return Err("it is final, and not in its own configuration".into());
        }
        let members = self.members.get(&group.id).map_or(&group.hosts, |(_, hosts)| hosts);
        for host in members.iter().filter(|host| **host != turn.host) {
            let upgrade_state = self.states.get(host).copied().unwrap_or(UpgradeState::PreRaft);
            if upgrade_state < UpgradeState::Synchronize {
                return Err(format!("it is the first to be final, and {host} is {upgrade_state}"));
            }
        }
        let own = self.schema(turn.host)?;
        for host in members
            .iter()
            .filter(|host| self.stored.contains_key(host) && !self.recovered.contains(host))
        {
            let missing = self.schema(*host)?.rows_missing_from(own.rows());
            if !missing.is_empty() {
                let keys: Vec<_> = missing.keys().take(3).collect();
                return Err(format!(
                    "it is the first to be final, and lacks what {host} has: {keys:?}"
                ));
            }
        }
        Ok(())
    }

    fn schema(&self, host: HostId) -> Result<Schema, String> {
        let entries = self.stored.get(&host).into_iter().flatten();
        Schema::load(entries.map(|(key, value)| (key.as_slice(), value.as_slice())))
            .map_err(|error| error.to_string())
    }

    /// Whether a member of some group has not completed the upgrade yet.
    fn is_under_way(&self) -> bool {
        let is_final = |host: &HostId| self.states.get(host) == Some(&UpgradeState::PostRaft);
        self.members.values().any(|(_, hosts)| !hosts.iter().all(is_final))
    }

    fn learn(&mut self, turn: &Turn) {
        let Some(member) = turn.group.as_ref().filter(|_| !turn.persist.points.is_empty()) else {
            return;
        };
        let (applied, hosts) = self.members.entry(member.id).or_default();
        if member.applied >= *applied {
            (*applied, *hosts) = (member.applied, member.hosts.clone());
        }
    }

    fn store(&mut self, turn: &Turn) {
        let stored = self.stored.entry(turn.host).or_default();
        for write in &turn.persist.writes {
            match write {
                Write::Put(Table::Schema, key, value) => {
                    stored.insert(key.clone(), value.clone());
                }
                Write::Delete(Table::Schema, key) => drop(stored.remove(key)),
                _ => {}
            }
        }
    }
}

impl Invariant for EveryoneSeen {
    fn name(&self) -> &'static str {
        "S2 every member was seen before the first node is final"
    }

    fn on_turn(&mut self, turn: &Turn, events: &mut Events) -> Verdict {
        let is_new = !self.states.contains_key(&turn.host);
        let reached = self.states.entry(turn.host).or_insert(turn.upgrade_state);
        *reached = turn.upgrade_state.max(*reached);
        if turn.upgrade_state == UpgradeState::Recovery {
            self.recovered.insert(turn.host);
        } else if self.forgetful.remove(&turn.host) {
            self.recovered.remove(&turn.host);
            self.states.insert(turn.host, turn.upgrade_state);
        }
        if turn.passes(Point::GroupForgotten) {
            self.forgetful.insert(turn.host);
        }
        if is_new && self.is_under_way() {
            events.count("node joins during the upgrade");
        }
        self.learn(turn);
        self.store(turn);
        match turn.group.as_ref().filter(|_| turn.passes(Point::Final)) {
            Some(group) if self.have_final.insert(group.id) => self.first(turn),
            _ => Ok(()),
        }
    }
}
