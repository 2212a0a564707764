//! Tests which commands make sense in which situation, and what they change.

use super::*;
use serde_json::json;

const NOW: &str = "2026-07-01T12:00:00Z";
const HOST: &str = "0ba830f3-0540-49a0-84f3-c1141bbb4be2";

fn now() -> Timestamp {
    NOW.parse().unwrap()
}

/// An upgrade with these fields in `spec` and `status`.
fn upgrade(spec: Value, status: Value) -> Group0Upgrade {
    let mut object = json!({
        "apiVersion": crate::crd::API_VERSION, "kind": crate::crd::KIND,
        "metadata": {"name": "demo", "namespace": "db", "generation": 3},
        "spec": {"clusterRef": {"statefulSets": ["db"]}},
        "status": {"observedGeneration": 3, "runID": "run-1", "phase": "Rolling", "progress": "1/3"},
    });
    for (part, fields) in [("spec", spec), ("status", status)] {
        let Value::Object(fields) = fields else { panic!("{part} is an object") };
        object[part].as_object_mut().unwrap().extend(fields);
    }
    serde_json::from_value(object).unwrap()
}

fn awaiting(spec: Value, status: Value) -> Group0Upgrade {
    let mut object = upgrade(spec, status);
    let condition = json!({"type": "AwaitingApproval", "status": "True", "reason": "AwaitingApproval",
        "message": "", "lastTransitionTime": NOW});
    let status = object.status.as_mut().unwrap();
    status.conditions.push(serde_json::from_value(condition).unwrap());
    object
}

fn patches(object: &Group0Upgrade, request: &Request) -> Vec<Value> {
    decide(object, request, now()).unwrap().patches
}

fn refusal(object: &Group0Upgrade, request: &Request) -> String {
    match decide(object, request, now()).unwrap_err() {
        ChangeRefusal::Already(text) => format!("already: {text}"),
        ChangeRefusal::NotNow(text) => format!("not now: {text}"),
        ChangeRefusal::Unknown(text) => format!("unknown: {text}"),
    }
}

#[test]
fn an_approval_is_for_what_waits() {
    let run = awaiting(json!({}), json!({}));
    assert_eq!(patches(&run, &Request::Approve), [json!({"approvedRunID": "run-1"})]);

    let recovery = json!({"step": "Approve", "planHash": "abc", "plan": ["removed: x"]});
    let plan = awaiting(json!({}), json!({"phase": "Recovering", "recovery": recovery}));
    let change = decide(&plan, &Request::Approve, now()).unwrap();
    assert_eq!(change.patches, [json!({"recovery": {"approvedPlanHash": "abc"}})]);
    assert_eq!((change.asks, change.shown), (true, vec![Line::Text("removed: x".into())]));

    // The last recovery stays in status, and is not what waits.
    let recovery = json!({"step": "Done", "planHash": "abc", "plan": []});
    let later = awaiting(json!({}), json!({"recovery": recovery}));
    assert_eq!(patches(&later, &Request::Approve), [json!({"approvedRunID": "run-1"})]);

    let text = refusal(&upgrade(json!({}), json!({"message": "restart db-1"})), &Request::Approve);
    assert_eq!(
        text,
        "not now: nothing of demo waits for approval: it is in phase Rolling (1/3): restart db-1"
    );
    let approved = upgrade(json!({"approvedRunID": "run-1"}), json!({}));
    assert!(refusal(&approved, &Request::Approve).starts_with("already: the run of demo"));
}

#[test]
fn the_recovery_of_a_database_is_approved_only_if_the_operator_carries_it_out() {
    let spec = |carry_out: bool| json!({"clusterRef": {"statefulSets": ["db"], "dialect": "ScyllaDB"}, "recovery": {"carryOut": carry_out}});
    let recovery = json!({"step": "Cut the lost nodes off", "planHash": "abc", "plan": []});
    let status = json!({"recovery": recovery});
    assert_eq!(
        patches(&awaiting(spec(true), status.clone()), &Request::Approve),
        [json!({"recovery": {"approvedPlanHash": "abc"}})]
    );
    assert_eq!(
        patches(&awaiting(spec(false), status), &Request::Approve),
        [json!({"approvedRunID": "run-1"})]
    );
}

