//! One reading of all nodes, and its form for the reconcile.

use crate::{
    client::route::Route,
    error::Error,
    observation::{NodeName, Part},
    scylla::{
        ScyllaNode,
        facts::{
            cluster::{ClusterFacts, Samples, Signs},
            details::Details,
            placement::Placement,
        },
        instance::command_settings::CommandSettings,
    },
    servers::journal::roll::Members,
};
use futures::future::LocalBoxFuture;
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;
use uuid::Uuid;

/// The source of samples: the cluster, or a saved reading.
pub(crate) trait Sampler {
    fn sample(&mut self, is_brief: bool) -> LocalBoxFuture<'_, Result<Sample, Error>>;

    /// Returns the addresses at which the members are asked.
    fn members(&self) -> &Members;
}

pub(crate) struct Sample {
    pub nodes: BTreeMap<NodeName, Part<ScyllaNode>>,
    pub hosts: BTreeMap<NodeName, Uuid>,
    pub routes: BTreeMap<NodeName, Route>,
    pub commands: CommandSettings,
    pub is_brief: bool,
}

impl Sample {
    pub(super) fn answer(&self, node: &NodeName) -> Option<&ScyllaNode> {
        self.nodes.get(node)?.known()
    }
}

/// Returns the answer of each member. The first answer carries the facts of the whole cluster.
pub(crate) fn answers(
    mut cluster: ClusterFacts,
    placement: Result<Placement, String>,
) -> BTreeMap<NodeName, Part<ScyllaNode>> {
    let mut failures = BTreeMap::new();
    for node in &cluster.nodes {
        if let Err(why) = &node.answer {
            failures.insert(node.name.clone(), why.clone());
        }
    }

    let mut signs = Some(Box::new(Signs {
        failures,
        probes: cluster.probes,
        pulses: cluster.pulses,
        placement_failure: placement.as_ref().err().cloned(),
    }));
    let mut details = placement.ok().map(|placement| Details {
        history: placement.history,
        placement: Some(placement.into()),
        ..Details::default()
    });

    let mut answers = BTreeMap::new();
    for node in cluster.nodes.into_iter().filter(|node| node.host_id.is_some()) {
        let answer = match node.answer {
            Err(why) => Part::Unknown(why.to_string()),
            Ok(facts) => {
                let samples = Samples {
                    vitals: cluster.vitals.remove(&facts.host_id),
                    earlier: cluster.earlier.remove(&facts.host_id),
                    activity: cluster.activity.take(),
                    disks: std::mem::take(&mut cluster.disks),
                    signs: signs.take(),
                };
                let value = ScyllaNode {
                    sequence: 0,
                    facts,
                    api: node.api,
                    heartbeats: None,
                    under_way: Vec::new(),
                    rehearsal: None,
                    details: details.take(),
                    samples,
                };
                Part::Known { value, age: SignedDuration::ZERO }
            }
        };
        answers.insert(NodeName::of_server(&node.name), answer);
    }

    answers
}
