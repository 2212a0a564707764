//! The answer of a node, with the vitals and the replicas that the gate needs.

use super::Upgrade;
use crate::sim::{
    server::{SECOND, leader::time_id},
    world::World,
};
use group0_operator::testing::{
    cli::simulation::samples,
    observation::Part,
    scylla::{
        ScyllaNode,
        recovery::{losses::Replication, rehearsal::Rehearsal},
    },
};
use group0_testkit::observed::known;
use k8s_openapi::jiff::Timestamp;
use serde_json::json;
use std::sync::Arc;

impl World<Upgrade> {
    pub(super) fn started(&self, of: usize) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + self.cluster.hosts[of].process.since / SECOND)
            .unwrap()
    }

    pub(super) fn shown(&self, of: usize) -> Part<ScyllaNode> {
        let (cluster, host, now) = (&self.cluster, &self.cluster.hosts[of], self.now);
        let mut node = match cluster.answer(of, now, false).unwrap() {
            Ok(node) => node,
            Err(why) => return Part::Unknown(why),
        };
        node.api.leader = Some(cluster.hosts[self.story.leader].id);
        node.rehearsal = Some(Rehearsal { is_denied: false, role: None, has_tablets: Ok(true) });
        node.heartbeats = Some(cluster.heartbeat_pair(of, now));
        let is_level = host.is_level(now);
        let vitals = json!({"repairs": false, "started": self.started(of), "group": host.group(), "history": time_id(69 + u32::from(is_level)), "barrier": is_level.then_some("Passed")});
        node.samples = samples(vitals).unwrap();
        let placement = Arc::make_mut(
            node.details.insert(cluster.details(of, now)).placement.as_mut().unwrap(),
        );
        placement.with_tablets.insert("shop".into());
        placement.keyspaces.insert(
            "system_auth".into(),
            Replication::read(&[("dc1".into(), cluster.auth_copies.to_string())].into()),
        );
        placement.tokens =
            cluster.members().zip(0..).map(|((_, it), token)| (it.id, vec![token])).collect();
        // A group 0 that has never worked has no history.
        if cluster.has_raft_feature.is_some() && cluster.new_groups.is_empty() {
            placement.history = None;
            let details = node.details.as_mut().unwrap();
            (details.history, details.has_tablets) = (None, false);
        }
        known(node)
    }
}