#[test]
fn an_approval_shows_the_first_step_of_a_large_recovery_on_the_first_screen() {
    let tables = (0..200).map(|number| format!("  shop.t{number}"));
    let lines = ["The data that they stored:".to_owned()].into_iter().chain(tables);
    let plan: Vec<_> = lines.chain(["1. Cut the lost nodes off".to_owned()]).collect();
    let spec = json!({"clusterRef": {"statefulSets": ["db"], "dialect": "ScyllaDB"}, "recovery": {"carryOut": true}});
    let object = awaiting(spec, json!({"recovery": {"step": "", "planHash": "abc", "plan": plan}}));

    let change = decide(&object, &Request::Approve, now()).unwrap();
    let screen = crate::cli::kubectl::write::announcement(&object, &change, "See there.", 100);
    assert!(screen.contains("… and 196 more. See there."), "{screen}");
    assert!(screen.lines().take(12).any(|line| line.contains("1. Cut")), "{screen}");
}

#[test]
fn a_pause_is_set_and_unset_once() {
    let (running, paused) = (
        upgrade(json!({}), json!({})),
        upgrade(json!({"paused": true}), json!({"phase": "Paused"})),
    );
    assert_eq!(patches(&running, &Request::Pause), [json!({"paused": true})]);
    assert_eq!(patches(&paused, &Request::Resume), [json!({"paused": false})]);
    assert!(
        refusal(&paused, &Request::Pause)
            .ends_with("to continue: kubectl group0 resume -n db demo")
    );
    assert!(refusal(&running, &Request::Resume).starts_with("already: demo is not paused"));
    let change = decide(&paused, &Request::Cancel, now()).unwrap();
    assert!(change.follows.last().unwrap().contains("only after you run: kubectl group0 resume"));
}

#[test]
fn a_run_is_cancelled_only_before_its_point_of_no_return() {
    let flagged = json!([{"podName": "db-2", "flag": true, "step": "held"}, {"podName": "db-1", "flag": false, "step": "serving"}]);
    let change =
        decide(&upgrade(json!({}), json!({"nodes": flagged})), &Request::Cancel, now()).unwrap();
    assert_eq!(change.patches, [json!({"cancel": true})]);
    assert!(change.follows[0].contains("restarts one pod"), "{change:?}");
    for status in [json!({"phase": "Complete"}), json!({"pointOfNoReturnAt": NOW})] {
        assert!(
            refusal(&upgrade(json!({}), status), &Request::Cancel)
                .starts_with("not now: demo cannot be cancelled")
        );
    }
    assert!(
        refusal(&upgrade(json!({"cancel": true}), json!({})), &Request::Cancel)
            .starts_with("already")
    );
}

#[test]
fn a_retry_needs_a_run_that_has_ended_or_halted() {
    let cancelled = |phase: &str| upgrade(json!({"cancel": true}), json!({"phase": phase}));
    assert_eq!(patches(&cancelled("Cancelled"), &Request::Retry), [json!({"cancel": false})]);
    assert!(refusal(&cancelled("Cancelling"), &Request::Retry).contains("still being rolled back"));
    let halted = |generation: i64| json!({"halted": {"podName": "db-2", "why": "no image", "generation": generation}});
    assert_eq!(
        patches(&upgrade(json!({}), halted(3)), &Request::Retry),
        [json!({"paused": true}), json!({"paused": false})]
    );
    assert!(
        refusal(&upgrade(json!({}), halted(2)), &Request::Retry)
            .starts_with("not now: there is nothing to retry")
    );
}

#[test]
fn only_an_unresponsive_host_is_declared_lost() {
    let dead =
        |host: &str| Request::ConfirmDead { host: host.into(), reason: "its disk burnt".into() };
    let nodes = json!([{"podName": "db-0", "step": "final"}]);
    let silent = json!([{"hostID": HOST, "podName": "db-1", "since": "2026-07-01T11:58:00Z"}]);
    let object = upgrade(
        json!({"recovery": {"confirmDead": [{"hostID": "other", "reason": "x"}]}}),
        json!({"nodes": nodes, "silent": silent}),
    );
    let declared = json!({"recovery": {"approvedPlanHash": null, "confirmDead": [
        {"hostID": "other", "reason": "x"}, {"hostID": HOST, "reason": "its disk burnt"}]}});
    for name in ["db-1", HOST] {
        let change = decide(&object, &dead(name), now()).unwrap();
        assert_eq!(change.patches, std::slice::from_ref(&declared));
        assert!(change.asks && change.follows[0].contains("lost now"), "{change:?}");
    }
    assert!(refusal(&object, &dead("db-0")).starts_with("not now: db-0 shows signs of life"));
    assert!(refusal(&object, &dead("db-7")).contains("these hosts are unresponsive: host 0ba8"));

    let second = json!({"hostID": "second", "podName": "db-1", "since": "2026-07-01T11:59:00Z"});
    let object = upgrade(json!({}), json!({"silent": [silent[0], second]}));
    assert!(
        refusal(&object, &dead("db-1")).contains("several unresponsive hosts have run in db-1")
    );
}

