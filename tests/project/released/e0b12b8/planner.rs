//! Asks the planner for the phase of an upgrade.

use group0_operator::{
    crd::Group0UpgradeSpec,
    observe::Observation,
    plan::{Journal, LOOK_EVERY, check::audit, plan},
};
use k8s_openapi::jiff::Timestamp;

pub fn phase(spec: &Group0UpgradeSpec, seen: &Observation) -> String {
    let now = Timestamp::UNIX_EPOCH + LOOK_EVERY;
    let journal = Journal::begin("run".into(), now);
    let plan = plan(spec, seen, &journal, now);
    assert!(audit(spec, seen, &journal, &plan, now).is_empty());
    plan.report.phase.to_string()
}
