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
use std::{collections::BTreeSet, net::IpAddr};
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
        let mut operations = Vec::new();

        for request in self.requests() {
            if request.ended.is_none() && !request.is_abandoned {
                operations.push(self.operation(&request.kind, request.host, Some(request.began)));
            }
        }

        // Before the topology is on Raft there are no requests. A request also ends before its node
        // has opened its CQL port.
        for member in
            [State::Joining, State::Leaving].into_iter().flat_map(|state| self.in_state(state))
        {
            let host = Some(member.host_id);
            if operations.iter().any(|operation| operation.host == host) {
                continue;
            }

            operations.push(match self.requests().find(|request| request.host == host) {
                _ if member.state == State::Leaving => self.operation("leave", host, None),
                Some(request) => self.operation(&request.kind, host, Some(request.began)),
                None => self.operation("join", host, None),
            });
        }
        for address in self.unlisted_changes() {
            let description = format!("join or leave of {address}");
            operations.push(Operation { description, ..self.operation("join", None, None) });
        }

        if let Some(oldest) = self.moves().first() {
            let count = counted(self.moves().len(), "tablet");
            let description = format!("{count}; the oldest is {}", self.describe(oldest));
            operations
                .push(Operation { description, ..self.operation(TABLETS, None, oldest.began) });
        }

        // A step of the topology may belong to no request.
        if operations.is_empty()
            && let Some(step) = &self.now.transition
        {
            let kind = if Work::read(step) == Work::Tablets { TABLETS } else { step };
            let description = step.clone();
            operations.push(Operation { description, ..self.operation(kind, None, None) });
        }
        if matches!(self.reference.stored_topology, Migration::Moving(_)) {
            operations.push(self.operation("upgrade to Raft", None, self.now.changed()));
        }

        operations
    }

    fn operation(&self, kind: &str, host: Option<Uuid>, since: Option<Timestamp>) -> Operation {
        let description = kind.replace('_', " ") + &self.host_phrase("of", host);
        Operation { kind: kind.into(), host, description, since }
    }

    fn host_phrase(&self, preposition: &str, host: Option<Uuid>) -> String {
        match host {
            Some(host) => format!(" {preposition} {}", self.name(host)),
            None => String::new(),
        }
    }

    pub fn describe(&self, tablet: &TabletMove) -> String {
        let TabletMove { kind, table, stage, .. } = tablet;
        let from = self.host_phrase("from", tablet.source);
        let to = self.host_phrase("to", tablet.target);

        format!("the {} of {table}{from}{to}, in the stage {stage}", kind.replace('_', " "))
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
        let Some(before) = self.before else { return false };

        self.now.transition.is_some()
            && self.now.transition == before.transition
            && self.now.topology_version == before.topology_version
    }

    /// Returns the addresses that join or leave a topology on gossip, but that no member has.
    pub fn unlisted_changes(&self) -> Vec<String> {
        let mut addresses = BTreeSet::new();
        for vitals in self.cluster_facts.vitals.values() {
            if let Some([joining, leaving]) = vitals.changing.known() {
                addresses.extend(joining.union(leaving));
            }
        }

        for member in self.reference.members.iter().filter(|member| member.host_id.is_some()) {
            addresses.remove(&member.peer);
        }

        addresses.into_iter().map(IpAddr::to_string).collect()
    }

    /// Whether a node could join or leave unseen: on gossip, only the REST API shows that.
    pub fn hides_operations(&self) -> bool {
        self.reference.is_on_gossip()
            && !self.reference.is_group0_node()
            && self.cluster_facts.vitals.values().all(|vitals| vitals.changing.known().is_none())
    }
}
