//! Builds an observation, and asks the planner why an upgrade waits.

use group0_operator::{
    crd::{Group0UpgradeSpec, Group0UpgradeStatus},
    observe::{NodeView, Object, Observation, ObservedNode, Part, PodName},
    plan::{Journal, audit::audit, plan},
    status::render,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

pub fn observation(node: ObservedNode) -> Observation {
    let node =
        Part::Known { value: ObservedNode { database: None, ..node }, age: SignedDuration::ZERO };
    let view = NodeView { pod: Part::Unknown("there is no pod".into()), node };
    Observation {
        object: Object::default(),
        sets: vec![Part::Unknown("there is no StatefulSet".into())],
        budgets: Part::Unknown("there is no budget".into()),
        nodes: [(PodName::new(0, "db", 0), view)].into(),
    }
}

pub fn status(spec: &Group0UpgradeSpec, observed: &Observation) -> Group0UpgradeStatus {
    let now = Timestamp::UNIX_EPOCH;
    let journal = Journal::begin("run".into(), now);
    let plan = plan(spec, observed, &journal, now);
    assert!(audit(spec, observed, &journal, &plan, now).is_empty());
    render(&plan, observed, &Group0UpgradeStatus::default(), now)
}
