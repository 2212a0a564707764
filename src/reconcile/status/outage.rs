//! Measures how long a client cannot change the schema. A recovery is not all outage: nodes in recovery
//! mode accept changes, and so do those that have not left gossip yet.

use crate::{
    crd::{Group0UpgradeStatus, Run, SchemaOutage},
    plan::{Plan, report::ClusterReport},
};
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};

/// Returns the next `status.schemaOutage`, and gives a recovery that has `ended` its figures.
pub(super) fn measure(
    plan: &Plan,
    cluster: &ClusterReport,
    before: &Group0UpgradeStatus,
    ended: Option<&mut Run>,
    now: Timestamp,
) -> Option<SchemaOutage> {
    let is_refused = cluster.refuses_schema_changes?;
    let is_recovering = plan.journal.active_recovery().is_some();
    let was_recovering =
        before.journal.as_ref().is_some_and(|journal| journal.active_recovery().is_some());

    // A former release has begun this recovery, so the journal's estimates remain.
    if was_recovering && before.schema_outage.is_none() {
        return None;
    }

    let mut outage = before.schema_outage.clone().unwrap_or_default();
    let total = total_millis(&outage, now);
    if is_refused {
        outage.since.get_or_insert(Time(whole_second(now)));
    } else {
        outage.since = None;
        outage.millis = total;
    }

    if is_recovering {
        outage.before_plan_millis.get_or_insert(total);
        return Some(outage);
    }

    if was_recovering {
        if let Some(run) = ended.filter(|run| run.schema_changes_off_millis.is_some()) {
            run.schema_changes_off_millis = Some(total);
            run.waiting_for_proof_millis = outage.before_plan_millis;
        }
        return None;
    }

    // Before any node has answered, nothing is known about clients.
    let has_answered = plan.journal.nodes.values().any(|node| node.host.is_some());
    let may_go_on = outage.millis > 0 && !plan.journal.unresponsive.is_empty();
    (has_answered && (is_refused || may_go_on)).then_some(outage)
}

fn total_millis(outage: &SchemaOutage, now: Timestamp) -> i64 {
    let present = outage.since.as_ref().map_or(0, |since| now.as_second() - since.0.as_second());
    outage.millis.saturating_add(present.max(0) * 1000)
}

/// The API server stores no fraction of a second.
fn whole_second(time: Timestamp) -> Timestamp {
    Timestamp::from_second(time.as_second()).unwrap_or(time)
}
