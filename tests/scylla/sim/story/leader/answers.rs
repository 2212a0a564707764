//! What the operator's client reads from a node, and how a missing guard falsifies it.

use super::{Leader, Missing};
use crate::sim::{
    server::{
        FORMER,
        leader::{KEY, time_id},
    },
    world::World,
};
use group0_operator::testing::{
    cli::simulation::samples,
    scylla::{
        ScyllaNode,
        facts::node::{Facts, Table},
        recovery::rehearsal::Rehearsal,
    },
};
use serde_json::json;
use std::sync::Arc;
use uuid::Uuid;

impl World<Leader> {
    /// Returns the answer of a node, falsified if a guard is taken out.
    pub(super) fn shown(&self, of: usize) -> Option<ScyllaNode> {
        if (self.story.is_cut_off && self.is_lost(of)) || self.story.slow == Some(of) {
            return None;
        }
        if self.story.ending == Some(of) && self.story.logged.is_some() {
            return None;
        }
        let mut answer = self.cluster.answer(of, self.now, false).unwrap().ok()?;
        answer.rehearsal = Some(Rehearsal { is_denied: false, role: None, has_tablets: Ok(true) });
        let host = &self.cluster.hosts[of];
        if self.story.audit_writes == Some((host.id, host.process.since)) {
            answer.samples = samples(json!({"login_audit": {"pending_writes": 3}})).unwrap();
        }
        if self.story.ending == Some(of) {
            answer.api.mode = Some("DRAINING".into());
        }
        if self.story.closing == Some(of) {
            answer.facts.unread.insert(Table::Keyspaces, "the connection is closed".into());
            return Some(ScyllaNode { details: None, ..answer });
        }
        if self.story.is_first_poll {
            return Some(ScyllaNode { details: None, ..answer });
        }
        let (facts, details) =
            (&mut answer.facts, answer.details.insert(self.cluster.details(of, self.now)));
        for peer in facts.peers.iter_mut().filter(|_| self.story.has_stale_peers) {
            peer.peer = [127, 9, 9, 9].into();
        }
        if let Some(remote) = self.story.remote {
            move_to_second_data_center(facts, remote);
        }
        let mut placement = details.placement.as_deref()?.clone();
        let replicas = placement.tables[0].tablets.iter_mut().flat_map(|it| &mut it.replicas);
        match self.missing {
            Some(Missing::Rebuild) => {
                for node in self.cluster.hosts.iter().filter(|it| it.replaces.is_some()) {
                    facts.members.retain(|member| member.host_id != Some(node.id));
                }
                let gone = replicas.filter(|it| !facts.in_topology.contains(it));
                gone.for_each(|it| *it = facts.host_id);
            }
            Some(Missing::Leader) => {
                facts.commit_index = facts.commit_index.and(Some(1));
                details.committed.values_mut().for_each(|index| *index = 1);
                (details.history, placement.history) = (Some(FORMER), Some(FORMER));
            }
            Some(Missing::Rest) => details.is_at_rest = Some(true),
            Some(Missing::Loss) if self.cluster.founded.is_none() => {
                replicas.for_each(|it| *it = facts.host_id);
            }
            Some(Missing::SignOfLife) if self.lost.contains(&facts.host_id) => return None,
            Some(Missing::SignOfLife) => {
                let members = facts.members.iter_mut();
                members
                    .for_each(|it| it.up &= !it.host_id.is_some_and(|it| self.lost.contains(&it)));
            }
            Some(Missing::Key) if facts.group.is_some_and(|it| it != FORMER) => {
                facts.recovery_leader = None;
            }
            Some(Missing::KeyInFile) => {
                facts.recovery_leader =
                    self.cluster.settings.get(KEY).copied().or(facts.recovery_leader);
            }
            Some(Missing::LeaderFirst)
                if facts.group.is_none()
                    && self.cluster.settings.get(KEY) == Some(&facts.host_id) =>
            {
                (facts.group, facts.voters) = (Some(time_id(2)), [facts.host_id].into());
                facts.excluded.clone_from(&self.lost);
            }
            Some(Missing::Exclusion) => facts.excluded.clone_from(&self.lost),
            _ => {}
        }
        details.placement = Some(Arc::new(placement));
        Some(answer)
    }
}

fn move_to_second_data_center(facts: &mut Facts, host: Uuid) {
    if facts.host_id == host {
        facts.data_center = "dc2".into();
    }

    for peer in facts.peers.iter_mut().filter(|peer| peer.host_id == Some(host)) {
        peer.data_center = Some("dc2".into());
    }
}
