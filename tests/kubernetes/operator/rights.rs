//! Tests that the chart gives the operator exactly the rights that it needs. With all of these
//! rights, an upgrade must complete. If any one right is missing, the operator must name the
//! missing right.

use crate::{
    operator::{Operator, Start},
    proxy::{Asked, Fate, Proxy},
    recovery::{lose_a_majority, unattended},
    scene::{LIMIT, Scene},
};
use futures::{StreamExt as _, stream};
use group0_operator::testing::crd::Phase;
use group0_testkit::running::eventually;
use k8s_openapi::api::{
    authentication::v1::{TokenRequest, TokenRequestSpec},
    core::v1::{Service, ServiceAccount},
    rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding},
};
use kube::{
    Api, Client,
    api::{ListParams, PostParams},
    config::{AuthInfo, Kubeconfig},
};
use serde_json::{Value, json};
use std::{
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// The name of the operator's service account.
const ACCOUNT: &str = "operator";
/// The number of scenes that run at the same time.
const TOGETHER: usize = 4;

/// The files of the chart that contain rules.
const FILES: [&str; 3] = ["namespace", "cluster", "home"];

/// The chart's rules, by file.
#[derive(Clone)]
struct Rights([Vec<PolicyRule>; FILES.len()]);

/// One verb of one rule.
#[derive(Clone, Debug)]
struct Right {
    file: usize,
    rule: usize,
    verb: String,
    resource: String,
}

impl Rights {
    fn of_the_chart() -> Self {
        Self(FILES.map(rules))
    }

    fn each(&self) -> Vec<Right> {
        let rules = self.0.iter().enumerate().flat_map(|(file, rules)| {
            rules.iter().enumerate().map(move |(n, rule)| (file, n, rule))
        });
        rules
            .flat_map(|(file, number, rule)| {
                let resource = rule.resources.as_ref().unwrap()[0].clone();
                rule.verbs.iter().map(move |verb| Right {
                    file,
                    rule: number,
                    verb: verb.clone(),
                    resource: resource.clone(),
                })
            })
            .collect()
    }

    fn without(mut self, right: &Right) -> Self {
        self.0[right.file][right.rule].verbs.retain(|verb| *verb != right.verb);
        // Kubernetes accepts no rule without a verb.
        self.0[right.file].retain(|rule| !rule.verbs.is_empty());
        self
    }

    /// Creates a service account with these rights, and returns a kubeconfig for it.
    async fn account(&self, scene: &Scene) -> PathBuf {
        let [namespaced, everywhere, home] = &self.0;
        let parameters = PostParams::default();
        let metadata = json!({"name": ACCOUNT});
        let subjects =
            json!([{"kind": "ServiceAccount", "name": ACCOUNT, "namespace": scene.namespace}]);
        let group = "rbac.authorization.k8s.io";
        let accounts = scene.api::<ServiceAccount>();
        accounts.create(&parameters, &made(json!({"metadata": metadata}))).await.unwrap();
        let here: Vec<_> = namespaced.iter().chain(home).collect();
        scene
            .api::<Role>()
            .create(&parameters, &made(json!({"metadata": metadata, "rules": here})))
            .await
            .unwrap();
        let role = json!({"apiGroup": group, "kind": "Role", "name": ACCOUNT});
        let binding = json!({"metadata": metadata, "roleRef": role, "subjects": subjects});
        scene.api::<RoleBinding>().create(&parameters, &made(binding)).await.unwrap();
        let metadata = json!({"name": scene.namespace});
        let roles = Api::<ClusterRole>::all(scene.client.clone());
        roles
            .create(&parameters, &made(json!({"metadata": metadata, "rules": everywhere})))
            .await
            .unwrap();
        let role = json!({"apiGroup": group, "kind": "ClusterRole", "name": scene.namespace});
        let binding = json!({"metadata": metadata, "roleRef": role, "subjects": subjects});
        Api::<ClusterRoleBinding>::all(scene.client.clone())
            .create(&parameters, &made(binding))
            .await
            .unwrap();
        let request = TokenRequest { spec: TokenRequestSpec::default(), ..TokenRequest::default() };
        let token = accounts
            .create_token_request(ACCOUNT, &parameters, &request)
            .await
            .unwrap()
            .status
            .unwrap()
            .token;
        kubeconfig(scene, &token)
    }
}

fn rules(file: &str) -> Vec<PolicyRule> {
    let path = format!("{}/charts/group0-operator/rules/{file}.yaml", env!("CARGO_MANIFEST_DIR"));
    serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

/// A client with the rights that the chart gives with `scylla.portForward`, but without these verbs for
/// Services.
pub async fn scylla_client(scene: &Scene, without: &[&str]) -> Client {
    let mut rights = Rights::of_the_chart();
    rights.0[0].extend(rules("scylla"));
    for rule in rights.0[0].iter_mut().filter(|it| it.resources == Some(vec!["services".into()])) {
        rule.verbs.retain(|it| !without.contains(&it.as_str()));
    }
    let config = Kubeconfig::read_from(rights.account(scene).await).unwrap();
    let client = Client::try_from(config).unwrap();
    // A new binding takes effect only after a moment.
    let services = Api::<Service>::namespaced(client.clone(), &scene.namespace);
    eventually(async || services.list(&ListParams::default()).await).await;
    client
}

fn made<K: serde::de::DeserializeOwned>(object: Value) -> K {
    serde_json::from_value(object).unwrap()
}

fn kubeconfig(scene: &Scene, token: &str) -> PathBuf {
    let mut config = Kubeconfig::read_from(scene.start(0).kubeconfig).unwrap();
    for user in &mut config.auth_infos {
        user.auth_info =
            Some(AuthInfo { token: Some(token.to_owned().into()), ..AuthInfo::default() });
    }
    let path = scene.folder.path().join("account.kubeconfig");
    fs::write(&path, serde_json::to_string(&config).unwrap()).unwrap();
    path
}

/// An operator with the rights that the chart gives it, and no others.
pub async fn as_installed(scene: &Scene) -> Operator {
    operator(scene, &Rights::of_the_chart()).await
}

async fn operator(scene: &Scene, rights: &Rights) -> Operator {
    Operator::start(&Start { kubeconfig: rights.account(scene).await, ..scene.start(0) })
}

#[tokio::test(flavor = "multi_thread")]
async fn the_permissions_of_the_chart_suffice() {
    let scene = Scene::new(1).await;
    let operator = as_installed(&scene).await;
    run_twice(&scene).await;
    operator.terminate().await;
    assert!(!scene.logged().contains("forbidden"), "{}", scene.logged());
}

/// Upgrades the cluster and then destroys a majority of its nodes. To replace the lost members, the
/// operator needs the right to delete objects. No other situation requires this right.
async fn lose_members(scene: &Scene) {
    scene.upgrade(unattended()).await;
    scene.complete().await;
    lose_a_majority(scene).await;
}

/// Cancels the first run, so that an event is reported for a second time.
async fn run_twice(scene: &Scene) {
    scene.upgrade(json!({"mode": "Supervised"})).await;
    scene.awaiting_approval().await;
    scene.turn_round(json!({"cancel": true})).await;
    scene.until("cancelled", |status| status.phase == Phase::Cancelled).await;
    scene.turn_round(json!({"cancel": false, "mode": "Automatic"})).await;
    scene.complete().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_permission_is_named() {
    let rights = Rights::of_the_chart();
    let tried =
        stream::iter(rights.each()).map(|right| is_missed(rights.clone().without(&right), right));
    let missed: Vec<_> = tried.buffer_unordered(TOGETHER).collect().await;
    let silent: Vec<_> = missed.into_iter().flatten().collect();
    assert!(
        silent.is_empty(),
        "the operator does not need these permissions, or does not report that they are missing: \
         {silent:#?}"
    );
}

/// Kills an operator just as it evicts a pod, so that the eviction request may still arrive later.
/// The next operator invalidates this request by changing the pod's resource version. This requires
/// the right to patch pods.
async fn die_before_an_eviction(scene: &Scene) {
    let rule = |asked: &Asked| {
        if asked.write > 0 && asked.text.ends_with("/eviction") { Fate::Held } else { Fate::Passed }
    };
    let proxy =
        Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), Box::new(rule)).await;
    let first = Operator::start(&Start { kubeconfig: proxy.kubeconfig.clone(), ..scene.start(1) });
    scene.upgrade(json!({})).await;
    proxy.stuck().wait_for(|stuck| *stuck).await.unwrap();
    first.kill().await;
}

/// Only a node that does not serve is diagnosed.
async fn lose_a_node(scene: &Scene) {
    scene.upgrade(json!({"dryRun": true})).await;
    scene.lose_machine(0);
}

/// Runs an operator that lacks `right`. Returns `right` if the operator does not report that.
async fn is_missed(rights: Rights, right: Right) -> Option<Right> {
    let deletes = right.verb == "delete";
    let diagnoses =
        right.resource == "pods/log" || (right.resource == "events" && right.verb == "list");
    let scene = if deletes { Scene::with_volumes(3).await } else { Scene::new(1).await };
    if right.resource == "pods" && right.verb == "patch" {
        die_before_an_eviction(&scene).await;
    }
    let operator = operator(&scene, &rights).await;
    let expected = format!("cannot {} resource \"{}\"", right.verb, right.resource);
    let begin = Instant::now();
    let said = async {
        while !scene.logged().replace('\\', "").contains(&expected) && begin.elapsed() < LIMIT {
            sleep(Duration::from_millis(50)).await;
        }
    };
    let run = async {
        match right.resource.as_str() {
            _ if deletes => lose_members(&scene).await,
            _ if diagnoses => lose_a_node(&scene).await,
            "secrets" => scene.upgrade(json!({"clusterRef": {"tlsSecretRef": "client"}})).await,
            _ => run_twice(&scene).await,
        }
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = said => {}
        () = run => {}
    }
    operator.kill().await;
    eprintln!("without {} {}: {:.1} s", right.verb, right.resource, begin.elapsed().as_secs_f64());
    if begin.elapsed() < LIMIT {
        return None;
    }
    eprintln!("what it wrote instead: {}", scene.logged());
    Some(right)
}
