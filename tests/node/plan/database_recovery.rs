//! Tests how the operator recovers a ScyllaDB cluster that has lost the majority of its voters. The
//! observations were recorded during recoveries of a real ScyllaDB 6.0.4.

use crate::request::seen;
use group0_operator::testing::{
    crd::{ConfirmedDead, Group0UpgradeSpec, Phase},
    observation::{GroupId, HostId, NodeName, Part},
    plan::{Plan, blocker::Blocker},
    reconcile::audit::audit,
    scylla::{
        instance::{Fence, Instance},
        inventory::Pods,
        recovery::survivors::Details,
    },
    stored::{
        journal::{Action, DatabaseRecovery, DatabaseTask, Journal, MaintenanceTask, Write},
        names::Pvc,
    },
};
use group0_testkit::{
    observed::{known, plan, scylla_spec},
    screen,
};
use k8s_openapi::jiff::Timestamp;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The hosts that were lost in the recorded recoveries.
const LOST: [&str; 2] =
    ["7393c766-360d-4d45-9554-c2800cdaba8e", "c2c2396e-ff9f-43e2-ab47-a7070fbe7b9e"];

fn now() -> Timestamp {
    "2026-12-01T12:00:00Z".parse().unwrap()
}

fn spec() -> Group0UpgradeSpec {
    let mut spec = scylla_spec();
    let dead = |host: &str| ConfirmedDead { host_id: host.into(), reason: "its disk broke".into() };
    spec.recovery.confirm_dead = LOST.map(dead).into();
    spec
}

fn journal() -> Journal {
    Journal { epoch: 1, ..Journal::begin("run-1".into(), now()) }
}

/// Returns the recorded state with the details that the operator reads during a recovery.
fn lost(state: &str) -> Pods {
    seen(state, |database| database.details = Some(Details::default()))
}

/// Returns the group 0 of the first node that answers.
fn group(observed: &Pods) -> GroupId {
    let mut nodes = observed.observed.nodes.values().filter_map(|view| view.node.known());
    let facts = nodes.next().map(|node| &node.facts);
    GroupId(facts.and_then(|facts| facts.group).expect("it has a group 0"))
}

fn hash(plan: &Plan) -> String {
    plan.report.database_recovery.as_ref().expect("there is a recovery plan").hash.clone()
}

/// Returns the spec and the journal after the approval and the snapshot.
fn begun() -> (Group0UpgradeSpec, Journal) {
    let mut spec = spec();
    let begun = plan(&spec, &lost("r0-majority-lost"), &journal(), now());
    spec.recovery.approved_plan_hash = Some(hash(&begun));
    let group = group(&lost("r0-majority-lost"));
    let recovery = DatabaseRecovery {
        without_group: [].into(),
        plan_hash: hash(&begun),
        group,
        lost: LOST.map(|host| HostId(host.parse().unwrap())).into(),
        began_at: now(),
        is_irreversible: false,
        restarted: [].into(),
        last: None,
        ended_at: None,
        led: None,
        completion: None,
        loss: None,
        done: [format!("snapshot before-recovery-{} of db-0", &group.0.to_string()[..8])].into(),
        contradiction: None,
        repaired: BTreeMap::new(),
        advance: None,
        served: BTreeSet::new(),
        retries: 0,
        earlier_hosts: BTreeSet::new(),
        earlier_tables: BTreeSet::new(),
    };
    (spec, Journal { database_recovery: Some(recovery), ..journal() })
}

/// Returns them after the last step, which reads the keyspaces.
fn after_the_reading() -> (Group0UpgradeSpec, Journal) {
    let (spec, mut journal) = begun();
    journal.database_recovery.as_mut().unwrap().done.insert("read keyspaces".into());
    (spec, journal)
}

/// Returns the plan for this state after that approval.
fn approved(state: &str) -> Plan {
    let ((spec, journal), observed) = (begun(), lost(state));
    let plan = plan(&spec, &observed, &journal, now());
    assert_eq!(audit(&spec, &observed, &journal, &plan, now()), [""; 0], "{state}");
    plan
}