#[test]
fn a_host_is_not_declared_lost_during_its_restart() {
    let dead = Request::ConfirmDead { host: "db-1".into(), reason: "x".into() };
    let silent_since = |since: &str| {
        let nodes = json!([{"podName": "db-1", "step": "starting", "hostID": HOST}]);
        let silent = json!([{"hostID": HOST, "podName": "db-1", "since": since}]);
        upgrade(json!({}), json!({"nodes": nodes, "silent": silent}))
    };
    let refused = refusal(&silent_since("2026-07-01T11:59:58Z"), &dead);
    assert!(refused.starts_with("not now: the operator is restarting db-1"), "{refused}");
    assert!(decide(&silent_since("2026-07-01T11:00:00Z"), &dead, now()).is_ok());
}

#[test]
fn a_mistaken_declaration_is_withdrawn() {
    let other = json!({"hostID": "other", "reason": "x"});
    let declared = |answers: bool| {
        upgrade(
            json!({"recovery": {"confirmDead": [other, {"hostID": HOST, "reason": "a test"}]}}),
            json!({
                "nodes": [{"podName": "db-1", "step": "held", "hostID": HOST}],
                "members": [{"podName": "db-1", "hostID": HOST, "answers": answers}],
            }),
        )
    };
    let object = declared(true);
    let alive = |host: &str| Request::ConfirmAlive { host: host.into() };
    for name in ["db-1", HOST] {
        assert_eq!(patches(&object, &alive(name)), [json!({"recovery": {"confirmDead": [other]}})]);
    }
    assert_eq!(refusal(&object, &alive("db-0")), "already: db-0 is not declared lost");
}

#[test]
fn an_override_replaces_that_of_the_same_guard() {
    let until: Timestamp = "2026-07-01T13:00:00Z".parse().unwrap();
    let set =
        |guard: &str| Request::Override { guard: guard.into(), reason: "known".into(), until };
    let old =
        |guard: &str, expires: &str| json!({"guard": guard, "reason": "old", "expiresAt": expires});
    let overrides = json!([
        old("ClockOff", "2027-01-01T00:00:00Z"),
        old("DiskFull", "2027-01-01T00:00:00Z"),
        old("Scaling", "2026-01-01T00:00:00Z")
    ]);
    let object = upgrade(json!({"overrides": overrides}), json!({"blockedBy": "ClockOff"}));
    let change = decide(&object, &set("clockoff"), now()).unwrap();
    let new = json!({"guard": "ClockOff", "reason": "known", "expiresAt": "2026-07-01T13:00:00Z"});
    assert_eq!(
        change.patches,
        [json!({"overrides": [old("DiskFull", "2027-01-01T00:00:00Z"), new]})]
    );
    assert_eq!(change.follows.len(), 1, "{change:?}");
    let other = decide(&object, &set("OneBudget"), now()).unwrap();
    assert!(other.follows[1].contains("something else first: ClockOff"));
    assert!(refusal(&object, &set("NodesReachable")).contains("cannot be overridden"));
    assert!(refusal(&object, &set("OneBugdet")).contains("Did you mean OneBudget?"));
    assert!(
        refusal(&upgrade(json!({}), json!({"phase": "Complete"})), &set("ClockOff"))
            .starts_with("not now")
    );
}

#[test]
fn nothing_changes_while_another_upgrade_owns_the_cluster() {
    let object = upgrade(json!({}), json!({"phase": "Failed", "message": "db belongs to another"}));
    assert!(refusal(&object, &Request::Cancel).contains("db belongs to another"));
}
