//! The conditions that only a ScyllaDB cluster has.

use super::{Facts, State, run};
use crate::{
    crd::Phase, plan::report::Preparation, reconcile::status::attention,
    stored::journal::Comparison,
};

pub(super) fn recovery_possible(facts: Facts<'_>) -> Option<State> {
    Some(match facts.cluster.preparation.as_ref()? {
        Preparation::Prepared => State::yes(
            "Prepared",
            "a recovery is possible: every node accepts the operator's credentials, grants the \
             required permissions and runs a suitable ScyllaDB release",
        ),
        Preparation::NeedsPerson(text) => {
            State::yes("NeedsPerson", format!("a recovery is possible. {text}"))
        }
        Preparation::NotPrepared(text) => State::no("NotPrepared", text),
        Preparation::NotChecked(text) => State::new(None, "NotChecked", text),
    })
}

pub(super) fn healthy(facts: Facts<'_>) -> Option<State> {
    let health = facts.plan.report.health.as_ref()?;
    let holds = (health.status != "unknown").then(|| health.status == "healthy");

    Some(match health.findings.first().filter(|_| holds != Some(true)) {
        Some(finding) => State::new(holds, &finding.code, &finding.message),
        None => State::new(holds, "Healthy", "group 0 works, and nothing blocks it"),
    })
}

pub(super) fn next_release(facts: Facts<'_>) -> Option<State> {
    let health = healthy(facts)?;
    let report = &facts.plan.report;

    // After the move, each finding that forbids the next release is a blocker.
    Some(if report.phase != Phase::Complete || !report.blockers.is_empty() {
        State::no(facts.reason(), "the next release must wait for what status.message names")
    } else if health.holds != Some(true) {
        State::no(health.reason, "the next release must wait until the cluster is healthy")
    } else {
        State::yes(facts.reason(), "nothing is known that forbids the next release")
    })
}

pub(super) fn action_required(facts: Facts<'_>) -> Option<State> {
    facts.plan.report.health.as_ref()?;

    Some(if run::is_stalled(facts) || attention::waits_for_person(facts.plan) {
        State::yes(facts.reason(), "a person must act: see status.message and status.health")
    } else {
        State::no("NoActionDue", "no person needs to act")
    })
}

pub(super) fn restore_needed(facts: Facts<'_>) -> Option<State> {
    Some(State::yes("RowsLost", facts.plan.report.restore_needed()?))
}

pub(super) fn metadata_kept(facts: Facts<'_>) -> Option<State> {
    let comparison = facts.plan.journal.comparison.as_ref()?;
    let text = comparison.text()?;

    Some(match comparison {
        Comparison::Same => State::yes("Same", text),
        Comparison::Differs(_) => State::no("Differs", text),
        _ => State::new(None, "NotChecked", text),
    })
}
