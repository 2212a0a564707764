//! One reading of all nodes, and its form for the engine.

use crate::{
    client::route::Route,
    error::Error,
    observation::{Part, PodName, command_settings::CommandSettings},
    scylla::{
        ScyllaNode,
        facts::{
            cluster::{ClusterFacts, Samples, Signs},
            details::Details,
            placement::Placement,
        },
    },
    servers::{journal::roll::Members, standin::known},
};
use std::collections::BTreeMap;
use uuid::Uuid;

pub(crate) trait Reader {
    async fn read(&mut self, is_brief: bool) -> Result<Reading, Error>;

    fn members(&self) -> &Members;
}

pub(crate) struct Reading {
    pub nodes: BTreeMap<PodName, Part<ScyllaNode>>,
    pub hosts: BTreeMap<PodName, Uuid>,
    pub routes: BTreeMap<PodName, Route>,
    pub commands: CommandSettings,
    pub is_brief: bool,
}

/// Returns the answer of each member. The first of them carries what belongs to the whole cluster.
pub(crate) fn answers(
    mut cluster_facts: ClusterFacts,
    placement: Result<Placement, String>,
) -> BTreeMap<PodName, Part<ScyllaNode>> {
    let failures = cluster_facts
        .nodes
        .iter()
        .filter_map(|it| Some((it.name.clone(), it.answer.as_ref().err()?.clone())))
        .collect();
    let mut signs = Some(Box::new(Signs {
        failures,
        probes: cluster_facts.probes,
        pulses: cluster_facts.pulses,
        placement_failure: placement.as_ref().err().cloned(),
    }));
    let mut details = placement.ok().map(|it| Details {
        history: it.history,
        placement: Some(it.into()),
        ..Details::default()
    });
    let members = cluster_facts.nodes.into_iter().filter(|it| it.host_id.is_some());
    members
        .map(|node| {
            let answer = node.answer.map(|facts| ScyllaNode {
                sequence: 0,
                api: node.api,
                heartbeats: None,
                under_way: Vec::new(),
                rehearsal: None,
                details: details.take(),
                samples: Samples {
                    vitals: cluster_facts.vitals.remove(&facts.host_id),
                    earlier: cluster_facts.earlier.remove(&facts.host_id),
                    activity: cluster_facts.activity.take(),
                    disks: std::mem::take(&mut cluster_facts.disks),
                    signs: signs.take(),
                },
                facts,
            });
            (
                PodName::of_machine(&node.name),
                answer.map_or_else(|why| Part::Unknown(why.to_string()), known),
            )
        })
        .collect()
}

impl Reading {
    pub(super) fn answer(&self, node: &PodName) -> Option<&ScyllaNode> {
        self.nodes.get(node)?.known()
    }
}
