//! Tests what the screen says in typical situations.

use super::{screen, view::View};
use crate::{
    cli::terminal::{Colours, Layout, WIDTH},
    crd::{API_VERSION, Group0Upgrade, KIND},
};
use expect_test::{Expect, expect};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

fn shows(spec: &Value, status: &Value, expected: &Expect) {
    let object: Group0Upgrade = serde_json::from_value(json!({
        "apiVersion": API_VERSION, "kind": KIND,
        "metadata": {"name": "demo", "namespace": "default", "generation": 1},
        "spec": spec, "status": status,
    }))
    .unwrap();
    let now: Timestamp = "2026-07-01T12:00:00Z".parse().unwrap();
    let layout = Layout { width: WIDTH, colours: Colours::Off };
    expected.assert_eq(&screen::text(&View::new(&object, now), now, layout));
}

#[test]
fn a_rolling_restart_shows_its_progress_and_an_estimate() {
    let node = |pod: &str, step: &str, reason: &str| json!({"podName": pod, "step": step, "blockedBy": reason, "upgradeState": "use_pre_raft_procedures"});
    let status = json!({
        "observedGeneration": 1, "phase": "Rolling", "progress": "1/3", "runID": "r",
        "step": "waiting: PodNotReady", "blockedBy": "PodNotReady",
        "message": "db-1 is not ready: its container has not started",
        "lastProgressAt": "2026-07-01T11:59:48Z", "deadlineAt": "2026-07-01T12:01:48Z",
        "eta": "2026-07-01T12:01:10Z",
        "nextSteps": [{"kind": "Wait", "text": "nothing: this wait usually ends by itself"}],
        "nodes": [node("db-0", "serving", ""), node("db-1", "starting", "PodNotReady"), node("db-2", "held", "")],
    });
    shows(
        &json!({"clusterRef": {"statefulSets": ["db"]}}),
        &status,
        &expect![[r"
        default/demo  Rolling, unchanged for 12 s (since 2026-07-01T11:59:48Z)
        cluster    group0-node, StatefulSet db
        progress   [########----------------] 1 of 3 nodes have the Raft flag, all in about 1 min 10 s

        waits for  PodNotReady (db-1): db-1 is not ready: its container has not started
        stalls     in 1 min 48 s, if there is no progress
        to do      nothing: this wait usually ends by itself
                   see the manual: kubectl group0 explain PodNotReady

        NODE  STEP      FOR  STATE                    GROUP 0  WAITS FOR
        db-0  serving   -    use_pre_raft_procedures  -        -
        db-1  starting  -    use_pre_raft_procedures  -        PodNotReady
        db-2  held      -    use_pre_raft_procedures  -        -
    "]],
    );
}

#[test]
fn a_wait_for_approval_shows_the_command() {
    let condition = json!({"type": "AwaitingApproval", "status": "True", "reason": "AwaitingApproval",
        "message": "", "lastTransitionTime": "2026-07-01T11:00:00Z"});
    let status = json!({
        "observedGeneration": 1, "phase": "Preflight", "progress": "0/3", "runID": "r",
        "step": "waiting: AwaitingApproval", "blockedBy": "AwaitingApproval",
        "message": "every node is ready to upgrade the topology to Raft",
        "lastProgressAt": "2026-07-01T11:00:00Z", "conditions": [condition],
        "nextSteps": [{"kind": "Irreversible", "text": "review and approve the plan", "command": "kubectl group0 approve -n default demo"}],
    });
    shows(
        &json!({"clusterRef": {"statefulSets": ["a", "b"], "dialect": "ScyllaDB"}}),
        &status,
        &expect![[r"
            default/demo  Preflight, unchanged for 1 h 0 min (since 2026-07-01T11:00:00Z)
            cluster    ScyllaDB, StatefulSets a, b
            progress   [------------------------] 0 of 3 nodes report that they are on Raft

            waits for  AwaitingApproval: every node is ready to upgrade the topology to Raft
            to do      review and approve the plan: kubectl group0 approve -n default demo
                       see the manual: kubectl group0 explain AwaitingApproval --dialect scylladb
        "]],
    );
}

#[test]
fn an_upgrade_without_operator_says_so() {
    shows(
        &json!({"clusterRef": {"statefulSets": ["db"]}}),
        &json!({"observedGeneration": -1}),
        &expect![[r"
            default/demo  Pending
            cluster    group0-node, StatefulSet db

            note       no operator has reconciled this upgrade yet: check that group0-operator runs and
                       watches this namespace
        "]],
    );
}
