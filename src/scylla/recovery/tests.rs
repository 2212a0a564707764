//! Tests the plans on recorded states of real clusters that were recovered in this way.

use super::{
    Procedure, RecoveryPlan,
    losses::Replication,
    refusal::RecoveryReason,
    remaining::{Kubectl, Remaining},
    survivors::Details,
    text, *,
};
use crate::{
    crd::ClusterRef,
    plan::finding::RefusalCode,
    scylla::{
        facts::{
            answer::{Node, ReadFailure},
            cluster::ClusterFacts,
            node::{Facts, Migration},
            recorded::recorded,
        },
        procedure::{commands::Commands, request::Request},
        supervisor::SERVICE_MANAGER,
    },
    stored::journal::Completion,
    text::outline::Section,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};
use uuid::Uuid;

/// The hosts that were lost in the recorded recoveries. A survivor forgets the ids of removed
/// hosts.
const LOST: [Uuid; 2] = [
    Uuid::from_u128(0x7393c766_360d_4d45_9554_c2800cdaba8e),
    Uuid::from_u128(0xc2c2396e_ff9f_43e2_ab47_a7070fbe7b9e),
];

/// The answers of a recorded cluster, and the declarations of a person.
#[derive(Clone, Default)]
struct Recording {
    nodes: Vec<Node>,
    details: BTreeMap<Uuid, Details>,
    lost: BTreeSet<Uuid>,
    none_lost: bool,
    seeds: BTreeSet<String>,
    obstacles: Vec<RecoveryReason>,
}

impl Recording {
    fn situation(&self) -> Situation<'_> {
        static NO_FACTS: LazyLock<ClusterFacts> = LazyLock::new(ClusterFacts::default);

        Situation {
            nodes: &self.nodes,
            none_lost: self.none_lost,
            seeds: self.seeds.clone(),
            obstacles: self.obstacles.clone(),
            ..Situation::new(&NO_FACTS, self.details.clone(), self.lost.clone(), &SERVICE_MANAGER)
        }
    }
}

fn plan(recording: &Recording) -> Result<RecoveryPlan, Vec<RecoveryReason>> {
    recording.situation().plan()
}

/// Returns the situation of a recorded state, in which all hosts that do not answer are declared
/// lost.
fn situation(state: &str) -> Recording {
    let nodes = recorded(state);
    let lost = nodes.iter().filter(|node| node.answer.is_err()).filter_map(|node| node.host_id);
    let lost = lost.collect();
    let replication = [("class", "NetworkTopologyStrategy"), ("datacenter1", "3")];
    let replication = replication.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    let details = Details {
        keyspaces: BTreeMap::from([("app".into(), Replication::read(&replication))]),
        ..Details::default()
    };
    let of = |node: &Node| {
        let group = node.answer.as_ref().ok().and_then(|facts| facts.group);
        let committed = group.map(|group| (group, 20)).into_iter().collect();
        Some((node.host_id?, Details { committed, history: group, ..details.clone() }))
    };
    let details = nodes.iter().filter_map(of).collect();
    Recording { nodes, details, lost, ..Recording::default() }
}

/// Applies `change` to the facts of each survivor.
fn with(mut situation: Recording, change: impl Fn(&mut Facts)) -> Recording {
    situation.nodes.iter_mut().filter_map(|node| node.answer.as_mut().ok()).for_each(change);
    situation
}

