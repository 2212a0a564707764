//! Tests a recovery with `dialect: ScyllaDB`. With `GROUP0_SCYLLA_PROGRAM`, the pods run
//! a real ScyllaDB.

use crate::{
    operator::Operator,
    plugin::Person,
    scene::{SET, Scene},
};
use group0_node::cql::client::{Answer, CqlClient};
use group0_operator::testing::crd::{Group0Upgrade, Group0UpgradeStatus, NodeStatus};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddr};

/// The Kubernetes nodes that are lost. The third one has the pods 0 and 3.
const LOST: [usize; 2] = [1, 2];

#[derive(PartialEq)]
enum Topology {
    OnGossip,
    OnRaft,
}

#[derive(PartialEq)]
enum Kills {
    None,
    AtEachTask,
}

fn survives(node: &NodeStatus) -> bool {
    ["db-0", "db-3"].contains(&node.pod_name.as_str())
}

/// The record of the recovery in the operator's journal.
fn record(status: &Group0UpgradeStatus) -> Value {
    serde_json::to_value(status).unwrap()["journal"]["databaseRecovery"].take()
}

async fn execute(scene: &Scene, pod: u32, statement: &str) -> Answer {
    let address = SocketAddr::from((Ipv4Addr::from_bits(scene.pod.to_bits() + pod), 9042));
    let answer = CqlClient::connect(address).await.unwrap().query(statement).await;
    answer.unwrap_or_else(|error| panic!("{statement} on db-{pod}: {error}"))
}

/// Creates the `Group0Upgrade`, and returns its status when the cluster is at rest.
async fn prepare(scene: &Scene, topology: Topology) -> Group0UpgradeStatus {
    scene
        .upgrade(json!({"clusterRef": {"dialect": "ScyllaDB"}, "recovery": {"replaceLostNodes": false, "skipRepair": true, "skipSnapshot": true}}))
        .await;

    // The seed is the address of pod 0. That pod survives here, but the status cannot know that.
    let waits = |status: &Group0UpgradeStatus| {
        let possible = status.conditions.iter().find(|it| it.type_ == "RecoveryPossible");
        status.blocked_by == "AwaitingApproval"
            && possible.is_some_and(|it| it.message.starts_with("The seeds name db-0"))
    };
    let waiting = scene.until("to wait for approval", waits).await;
    assert!(waiting.journal.as_ref().unwrap().rollout.is_some(), "an approval would be void");
    if topology == Topology::OnGossip {
        return waiting;
    }
    scene.edit(json!({"approvedRunID": waiting.run_id})).await;
    scene.complete().await
}

/// Waits until the recovery has ended.
async fn finish(scene: &Scene, mut operator: Operator, kills: Kills) -> Operator {
    let mut last = Value::Null;
    loop {
        let is_further = |status: &Group0UpgradeStatus| {
            let record = record(status);
            let task = json!([record["last"]["node"], record["last"]["task"]]);
            !record["endedAt"].is_null() || (!record["last"].is_null() && task != last)
        };
        let record = record(&scene.until("at its next task", is_further).await);
        if !record["endedAt"].is_null() {
            return operator;
        }
        last = json!([record["last"]["node"], record["last"]["task"]]);
        if kills == Kills::AtEachTask {
            operator.kill().await;
            eprintln!("killed at {last}");
            operator = scene.operator(0);
        }
    }
}