#[test]
fn the_next_task_follows_from_what_the_survivors_report() {
    let task = |state: &str| match approved(state).actions.as_slice() {
        [Action::RecoverDatabase { task, .. }] => task.clone(),
        other => panic!("{state}: {other:?}"),
    };
    let is_write = |state: &str, expected: Write| {
        let task = task(state);
        assert!(matches!(task, DatabaseTask::Write { write, .. } if write == expected), "{task:?}");
    };
    let first = plan(&begun().0, &lost("r0-majority-lost"), &journal(), now()).actions;
    assert!(matches!(first[..], [Action::Maintain { task: MaintenanceTask::Prepare(_), .. }]));

    is_write("r0-majority-lost", Write::OrderRecovery);
    assert!(matches!(task("r1-recovery-set"), DatabaseTask::RestartPod { .. }));
    assert!(matches!(task("r2-recovery-mode"), DatabaseTask::RemoveHost { .. }));
    is_write("r4-cleared", Write::LeaveRecovery);

    let last = approved("r5-recovered").actions;
    assert!(matches!(last[..], [Action::Maintain { task: MaintenanceTask::ReadKeyspaces, .. }]));

    let (spec, journal) = after_the_reading();
    let over = plan(&spec, &lost("r5-recovered"), &journal, now());
    assert!(over.journal.database_recovery.unwrap().ended_at.is_some() && over.actions.is_empty());
}

#[test]
fn a_person_orders_and_approves_the_recovery() {
    let decided =
        |spec: &Group0UpgradeSpec| plan(spec, &lost("r0-majority-lost"), &journal(), now());
    let waiting = decided(&spec());
    assert!(waiting.actions.is_empty() && waiting.report.phase == Phase::Recovering);
    assert_eq!(waiting.report.blockers[0].code(), "AwaitingApproval");
    let report = format!("{:#?}", waiting.report.database_recovery);
    assert!(report.contains("UPDATE system.scylla_local"), "{report}");

    let mut advice = spec();
    advice.recovery.carry_out = Some(false);
    assert!(matches!(decided(&advice).report.blockers[0], Blocker::RecoveryByHand { .. }));

    let mut undeclared = spec();
    undeclared.recovery.confirm_dead.pop();
    let refused = decided(&undeclared);
    assert!(matches!(refused.report.blockers[0], Blocker::RecoveryRefused { .. }), "{refused:?}");
}

/// Returns the first reconcile of this spec, in pods that each have a PVC.
fn with_claims(spec: &Group0UpgradeSpec) -> Plan {
    let mut observed = lost("r0-majority-lost");
    for pod in observed.observed.nodes.keys() {
        let pvcs = vec![Pvc { name: format!("data-{pod}"), uid: pod.name.clone() }];
        let instance = Instance { pvcs, fence: Some(Fence::Policy), ..Instance::default() };
        observed.instances.insert(pod.clone(), instance);
    }

    plan(spec, &observed, &journal(), now())
}

#[test]
fn lost_pods_are_fenced_and_get_new_nodes_unless_the_cluster_shrinks() {
    let mut shrinking = spec();
    shrinking.recovery.replace_lost_nodes = false;
    let mut refusing = spec();
    refusing.recovery.add_nodes = Some(false);

    for (spec, adds_nodes) in [(spec(), true), (shrinking, false), (refusing, false)] {
        let report = with_claims(&spec).report.database_recovery.unwrap();
        let fenced: Vec<_> = report.due.iter().map(|due| due.pod.as_str()).collect();

        assert_eq!(fenced, ["db-1", "db-2"]);
        assert_eq!(format!("{report:?}").contains("Its PVC data-db-1 is deleted"), adds_nodes);
    }
}

#[test]
fn a_plan_that_release_0_5_has_approved_begins_and_adds_no_nodes() {
    const HASH: &str = "69590579fc3e16fa0a39e5bcaf2d0b9ecd7dd5d60b902dab28faac414ad1becf";
    let mut spec = spec();
    spec.recovery.approved_plan_hash = Some(HASH.into());
    assert_eq!(with_claims(&spec).journal.database_recovery, None);

    spec.recovery.carry_out = Some(true);
    let begun = with_claims(&spec).journal.database_recovery.unwrap();
    assert_eq!(begun.plan_hash, HASH);
    assert_eq!(json!(begun.completion)["pods"], json!({}));
}

#[test]
fn the_audit_refuses_a_recovery_beside_a_majority() {
    let mut planned = approved("r0-majority-lost");
    let healthy = lost("a-legacy-healthy");
    planned.journal.database_recovery.as_mut().unwrap().group = group(&healthy);
    let refuses = |planned: &Plan, seen: &Pods, word: &str| {
        let violations = audit(&spec(), seen, &journal(), planned, now());
        assert!(violations.iter().any(|it| it.contains(word)), "{word}: {violations:?}");
    };
    refuses(&planned, &healthy, "which is declared lost, answers");
    planned.journal.database_recovery.as_mut().unwrap().lost.pop_first();
    refuses(&planned, &healthy, "a majority of its voters answers");
    planned.journal.database_recovery = None;
    refuses(&planned, &lost("r0-majority-lost"), "without a recovery in the journal");
}

