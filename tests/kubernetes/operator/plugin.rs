//! Tests `kubectl group0` as people use it: as a program that kubectl finds by its name, with a
//! real operator and real nodes.

use crate::{
    control_plane,
    proxy::{Asked, Fate, Proxy},
    scene::{Scene, UPGRADE, is_true},
};
use flate2::read::GzDecoder;
use group0_operator::testing::crd::{Group0Upgrade, Group0UpgradeStatus, Phase};
use k8s_openapi::{
    api::core::v1::{PersistentVolumeClaim, Pod},
    jiff::{SignedDuration, Timestamp},
};
use kube::api::{Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use std::{
    env,
    fs::{self, File},
    io::{BufRead as _, BufReader, Read as _},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// Exit code of a command that makes no sense now.
const REFUSED: i32 = 3;

/// The exit code and the output of a command.
#[derive(Debug)]
pub struct Said {
    pub code: i32,
    pub out: String,
    err: String,
}

/// A person with the plugin on the PATH.
pub struct Person {
    kubeconfig: PathBuf,
    folder: PathBuf,
    namespace: String,
}

impl Person {
    pub fn new(scene: &Scene) -> Self {
        let folder = scene.folder.path().join("bin");
        fs::create_dir_all(&folder).unwrap();
        for name in ["kubectl-group0", "kubectl_complete-group0"] {
            let _ = symlink(env!("CARGO_BIN_EXE_group0-operator"), folder.join(name));
        }
        let kubeconfig = scene.start(0).kubeconfig;
        Self { kubeconfig, folder, namespace: scene.namespace.clone() }
    }

    /// Runs the plugin in the namespace of the scene.
    pub fn group0(&self, arguments: &str) -> Said {
        let mut words: Vec<_> = arguments.split(' ').collect();
        words.extend(["-n", &self.namespace]);
        self.run(&self.folder.join("kubectl-group0"), &words)
    }

    /// Runs the plugin, which must succeed. Returns its output with all whitespace collapsed to
    /// single spaces, so that a test can match a sentence that wraps over several lines.
    pub fn does(&self, arguments: &str) -> String {
        let said = self.group0(arguments);
        assert_eq!(said.code, 0, "{arguments}: {said:?}");
        said.out.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Runs the plugin, which must refuse. Returns the reason.
    fn is_refused(&self, arguments: &str) -> String {
        let said = self.group0(arguments);
        assert_eq!(said.code, REFUSED, "{arguments}: {said:?}");
        said.err
    }

    /// Runs each command of kubectl that the plugin has printed. Returns their number.
    pub fn obeys(&self, said: &Said) -> usize {
        let kubectl = control_plane::tool("kubectl", "kube");
        let printed = said.out.lines().filter_map(|line| line.strip_prefix("    kubectl "));
        let commands: Vec<_> =
            printed.map(|words| format!("{} {words}", kubectl.display())).collect();

        let result = self.run(Path::new("bash"), &["-ec", &commands.join("\n")]);
        assert_eq!(result.code, 0, "{result:?}");
        commands.len()
    }

    fn run(&self, program: &Path, words: &[&str]) -> Said {
        let path = env::var("PATH").unwrap_or_default();
        let mut command = Command::new(program);
        command.args(words).env("KUBECONFIG", &self.kubeconfig).stdin(Stdio::null());
        command.env("PATH", format!("{}:{path}", self.folder.display()));
        let output = command.current_dir(&self.folder).output().unwrap();
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
        let said = Said {
            code: output.status.code().unwrap(),
            out: text(&output.stdout),
            err: text(&output.stderr),
        };
        // Shown if the test fails, and a source of examples for the manual.
        eprintln!("$ {}\n{}{}[{}]\n", words.join(" "), said.out, said.err, said.code);
        said
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_person_steers_an_upgrade_with_the_plugin() {
    let scene = Scene::new(3).await;
    let person = Person::new(&scene);
    let said = person.group0("status");
    assert!(said.code == 2 && said.err.contains("has no Group0Upgrade"), "{said:?}");
    scene.upgrade(json!({"mode": "Supervised"})).await;
    assert!(person.does("status").contains("no operator has reconciled this upgrade yet"));
    assert_eq!(person.group0("check").code, 2);

    let operator = scene.operator(0);
    scene.until("rolling", |status| status.phase == Phase::Rolling).await;
    assert!(person.is_refused("approve --yes").contains("nothing of upgrade waits for approval"));
    person.does("status");
    person.does("pause");
    scene.until("paused", |status| status.phase == Phase::Paused).await;
    assert!(person.does("status").contains("kubectl group0 resume -n"));
    person.does("resume upgrade");

    let waiting = scene.awaiting_approval().await;
    assert!(person.does("status").contains("kubectl group0 approve -n"));
    person.does("plan");
    person.does("check");
    assert!(person.does("approve --dry-run").contains("Nothing was changed"));
    assert!(person.is_refused("approve").contains("add --confirm upgrade, or --yes"));
    assert!(person.is_refused("approve --confirm other").contains("is not the name"));

    person.does("cancel --dry-run");
    scene.make_budget_anew().await;
    person.does("cancel");
    scene.until("cancelled", |status| status.phase == Phase::Cancelled).await;
    assert!(person.does("cancel").contains("is cancelled already"));
    scene.make_budget_anew().await;
    person.does("retry");
    let again = |status: &_| is_true(status, "AwaitingApproval");
    let second = scene
        .until("waiting again", |status| again(status) && status.run_id != waiting.run_id)
        .await;
    person.does("approve --confirm upgrade");
    let approved = scene.object().await.unwrap();
    assert_eq!(approved.spec.approved_run_id.as_ref(), Some(&second.run_id));
    assert!(approved.approvals().values().any(|by| by == "admin"), "{approved:?}");
    scene.complete().await;

    let text = person.does("status");
    assert!(text.contains("3 of 3 nodes run on Raft"), "{text}");
    let view: Value = serde_json::from_str(&person.does("status -o json")).unwrap();
    assert_eq!((view["phase"].as_str(), &view["progress"]["done"]), (Some("Complete"), &json!(3)));
    assert!(person.does("status -o yaml").contains("phase: Complete"));
    assert!(person.is_refused("cancel").contains("has passed its point of no return"));
    assert!(
        person.is_refused("override ClockOff --for 1h --reason x").contains("no preflight check")
    );
    assert_eq!(person.group0("check").code, 0);
    report(&scene, &person).await;
    operator.terminate().await;
}

/// Writes a report and checks that it says nothing about the network, about another application, or
/// about fields that it does not know.
async fn report(scene: &Scene, person: &Person) {
    let other = json!({"metadata": {"name": "leak"}, "spec": {"accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}}}});
    let other = serde_json::from_value(other).unwrap();
    scene.api::<PersistentVolumeClaim>().create(&PostParams::default(), &other).await.unwrap();
    let note = Patch::Merge(json!({"metadata": {"annotations": {"url": "leak"}}}));
    scene.api::<Pod>().patch("db-0", &PatchParams::default(), &note).await.unwrap();
    let said = person.does("report --file r.tar.gz");
    assert!(said.contains("group0upgrade.yaml") && said.contains("Written: r.tar.gz"), "{said}");
    let path = person.folder.join("r.tar.gz");
    let mut text = String::new();
    let mut archive = tar::Archive::new(GzDecoder::new(File::open(&path).unwrap()));
    let mut names = Vec::new();
    for entry in archive.entries().unwrap() {
        let mut entry = entry.unwrap();
        names.push(entry.path().unwrap().display().to_string());
        entry.read_to_string(&mut text).unwrap();
    }
    for name in ["status.txt", "pods.yaml", "statefulsets.yaml", "events.yaml"] {
        assert!(names.iter().any(|path| path.ends_with(name)), "{name}: {names:?}");
    }
    assert!(text.contains("GROUP0_SEEDS") && text.contains("address-1"), "{text}");
    let machines = scene.pods().await;
    let machines = machines.iter().filter_map(|pod| pod.spec.as_ref()?.node_name.clone());
    for secret in machines.chain([scene.pod.to_string(), "leak".into()]) {
        assert!(!text.contains(&secret), "{secret} is in the report");
    }
    let again = person.group0("report --file r.tar.gz");
    assert!(again.code == 2 && again.err.contains("is not overwritten"), "{again:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_person_recovers_a_lost_majority_with_the_plugin() {
    let scene = Scene::with_volumes(3).await;
    let person = Person::new(&scene);
    let operator = scene.operator(0);
    scene.upgrade(json!({"recovery": {"deadAfter": "1s", "replaceLostNodes": false}})).await;
    scene.complete().await;
    assert!(person.is_refused("confirm-dead db-1 --reason x").contains("shows signs of life"));
    lose_a_majority_silently(&scene);
    let is_late = |status: &Group0UpgradeStatus| {
        let late = Timestamp::now() - SignedDuration::from_secs(2);
        let since = status.silent.iter().filter_map(|host| host.since.as_ref());
        since.filter(|since| since.0 < late).count() == 2
    };
    scene.until("unresponsive", is_late).await;
    let text = person.does("status");
    assert!(text.contains("to do bring ") && !text.contains("group0 confirm-dead"), "{text}");
    assert!(text.contains("NO QUORUM"), "{text}");
    assert!(person.is_refused("confirm-dead db-1 --reason mistaken").contains("--yes"));
    person.does(&format!("confirm-dead db-1 --reason mistaken --confirm {UPGRADE}"));
    person.does("confirm-alive db-1");
    for pod in ["db-1", "db-2"] {
        person.does(&format!("confirm-dead {pod} --reason burnt --yes"));
    }
    scene.until("planned", |status| is_true(status, "AwaitingApproval")).await;
    assert!(person.does("status").contains("kubectl group0 approve -n"));
    let plan = person.does("approve --yes");
    assert!(plan.contains("permanently removed") && plan.contains("burnt"), "{plan}");
    assert!(!plan.contains("mistaken"), "{plan}");
    let is_over =
        |status: &Group0UpgradeStatus| status.history.iter().any(|run| run.result == "Recovered");
    let status = scene.until("recovered", is_over).await;
    assert_eq!(status.history.last().unwrap().approved_by, "admin");
    person.does("status");
    operator.terminate().await;
}

/// Loses two of three Kubernetes nodes, which nobody declares out of service.
fn lose_a_majority_silently(scene: &Scene) {
    for machine in [1, 2] {
        scene.lose_machine(machine);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_plugin_moves_a_scylladb_cluster() {
    let scene = Scene::of_scylla(3).await;
    let person = Person::new(&scene);
    let operator = scene.operator(0);
    scene.replace_nodes(false).await;
    scene.upgrade(json!({"clusterRef": {"dialect": "ScyllaDB"}})).await;
    scene.until("to wait for approval", |status| status.blocked_by == "AwaitingApproval").await;
    let text = person.does("status");
    assert!(text.contains("0 of 3 nodes report that they are on Raft"), "{text}");
    assert!(person.is_refused("override ClockOff --for 1h --reason x").contains("ScyllaDB"));
    // Nothing forwards ports in this test, so the check reaches no node, and must say so.
    let said = person.group0("check");
    assert!(said.code == 2 && said.out.contains("db-2  unknown: port 9042"), "{said:?}");
    assert!(person.does("approve --yes").contains("do not let applications change the schema"));
    scene.until("to have moved", |status| status.progress == "3/3").await;
    person.does("status");
    operator.terminate().await;
}

/// No operator runs in this test, so the status of the upgrade is what the test has written.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn what_is_approved_is_what_the_person_saw() {
    let scene = Scene::new(0).await;
    scene.upgrade(json!({})).await;
    let write = async |status: Value| {
        let patch = Patch::Merge(json!({"status": status}));
        let upgrades = scene.api::<Group0Upgrade>();
        upgrades.patch_status(UPGRADE, &PatchParams::default(), &patch).await.unwrap()
    };
    let condition = json!({"type": "AwaitingApproval", "status": "True", "reason": "x", "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let waiting =
        |run: &str| json!({"observedGeneration": 1, "runID": run, "conditions": [condition]});
    write(waiting("first")).await;

    // Another run begins between the moment when the person reads the plan and the write.
    let (upgrades, next) = (scene.api::<Group0Upgrade>(), waiting("second"));
    let handle = tokio::runtime::Handle::current();
    let rule = move |asked: &Asked| {
        if asked.write == 1 {
            let patch = Patch::Merge(json!({"status": next}));
            let (upgrades, handle) = (upgrades.clone(), handle.clone());
            let changed = std::thread::spawn(move || {
                let parameters = PatchParams::default();
                let changed = upgrades.patch_status(UPGRADE, &parameters, &patch);
                handle.block_on(changed).unwrap();
            });
            changed.join().unwrap();
        }
        Fate::Passed
    };
    let proxy =
        Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), Box::new(rule)).await;
    let person = Person::new(&scene);
    let slow = Person { kubeconfig: proxy.kubeconfig.clone(), ..Person::new(&scene) };
    let said = slow.group0("approve --yes");
    assert_eq!(said.code, REFUSED, "{said:?}");
    assert!(
        said.out.contains("has changed meanwhile") && said.out.contains("run second"),
        "{said:?}"
    );
    assert_eq!(scene.object().await.unwrap().spec.approved_run_id, None);
    person.does("approve --yes");
    assert_eq!(scene.object().await.unwrap().spec.approved_run_id.as_deref(), Some("second"));

    // A sync hides the question for a moment.
    write(json!({"runID": "third", "blockedBy": "TemplateUnsettled", "conditions": []})).await;
    let mut early = Command::new(person.folder.join("kubectl-group0"))
        .args(["approve", "--yes", "-n", &scene.namespace])
        .env("KUBECONFIG", &person.kubeconfig)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut errors = BufReader::new(early.stderr.take().unwrap()).lines();
    assert!(errors.any(|it| it.unwrap().starts_with("waiting until Kubernetes")));
    write(json!({"blockedBy": "AwaitingApproval", "conditions": [condition]})).await;
    assert!(early.wait().unwrap().success());
    assert_eq!(scene.object().await.unwrap().spec.approved_run_id.as_deref(), Some("third"));

    // A halted run is retried by a short pause.
    let before = scene.object().await.unwrap();
    let generation = before.metadata.generation.unwrap();
    let halted =
        json!({"podName": "db-2", "why": "its image cannot be pulled", "generation": generation});
    write(json!({"halted": halted})).await;
    assert!(person.does("retry").contains("its image cannot be pulled"));
    let after = scene.object().await.unwrap();
    assert_eq!((after.metadata.generation, after.spec), (Some(generation + 2), before.spec));

    let guard = "override DiskFull --for 90m --reason known";
    assert!(person.does(guard).contains("even if the preflight check DiskFull fails"));
    person.does(guard);
    person.does("override OneBudget --for 1h --reason known");
    let overrides = scene.object().await.unwrap().spec.overrides;
    assert_eq!(
        overrides.iter().map(|it| it.guard.as_str()).collect::<Vec<_>>(),
        ["DiskFull", "OneBudget"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn kubectl_runs_the_plugin_and_completes_its_arguments() {
    let scene = Scene::new(0).await;
    let person = Person::new(&scene);
    scene.upgrade(json!({})).await;
    scene.upgrade_of("second", "other", json!({})).await;
    let kubectl = control_plane::tool("kubectl", "kube");
    let namespace = scene.namespace.as_str();
    let said = person.run(&kubectl, &["group0", "status", "-n", namespace]);
    assert_eq!(said.code, 2, "{said:?}");
    assert!(
        said.err.contains("has several Group0Upgrades, so name one: second, upgrade"),
        "{said:?}"
    );
    let said = person.run(&kubectl, &["group0", "status", "-A"]);
    assert!(said.code == 0 && said.out.contains("second"), "{said:?}");
    let completed = |words: &[&str]| {
        let words = [&["__complete", "group0"], words].concat();
        person.run(&kubectl, &words).out
    };
    assert!(completed(&["ap"]).starts_with("approve\t"));
    let names = completed(&["status", "-n", namespace, ""]);
    assert!(names.contains("second") && names.contains("upgrade"), "{names}");
    assert!(completed(&["override", "-n", namespace, "Clock"]).contains("ClockOff"));
    for shell in ["bash", "zsh", "fish"] {
        let ended = person.run(&person.folder.join("kubectl-group0"), &["completion", shell]);
        assert_eq!(ended.code, 0);
    }
    let text = person.does("explain NodeLost");
    assert!(text.contains("permanently lost"), "{text}");
    assert!(person.group0("explain NodeLots").err.contains("Did you mean NodeLost?"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failure_says_what_to_do() {
    let scene = Scene::new(0).await;
    let person = Person::new(&scene);
    let said = person.group0("status none");
    assert!(said.code == 2 && said.err.contains("has no Group0Upgrade named none"), "{said:?}");
    let said = person.group0("status --context none");
    assert!(said.code == 2 && said.err.contains("no cluster is configured"), "{said:?}");
    let refuses = async |code: u16| {
        let rule = Box::new(move |_: &Asked| Fate::Refused(code));
        let proxy =
            Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), rule).await;
        let person = Person { kubeconfig: proxy.kubeconfig.clone(), ..Person::new(&scene) };
        person.group0("status")
    };
    for (code, expected) in [
        (401, "log in again"),
        (403, "you lack an RBAC permission"),
        (404, "does not know the kind"),
    ] {
        let said = refuses(code).await;
        assert!(said.code == 1 && said.err.contains(expected), "{said:?}");
    }
}
