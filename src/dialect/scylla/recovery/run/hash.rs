//! The hash by which a person approves a recovery. Stored approvals must stay valid, so its input
//! never changes.

use crate::{
    dialect::scylla::{
        cluster::jump::Target,
        placement::{AUDIT, keyspace_of},
        recovery::RecoveryPlan,
    },
    model::{
        consent::Consent,
        journal::{Exposure, TableLoss, approval_hash},
        observe::{GroupId, HostId},
    },
};
use std::collections::BTreeSet;

/// Returns the mark of the consent, and SHA-256 in hexadecimal. It covers the former group 0 and the lost hosts. With a leader it
/// also covers that leader, the fate and the claims of each lost host, the loss, and the release of a
/// jump. Without one it covers the new nodes, if any are wanted. It stays the same while the plan is
/// carried out.
pub(super) fn of(
    group: GroupId,
    lost: &BTreeSet<HostId>,
    plan: &RecoveryPlan,
    jump: Option<Target>,
    consent: Consent,
) -> String {
    let lost: Vec<_> = lost.iter().map(ToString::to_string).collect();

    let choices = match (&plan.led, &plan.completion) {
        (Some(led), _) if plan.keeps_group() => {
            format!(" kept {}", serde_json::json!([led, plan.data.as_deref().map(with_lost_rows)]))
        }
        (Some(led), _) => {
            format!(" led {}", serde_json::json!([led, plan.data.as_deref().map(covered)]))
        }
        (None, Some(work)) if work.adds_nodes() => {
            format!(" adds {}", serde_json::json!([work.pods, work.nodes]))
        }
        (None, _) => String::new(),
    };
    let release = jump.map(|target| format!(" to {target}")).unwrap_or_default();

    let text = format!("group {} without {}{choices}{release}", group.0, lost.join(" "));
    consent.plan_hash(&approval_hash(&text))
}

/// Release 0.2 knew neither views nor the loss of `audit`.
fn covered(losses: &[TableLoss]) -> Vec<TableLoss> {
    let of_users =
        losses.iter().filter(|loss| loss.tables.iter().any(|table| keyspace_of(table) != AUDIT));
    of_users.map(|loss| TableLoss { views: Vec::new(), ..loss.clone() }).collect()
}

/// A group that works splits and moves tablets, and creates tables. So its plan covers no ranges.
fn with_lost_rows(losses: &[TableLoss]) -> BTreeSet<&String> {
    let lost = losses.iter().filter(|loss| loss.billionths.contains_key(&Exposure::Lost));
    lost.flat_map(|loss| &loss.tables).collect()
}
