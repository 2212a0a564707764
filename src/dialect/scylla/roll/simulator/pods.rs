//! The roll of `spec.roll`, through the operator's own decisions and status.

use super::world::World;
use crate::{
    dialect::scylla::{
        Heartbeat, HeartbeatPair, NodeView, Observation, Samples, ScyllaNode,
        cluster::answer::Node, recovery::survivors::Details,
    },
    engine::decision::decide,
    model::{
        act::Failure,
        crd::Group0Upgrade,
        journal::{Action, Journal},
        observe::{HostId, Object, Part, PodName, Reach},
    },
    platform::machines::{known, new_object, pod, set},
};
use k8s_openapi::jiff::SignedDuration;
use serde_json::json;

fn observe(world: &mut World) -> Observation {
    let survey = world.read();
    let beats = |version| {
        survey.vitals.keys().map(|it| (HostId(*it), Heartbeat { generation: 1, version })).collect()
    };
    let view = |(node, ordinal): (&Node, u32)| {
        let answer = node.answer.clone().map(|facts| ScyllaNode {
            sequence: 0,
            api: node.api.clone(),
            heartbeats: Some(HeartbeatPair {
                before: beats(0),
                after: beats(5),
                between: SignedDuration::from_secs(5),
            }),
            under_way: Vec::new(),
            rehearsal: None,
            details: Some(Details {
                placement: Some(world.placement.clone().into()),
                ..Details::default()
            }),
            samples: Samples {
                vitals: survey.vitals.get(&facts.host_id).cloned(),
                activity: survey.activity.clone(),
                ..Samples::default()
            },
            facts,
        });
        let node = answer.map_or_else(|why| Part::Unknown(why.to_string()), known);
        let mut pod = pod(&node);
        pod.uid = format!("{ordinal}-{}", world.servers[ordinal as usize].stops);
        (PodName::new(0, "db", ordinal), NodeView { pod: known(pod), node })
    };
    let set = set(world.servers.len());
    Observation {
        object: Object { uid: set.name.clone(), ..Object::default() },
        sets: vec![known(set)],
        budgets: known(Vec::new()),
        nodes: survey.nodes.iter().zip(0..).map(view).collect(),
        reach: Reach::default(),
    }
}

/// Reconciles once. The budget refuses some evictions.
fn reconcile(world: &mut World, object: &mut Group0Upgrade) -> Option<Action> {
    world.pass(if world.broken.is_some_and(|it| world.servers[it].stops > 0) { 1000 } else { 12 });
    let journal = object.status.as_ref().and_then(|it| it.journal.as_deref().cloned());
    let mut decided = decide(
        object,
        &observe(world),
        &journal.unwrap_or_else(|| Journal::begin("run".into(), world.at())),
        "run",
        world.at(),
    );
    assert_ne!(decided.status.blocked_by, "AuditFailed", "{}", decided.status.message);
    let action = decided.plan.actions.first().cloned();
    match &action {
        Some(Action::Recreate { .. }) if world.dice.chance(200_000) => {
            decided.settle(&[Err(Failure::Refused("budget".into()))]);
        }
        Some(Action::Recreate { node, .. }) => {
            assert_eq!(decided.status.nodes[node.ordinal as usize].step, "restarting");
            world.request(&[node.ordinal as usize].into());
            decided.settle(&[Err(Failure::Unknown("no answer".into()))]);
        }
        Some(_) => decided.settle(&[Ok(())]),
        None => {}
    }
    object.status = Some(decided.status);
    action
}

fn reason(object: &Group0Upgrade) -> &str {
    object.status.as_ref().map_or("", |it| &it.blocked_by)
}

#[test]
fn pods_restart_after_the_approval_and_before_the_move() {
    let seeds = std::env::var("GROUP0_SCYLLA_SEEDS").map_or(20, |it| it.parse().unwrap());
    for seed in 0..seeds {
        let (mut world, mut object) = (World::new(seed), new_object());
        let crashes = std::mem::take(&mut world.crashes);
        for (is_enabled, approval, waits) in
            [(false, "run", "ClusterNotReady"), (true, "other", "AwaitingApproval")]
        {
            object.spec.roll = serde_json::from_value(json!({"enabled": is_enabled})).unwrap();
            object.spec.approved_run_id = Some(approval.into());
            assert_eq!((reconcile(&mut world, &mut object), reason(&object)), (None, waits));
        }
        (object.spec.approved_run_id, world.crashes) = (Some("run".into()), crashes);
        assert!(
            std::iter::repeat_with(|| reconcile(&mut world, &mut object))
                .take(50)
                .flatten()
                .next()
                .is_some_and(|it| matches!(it, Action::RemoveForcedGossip { .. }))
        );
        while !matches!(reconcile(&mut world, &mut object), Some(Action::UpgradeTopology { .. })) {
            assert!(world.now < 20_000, "seed {seed}: {:?}", object.status);
            object.spec.paused = world.dice.chance(100_000);
            if reason(&object) == "RollFailed"
                && let Some(repaired) = world.broken.take()
            {
                world.restart(repaired, 1);
            }
        }
        assert!(world.servers.iter().all(|it| it.stops == 1), "seed {seed}");
    }
}