#[test]
fn a_user_sees_each_step_of_the_recovery() {
    let (mut by_hand, mut undeclared, (approved, begun)) = (spec(), spec(), begun());
    by_hand.recovery.carry_out = Some(false);
    undeclared.recovery.confirm_dead.pop();
    let before =
        [("by hand", by_hand), ("one host is not declared", undeclared), ("not approved", spec())];
    let before = before.map(|(name, spec)| {
        (name, screen::after(180, &spec, &lost("r0-majority-lost"), &journal()))
    });
    let states =
        ["r0-majority-lost", "r1-recovery-set", "r2-recovery-mode", "r4-cleared", "r5-recovered"];
    let during = states.map(|state| (state, screen::after(0, &approved, &lost(state), &begun)));
    let ended = [("ended", screen::after(0, &approved, &lost(states[4]), &after_the_reading().1))];
    let all = before
        .iter()
        .chain(&during)
        .chain(&ended)
        .flat_map(|(name, text)| ["=== ", name, "\n", text, "\n"]);
    expect_test::expect_file!["scylla_recovery.txt"].assert_eq(&all.collect::<String>());
}

/// Returns the recovered cluster with its one survivor in `db-2`. With `has_stranger`, a node with an
/// empty disk has founded a cluster of the same size in `db-0`.
fn recovered_in_the_last_pod(has_stranger: bool) -> Pods {
    let mut observed = in_the_last_pod("r5-recovered");
    let mut stranger = observed.observed.nodes[&pod(2)].node.known().unwrap().clone();
    let (facts, id) = (&mut stranger.facts, Uuid::max());
    (facts.host_id, facts.group, facts.voters) = (id, Some(id), [id].into());
    facts.removed.clear();
    facts.members.iter_mut().for_each(|member| member.host_id = Some(id));
    if has_stranger {
        observed.observed.nodes.get_mut(&pod(0)).unwrap().node = known(stranger);
    }
    observed
}

fn pod(ordinal: u32) -> NodeName {
    NodeName::new(0, "db", ordinal)
}

fn in_the_last_pod(state: &str) -> Pods {
    let mut observed = lost(state);
    let mut views: Vec<_> = observed.observed.nodes.into_values().collect();
    views.sort_by_key(|view| view.node.known().is_some());
    observed.observed.nodes = (0..).map(pod).zip(views).collect();
    observed
}

#[test]
fn the_journal_tells_the_only_survivor_from_an_empty_cluster() {
    let stranger = |observed: &Pods, journal: &Journal| {
        let planned = plan(&scylla_spec(), observed, journal, now());
        let findings = planned.report.health.unwrap().findings;
        let found = findings.into_iter().find(|it| it.code == "Stranger");
        (found.map_or_default(|it| it.message), planned.journal)
    };
    let (_, before) = stranger(&in_the_last_pod("r0-majority-lost"), &journal());
    let mut both = recovered_in_the_last_pod(true);
    let (text, after) = stranger(&both, &before);
    assert!(text.starts_with("db-0: ") && text.contains("the cluster of db-2"), "{text}");

    // A new object cannot know. It names both, and does not remember its guess.
    let (text, new) = stranger(&both, &journal());
    assert!(text.contains("db-0") && text.contains("db-2") && !text.contains("replace"), "{text}");
    assert!(new.own_hosts.is_empty());

    // The stranger stays one while the survivor restarts.
    both.observed.nodes.get_mut(&pod(2)).unwrap().node = Part::Unknown("it restarts".into());
    let (text, after) = stranger(&both, &after);
    assert!(text.starts_with("db-0: "), "{text}");

    // With another host in the survivor's pod, the former cluster is gone.
    let moved = both.observed.nodes.insert(pod(0), both.observed.nodes[&pod(2)].clone()).unwrap();
    both.observed.nodes.insert(pod(2), moved);
    assert_eq!(stranger(&both, &after).0, "");
}

#[test]
fn the_nil_id_is_no_member_and_leaves_a_stored_journal() {
    let row = json!({"peer": "10.0.0.9", "host_id": Uuid::nil(), "status": "BOOT", "up": false});
    let observed = seen("a-legacy-healthy", |node| {
        node.facts.members.push(serde_json::from_value(row.clone()).unwrap());
    });
    let mut stored = journal();
    stored.unresponsive.entry(HostId(Uuid::nil())).or_default().since = Some(now());
    assert_eq!(plan(&scylla_spec(), &observed, &stored, now()).journal.unresponsive, [].into());
}

#[test]
fn a_removed_host_is_not_said_to_answer() {
    let (spec, mut journal) = after_the_reading();
    journal.nodes.entry(pod(0)).or_default().host = Some(HostId(LOST[0].parse().unwrap()));
    let text = screen::after(180, &spec, &recovered_in_the_last_pod(false), &journal);
    assert!(text.contains("step Done") && !text.contains("confirm-alive"), "{text}");
}