async fn recover(replicas: usize, topology: Topology, kills: Kills) {
    let scene = Scene::of_scylla_with_volumes(replicas).await;
    let keyspace = format!(
        "CREATE KEYSPACE ks WITH replication = {{'class': 'SimpleStrategy', \
         'replication_factor': {replicas}}}"
    );
    execute(&scene, 0, &keyspace).await;
    let operator = scene.operator(0);
    let before = prepare(&scene, topology).await;

    for machine in LOST {
        scene.lose_machine(machine);
    }
    let lost = before.nodes.iter().filter(|node| !survives(node));
    let lost: Vec<_> = lost.map(|node| json!({"hostID": node.host_id, "reason": "gone"})).collect();
    scene.edit(json!({"recovery": {"confirmDead": lost}})).await;
    let has_plan = |status: &Group0UpgradeStatus| {
        status.blocked_by == "AwaitingApproval"
            && status.recovery.as_ref().is_some_and(|it| !it.plan_hash.is_empty())
    };
    let plan = scene.until("to have a plan", has_plan).await.recovery.unwrap();
    scene.edit(json!({"recovery": {"approvedPlanHash": plan.plan_hash}})).await;
    let operator = finish(&scene, operator, kills).await;

    let survivors = if replicas > 3 { &[0, 3][..] } else { &[0] };
    for &pod in survivors {
        execute(&scene, pod, &format!("CREATE TABLE ks.t{pod} (k int PRIMARY KEY)")).await;
        let Answer::Rows(members) = execute(&scene, pod, "SELECT * FROM system.raft_state").await
        else {
            panic!("system.raft_state has no rows")
        };
        assert_eq!(members.rows.len(), survivors.len(), "db-{pod}: {members:?}");
    }
    let after = scene.until("done", |it| it.recovery.as_ref().is_some_and(|it| it.step == "Done"));
    let group = |status: &Group0UpgradeStatus| status.nodes[0].raft.clone().unwrap().group_id;
    assert_ne!(group(&after.await), group(&before));
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn two_survivors_of_five_get_a_new_group_0() {
    recover(5, Topology::OnGossip, Kills::None).await;
}

/// These kubelets forward no ports. tests/scylla/gitops has the dry runs that get a plan.
#[tokio::test(flavor = "multi_thread")]
async fn a_dry_run_leaves_no_object() {
    let scene = Scene::of_scylla_with_volumes(3).await;
    let person = Person::new(&scene);

    let dry = person.group0("recover --dry-run --yes --lost db-1,db-2");
    assert!(dry.code == 3 && dry.out.contains("cannot be read"), "{dry:?}");
    assert_eq!(scene.api::<Group0Upgrade>().get_opt(SET).await.unwrap(), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_command_recovers_a_cluster_that_had_no_object() {
    let scene = Scene::of_scylla_with_volumes(3).await;
    let (operator, person) = (scene.operator(0), Person::new(&scene));
    for machine in LOST {
        scene.lose_machine(machine);
    }
    assert_eq!(person.group0("recover another").code, 2);

    let unfenced = person.group0("recover --shrink");
    assert_eq!((unfenced.code, person.obeys(&unfenced)), (3, 2), "{unfenced:?}");

    let unconfirmed = person.group0("recover");
    let screen = unconfirmed.out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(screen.contains("Its PVC data-db-1 is deleted"), "{unconfirmed:?}");
    assert_eq!(unconfirmed.code, 3, "{unconfirmed:?}");
    let recovery = scene.api::<Group0Upgrade>().get(SET).await.unwrap().spec.recovery;
    assert!(recovery.confirm_dead.is_empty() && recovery.carry_out.is_none(), "{recovery:?}");

    // The fence becomes another one once Kubernetes has noticed the lost Nodes, after about 50 s.
    let command = "recover --yes --shrink --lost db-1,db-2 --accept no-snapshot";
    let mut said = person.group0(command);
    if said.code == 3 && said.out.contains("kubectl delete node") {
        person.obeys(&said);
        said = person.group0(command);
    }

    // `group0-node` refuses each snapshot and each repair.
    let is_real = std::env::var_os("GROUP0_SCYLLA_PROGRAM").is_some();
    let (code, result) = if is_real { (0, "recovery is complete") } else { (1, "NOT complete") };
    assert!(said.code == code && said.out.contains(result), "{said:?}");
    assert_eq!(said.out.contains("The data is NOT repaired"), !is_real, "{said:?}");

    let keyspace = "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', \
         'replication_factor': 1}";
    execute(&scene, 0, keyspace).await;
    operator.terminate().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: a request that a killed operator has not sent is repeated after 30 s"]
async fn killed_with_one_survivor_of_three_and_the_topology_on_gossip() {
    recover(3, Topology::OnGossip, Kills::AtEachTask).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: a request that a killed operator has not sent is repeated after 30 s"]
async fn killed_with_one_survivor_of_three_and_the_topology_on_raft() {
    recover(3, Topology::OnRaft, Kills::AtEachTask).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: a request that a killed operator has not sent is repeated after 30 s"]
async fn killed_with_two_survivors_of_five_and_the_topology_on_gossip() {
    recover(5, Topology::OnGossip, Kills::AtEachTask).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: a request that a killed operator has not sent is repeated after 30 s"]
async fn killed_with_two_survivors_of_five_and_the_topology_on_raft() {
    recover(5, Topology::OnRaft, Kills::AtEachTask).await;
}