fn written(sections: &[Section]) -> String {
    Section::lines(sections).iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

fn codes(situation: &Recording) -> Vec<RefusalCode> {
    plan(situation).err().into_iter().flatten().map(|refusal| refusal.code).collect()
}

/// Returns the number of the first step that is not done.
fn next(plan: &RecoveryPlan) -> usize {
    plan.steps.iter().position(|step| !step.is_done()).map_or(0, |index| index + 1)
}

#[test]
fn the_plan_continues_where_a_real_recovery_was() {
    for (state, step) in [
        ("r0-majority-lost", 1),
        ("r1-recovery-set", 4),
        ("r2-recovery-mode", 5),
        ("r4-cleared", 8),
        ("s0-raft-majority-lost", 1),
        ("s1-recovery-mode", 5),
        ("s2-dead-removed", 6),
    ] {
        let situation = Recording { lost: LOST.into(), ..situation(state) };
        let plan = plan(&situation).unwrap_or_else(|refusals| panic!("{state}: {refusals:#?}"));
        assert_eq!((plan.procedure, next(&plan)), (Procedure::RecoveryState, step), "{state}");
    }
}

#[test]
fn a_cluster_with_a_majority_gets_no_plan() {
    for state in
        ["a-legacy-healthy", "e-done", "b-legacy-one-down", "r5-recovered", "five-4-recovered"]
    {
        assert_eq!(codes(&situation(state)), [RefusalCode::NotNeeded], "{state}");
    }
}

/// A member that does not answer may be alive. The plan must not count it as lost by itself.
#[test]
fn a_member_that_does_not_answer_must_be_declared_lost() {
    let mut unsaid = situation("r0-majority-lost");
    let lost = std::mem::take(&mut unsaid.lost);
    assert!(codes(&unsaid).contains(&RefusalCode::NotDeclaredLost));
    unsaid.lost = lost.iter().copied().take(1).collect();
    assert!(codes(&unsaid).contains(&RefusalCode::NotDeclaredLost));
}

#[test]
fn a_sign_of_life_stops_the_plan_until_the_group_is_forgotten() {
    let see_all_up = |facts: &mut Facts| {
        for member in &mut facts.members {
            (member.up, member.status) = (true, "NORMAL".into());
        }
    };
    for state in ["r0-majority-lost", "r1-recovery-set", "r2-recovery-mode"] {
        let seen = with(situation(state), see_all_up);
        assert!(codes(&seen).contains(&RefusalCode::LostNodeAlive), "{state}");
    }
    let mut returned = situation("r0-majority-lost");
    let host = returned.nodes[0].host_id.unwrap();
    returned.lost.insert(host);
    assert!(!codes(&returned).is_empty(), "a node that answers is not lost");
}

#[test]
fn what_makes_a_recovery_dangerous_refuses_it() {
    let lost = || situation("s0-raft-majority-lost");
    let mut tablets = lost();
    tablets.details.values_mut().for_each(|details| details.has_tablets = true);
    let mut starting = lost();
    starting.nodes[0].api.mode = Some("STARTING".into());
    let joining = with(lost(), |facts| {
        for member in &mut facts.members {
            member.status = "JOINING".into();
        }
    });
    let mut stranger = lost();
    stranger.lost.insert(Uuid::from_u128(7));
    let mut pending = lost();
    pending.obstacles.push(RecoveryReason::new(RefusalCode::TemplatePending, vec![], ""));
    for (situation, code) in [
        (tablets, RefusalCode::Tablets),
        (starting, RefusalCode::SurvivorStarting),
        (joining, RefusalCode::SurvivorUnstable),
        (stranger, RefusalCode::UnknownHost),
        (pending, RefusalCode::TemplatePending),
        (with(lost(), |facts| facts.version = "5.1.9".into()), RefusalCode::UnknownRelease),
        // The survivors had not noticed each other yet when this state was recorded.
        (self::situation("five-1-majority-lost"), RefusalCode::SurvivorsApart),
    ] {
        assert_eq!(codes(&situation), [code]);
    }
}

#[test]
fn the_state_of_the_topology_chooses_the_procedure() {
    let on = |state: &str, version: &str| {
        let situation = with(situation(state), |facts| facts.version = version.into());
        plan(&situation).map(|plan| plan.procedure).map_err(|_| codes(&situation))
    };
    assert_eq!(
        on("r0-majority-lost", "2026.1.0"),
        Ok(Procedure::RecoveryState),
        "topology on gossip"
    );
    assert_eq!(on("s0-raft-majority-lost", "2025.1.3"), Ok(Procedure::RecoveryState));
    assert_eq!(on("s0-raft-majority-lost", "2025.2.0"), Ok(Procedure::RecoveryLeader));
    assert_eq!(
        on("s1-recovery-mode", "2025.2.0"),
        Err(vec![RefusalCode::AlreadyBegun]),
        "the wrong procedure has begun, and can still be undone"
    );
    let mut differs = self::situation("five-1-majority-lost");
    differs.nodes[0].answer.as_mut().unwrap().stored_topology = Migration::NotYet;
    assert!(codes(&differs).contains(&RefusalCode::TopologyDiffers));
}

/// People have entered recovery on healthy clusters by mistake.
#[test]
fn recovery_without_a_loss_is_left_again() {
    let entered = with(situation("e-done"), |facts| {
        facts.schema = Migration::Recovery;
        facts.voters.clear();
    });
    assert_eq!(codes(&entered), [RefusalCode::AlreadyBegun]);
    let plan = plan(&Recording { none_lost: true, ..entered }).unwrap();
    assert_eq!(plan.procedure, Procedure::LeaveRecovery);
    assert_eq!(plan.steps[0].orders.len(), 3);
}

#[test]
fn each_lost_node_is_removed_beside_those_that_are_still_there() {
    let plan = plan(&situation("r2-recovery-mode")).unwrap();
    let [first, second] = plan.lost.keys().collect::<Vec<_>>()[..] else { panic!("{plan:?}") };
    let posts: Vec<_> = plan.steps[4]
        .orders
        .iter()
        .map(|order| match &order.request {
            Request::Remove { host, ignore } => {
                crate::scylla::procedure::writes::removal_path(host, ignore)
            }
            other => panic!("{other:?}"),
        })
        .collect();
    let path = "/storage_service/remove_node?host_id=";
    assert_eq!(
        posts,
        [format!("{path}{first}&ignore_nodes={second}"), format!("{path}{second}&ignore_nodes=")]
    );
}

/// A few nodes in recovery mode do not make a recovery necessary.
#[test]
fn a_majority_beside_nodes_in_recovery_mode_gets_no_plan() {
    let enter = |situation: &mut Recording, count: usize| {
        for node in situation.nodes.iter_mut().take(count) {
            let facts = node.answer.as_mut().unwrap();
            facts.schema = Migration::Recovery;
            facts.voters.clear();
        }
    };
    let mut some = situation("b-legacy-one-down");
    enter(&mut some, 1);
    assert_eq!(codes(&some), [RefusalCode::AlreadyBegun]);
    let mut all = situation("b-legacy-one-down");
    enter(&mut all, 2);
    assert_eq!(codes(&all), [RefusalCode::AlreadyBegun]);
}

/// The first survivor may be in the new group 0 while the last one still has to restart.
#[test]
fn a_survivor_in_the_new_group_is_left_alone() {
    let mut half = Recording { lost: LOST.into(), ..situation("five-4-recovered") };
    let last = half.nodes[1].answer.as_mut().unwrap();
    (last.schema, last.group) = (Migration::NotYet, None);
    last.voters.clear();
    let plan = plan(&half).unwrap();
    assert_eq!(next(&plan), 9);
    let done: Vec<_> = plan.steps[8].orders.iter().map(|order| order.done).collect();
    assert_eq!(done, [true, false]);
}

#[test]
fn a_leader_that_has_forgotten_its_group_stays_the_leader() {
    let on_raft =
        || with(situation("s0-raft-majority-lost"), |facts| facts.version = "2025.2.0".into());
    let (before, after) = (plan(&on_raft()), plan(&with(on_raft(), |facts| facts.group = None)));
    let (before, after) = (before.unwrap(), after.unwrap());
    assert_eq!((&after.led, after.group), (&before.led, before.group));
    assert!(after.steps.iter().any(|it| it.kind == steps::StepKind::ForgetGroup && it.is_done()));
}

#[test]
fn the_approver_sees_every_keyspace_and_the_isolation_of_every_pod() {
    let mut lost = situation("r0-majority-lost");
    for (ordinal, node) in lost.nodes.iter_mut().enumerate() {
        node.name = format!("db-{ordinal}");
    }
    for details in lost.details.values_mut() {
        let replication = details.keyspaces["app"].clone();
        details.keyspaces.extend((10..30).map(|n| (format!("app{n}"), replication.clone())));
    }
    let commands = Commands::in_pods("prod", "scylla", &ClusterRef::new(Vec::new()));
    let text = written(&text::open(&plan(&lost).unwrap(), &[], &commands));
    assert!((10..30).all(|n| text.contains(&format!("app{n}"))), "{text}");
    assert_eq!(text.matches("kubectl apply -n prod").count(), 2, "{text}");
    assert!(!text.contains("pvc/") && !text.contains("TRUNCATE"), "{text}");
}

#[test]
fn one_lost_pod_is_replaced_while_every_member_answers() {
    let kubectl = Kubectl { program: "kubectl".into(), namespace: "prod".into() };
    let left = |input: &Recording| {
        written(
            &Remaining::of(&input.situation(), Some(&kubectl), &Completion::default()).sections(),
        )
    };
    let mut over = Recording { lost: LOST.into(), ..situation("five-4-recovered") };
    let down = recorded("r0-majority-lost").into_iter().filter(|node| node.answer.is_err());
    over.nodes.extend(down.zip(3..).map(|(node, n)| Node { name: format!("db-{n}"), ..node }));
    let text = left(&over);
    assert!(
        text.contains("-n prod pvc/data-db-3 pod/db-3") && !text.contains("pod/db-4"),
        "{text}"
    );
    assert!(text.contains("again for db-4"), "{text}");
    for seed in ["db-3", "db-4"] {
        let text = left(&Recording { seeds: [seed.into()].into(), ..over.clone() });
        assert!(text.contains("patch -n prod statefulset/db ") && !text.contains("pvc/"), "{text}");
    }
    over.seeds = [over.nodes[0].name.clone()].into();
    assert_eq!(left(&over), text);
    let answering = over.nodes.iter_mut().find(|node| node.name == "db-3").unwrap();
    answering.answer = Err(ReadFailure::Stranger { host: Uuid::max(), cluster: "test".into() });
    assert!(!left(&over).contains("pvc/data-db-3"));
    over.nodes[0].answer = over.nodes.last().unwrap().answer.clone();
    let text = left(&over);
    assert!(text.contains("Repair") && !text.contains("kubectl delete"), "{text}");
}

#[test]
fn plan_and_summary_say_that_quorum_fails_without_new_nodes() {
    let before = text::brief(&plan(&situation("r0-majority-lost")).unwrap(), &[], false);
    let over = Recording { lost: LOST.into(), ..situation("r5-recovered") };
    let after = Remaining::of(&over.situation(), None, &Completion::default()).sections();

    for text in [written(&before), written(&after)] {
        assert!(
            text.contains("fail at ALL, QUORUM") && text.contains("'datacenter1': 1};"),
            "{text}"
        );
    }
}
