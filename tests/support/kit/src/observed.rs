//! Builds the operator's observation of a healthy cluster: pods, StatefulSets and the status of
//! nodes. Test suites that simulate a cluster modify the
//! observation to add their faults.

use group0_operator::testing::{
    crd::{ClusterRef, Dialect, Group0UpgradeSpec},
    group0_node::{Group, ObservedNode, Peer},
    observation::{
        Environment, Evidence, GroupId, HostId, KubernetesNode, NodeName, NodeView, Object,
        Observation, Owner, Part, Pod, PodState, Procedure, Set, UpgradeState,
    },
    plan::Plan,
    reconcile::database::Database,
    scylla::{
        ScyllaNode,
        facts::{cluster::Samples, node::Facts},
        readiness::verdict::Api,
    },
    stored::journal::Journal,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Returns a part that was observed just now.
pub fn known<T>(value: T) -> Part<T> {
    Part::Known { value, age: SignedDuration::ZERO }
}

/// Returns what a node reports about a healthy peer: the peer is up, and the two have compared
/// schemas since the peer's last start. `generation` is the gossip generation of that start.
pub fn peer(generation: u64) -> Peer {
    Peer { up: true, status: "NORMAL".into(), generation, pulled_from_generation: generation }
}

/// Returns a running pod.
pub fn new_pod(uid: u64, flag: bool, since: Timestamp) -> Pod {
    Pod {
        uid: uid.to_string(),
        version: uid * 10,
        state: PodState::Running,
        since,
        flag,
        hold: flag,
        template_hash: "v1".into(),
        kubernetes_node: KubernetesNode::Exists,
        volume_gone: false,
    }
}

/// Returns a StatefulSet as the chart creates it, owned by this upgrade.
pub fn new_set(name: &str, replicas: u32) -> Set {
    Set {
        name: name.into(),
        version: 1,
        replicas,
        flag: false,
        template_hash: "v1".into(),
        replaces_nodes: None,
        on_delete: true,
        parallel: true,
        kept: false,
        hold: false,
        settled: true,
        owner: Some(Owner { uid: "own-uid".into(), exists: true }),
    }
}

/// Returns a node before the upgrade.
pub fn new_node(host: HostId, peers: BTreeMap<HostId, Peer>) -> ObservedNode {
    ObservedNode {
        sequence: 100,
        epoch: 1,
        disk_free: Some(1 << 30),
        evidence: Evidence::default(),
        host,
        generation: 1,
        release: "0.1.0".into(),
        clock_offset: SignedDuration::ZERO,
        ready: Ok(()),
        bootstrapped: Ok(()),
        flag: false,
        proceed: false,
        held: false,
        feature_enabled: false,
        state: Ok(UpgradeState::PreRaft),
        procedure: Procedure::Idle,
        group: None,
        schema_version: String::new(),
        peers,
        upgrade_times: None,
    }
}

/// Returns the answer of a ScyllaDB node that has started, and has nothing else to report.
pub fn scylla_node(facts: Facts) -> ScyllaNode {
    ScyllaNode {
        sequence: 1,
        facts,
        api: Api { mode: Some("NORMAL".into()), ..Api::default() },
        heartbeats: None,
        under_way: Vec::new(),
        rehearsal: None,
        details: None,
        samples: Samples::default(),
    }
}

/// Returns the spec for ScyllaDB in the StatefulSet `db`.
pub fn scylla_spec() -> Group0UpgradeSpec {
    let cluster = ClusterRef::new(vec!["db".into()]);
    Group0UpgradeSpec::new_for(ClusterRef { dialect: Dialect::ScyllaDb, ..cluster })
}

/// Returns the observation of one StatefulSet with these nodes, and without a disruption budget.
pub fn observation<N>(set: Set, nodes: BTreeMap<NodeName, NodeView<N>>) -> Observation<N> {
    let object = Object { uid: "own-uid".into(), generation: 1, ..Object::default() };
    let (sets, budgets) = (vec![known(set)], known(Vec::new()));
    Observation { object, sets, budgets, nodes, environment: Environment::default() }
}

/// Returns a group of these voters, as a node reports it.
pub fn group(id: GroupId, leader: Option<HostId>, voters: BTreeSet<HostId>, commit: u64) -> Group {
    let (learners, state_id) = (BTreeSet::new(), String::new());
    Group { id, leader, voters, learners, joint: false, commit, state_id }
}

/// Returns the plan of one reconcile.
pub fn plan(
    spec: &Group0UpgradeSpec,
    observed: &impl Database,
    journal: &Journal,
    now: Timestamp,
) -> Plan {
    observed.plan(spec, journal, now)
}
