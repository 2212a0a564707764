//! Tests the parts of the status that are read by users' scripts and by the next operator process.
//! All conditions must be present, each with the generation of the spec. A journal that is stored
//! in the status must be read back unchanged.

use super::*;
use crate::{
    crd::{ClusterRef, Group0UpgradeSpec},
    group0_node::ObservedNode,
    observation::{
        Environment, KubernetesNode, NodeName, NodeView, Object, Observation, Part, Pod, PodState,
        Set,
    },
    scylla::inventory::Pods,
    stored::journal::{Action, FailedAction, Halt, Intent, Journal, KnownNode, Progress},
};
use k8s_openapi::jiff::SignedDuration;

fn spec() -> Group0UpgradeSpec {
    let stateful_sets = vec!["db".into()];
    Group0UpgradeSpec::new_for(ClusterRef::new(stateful_sets))
}

fn silent(count: u32) -> Observation<ObservedNode> {
    unanswered(count)
}

fn unanswered<N>(count: u32) -> Observation<N> {
    let view = |ordinal: u32| {
        let pod = Pod {
            uid: ordinal.to_string(),
            version: 1,
            state: PodState::Running,
            since: at(0),
            flag: false,
            hold: false,
            template_hash: "v1".into(),
            kubernetes_node: KubernetesNode::Exists,
            volume_gone: false,
        };
        let pod = Part::Known { value: pod, age: SignedDuration::ZERO };
        (
            NodeName::new(0, "db", ordinal),
            NodeView { pod, node: Part::Unknown("connection refused".into()) },
        )
    };
    let set = Set {
        name: "db".into(),
        version: 1,
        replicas: count,
        flag: false,
        hold: false,
        template_hash: "v1".into(),
        replaces_nodes: None,
        on_delete: true,
        parallel: true,
        kept: false,
        settled: true,
        owner: Some(crate::observation::Owner { uid: "uid".into(), exists: true }),
    };
    Observation {
        environment: Environment::default(),
        object: Object { uid: "uid".into(), generation: 7, ..Object::default() },
        sets: vec![Part::Known { value: set, age: SignedDuration::ZERO }],
        budgets: Part::Known { value: vec!["db".into()], age: SignedDuration::ZERO },
        nodes: (0..count).map(view).collect(),
    }
}

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

#[test]
fn conditions_are_complete_and_keep_their_transition_time() {
    let (spec, mut observed, journal) = (spec(), silent(3), Journal::begin("run".into(), at(0)));
    let first = render(
        &observed.plan(&spec, &journal, at(1)),
        &observed,
        &Group0UpgradeStatus::default(),
        at(1),
    );
    let names: Vec<_> = first.conditions.iter().map(|condition| condition.type_.as_str()).collect();
    expect_test::expect![
        "Ready Reconciling Stalled PreflightPassed FlagRolledOut Group0Formed SchemaSynchronized \
         Complete AwaitingApproval Paused QuorumHealthy RecoveryRequired RecoveryBlocked \
         Recovering Degraded"
    ]
    .assert_eq(&names.join(" "));
    observed.object.generation = 8;
    let second = render(&observed.plan(&spec, &journal, at(2)), &observed, &first, at(2));
    assert!(
        second
            .conditions
            .iter()
            .all(|c| c.observed_generation == Some(8) && c.last_transition_time.0 == at(1))
    );

    let repeating = second.conditions.iter().filter(|c| c.message.contains("connection refused"));
    let repeating: Vec<_> = repeating.map(|c| (c.type_.as_str(), c.reason.as_str())).collect();
    assert_eq!(repeating, [("Reconciling", "NodeUnknown")]);
}

