//! Builds a complete observation for the planner from the small state of the model.

use crate::roll_model::{
    operator::{Seen, Sight},
    world::{PODS, Place, Stage, View},
};
use group0_operator::testing::{
    crd::{ClusterRef, Group0UpgradeSpec},
    group0_node::{NodeView, Observation, ObservedNode, Peer},
    observation::{
        Environment, GroupId, HostId, NodeName, Object, Owner, Part, Pod, PodState, Procedure, Set,
        UpgradeState,
    },
};
use group0_testkit::observed::{self, known, new_node, new_pod, new_set};
use k8s_openapi::jiff::Timestamp;
use std::sync::LazyLock;

/// The names of all pods, by ordinal.
static NAMES: LazyLock<[NodeName; PODS]> =
    LazyLock::new(|| [0, 1, 2].map(|ordinal| NodeName::new(0, "db", ordinal)));

/// The constant time of the model.
pub fn now() -> Timestamp {
    Timestamp::from_second(86_400).unwrap()
}

/// The names of all pods, by ordinal.
pub fn names() -> &'static [NodeName; PODS] {
    &NAMES
}

/// The ordinal of a pod.
pub fn place(name: &NodeName) -> Place {
    usize::try_from(name.ordinal).unwrap()
}

/// The spec of the upgrade.
pub fn spec() -> Group0UpgradeSpec {
    let stateful_sets = vec!["db".into()];
    Group0UpgradeSpec::new_for(ClusterRef::new(stateful_sets))
}

/// Converts an observation of the model to the planner's type.
pub fn observation(seen: &Seen) -> Observation {
    let set = Set {
        version: seen.set.version.into(),
        flag: seen.set.flag,
        hold: seen.set.flag,
        owner: (seen.set.owner != 0)
            .then(|| Owner { uid: seen.set.owner.to_string(), exists: seen.exists }),
        ..new_set("db", 3)
    };
    Observation {
        environment: Environment::default(),
        object: Object {
            uid: seen.object.0.to_string(),
            generation: seen.object.1.into(),
            ..Object::default()
        },
        sets: vec![known(set)],
        budgets: known(vec!["db".into()]),
        nodes: names()
            .iter()
            .enumerate()
            .map(|(place, name)| (name.clone(), view(seen, place)))
            .collect(),
    }
}

fn host(place: Place) -> HostId {
    HostId::of(u128::try_from(place).unwrap() + 1)
}

fn view(seen: &Seen, place: Place) -> NodeView {
    let Sight { pod: of_pod, node: of_node, .. } = &seen.pods[place];
    let node = if of_node.answers() {
        known(node(seen, place, of_node))
    } else {
        Part::Unknown("connection refused".into())
    };
    NodeView { pod: known(pod(of_pod)), node }
}

/// The pod object. A sick pod has been in its state for a long time, the others only since now.
fn pod(view: &View) -> Pod {
    let state = match view.stage {
        Stage::Down => PodState::Down("it crashed".into()),
        Stage::Away => PodState::Changing,
        Stage::Sick | Stage::Back | Stage::Whole => PodState::Running,
    };
    let since = if view.stage == Stage::Sick { Timestamp::UNIX_EPOCH } else { now() };
    Pod { version: view.version.into(), state, ..new_pod(view.uid.into(), view.flag, since) }
}

fn node(seen: &Seen, place: Place, view: &View) -> ObservedNode {
    let others = (0..PODS).filter(|other| *other != place);
    let group =
        || observed::group(GroupId::of(0x600), Some(host(0)), (0..PODS).map(host).collect(), 7);
    let peers = others.map(|other| (host(other), peer(view, &seen.pods[other].truth)));
    ObservedNode {
        sequence: view.generation.into(),
        generation: view.generation.into(),
        ready: if view.stage == Stage::Sick { Err("its schema is damaged".into()) } else { Ok(()) },
        flag: view.flag,
        proceed: view.proceed,
        held: view.flag && !view.proceed,
        feature_enabled: seen.enabled,
        state: Ok(if view.is_final { UpgradeState::PostRaft } else { UpgradeState::PreRaft }),
        procedure: if view.is_final { Procedure::Done } else { Procedure::Idle },
        group: view.is_final.then(group),
        epoch: view.epoch.into(),
        disk_free: None,
        ..new_node(host(place), peers.collect())
    }
}

/// Returns what a node reports about one of its peers (`other`). In this model, the peer is always
/// reported as up, even if it is down. The report also says that the two nodes have compared
/// schemas, unless one of them has just started or is not ready.
fn peer(of: &View, other: &View) -> Peer {
    let is_exchanged =
        of.stage == Stage::Whole && !matches!(other.stage, Stage::Back | Stage::Sick);
    let generation = u64::from(other.generation);
    Peer {
        up: true,
        status: "NORMAL".into(),
        generation,
        pulled_from_generation: if is_exchanged { generation } else { 0 },
    }
}
