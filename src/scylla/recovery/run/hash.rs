//! The hash by which a person approves a recovery. Stored approvals must stay valid, so its input
//! never changes.

use crate::{
    observation::{GroupId, HostId},
    scylla::{
        consent::Consent,
        facts::placement::{AUDIT, keyspace_of},
        recovery::RecoveryPlan,
    },
    stored::{
        journal::{Exposure, LostRange, TableLoss, approval_hash},
        request::Target,
    },
};
use serde_json::json;
use std::collections::BTreeSet;

/// Returns the mark of the consent, and SHA-256 in hexadecimal. It covers the former group 0 and the lost hosts. With a leader it
/// also covers that leader, the fate and the PVCs of each lost host, the loss, and the release of a
/// version upgrade. Without one it covers the new nodes, if any are wanted. It stays the same while the plan is
/// carried out.
pub(super) fn of(
    group: GroupId,
    lost: &BTreeSet<HostId>,
    plan: &RecoveryPlan,
    new_release: Option<Target>,
    consent: Consent,
) -> String {
    let lost: Vec<_> = lost.iter().map(ToString::to_string).collect();

    let choices = match (&plan.led, &plan.completion) {
        (Some(led), _) if plan.keeps_group() => {
            format!(" kept {}", json!([led, plan.data.as_deref().map(with_lost_rows)]))
        }
        (Some(led), _) => {
            let losses = plan.data.as_deref().map_or_else(|| "null".into(), covered);
            format!(" led [{},{losses}]", json!(led))
        }
        (None, Some(work)) if work.adds_nodes() => {
            format!(" adds {}", json!([work.pods, work.nodes]))
        }
        (None, _) => String::new(),
    };
    let release = new_release.map_or_default(|target| format!(" to {target}"));

    let text = format!("group {} without {}{choices}{release}", group.0, lost.join(" "));
    consent.plan_hash(&approval_hash(&text))
}

/// Returns the losses as JSON with sorted keys. Release 0.2 knew neither views nor the loss of `audit`.
///
/// There can be a million ranges, and a `serde_json::Value` would need 700 bytes for each.
fn covered(losses: &[TableLoss]) -> String {
    let of_range = |LostRange { after, last, exposure }: &LostRange| {
        format!(r#"{{"after":{after},"exposure":{},"last":{last}}}"#, json!(exposure))
    };
    let of_loss = |loss: &TableLoss| {
        let (billionths, tables) = (json!(loss.billionths), json!(loss.tables));
        let ranges = array(loss.ranges.iter().map(of_range));
        format!(r#"{{"billionths":{billionths},"ranges":{ranges},"tables":{tables}}}"#)
    };

    let of_users =
        losses.iter().filter(|loss| loss.tables.iter().any(|table| keyspace_of(table) != AUDIT));
    array(of_users.map(of_loss))
}

fn array(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

/// A group that works splits and moves tablets, and creates tables. So its plan covers no ranges.
fn with_lost_rows(losses: &[TableLoss]) -> BTreeSet<&String> {
    let lost = losses.iter().filter(|loss| loss.billionths.contains_key(&Exposure::Lost));
    lost.flat_map(|loss| &loss.tables).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::recovery::{
        Procedure,
        steps::{RecoveryStep, StepKind},
    };
    use serde_json::from_str;
    use uuid::Uuid;

    const LED: &str = r#"{"leader":"00000000-0000-0000-0000-000000000002","fates":{"00000000-0000-0000-0000-000000000003":{"node":"db-2","isReplaced":true,"claims":[{"name":"data-db-2","uid":"u"}]}}}"#;
    const LOSSES: &str = r#"[{"tables":["shop.a"],"billionths":{"LOST":1,"QUORUM":2,"LOCAL_QUORUM":3,"ONE":4},"ranges":[{"after":-5,"last":6,"exposure":"LOST"}],"views":["shop.v"]}]"#;
    const COMPLETION: &str =
        r#"{"pods":{"db-2":[{"name":"data-db-2","uid":"u"}]},"nodes":{"dc":1}}"#;

    fn hash(plan: &RecoveryPlan, new_release: Option<Target>) -> String {
        of(
            GroupId(Uuid::from_u128(1)),
            &[HostId(Uuid::from_u128(3))].into(),
            plan,
            new_release,
            Consent::ByField,
        )
    }

    #[test]
    fn several_losses_are_hashed_as_their_json_with_sorted_keys() {
        let mut loss = from_str::<Vec<TableLoss>>(LOSSES).unwrap().remove(0);
        loss.views.clear();
        loss.tables.push("shop.\"b\"".into());
        loss.ranges.push(LostRange {
            after: i64::MAX,
            last: i64::MIN,
            exposure: Exposure::LocalQuorum,
        });

        for losses in [vec![], vec![loss.clone(), loss]] {
            assert_eq!(covered(&losses), json!(losses).to_string());
        }
    }

    /// Release 0.5 has given these hashes to people.
    #[test]
    fn each_kind_of_plan_keeps_its_hash() {
        let plain = RecoveryPlan {
            procedure: Procedure::RecoveryState,
            group: None,
            lost: [].into(),
            losses: Vec::new(),
            steps: Vec::new(),
            afterwards: Vec::new(),
            led: None,
            data: from_str(LOSSES).unwrap(),
            completion: None,
            later_steps: Vec::new(),
            strangers: Vec::new(),
            dropped: Vec::new(),
        };
        let adding = RecoveryPlan { completion: from_str(COMPLETION).unwrap(), ..plain.clone() };
        let minority = RecoveryPlan { led: from_str(LED).unwrap(), ..plain.clone() };
        let restart = RecoveryStep {
            kind: StepKind::RestartLeader,
            title: String::new(),
            note: String::new(),
            reversible: false,
            orders: Vec::new(),
            step_failure: None,
            left: None,
            only_waits: false,
        };
        let led = RecoveryPlan { steps: vec![restart], ..minority.clone() };

        let hashes = [
            hash(&plain, None),
            hash(&adding, None),
            hash(&minority, None),
            hash(&led, None),
            hash(&led, Some("2025.2".parse().unwrap())),
        ];
        assert_eq!(
            hashes,
            [
                "f38df2a221b3ed7f310fc5cab5f6d0783bc9f6152b3cfd14937733d1755e0bd0",
                "e4887f15dcaac495a68e52e540418ef7bd3fa8c51a947418d8151df6868d6370",
                "f7b65c4bdb820992b9db3390f5d44b968b0aff244037054f7a87e59505076f21",
                "77d5b9b058d6142d158d0598a3dfdb4ed0cd29461674c2fa1926242027b875f0",
                "783dcf4b45957e7aa2f18f187da36880bad9235f3c21f94cc8e615fb9ca4a990"
            ]
        );
    }
}