#[test]
fn status_and_node_status_show_the_same_reason() {
    let (spec, observed, journal) = (spec(), silent(2), Journal::begin("run".into(), at(0)));
    let status = render(
        &observed.plan(&spec, &journal, at(1)),
        &observed,
        &Group0UpgradeStatus::default(),
        at(1),
    );
    assert_eq!((status.phase, status.progress.as_str()), (Phase::Preflight, "0/2"));
    assert_eq!(
        (status.blocked_by.as_str(), status.nodes[0].blocked_by.as_str()),
        ("NodeUnknown", "NodeUnknown")
    );
    assert_eq!(status.message, status.nodes[0].message);
}

#[test]
fn the_history_records_who_approved_a_run() {
    let (spec, mut observed, journal) = (spec(), silent(1), Journal::begin("run".into(), at(0)));
    observed.object.approvals =
        [("run".into(), "kubectl-patch".into()), ("another".into(), "helm".into())].into();
    let mut plan = observed.plan(&spec, &journal, at(1));
    plan.report.phase = Phase::Complete;
    plan.journal.completed_at = Some(at(1));
    let status = render(&plan, &observed, &Group0UpgradeStatus::default(), at(1));
    assert_eq!(
        status.history.iter().map(|run| run.approved_by.as_str()).collect::<Vec<_>>(),
        ["kubectl-patch"]
    );
}

#[test]
fn a_host_of_our_pods_stays_in_the_status_among_many_other_members() {
    use crate::{
        crd::MemberStatus,
        observation::{HostId, Places},
        stored::journal::UnresponsiveHost,
    };

    let hosts = || (1..=600).map(HostId::of);
    let (own, pod) = (HostId::of(600), NodeName::new(0, "db", 0));
    let member = MemberStatus {
        host_id: own.to_string(),
        pod_name: Some(pod.name.clone()),
        ..MemberStatus::default()
    };
    let places = Places {
        last_members: hosts().collect(),
        remembered: [(own, member.clone())].into(),
        claimed: [own].into(),
        ..Places::default()
    };
    let mut observed = silent(1);
    observed.environment.places = Some(places.into());

    let mut plan = observed.plan(&spec(), &Journal::begin("run".into(), at(0)), at(1));
    let record = |host| UnresponsiveHost {
        pod: (host == own).then(|| pod.clone()),
        ..UnresponsiveHost::default()
    };
    plan.journal.unresponsive = hosts().map(|host| (host, record(host))).collect();

    let status = render(&plan, &observed, &Group0UpgradeStatus::default(), at(1));
    assert_eq!((status.members.len(), status.silent.len()), (MAX_HOSTS, MAX_HOSTS));
    assert!(status.members.contains(&member) && status.former_members.is_empty());
    assert!(status.silent.iter().any(|host| host.pod_name == pod.name));
}

