//! Lists the operations that run. An operation makes progress when the version of the topology grows.
//! The Raft log grows during retries and schema changes, too.

use super::{
    members::{Member, State},
    view::View,
};
use crate::{
    scylla::facts::{
        cluster::{Activity, TabletMove, TopologyRequest},
        node::Migration,
        states::Work,
    },
    text::counted,
};
use k8s_openapi::jiff::Timestamp;
use serde::Serialize;
use std::collections::BTreeSet;
use uuid::Uuid;

/// An operation that runs or waits for its turn.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Operation {
    /// The server's word for a request, or `tablets`, or `move to Raft`.
    pub kind: String,
    pub host: Option<Uuid>,
    pub description: String,
    pub since: Option<Timestamp>,
}

impl Operation {
    pub fn work(&self) -> Work {
        Work::read(&self.kind)
    }
}

const TABLETS: &str = "tablets";

impl View<'_> {
    pub fn requests(&self) -> impl Iterator<Item = &TopologyRequest> {
        self.cluster_facts.activity.iter().flat_map(|activity| &activity.requests)
    }

    pub fn moves(&self) -> &[TabletMove] {
        self.cluster_facts.activity.as_ref().map_or(&[], |Activity { moves, .. }| moves)
    }

    pub fn operations(&self) -> Vec<Operation> {
        let new = |kind: &str, host: Option<Uuid>, since| {
            let of = host.map(|host| format!(" of {}", self.name(host))).unwrap_or_default();
            Operation { kind: kind.into(), host, description: kind.replace('_', " ") + &of, since }
        };
        let open =
            self.requests().filter(|request| request.ended.is_none() && !request.is_abandoned);
        let mut all: Vec<_> = open.map(|it| new(&it.kind, it.host, Some(it.began))).collect();
        // Before the topology is on Raft there are no requests. A request also ends before its node
        // has opened its CQL port.
        for (state, kind) in [(State::Joining, "join"), (State::Leaving, "leave")] {
            for Member { host_id, .. } in self.in_state(state) {
                if all.iter().all(|known| known.host != Some(*host_id)) {
                    let request = self
                        .requests()
                        .find(|it| it.host == Some(*host_id) && state == State::Joining);
                    let kind = request.map_or(kind, |request| &request.kind);
                    all.push(new(kind, Some(*host_id), request.map(|request| request.began)));
                }
            }
        }
        for address in self.unlisted_changes() {
            all.push(Operation {
                description: format!("join or leave of {address}"),
                ..new("join", None, None)
            });
        }
        if let Some(oldest) = self.moves().first() {
            let count = counted(self.moves().len(), "tablet");
            let description = format!("{count}; the oldest is {}", self.describe(oldest));
            all.push(Operation { description, ..new(TABLETS, None, oldest.began) });
        }
        if let Some(step) = self.now.transition.as_ref().filter(|_| all.is_empty()) {
            let kind = if Work::read(step) == Work::Tablets { TABLETS } else { step };
            all.push(Operation { description: step.clone(), ..new(kind, None, None) });
        }
        if matches!(self.reference.stored_topology, Migration::Moving(_)) {
            all.push(new("move to Raft", None, self.now.changed()));
        }
        all
    }

    pub fn describe(&self, tablet: &TabletMove) -> String {
        let end = |word, host: Option<Uuid>| host.map(|it| format!(" {word} {}", self.name(it)));
        let ends = [end("from", tablet.source), end("to", tablet.target)];
        let ends: String = ends.into_iter().flatten().collect();
        format!(
            "the {} of {}{ends}, in the stage {}",
            tablet.kind.replace('_', " "),
            tablet.table,
            tablet.stage
        )
    }

    pub fn failed_joiners(&self) -> Vec<&Member> {
        self.those(|member| member.has_failed_to_join)
    }

    pub fn living_joiners(&self) -> Vec<&Member> {
        self.those(|member| member.state == State::Joining && !member.has_failed_to_join)
    }

    /// Says what has happened to a node whose join has failed, in ScyllaDB's words if it has any.
    pub fn join_failure(&self, joiner: &Member) -> String {
        let request = self.requests().find(|request| request.host == Some(joiner.host_id));
        match request.and_then(|request| request.error.clone()) {
            Some(error) => error,
            None => format!("the other nodes see the new node {} down", joiner.node),
        }
    }

    /// Whether an operation runs, and has made no step between the samples.
    pub fn stands_still(&self) -> bool {
        let now = (self.now.topology_version, &self.now.transition);
        now.1.is_some()
            && self.before.is_some_and(|it| (it.topology_version, &it.transition) == now)
    }

    /// Returns the addresses that join or leave a topology on gossip, but that no member has.
    pub fn unlisted_changes(&self) -> Vec<String> {
        let mut all: BTreeSet<_> = self
            .cluster_facts
            .vitals
            .values()
            .filter_map(|it| it.changing.known())
            .flatten()
            .flatten()
            .collect();
        all.retain(|address| {
            self.reference.members.iter().all(|it| it.peer != **address || it.host_id.is_none())
        });
        all.iter().map(ToString::to_string).collect()
    }

    /// Whether a node could join or leave unseen: on gossip, only the REST API shows that.
    pub fn hides_operations(&self) -> bool {
        self.reference.is_on_gossip()
            && !self.reference.is_group0_node()
            && self.cluster_facts.vitals.values().all(|it| it.changing.known().is_none())
    }
}
