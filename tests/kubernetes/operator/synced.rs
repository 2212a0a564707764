//! Flux applies a StatefulSet of `group0-node` whose manifest switches the Raft flag off.

use crate::{
    control_plane,
    plugin::Person,
    scene::{SET, Scene, is_true},
};
use group0_operator::testing::crd::FLAG;
use group0_testkit::running::eventually;
use serde_json::{Value, json};
use std::{fs, process::Command};

fn run(scene: &Scene, line: &str, input: &Value) {
    let (mut words, file) = (line.split(' '), scene.folder.path().join("input"));
    fs::write(&file, input.to_string()).unwrap();
    let output = Command::new(control_plane::tool(words.next().unwrap(), "kube gitops"))
        .args(words)
        .env("KUBECONFIG", control_plane::kubeconfig())
        .stdin(fs::File::open(file).unwrap())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

async fn flag_returns(scene: &Scene) {
    eventually(async || {
        let env = scene
            .set()
            .await
            .spec
            .unwrap()
            .template
            .spec
            .unwrap()
            .containers
            .remove(0)
            .env
            .unwrap();
        env.iter()
            .any(|it| it.name == FLAG && it.value.as_deref() == Some("true"))
            .then_some(())
            .ok_or("the flag is off")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_flag_is_put_back_until_the_operator_names_the_writer() {
    let scene = Scene::new(1).await;
    let metadata = json!({"name": SET, "namespace": scene.namespace});
    let mut git = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": scene.set().await.spec});
    git["spec"]["template"]["spec"]["containers"][0]["env"]
        .as_array_mut()
        .unwrap()
        .push(json!({"name": FLAG, "value": "false"}));
    run(&scene, "gitops sync", &git);
    let (operator, person) = (scene.operator(0), Person::new(&scene));
    scene.upgrade(json!({"mode": "Supervised"})).await;
    scene.awaiting_approval().await;
    run(&scene, "gitops sync", &git);
    assert!(person.does("approve --yes").contains("Flux (Kustomization flux-system/db)"));
    scene.complete().await;
    for _ in 0..2 {
        flag_returns(&scene).await;
        run(&scene, "gitops sync", &git);
    }
    let stalled = scene.until("to name the writer", |it| it.blocked_by == "ChangeReverted").await;
    assert!(is_true(&stalled, "Stalled") && !is_true(&stalled, "Ready"));
    run(&scene, stalled.message.split('`').nth(1).unwrap(), &Value::Null);
    flag_returns(&scene).await;
    scene.until("to be ready", |it| is_true(it, "Ready")).await;
    let said = person.does("status");
    assert!(said.contains("reconcile-") && !said.contains("NO OPERATOR"), "{said}");
    operator.terminate().await;
    assert!(person.does("status").contains("NO OPERATOR"));
}
