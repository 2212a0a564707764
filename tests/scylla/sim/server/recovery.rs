//! Simulates the statements of both recovery procedures, and the requests of that with the state
//! `recovery`.

use super::{Cluster, FORMER, Family, Host, Millis, Removal, Role, leader};
use std::collections::BTreeSet;
use uuid::Uuid;

impl Cluster {
    /// Ends the removal, and forms the new group 0.
    pub(super) fn continue_recovery(&mut self, now: Millis) {
        if let Some(Removal { host, by: (by, process), until }) = self.removal {
            if !self.hosts[by].is_normal(now) || self.hosts[by].process != process {
                self.removal = None;
            } else if until <= now {
                self.removal = None;
                self.removed.insert(host);
            }
        }
        self.discover(now);
    }

    /// Forms the new group 0 when every member looks for one, or lets the last ones join it.
    fn discover(&mut self, now: Millis) {
        let is_searching = |node: &&Host| node.role == Role::Discovering && node.is_normal(now);
        if !self.hosts.iter().any(|node| is_searching(&node))
            || self.has_raft_feature == Some(false)
        {
            return;
        }
        let others: Vec<_> = self.members().map(|(_, node)| node).collect();
        let members: BTreeSet<_> = others.iter().map(|node| node.id).collect();
        let is_former = |node: &&Host| {
            node.role == Role::Member(FORMER) && node.is_normal(now) && !node.is_isolated
        };
        if let Some(former) = others.iter().copied().find(is_former) {
            let text =
                format!("{} is still in the former group 0 while others form a new one", former.id);
            self.harm.push(text);
            return;
        }
        let is_ready = |node: &&Host| {
            let joins = matches!(node.role, Role::Discovering | Role::Member(_));
            joins && node.is_normal(now) && !node.is_isolated
        };
        if !others.iter().copied().all(|node| is_ready(&node)) {
            return;
        }
        let known = others.iter().find_map(|node| match node.role {
            Role::Member(group) => Some(group),
            _ => None,
        });
        let group =
            known.unwrap_or_else(|| Uuid::from_u128(0xB000 + self.new_groups.len() as u128));
        self.new_groups.insert(group, members.clone());
        for node in self.hosts.iter_mut().filter(|node| members.contains(&node.id)) {
            node.role = Role::Member(group);
            node.local.insert("raft_group0_id".into(), group.to_string());
            node.local.insert("group0_upgrade_state".into(), "use_post_raft_procedures".into());
        }
    }

    /// Runs a CQL statement of a recovery on a node.
    pub fn execute(&mut self, of: usize, statement: &str) {
        let node = &mut self.hosts[of];
        let is_new = matches!(node.role, Role::Member(group) if group != FORMER);
        let quoted: Vec<_> = statement.split('\'').skip(1).step_by(2).map(str::to_owned).collect();
        match (statement.split(' ').next(), quoted.as_slice()) {
            (Some("DELETE"), [partition]) if statement.starts_with("DELETE FROM") => {
                if is_new {
                    self.harm.push(format!("{statement} on node {of}, which has recovered"));
                } else if partition == "topology" {
                    node.has_forgotten_topology = true;
                }
            }
            (Some("UPDATE"), [value, key, seen]) => {
                if node.local.get(key) == Some(seen) {
                    node.local.insert(key.clone(), value.clone());
                    if is_new && value != "use_post_raft_procedures" {
                        self.harm.push(format!("node {of} would leave the new group 0"));
                    }
                }
            }
            (Some("UPDATE"), [value, key]) if statement.ends_with("IF value = null") => {
                if !node.local.contains_key(key) {
                    node.local.insert(key.clone(), value.clone());
                }
            }
            (Some("UPDATE"), [value, key]) if value == "recovery" && node.group().is_none() => {
                drop(node.local.insert(key.clone(), value.clone()));
            }
            (Some("DELETE"), [key, seen]) => {
                if node.local.get(key) == Some(seen) {
                    node.local.remove(key);
                }
            }
            (Some("DELETE"), [key]) => drop(node.local.remove(key)),
            (Some("UPDATE"), [_, key]) if key == leader::KEY => node.key = None,
            (Some("DELETE"), []) if statement.starts_with("DELETE FROM system.raft") => {
                node.log.is_deleted |= statement.contains("system.raft ");
                if node.group() == Some(FORMER) || !statement.ends_with(&FORMER.to_string()) {
                    self.harm.push(format!("node {of} has lost the log of its own group"));
                }
            }
            _ if statement == "TRUNCATE system.discovery" && self.family >= Family::V2025 => {}
            _ => self.harm.push(format!("no node understands: {statement}")),
        }
    }

    /// Handles the request to remove a host. Returns the reason of the node if it refuses.
    pub fn remove(
        &mut self,
        by: usize,
        host: Uuid,
        ignore: &[Uuid],
        takes: Millis,
        now: Millis,
    ) -> Result<(), &'static str> {
        let node = &self.hosts[by];
        if node.role != Role::Recovery {
            self.harm
                .push(format!("the removal hangs on node {by}, which is not in recovery mode"));
            return Err("no answer");
        }
        if self.removal.is_some() {
            return Err("Operation removenode is in progress, try again");
        }
        if self.removed.contains(&host) {
            return Ok(());
        }
        if ignore.iter().any(|other| self.removed.contains(other)) {
            return Err("Host ID not found in the cluster");
        }
        let is_known = |id: Uuid| !self.removed.contains(&id);
        let is_up = |of: usize| self.is_seen_up(by, of, now);
        let at = |id: Uuid| self.hosts.iter().position(|node| node.id == id);
        if at(host).is_some_and(is_up) {
            return Err("the node being removed is alive");
        }
        let is_needed = |(of, other): (usize, &Host)| {
            is_known(other.id) && other.id != host && !ignore.contains(&other.id) && !is_up(of)
        };
        if self.hosts.iter().enumerate().any(is_needed) {
            return Err("nodes needed for removenode operation are down");
        }
        self.removal = Some(Removal { host, by: (by, node.process), until: now + takes });
        Ok(())
    }
}
