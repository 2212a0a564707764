//! Records who has approved a run or a recovery plan.
//!
//! The API server stores no user with a field. So the plugin writes an annotation `APPROVAL by USER`
//! beside the approval, and the chart's admission policy refuses any user but the requester. The
//! annotation repeats the approval, so that it cannot pass for a later one.

use super::Group0Upgrade;
use kube::ResourceExt as _;
use serde_json::Value;
use std::collections::BTreeMap;

const RUN: &str = "group0.dev/run-approval";
const PLAN: &str = "group0.dev/plan-approval";
/// The approver of an approval without an annotation.
const UNKNOWN: &str = "unknown";

impl Group0Upgrade {
    /// Maps each approval (a run id or the hash of a recovery plan) to the user who gave it, or to
    /// `unknown`.
    pub fn approvals(&self) -> BTreeMap<String, String> {
        let given =
            [(RUN, &self.spec.approved_run_id), (PLAN, &self.spec.recovery.approved_plan_hash)];
        let with_user = |(key, approval): (&str, &Option<String>)| {
            let approval = approval.clone()?;
            let text = self.annotations().get(key);
            let user = text.and_then(|text| text.strip_prefix(&approval)?.strip_prefix(" by "));
            Some((approval, user.unwrap_or(UNKNOWN).to_owned()))
        };
        given.into_iter().filter_map(with_user).collect()
    }

    /// If this merge patch for `spec` approves something, returns the key of its annotation, and the
    /// text to which the user's name must be appended.
    pub(crate) fn approval_in(patch: &Value) -> Option<(&'static str, String)> {
        [(RUN, "/approvedRunID"), (PLAN, "/recovery/approvedPlanHash")]
            .into_iter()
            .find_map(|(key, path)| Some((key, format!("{} by ", patch.pointer(path)?.as_str()?))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_annotation_names_the_user_of_its_own_approval_only() {
        let (key, text) = Group0Upgrade::approval_in(&json!({"approvedRunID": "run"})).unwrap();
        let object: Group0Upgrade = serde_json::from_value(json!({
            "apiVersion": crate::crd::API_VERSION, "kind": crate::crd::KIND,
            "metadata": {"name": "demo", "annotations": {key: text + "alice", PLAN: "abcd by bob"}},
            "spec": {"clusterRef": {"statefulSets": ["db"]}, "approvedRunID": "run",
                "recovery": {"approvedPlanHash": "abc"}},
        }))
        .unwrap();
        let expected = [("run".into(), "alice".into()), ("abc".into(), "unknown".into())];
        assert_eq!(object.approvals(), expected.into());
    }
}
