//! Asks the engine for the status of a cluster with one node.

use group0_operator::{
    dialect::group0::ObservedNode,
    engine::{plan::plan, status::render},
    model::{
        crd::{Group0UpgradeSpec, Group0UpgradeStatus},
        journal::Journal,
        observe::{NodeView, Object, Observation, Part, PodName, Reach},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

pub fn status(spec: &Group0UpgradeSpec, node: ObservedNode) -> Group0UpgradeStatus {
    let node = Part::Known { value: node, age: SignedDuration::ZERO };
    let view = NodeView { pod: Part::Unknown("there is no pod".into()), node };
    let observed = Observation {
        object: Object::default(),
        sets: vec![Part::Unknown("there is no StatefulSet".into())],
        budgets: Part::Unknown("there is no budget".into()),
        nodes: [(PodName::new(0, "db", 0), view)].into(),
        reach: Reach::default(),
    };
    let now = Timestamp::UNIX_EPOCH;
    let plan = plan(spec, &observed, &Journal::begin("run".into(), now), now);
    render(&plan, &observed, &Group0UpgradeStatus::default(), now)
}
