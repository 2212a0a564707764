//! The roll on machines.

use super::world::{World, number};
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, view::View},
        placement::{AUTH, Replication, WHOLE_CLUSTER},
        roll::{
            self, Next,
            terms::{Goal, Terms},
        },
        upgrade::{self, Step},
    },
    model::journal::{Roll, TurnStage},
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};

fn run(seed: u64) -> World {
    let mut world = World::new(seed);
    let terms = Terms {
        is_parallel: world.dice.coin(),
        prepares: world.dice.coin(),
        patience: SignedDuration::from_mins(4),
        ..Terms::new(Goal::Restart)
    };
    let skipped = world.dice.pick(&[0, 0, 2]);
    let chosen: BTreeSet<_> = world.servers.iter().skip(skipped).map(|it| it.id).collect();
    let (mut record, placement) =
        (roll::of(&View::of(&world.read()).unwrap(), &chosen), world.placement.clone());
    let mut is_first = true;
    while world.now < 5000 {
        world.pass(if world.broken.is_some_and(|it| world.servers[it].stops > 0) {
            100
        } else {
            8
        });
        let survey = world.read();
        let Some(view) = View::of(&survey).map(|it| View { placement: Ok(&placement), ..it })
        else {
            continue;
        };
        roll::follow(&mut record, &view, &terms);
        let is_killed = world.dice.chance(50_000);
        match roll::next(&record, &view, &terms) {
            Next::Prepare(batch) => record.has_prepared(|it| batch.contains(&it.host)),
            Next::Stop(batch) => {
                let is_new = record.in_stage(TurnStage::Restarting).count() == 0;
                assert!(
                    !std::mem::take(&mut is_first) || batch.len() == 1,
                    "the first node goes alone"
                );
                assert!(
                    !terms.prepares
                        || record.in_stage(TurnStage::Waiting).all(|it| !batch.contains(&it.host))
                );
                roll::begin(&mut record, &view, &terms, &batch).unwrap();
                let is_last = record.turns.iter().all(|it| it.process.is_some());
                assert!(
                    is_last || !is_new || !batch.contains(&world.servers[world.leader].id),
                    "the leader goes last"
                );
                world.armed.extend((batch.len() > 1).then_some("nodes stop together"));
                if is_killed {
                    world.armed.insert("a kill comes between the journal and the request");
                } else {
                    world.request(&batch.into_iter().map(number).collect());
                }
            }
            Next::Refused(_) => drop(world.armed.insert("the gate refuses")),
            Next::Wait => {}
            Next::Failed => {
                assert!(
                    record
                        .in_stage(TurnStage::Failed)
                        .any(|it| Some(number(it.host)) == world.broken)
                );
                world.armed.insert("a node does not return");
                return world;
            }
            Next::Done => {
                assert!(world.servers.iter().all(|it| if chosen.contains(&it.id) {
                    it.ended > 0
                } else {
                    it.stops == 0
                }));
                return world;
            }
        }
        if is_killed {
            record = serde_json::from_value::<Roll>(serde_json::to_value(record).unwrap()).unwrap();
            record.resume(world.at());
        }
    }
    panic!("the roll does not end: {record:?}")
}

#[test]
fn no_stop_takes_a_quorum_away() {
    let seeds = std::env::var("GROUP0_SCYLLA_SEEDS").map_or(200, |it| it.parse().unwrap());
    let mut armed = BTreeMap::<_, u64>::new();
    for seed in 0..seeds {
        let world =
            std::panic::catch_unwind(|| run(seed)).unwrap_or_else(|_| panic!("seed {seed}"));
        for trap in world.armed {
            *armed.entry(trap).or_default() += 1;
        }
    }
    println!("{seeds} rolls; seeds with each trap: {armed:?}");
    assert!(
        seeds < 100 || (armed.len() == 7 && armed.values().all(|it| *it >= seeds / 20)),
        "{armed:?}"
    );
}

fn of_size(nodes: usize) -> World {
    (0..100)
        .map(World::new)
        .find(|it| it.servers.len() == nodes && it.servers.iter().all(|it| it.votes))
        .unwrap()
}

#[test]
fn the_audit_refuses_without_the_gate() {
    for (nodes, words) in [(3, "majority"), (9, "replicas")] {
        let mut world = of_size(nodes);
        let pair = world.placement.tables[0].tablets[0].replicas.clone();
        world.restart(number(pair[0]), 100);
        let survey = world.read();
        let view = View { placement: Ok(&world.placement), ..View::of(&survey).unwrap() };
        let stop = |host| {
            roll::begin(
                &mut roll::of(&view, &[host].into()),
                &view,
                &Terms::new(Goal::Restart),
                &[host].into(),
            )
        };
        assert!(
            stop(pair[0]).unwrap_err().contains("is down")
                && stop(pair[1]).unwrap_err().contains(words)
        );
    }
}

#[test]
fn an_upgrade_installs_nothing_before_the_start_conditions_hold() {
    let (mut world, target) = (of_size(3), "2026.2".parse().unwrap());
    let copies = |place: &str, count| Replication([(place.into(), count)].into(), BTreeMap::new());
    world.placement.keyspaces.insert(AUTH.into(), copies(WHOLE_CLUSTER, 1));
    world.placement.tokens =
        world.servers.iter().zip(0..).map(|(it, token)| (it.id, vec![token])).collect();
    let mut survey = world.read();
    for facts in survey.nodes.iter_mut().flat_map(|it| &mut it.answer) {
        (facts.needs_login, facts.group0_versioning) = (Some(true), Migration::NotYet);
    }
    let (view, goal) = (
        View { placement: Ok(&world.placement), ..View::of(&survey).unwrap() },
        Goal::Release(target),
    );
    let all = [
        Step::RaiseLogins(copies("dc", 3)),
        Step::Roll(Goal::WithoutForcedGossip),
        Step::Move,
        Step::Follow,
        Step::SchemaVersion,
        Step::Roll(goal),
    ];
    assert_eq!(upgrade::steps(&view, &[], Some(target)), all);
    let terms = Terms { ignored: vec![AUTH.into()], ..Terms::new(goal) };
    assert!(matches!(
        roll::next(&roll::of(&view, &goal.missed_by(&view)), &view, &terms),
        Next::Refused(_)
    ));
}
