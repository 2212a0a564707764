//! Tests the planner for ScyllaDB clusters. Such a cluster moves its topology to Raft at the
//! operator's request, and needs no restart for this. The observations were recorded from a real
//! ScyllaDB 6.0.4.

use group0_operator::testing::{
    crd::{Dialect, Group0Upgrade, Group0UpgradeSpec, Phase},
    observation::{HostId, KubernetesNode, NodeName, Owner, Part, Pod, Set},
    plan::Plan,
    reconcile::{
        audit::audit,
        decision::{Start, decide, start},
    },
    scylla::{
        NodeView, ScyllaNode,
        facts::{
            heartbeats::{Heartbeat, HeartbeatPair, Heartbeats},
            node::{Facts, QUESTIONS, Row},
        },
        inventory::Pods,
    },
    stored::journal::{Action, Failure, Journal, RecoveryStep},
};
use group0_testkit::observed::{
    known, new_pod, new_set, observation, plan, scylla_node, scylla_spec,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

const RUN: &str = "run-1";
const RECORDED: &str = include_str!("../../../src/scylla/facts/recorded/answers.json");

fn now() -> Timestamp {
    "2026-12-01T12:00:00Z".parse().unwrap()
}

fn spec(is_approved: bool) -> Group0UpgradeSpec {
    Group0UpgradeSpec { approved_run_id: is_approved.then(|| RUN.into()), ..scylla_spec() }
}

fn journal() -> Journal {
    Journal { epoch: 1, ..Journal::begin(RUN.into(), now()) }
}

/// Returns heartbeats at two moments, which show that each member that is seen up is alive.
fn heartbeats(facts: &Facts) -> HeartbeatPair {
    let hosts = || facts.members.iter().filter(|it| it.up).filter_map(|it| it.host_id).map(HostId);
    let heard = |version| {
        hosts().map(|host| (host, Heartbeat { generation: 7, version })).collect::<Heartbeats>()
    };
    HeartbeatPair { before: heard(10), after: heard(16), between: SignedDuration::from_secs(6) }
}

fn pod() -> Pod {
    new_pod(1, false, Timestamp::UNIX_EPOCH)
}

/// Returns the observation of a ScyllaDB cluster from the recording named `state`. If a host was
/// down during the recording, its pod exists, but its node does not answer.
pub fn seen(state: &str, change: impl Fn(&mut ScyllaNode)) -> Pods {
    let all: BTreeMap<String, BTreeMap<String, BTreeMap<String, Vec<Row>>>> =
        serde_json::from_str(RECORDED).unwrap();
    let mut nodes = BTreeMap::new();
    for ordinal in 0..3 {
        let node = all[state].get(&(ordinal + 1).to_string()).map_or_else(
            || Part::Unknown("port 9042: connection refused".into()),
            |tables| {
                let rows = |table| Some((table, tables.get(&format!("{table:?}"))?.clone()));
                let facts =
                    Facts::read(&QUESTIONS.iter().filter_map(|it| rows(it.table)).collect())
                        .unwrap();
                let mut database =
                    ScyllaNode { heartbeats: Some(heartbeats(&facts)), ..scylla_node(facts) };
                change(&mut database);
                known(database)
            },
        );
        nodes.insert(NodeName::new(0, "db", ordinal), NodeView { pod: known(pod()), node });
    }
    Pods::new(observation(new_set("db", 3), nodes), &scylla_spec().cluster_ref)
}

fn codes(plan: &Plan) -> Vec<&str> {
    plan.report
        .blockers
        .iter()
        .map(group0_operator::testing::plan::blocker::Blocker::code)
        .collect()
}

/// The codes of the plan's blockers, and its actions.
fn outcome(plan: &Plan) -> (Vec<&str>, &[Action]) {
    (codes(plan), &plan.actions)
}

fn is_request(plan: &Plan) -> bool {
    matches!(plan.actions.as_slice(), [Action::UpgradeTopology { .. }])
}

#[test]
fn the_topology_is_moved_in_one_state_alone() {
    for state in [
        "a-legacy-healthy",
        "b-legacy-one-down",
        "e-done",
        "f2-upgrade-node-lost",
        "r0-majority-lost",
        "r2-recovery-mode",
        "r5-recovered",
        "r6-dead-returns",
        "s0-raft-majority-lost",
        "t2-id-cleared-one-by-one",
    ] {
        let seen = seen(state, |_| ());
        let decided = plan(&spec(true), &seen, &journal(), now());
        assert_eq!(
            is_request(&decided),
            state == "a-legacy-healthy",
            "{state}: {:?}",
            decided.report
        );
        assert!(
            decided.actions.is_empty() || is_request(&decided),
            "{state}: {:?}",
            decided.actions
        );
        assert_eq!(
            audit(&spec(true), &seen, &journal(), &decided, now()),
            Vec::<String>::new(),
            "{state}"
        );
    }
}

#[test]
fn a_person_always_approves() {
    let decided = plan(&spec(false), &seen("a-legacy-healthy", |_| ()), &journal(), now());
    assert_eq!(outcome(&decided), (vec!["AwaitingApproval"], [].as_slice()));
}

#[test]
fn nothing_is_asked_while_something_else_goes_on() {
    let with = |change: fn(&mut ScyllaNode)| {
        plan(&spec(true), &seen("a-legacy-healthy", change), &journal(), now())
    };
    let repairing = with(|it| it.under_way = vec!["a repair runs".into()]);
    assert_eq!(outcome(&repairing), (vec!["WorkUnderWay"; 3], [].as_slice()));
    let starting = with(|it| it.api.mode = Some("STARTING".into()));
    assert_eq!(outcome(&starting), (vec!["ClusterNotReady"], [].as_slice()));
    let too_early = with(|it| it.heartbeats = None);
    assert_eq!(outcome(&too_early), (vec!["NoProofOfLife"], [].as_slice()));
    // ScyllaDB still reports every host as up, because it notices a death only after 20 s.
    let silent = with(|it| {
        it.heartbeats.iter_mut().for_each(|heartbeats| {
            heartbeats.after.pop_last();
        });
    });
    assert_eq!(outcome(&silent), (vec!["NoProofOfLife"], [].as_slice()));
    let mut rolling = seen("a-legacy-healthy", |_| ());
    rolling.observed.nodes.first_entry().unwrap().get_mut().pod =
        known(Pod { template_hash: "old".into(), ..pod() });
    assert_eq!(codes(&plan(&spec(true), &rolling, &journal(), now())), ["RollUnderWay"]);
}

#[test]
fn a_request_is_made_once_and_again_only_when_nothing_came_of_it() {
    let healthy = seen("a-legacy-healthy", |_| ());
    let first = plan(&spec(true), &healthy, &journal(), now());
    assert!(is_request(&first));
    let soon = plan(&spec(true), &healthy, &first.journal, now() + SignedDuration::from_secs(30));
    assert_eq!(outcome(&soon), (vec!["TopologyRequested"], [].as_slice()));
    assert!(is_request(&plan(
        &spec(true),
        &healthy,
        &soon.journal,
        now() + SignedDuration::from_secs(61)
    )));
}

/// If the request to move the topology is refused, nothing has changed. A person can therefore
/// still cancel the upgrade. If nobody cancels it, the operator repeats the request after a few
/// seconds.
#[test]
fn a_refused_request_is_no_point_of_no_return() {
    let healthy = seen("a-legacy-healthy", |_| ());
    let object = Group0Upgrade::new("db", spec(true));
    let mut decided = decide(&object, &healthy, &journal(), RUN, now());
    assert!(is_request(&decided.plan) && decided.plan.journal.point_of_no_return_at.is_some());
    decided.settle(&[Err(Failure::Refused("a node is down".into()))]);
    let after = decided.plan.journal;
    assert_eq!(after.point_of_no_return_at, None);
    assert_eq!(decided.plan.reconcile_at, now() + SignedDuration::from_secs(5));
    assert!(is_request(&plan(&spec(true), &healthy, &after, decided.plan.reconcile_at)));
    let cancelled = Group0UpgradeSpec { cancel: true, ..spec(true) };
    let decided = plan(&cancelled, &healthy, &after, now() + SignedDuration::from_secs(1));
    assert!(!codes(&decided).contains(&"CancelRefused"), "{:?}", decided.report);
}

/// The audit must check the age of the heartbeats itself, because the planner may have a defect.
#[test]
fn the_audit_refuses_an_old_proof_of_life() {
    let mut healthy = seen("a-legacy-healthy", |_| ());
    let request = plan(&spec(true), &healthy, &journal(), now());
    assert_eq!(audit(&spec(true), &healthy, &journal(), &request, now()), Vec::<String>::new());
    for view in healthy.observed.nodes.values_mut() {
        if let Part::Known { age, .. } = &mut view.node {
            *age = SignedDuration::from_secs(11);
        }
    }
    let complaints = audit(&spec(true), &healthy, &journal(), &request, now());
    assert!(complaints.iter().any(|why| why.contains("recent heartbeats")), "{complaints:?}");
}

#[test]
fn it_is_complete_a_minute_after_the_last_node_is_done() {
    let done = seen("e-done", |_| ());
    let settling = plan(&spec(true), &done, &journal(), now());
    assert_eq!(
        (codes(&settling), settling.report.phase),
        (vec!["TopologySettling"], Phase::Synchronizing)
    );
    let complete =
        plan(&spec(true), &done, &settling.journal, now() + SignedDuration::from_secs(60));
    assert_eq!((codes(&complete), complete.report.phase), (vec![], Phase::Complete));
}

/// A node dies while ScyllaDB moves its topology to Raft. The move needs every node. The planner
/// must take no action, even if there is proof that the node is lost. Bringing the node back is
/// left to a person.
#[test]
fn a_node_that_dies_in_the_middle_is_left_to_a_person() {
    let mut lost = seen("f2-upgrade-node-lost", |_| ());
    let gone =
        Pod { kubernetes_node: KubernetesNode::VolumeOutOfService, volume_gone: true, ..pod() };
    lost.observed.nodes.last_entry().unwrap().get_mut().pod = known(gone);
    let mut spec = spec(true);
    spec.recovery.mode = group0_operator::testing::crd::RecoveryMode::Automatic;
    let mut journal = journal();
    for minutes in 0..60 {
        let decided = plan(&spec, &lost, &journal, now() + SignedDuration::from_mins(minutes));
        assert_eq!(
            (codes(&decided)[0], &decided.actions),
            ("NodeNeeded", &vec![]),
            "after {minutes} min"
        );
        journal = decided.journal;
    }
}

/// Somebody has deleted the `Group0Upgrade` and created it again. The StatefulSet still names the
/// deleted object as its owner. The new object must take over the StatefulSet and continue.
#[test]
fn an_object_that_is_made_again_goes_on() {
    let mut seen = seen("a-legacy-healthy", |_| ());
    let former = Some(Owner { uid: "former".into(), exists: false });
    seen.observed.sets = vec![known(Set { owner: former, ..new_set("db", 3) })];
    let object = Group0Upgrade::new("db", spec(false));
    let Start::NewEpoch(journal, _) = start(None, &object, &seen, RUN, now()) else {
        panic!("it has no epoch yet")
    };
    let decided = plan(&object.spec, &seen, &journal, now());
    assert!(matches!(decided.actions.as_slice(), [Action::Own { .. }]), "{:?}", decided.actions);
    assert_eq!(audit(&object.spec, &seen, &journal, &decided, now()), Vec::<String>::new());
}

#[test]
fn the_audit_refuses_every_other_act() {
    let (node, seen) = (NodeName::new(0, "db", 0), seen("a-legacy-healthy", |_| ()));
    let host = HostId::of(1);
    let forbidden = [
        Action::TouchPod { node: node.clone(), uid: "p1".into() },
        Action::ClaimEpoch { node: node.clone() },
        Action::SetTemplate { set: "db".into(), version: 1, flag: true },
        Action::Recreate { node: node.clone(), uid: "p1".into(), version: 1 },
        Action::Restart { node: node.clone(), generation: 7 },
        Action::Backup { node: node.clone() },
        Action::Proceed { node: node.clone() },
        Action::RetryUpgrade { node: node.clone() },
        Action::Recover { node: node.clone(), plan: 1, verb: RecoveryStep::Fence },
        Action::RemoveHost { node: node.clone(), host, ignore: vec![] },
        Action::Replace { node: node.clone(), uid: "p1".into() },
    ];
    let allowed = plan(&spec(true), &seen, &journal(), now());
    for action in forbidden {
        let planned = Plan { actions: vec![action.clone()], ..allowed.clone() };
        let complaints = audit(&spec(true), &seen, &journal(), &planned, now());
        assert!(
            complaints.iter().any(|why| why.contains("may only upgrade the topology")),
            "{action}: {complaints:?}"
        );
    }
    let unapproved = audit(&spec(false), &seen, &journal(), &allowed, now());
    assert!(unapproved.iter().any(|why| why.contains("without approval")), "{unapproved:?}");
    // The audit must refuse the request to move the topology if the cluster does not run ScyllaDB.
    // The effect of this request on other kinds of nodes is unknown.
    let mut others = spec(true);
    others.cluster_ref.dialect = Dialect::Group0;
    assert!(!audit(&others, &seen, &journal(), &allowed, now()).is_empty());
}

#[test]
fn an_operator_stops_when_another_has_claimed_a_newer_epoch() {
    let (mut object, seen) =
        (Group0Upgrade::new("db", spec(true)), seen("a-legacy-healthy", |_| {}));
    let mut claim = |epoch| {
        let started = start(epoch, &object, &seen, RUN, now());
        if let Start::NewEpoch(_, status) = &started {
            object.status = Some((**status).clone());
        }
        started
    };
    for epoch in [1, 2] {
        assert!(matches!(claim(None), Start::NewEpoch(journal, _) if journal.epoch == epoch));
    }
    assert_eq!(claim(Some(1)), Start::Deposed);
    assert!(matches!(claim(Some(2)), Start::Continue(_)));
}

/// A rollout can take the only replica of a login away. No node then says that its peer merely restarts.
#[test]
fn a_pod_in_transit_gets_no_advice_on_ports_although_no_node_answers() {
    use group0_operator::testing::{observation::PodState, scylla::instance::Instance};
    let mut observed = seen("a-legacy-healthy", |_| ());
    for (name, view) in &mut observed.observed.nodes {
        view.node = Part::Unknown("port 9042 is closed".into());
        view.pod = known(Pod { state: PodState::Ending, ..pod() });
        observed.instances.insert(name.clone(), Instance::default());
    }
    let now = Timestamp::UNIX_EPOCH;
    let journal = Journal { epoch: 1, ..Journal::begin("run-1".into(), now) };
    let blockers = plan(&scylla_spec(), &observed, &journal, now).report.blockers;
    let text = blockers.iter().map(ToString::to_string).collect::<String>();
    assert!(text.contains("its pod is stopping or starting. If that lasts"), "{text}");
    assert!(!text.contains("port") && !text.contains("start it"), "{text}");
}