#[test]
fn the_journal_is_restored_from_the_status() {
    let observed = silent(2);
    let name = NodeName::new(0, "db", 1);
    let remembered = KnownNode {
        host: Some(crate::observation::HostId(uuid::Uuid::from_u128(5))),
        pod_version: 3,
        sequence: 4,
        host_pod: Some("u".into()),
        backed_up: true,
        retries: 2,
        restarts: 1,
        last_attempt_at: Some(at(6)),
    };
    let actions = [
        Action::Own { set: "db".into(), version: 1 },
        Action::Disown { set: "db".into(), version: 2 },
        Action::TouchSet { set: "db".into(), version: 3 },
        Action::TouchPod { node: name.clone(), uid: "u".into() },
        Action::ClaimEpoch { node: name.clone() },
        Action::SetTemplate { set: "db".into(), version: 4, flag: true },
        Action::SetTemplate { set: "db".into(), version: 5, flag: false },
        Action::Recreate { node: name.clone(), uid: "u".into(), version: 6 },
        Action::Restart { node: name.clone(), generation: 7 },
        Action::Backup { node: name.clone() },
        Action::Proceed { node: name.clone() },
        Action::RetryUpgrade { node: name.clone() },
    ];
    let written = Journal {
        epoch: 9,
        preflight_passed_at: Some(at(1)),
        template_hash: Some("a b".into()),
        canary: Some(name.clone()),
        halted: Some(Halt { node: name.clone(), why: "it crashes".into(), generation: 3 }),
        last_restart_at: Some(at(2)),
        gate_held_since: Some(at(3)),
        backed_up_at: Some(at(3)),
        point_of_no_return_at: Some(at(4)),
        completed_at: Some(at(5)),
        cancelled_at: Some(at(5)),
        intents: actions.into_iter().map(|action| Intent { action, epoch: 9, at: at(6) }).collect(),
        failed_action: Some(FailedAction {
            is_running: false,
            action: Action::SetTemplate { set: "db".into(), version: 0, flag: true },
            error: "refused: read-only".into(),
        }),
        nodes: [(NodeName::new(0, "db", 0), KnownNode::default()), (name, remembered)].into(),
        progress: Some(Progress { marker: "m".into(), since: at(6) }),
        overridden: vec!["OneBudget: because".into()],
        ..Journal::begin("run".into(), at(0))
    };
    let plan = Plan { journal: written.clone(), ..observed.plan(&spec(), &written, at(7)) };
    let status = render(&plan, &observed, &Group0UpgradeStatus::default(), at(7));
    let text = crate::text::yaml::written(&status).unwrap();
    let read: Group0UpgradeStatus =
        crate::text::yaml::typed(serde_saphyr::from_str(&text).unwrap()).unwrap();
    assert_eq!(journal(&read, observed.nodes.keys()), written);
}

#[test]
fn the_last_node_status_is_kept_while_the_node_is_unresponsive() {
    let (spec, observed, journal) = (spec(), silent(1), Journal::begin("run".into(), at(0)));
    let mut before = render(
        &observed.plan(&spec, &journal, at(1)),
        &observed,
        &Group0UpgradeStatus::default(),
        at(1),
    );
    before.nodes[0].host_id = Some("host".into());
    let after = render(&observed.plan(&spec, &journal, at(2)), &observed, &before, at(2));
    assert_eq!(after.nodes[0].host_id.as_deref(), Some("host"));
    assert_eq!(after.nodes[0].step, "starting");
}

#[test]
fn a_run_is_added_to_the_history_once_with_its_own_end() {
    let (spec, observed) = (spec(), silent(1));
    let journal = Journal { completed_at: Some(at(5)), ..Journal::begin("run".into(), at(0)) };
    let mut plan = observed.plan(&spec, &journal, at(9));
    plan.report.phase = Phase::Complete;
    let ended = history(&plan, None, &observed.object, &Group0UpgradeStatus::default(), at(9));
    assert_eq!(
        ended.iter().map(|run| (run.run_id.as_str(), run.ended_at.0)).collect::<Vec<_>>(),
        [("run", at(5))]
    );
    let later = |number: i64| Run {
        run_id: format!("plan {number}"),
        ended_at: Time(at(10 + number)),
        ..ended[0].clone()
    };
    let before = Group0UpgradeStatus {
        history: (0..10).map(later).collect(),
        ..Group0UpgradeStatus::default()
    };
    assert_eq!(
        history(&plan, None, &observed.object, &before, at(30)),
        before.history,
        "it was pushed out"
    );
}

#[test]
fn a_database_that_refuses_every_connection_keeps_its_condition() {
    let (mut spec, journal) = (spec(), Journal::begin("run".into(), at(0)));
    spec.cluster_ref.dialect = crate::crd::Dialect::ScyllaDb;
    let observed = Pods::new(unanswered(3), &spec.cluster_ref);
    let plan = observed.plan(&spec, &journal, at(1));
    let status = render(&plan, &observed, &Group0UpgradeStatus::default(), at(1));
    let possible = status.conditions.iter().find(|it| it.type_ == "RecoveryPossible").unwrap();
    assert_eq!(possible.message, "db-0 cannot be checked: connection refused");
}
