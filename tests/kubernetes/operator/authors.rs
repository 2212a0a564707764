//! Tests the chart's admission policy: the author of a `Group0Upgrade` must have the rights that it
//! uses. Each user has only the rights that the test names.

use crate::{
    control_plane,
    scene::{Scene, UPGRADE},
};
use group0_operator::testing::crd;
use group0_testkit::running::{eventually, until};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kube::{
    Api, Client, Config, CustomResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
    config::{KubeConfigOptions, Kubeconfig},
};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    process::Command,
};

const APPROVE: &str = "needs the verb \"approve\"";

/// Installs the policy and the role of the chart for the namespace of the scene.
async fn install(scene: &Scene) {
    let chart = format!("{}/charts/group0-operator", env!("CARGO_MANIFEST_DIR"));
    let watched = format!("--set=watchNamespaces={{{}}}", scene.namespace);
    let output = Command::new(control_plane::tool("helm", "helm"))
        .args(["template", &scene.namespace, &chart, &watched, "--kube-version=1.30.0"])
        .args(["--show-only", "templates/policy.yaml"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    for object in serde_saphyr::from_multiple::<DynamicObject>(&text).unwrap() {
        let kind = GroupVersionKind::try_from(object.types.as_ref().unwrap()).unwrap();
        let api = Api::all_with(scene.client.clone(), &ApiResource::from_gvk(&kind));
        api.create(&PostParams::default(), &object).await.unwrap();
    }
    // The API server loads a policy within about a second.
    let probe = User::with(scene, "probe", &[]).await;
    probe.eventually("probe", &upgrade(&json!({})), "needs the permission to patch").await;
}

fn rule(group: &str, resource: &str, verb: &str, names: &[String]) -> Value {
    json!({"apiGroups": [group], "resources": [resource], "verbs": [verb], "resourceNames": names})
}

fn patch_sets(names: &[String]) -> Value {
    rule("apps", "statefulsets", "patch", names)
}

fn approve() -> Value {
    rule("group0.dev", "group0upgrades", "approve", &[])
}

/// An upgrade of the StatefulSet `db`, unless the spec names others.
fn upgrade(spec: &Value) -> Value {
    let mut object = json!({"apiVersion": crd::API_VERSION, "kind": crd::KIND, "spec": spec});
    if object["spec"]["clusterRef"]["statefulSets"].is_null() {
        object["spec"]["clusterRef"]["statefulSets"] = json!(["db"]);
    }
    object
}

/// The same as [`upgrade`], for the dialect that has `roll` and `rollout`.
fn scylla_upgrade(spec: &Value) -> Value {
    let mut object = upgrade(spec);
    object["spec"]["clusterRef"]["dialect"] = json!("ScyllaDB");
    object
}

struct User(Api<crd::Group0Upgrade>);

impl User {
    /// A user who may write `Group0Upgrade`s, and has these further rights.
    async fn with(scene: &Scene, name: &str, rules: &[Value]) -> Self {
        let own =
            ["get", "create", "patch"].map(|verb| rule("group0.dev", "group0upgrades", verb, &[]));
        let role = json!({"metadata": {"name": name}, "rules": ([&own, rules].concat())});
        let role = serde_json::from_value(role).unwrap();
        scene.api::<Role>().create(&PostParams::default(), &role).await.unwrap();
        Self::bound(scene, name, "Role", name).await
    }

    async fn bound(scene: &Scene, name: &str, kind: &str, role: &str) -> Self {
        let binding = json!({"metadata": {"name": name}, "subjects": [{"kind": "User", "name": name}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role}});
        let binding = serde_json::from_value(binding).unwrap();
        scene.api::<RoleBinding>().create(&PostParams::default(), &binding).await.unwrap();
        let file = Kubeconfig::read_from(control_plane::kubeconfig()).unwrap();
        let options = KubeConfigOptions::default();
        let mut config = Config::from_custom_kubeconfig(file, &options).await.unwrap();
        config.auth_info.impersonate = Some(name.into());
        let user = Self(Api::namespaced(Client::try_from(config).unwrap(), &scene.namespace));
        eventually(async || user.0.get_opt(UPGRADE).await).await;
        user
    }

    /// Tries, without storing anything, to create the object or to merge it into the stored one.
    async fn tries(&self, name: &str, object: &Value) -> Result<(), String> {
        let mut object = object.clone();
        object["metadata"]["name"] = json!(name);
        let result = if self.0.get_opt(name).await.unwrap().is_some() {
            self.0.patch(name, &PatchParams::default().dry_run(), &Patch::Merge(object)).await
        } else {
            self.0.patch(name, &PatchParams::apply("test").dry_run(), &Patch::Apply(object)).await
        };
        result.map(drop).map_err(|error| match error {
            kube::Error::Api(status) => status.message,
            other => panic!("{other}"),
        })
    }

    async fn may(&self, name: &str, object: &Value) {
        assert_eq!(self.tries(name, object).await, Ok(()), "{object}");
    }

    async fn may_not(&self, name: &str, object: &Value, reason: &str) {
        let result = self.tries(name, object).await;
        assert!(result.as_ref().is_err_and(|why| why.contains(reason)), "{object}: {result:?}");
    }

    async fn eventually(&self, name: &str, object: &Value, reason: &str) {
        until(reason, async || self.tries(name, object).await.is_err_and(|it| it.contains(reason)))
            .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_author_needs_the_right_to_each_object_that_the_upgrade_names() {
    let scene = Scene::empty().await;
    install(&scene).await;
    let sets: Vec<_> = (0..16).map(|rack| format!("rack{rack}")).collect();
    let scylla = json!({"credentialsSecretRef": "login", "caConfigMapRef": "ca"});
    let everything = upgrade(&json!({
        "clusterRef": {"statefulSets": sets, "dialect": "ScyllaDB", "tlsSecretRef": "tls", "scylla": scylla},
        "backup": {"configMapName": "copy"}, "recovery": {"skipRepair": true}, "roll": {"enabled": true},
        "rollout": {"enabled": true, "accept": ["crash@run"]},
    }));
    let get = |resource, name: &str| rule("", resource, "get", &[name.into()]);
    let mut rights: Vec<_> = sets
        .chunks(1)
        .map(|set| (patch_sets(set), format!("patch the StatefulSet \"{}\"", set[0])))
        .collect();
    rights.extend([
        (get("secrets", "tls"), "get the Secret \"tls\"".into()),
        (get("secrets", "login"), "get the Secret \"login\"".into()),
        (get("configmaps", "ca"), "get the ConfigMap \"ca\"".into()),
        (rule("", "configmaps", "patch", &[]), "patch ConfigMaps".into()),
        (rule("", "pods/eviction", "create", &[]), "evict pods".into()),
        (approve(), APPROVE.into()),
    ]);
    let rules: Vec<_> = rights.iter().map(|(rule, _)| rule.clone()).collect();
    User::with(&scene, "complete", &rules).await.may("new", &everything).await;
    for (number, (_, reason)) in rights.iter().enumerate() {
        let others = [&rules[..number], &rules[number + 1..]].concat();
        let user = User::with(&scene, &format!("lacks{number}"), &others).await;
        user.may_not("new", &everything, reason).await;
    }

    scene.upgrade(json!({"clusterRef": {"tlsSecretRef": "tls"}})).await;
    let (nobody, on_call) = (
        User::with(&scene, "nobody", &[]).await,
        User::with(&scene, "call", &[patch_sets(&[])]).await,
    );
    nobody.may(UPGRADE, &json!({"metadata": {"labels": {"team": "a"}}})).await;
    nobody.may_not(UPGRADE, &json!({"spec": {"cancel": true}}), "StatefulSet \"db\"").await;
    on_call.may(UPGRADE, &json!({"spec": {"paused": true}})).await;
    on_call.may_not(UPGRADE, &upgrade(&json!({"clusterRef": {"adminPort": 80}})), "Secret").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn allowing_more_needs_the_right_to_approve_and_taking_it_back_does_not() {
    let scene = Scene::empty().await;
    install(&scene).await;
    let author = User::with(&scene, "author", &[patch_sets(&[])]).await;
    let administrator = User::bound(&scene, "administrator", "ClusterRole", "admin").await;
    let dead =
        |last: u8| json!({"hostID": format!("{:08}-0000-0000-0000-{last:012}", 0), "reason": "a"});
    let guard = |year| json!({"guard": "ClockOff", "reason": "a", "expiresAt": format!("{year}-01-01T00:00:00Z")});
    scene.upgrade(json!({"mode": "Supervised", "recovery": {"replaceLostNodes": false}})).await;
    for (spec, is_refused_at_creation) in [
        (json!({"approvedRunID": "a"}), true),
        (json!({"overrides": [guard(2100)]}), true),
        (json!({"recovery": {"approvedPlanHash": "a"}}), true),
        (json!({"recovery": {"confirmDead": [dead(1)]}}), true),
        (json!({"recovery": {"mode": "Automatic"}}), true),
        (json!({"recovery": {"carryOut": true}}), true),
        (json!({"recovery": {"deleteLostClaims": true}}), true),
        (json!({"recovery": {"skipRepair": true}}), true),
        (json!({"recovery": {"addNodes": true}}), true),
        (json!({"recovery": {"replaceLostNodes": true}}), false),
        (json!({"mode": "Automatic"}), true),
        (json!({"mode": null}), true),
    ] {
        let mut object = upgrade(&spec);
        if spec.get("mode").is_none() {
            object["spec"]["mode"] = json!("Supervised");
        }

        author.may_not(UPGRADE, &object, APPROVE).await;
        administrator.may(UPGRADE, &object).await;
        assert_eq!(author.tries("new", &object).await.is_err(), is_refused_at_creation, "{spec}");
    }

    let recovery =
        json!({"mode": "Automatic", "confirmDead": [dead(1), dead(2)], "approvedPlanHash": "a"});
    scene
        .edit(json!({"approvedRunID": "a", "overrides": [guard(2100)], "recovery": recovery}))
        .await;
    let roll = scylla_upgrade(&json!({"roll": {"enabled": true}}));
    let evict = rule("", "pods/eviction", "create", &[]);
    author.may_not("new", &roll, "patch ConfigMaps").await;
    let roller = User::with(
        &scene,
        "roller",
        &[patch_sets(&[]), evict, rule("", "configmaps", "patch", &[])],
    )
    .await;
    roller.may("new", &roll).await;
    let approved = json!({"clusterRef": {"dialect": "ScyllaDB"}, "approvedRunID": "a"});
    scene.upgrade_of("approved", "db", approved).await;
    roller.may_not("approved", &roll, APPROVE).await;

    for spec in [
        json!({"paused": true}),
        json!({"approvedRunID": null, "overrides": null}),
        json!({"recovery": {"mode": "Approve", "confirmDead": [dead(2)], "approvedPlanHash": null}}),
    ] {
        author.may(UPGRADE, &upgrade(&spec)).await;
    }
    for spec in [
        json!({"approvedRunID": "b"}),
        json!({"overrides": [guard(2200)]}),
        json!({"recovery": {"confirmDead": [dead(1), dead(3)]}}),
        json!({"recovery": {"deadAfter": "1s"}}),
    ] {
        author.may_not(UPGRADE, &upgrade(&spec), APPROVE).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_automatic_upgrade_and_the_removal_of_a_no_need_the_right_to_approve() {
    let scene = Scene::empty().await;
    install(&scene).await;
    let author = User::with(&scene, "author", &[patch_sets(&[])]).await;

    author.may_not("new", &upgrade(&json!({})), "Or set it to Supervised").await;
    author.may("new", &upgrade(&json!({"mode": "Supervised"}))).await;
    author.may("new", &scylla_upgrade(&json!({"dryRun": true}))).await;

    let fields = ["carryOut", "deleteLostClaims", "addNodes", "replaceMinority", "despiteDryRun"];
    let noes: BTreeMap<_, _> = fields.into_iter().map(|field| (field, false)).collect();
    scene.upgrade(json!({"recovery": noes})).await;
    author.may(UPGRADE, &json!({"spec": {"recovery": {"carryOut": null}}})).await;

    scene.edit(json!({"recovery": {"approvedPlanHash": "a"}})).await;
    for field in fields {
        author.may_not(UPGRADE, &json!({"spec": {"recovery": {field: null}}}), field).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_older_than_the_policy_completes_and_records_its_true_approver() {
    let scene = Scene::new(1).await;
    let operator = scene.operator(0);
    scene.upgrade(json!({"mode": "Supervised"})).await;
    install(&scene).await;
    let run = scene.awaiting_approval().await.run_id;
    let alice = User::with(&scene, "alice", &[patch_sets(&[]), approve()]).await;
    let bob = User::with(&scene, "bob", &[patch_sets(&[])]).await;
    let signed =
        |name| json!({"annotations": {"group0.dev/run-approval": format!("{run} by {name}")}});
    let forged = json!({"metadata": signed("bob"), "spec": {"approvedRunID": run}});
    alice.may_not(UPGRADE, &forged, "only to an approval of that user").await;
    alice.may(UPGRADE, &json!({"spec": {"approvedRunID": run}})).await;

    let plugin = |user| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
        command.args(["kubectl", "approve", UPGRADE, "--yes"]);
        command.args(["-n", &scene.namespace, "--as", user]);
        command.env("KUBECONFIG", control_plane::kubeconfig()).output().unwrap()
    };
    let refusal = String::from_utf8(plugin("bob").stderr).unwrap();
    assert!(
        refusal.split_whitespace().collect::<Vec<_>>().join(" ").contains(APPROVE),
        "{refusal}"
    );
    assert!(plugin("alice").status.success());
    bob.may_not(UPGRADE, &json!({"metadata": signed("bob")}), "only to an approval of that user")
        .await;
    bob.may(UPGRADE, &json!({"spec": {"paused": true}})).await;
    scene.complete().await;
    let status = scene.until("recorded", |status| !status.history.is_empty()).await;
    assert_eq!(status.history[0].approved_by, "alice");
    operator.terminate().await;
}

/// A row of `spec-fields.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Field {
    needs: Vec<String>,
    to: Value,
    #[serde(default)]
    from: Value,
}

fn classified_fields() -> BTreeMap<String, Field> {
    serde_saphyr::from_str(include_str!("spec-fields.yaml")).unwrap()
}

/// Returns the path of each field of this schema that has no fields of its own.
fn leaves(schema: &Value, path: &[&str]) -> BTreeSet<String> {
    if let Some(item) = schema.get("items").or(schema.get("additionalProperties")) {
        return leaves(item, path);
    }
    let Some(fields) = schema["properties"].as_object() else {
        return [path.join(".")].into();
    };
    fields
        .iter()
        .flat_map(|(name, field)| leaves(field, &[path, &[name.as_str()]].concat()))
        .collect()
}

fn set_field(object: &mut Value, path: &str, value: Value) {
    let mut field = &mut object["spec"];
    for name in path.split('.') {
        field = if field.is_array() { &mut field[0][name] } else { &mut field[name] };
    }
    *field = value;
}

/// Returns the rule that grants a right of `spec-fields.yaml`, and the refusal without it.
fn right(name: &str) -> (Value, &'static str) {
    match name {
        "patch-sets" => (patch_sets(&[]), "patch the StatefulSet"),
        "get-secrets" => (rule("", "secrets", "get", &[]), "get the Secret"),
        "get-configmaps" => (rule("", "configmaps", "get", &[]), "get the ConfigMap"),
        "patch-configmaps" => (rule("", "configmaps", "patch", &[]), "patch ConfigMaps"),
        "evict" => (rule("", "pods/eviction", "create", &[]), "evict pods"),
        "approve" => (approve(), APPROVE),
        other => panic!("there is no right {other}"),
    }
}

#[test]
fn each_field_of_the_spec_is_classified() {
    let classified: BTreeSet<_> = classified_fields().into_keys().collect();
    for version in crd::Group0Upgrade::crd().spec.versions {
        let fields = leaves(&json!(version.schema)["openAPIV3Schema"]["properties"]["spec"], &[]);
        let differing = &fields ^ &classified;
        assert!(differing.is_empty(), "spec-fields.yaml and the CRD differ in {differing:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_each_field_needs_exactly_its_rights() {
    let scene = Scene::empty().await;
    install(&scene).await;
    let administrator = User(scene.api());

    for (path, field) in classified_fields() {
        let name = path.to_lowercase().replace('.', "-");
        let mut object = upgrade(&field.from);
        object["metadata"]["name"] = json!(name);
        let creation = Patch::Apply(object.clone());
        administrator.0.patch(&name, &PatchParams::apply("test"), &creation).await.unwrap();
        set_field(&mut object, &path, field.to);

        if field.needs == ["immutable"] {
            administrator.may_not(&name, &object, "cannot be changed").await;
            continue;
        }

        let needs = field.needs.iter().map(String::as_str).chain(["patch-sets"]);
        let (rules, refusals): (Vec<_>, Vec<_>) = needs.map(right).unzip();
        User::with(&scene, &name, &rules).await.may(&name, &object).await;
        for (lacking, refusal) in refusals.into_iter().enumerate() {
            let mut others = rules.clone();
            others.remove(lacking);
            let user = User::with(&scene, &format!("{name}-{lacking}"), &others).await;
            user.may_not(&name, &object, refusal).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollout_needs_its_rights_from_the_start_and_none_to_become_stricter() {
    let scene = Scene::empty().await;
    install(&scene).await;
    let rules = ["patch-sets", "patch-configmaps", "evict"].map(|name| right(name).0);
    let author = User::with(&scene, "author", &rules[..1]).await;
    let roller = User::with(&scene, "roller", &rules).await;
    let rollout = |field: Value| scylla_upgrade(&json!({"rollout": field}));

    let enabled = rollout(json!({"enabled": true}));
    author.may_not("new", &enabled, "because spec.rollout changes scylla.yaml").await;
    roller.may("new", &rollout(json!({"enabled": true, "watchSeconds": 0}))).await;
    author.may_not("new", &scylla_upgrade(&json!({})), "set spec.rollout.enabled to false").await;
    author.may("new", &rollout(json!({"enabled": false}))).await;
    author.may("new", &scylla_upgrade(&json!({"dryRun": true}))).await;
    roller.may("new", &scylla_upgrade(&json!({}))).await;
    roller.may_not("new", &rollout(json!({"accept": ["crash@a"]})), "spec.rollout.accept").await;

    scene.upgrade(json!({"clusterRef": {"dialect": "ScyllaDB"}, "approvedRunID": "a"})).await;
    roller.may_not(UPGRADE, &rollout(json!({"requireClients": false})), APPROVE).await;
    scene.edit(json!({"rollout": {"enabled": false}})).await;
    roller.may_not(UPGRADE, &enabled, APPROVE).await;
    roller.may_not(UPGRADE, &rollout(Value::Null), APPROVE).await;

    scene
        .edit(json!({"rollout": {"enabled": true, "accept": ["crash@a"], "watchSeconds": 60}}))
        .await;
    for field in [
        json!({"accept": null}),
        json!({"watchSeconds": 90}),
        json!({"enabled": false}),
        Value::Null,
    ] {
        author.may(UPGRADE, &rollout(field)).await;
    }
}
