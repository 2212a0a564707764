//! Describes machines to the engine. Each stands in for a pod, and all of them for one StatefulSet.

use super::{host::inspections::Inspections, readers::Reading};
use crate::{
    crd::{ClusterRef, Dialect, Group0Upgrade, Group0UpgradeSpec},
    observation::{Hosting, KubernetesNode, Object, Owner, Part, Pod, PodState, Reach, Set},
    reconcile::database::Observed,
    scylla::{NodeView, Observation, ScyllaNode},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// The name and the UID of the object, and the name of its StatefulSet.
const NAME: &str = "machines";

/// Returns the object for a new run.
pub(crate) fn new_object() -> Group0Upgrade {
    let cluster = ClusterRef { dialect: Dialect::ScyllaDb, ..ClusterRef::new(vec![NAME.into()]) };
    Group0Upgrade::new(NAME, Group0UpgradeSpec::new_for(cluster))
}

const fn known<T>(value: T) -> Part<T> {
    Part::Known { value, age: SignedDuration::ZERO }
}

/// Returns the pod that a machine stands in for. A new process has a new UID.
fn pod(node: &Part<ScyllaNode>) -> Pod {
    let started = node.known().and_then(|node| node.samples.vitals.as_ref()?.started);
    Pod {
        uid: started.map(|at| at.as_second().to_string()).unwrap_or_default(),
        version: 0,
        state: PodState::Running,
        since: Timestamp::UNIX_EPOCH,
        flag: false,
        hold: false,
        template_hash: String::new(),
        kubernetes_node: KubernetesNode::Exists,
        volume_gone: false,
    }
}

/// Returns the StatefulSet that so many machines stand in for.
fn set(nodes: usize) -> Set {
    Set {
        name: NAME.into(),
        version: 0,
        replicas: nodes.try_into().unwrap_or(u32::MAX),
        flag: false,
        hold: false,
        kept: false,
        template_hash: String::new(),
        replaces_nodes: None,
        on_delete: true,
        parallel: true,
        settled: true,
        owner: Some(Owner { uid: NAME.into(), exists: true }),
    }
}

pub(crate) fn observed(reading: Reading, inspections: &Inspections, now: Timestamp) -> Observed {
    let Reading { nodes, mut servers, refusing, commands, copied, is_brief, is_saved } = reading;
    for (name, server) in &mut servers {
        server.inspection = inspections.of(name, now);
    }

    let hosting = Hosting {
        is_on_machines: true,
        homes: servers,
        commands,
        copied,
        is_brief,
        inspects_on_demand: !is_saved,
        ..Hosting::default()
    };
    Observed::Scylla(Observation {
        object: Object { uid: NAME.into(), generation: 1, ..Object::default() },
        sets: vec![known(set(nodes.len()))],
        budgets: known(Vec::new()),
        nodes: nodes
            .into_iter()
            .map(|(name, node)| (name, NodeView { pod: known(pod(&node)), node }))
            .collect(),
        reach: Reach { refusing, remote: BTreeMap::new(), hosting },
    })
}
