//! Records the data of a release, so that later releases can test their compatibility with it. The
//! recorder consists of `#[ignore]` tests. The script `tests/project/released/record COMMIT` runs them with
//! the programs of the given commit. They record:
//!
//! - The folder of a real cluster in each [`State`], archived after all its processes were killed.
//! - One `Group0Upgrade` for each phase of the upgrade. Of all versions that the operator writes
//!   during a phase, the recorder keeps the one with the most stored facts.

use crate::released::{
    archive,
    local::{Local, NODES},
    objects,
    release::{Programs, Release},
    stored::{State, rows},
};
use group0_node::cql::client::{Answer, CqlClient};
use group0_operator::testing::crd::{Group0Upgrade, Group0UpgradeStatus, Phase};
use group0_testkit::cluster::same_schema;
use std::{
    collections::BTreeMap,
    env, fs,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::Duration,
};

/// Names the commit to record.
const COMMIT: &str = "GROUP0_RECORD";

/// Short deadlines, so that a recording takes seconds.
const UPGRADE: &str = "\
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  name: released
spec:
  clusterRef:
    statefulSets: [db]
  mode: Automatic
  paused: true
  deadlines:
    noProgress: 3s
  recovery:
    mode: Approve
    deadAfter: 3s
";

/// The CQL statements that create the recorded schema: keyspaces, types, tables, an index and a
/// view. Some statements rename columns. Others drop columns, tables or a keyspace.
const SCHEMA: [&str; 20] = [
    "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': \
     3}",
    "CREATE KEYSPACE logs WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2} \
     AND durable_writes = false",
    "CREATE KEYSPACE gone WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
    "CREATE TYPE shop.address (street text, number int)",
    "CREATE TYPE shop.person (name text, home frozen<address>)",
    "ALTER TYPE shop.address ADD city text",
    "CREATE TABLE shop.customers (id uuid PRIMARY KEY, who frozen<person>, tags set<text>, notes \
     list<text>)",
    "CREATE TABLE shop.orders (customer uuid, placed timestamp, id timeuuid, region text static, \
     items map<text, int>, total decimal, paid boolean, PRIMARY KEY (customer, placed, id)) WITH \
     CLUSTERING ORDER BY (placed DESC, id ASC) AND comment = 'by customer'",
    "ALTER TABLE shop.orders DROP paid",
    "ALTER TABLE shop.orders ADD (currency ascii, paid_at timestamp)",
    "ALTER TABLE shop.orders WITH gc_grace_seconds = 3600 AND default_time_to_live = 86400",
    "CREATE INDEX customers_by_tag ON shop.customers (tags)",
    "CREATE MATERIALIZED VIEW shop.orders_by_id AS SELECT customer, placed, id, total FROM \
     shop.orders WHERE id IS NOT NULL AND customer IS NOT NULL AND placed IS NOT NULL PRIMARY KEY \
     (id, customer, placed)",
    "CREATE TABLE logs.lines (day date, at time, host inet, text text, PRIMARY KEY ((day, host), \
     at))",
    "CREATE TABLE logs.hits (page text PRIMARY KEY, count counter)",
    "ALTER TABLE logs.lines RENAME at TO moment",
    "CREATE TABLE logs.gone (id int PRIMARY KEY, value blob)",
    "DROP TABLE logs.gone",
    "CREATE TABLE gone.too (id int PRIMARY KEY)",
    "DROP KEYSPACE gone",
];

/// Further changes, through group 0.
const LATER: [&str; 4] = [
    "CREATE TABLE shop.stock (item text PRIMARY KEY, count int, place tuple<int, text>)",
    "ALTER TABLE shop.stock DROP count",
    "ALTER TABLE shop.customers ADD since date",
    "DROP INDEX shop.customers_by_tag",
];

/// A line of a node's configuration: the recording does not wait 20 s for the failure detector.
const SOON_DOWN: &str = "failure_detector_timeout_in_ms: 3000\n";
/// A line of a node's configuration: the node kills itself just before it stores `synchronize`.
const DIES: &str = "error_injections_at_startup: [before_group0_synchronize]\n";
/// The index of the permanently lost node.
const LOST: usize = 2;

/// For each phase the object with the most facts, and their number.
type Kept = Arc<Mutex<BTreeMap<String, (usize, String)>>>;

/// Reads each version of the object of one cluster.
struct Watch {
    stop: Arc<AtomicBool>,
    thread: JoinHandle<()>,
}

impl Watch {
    fn start(path: PathBuf, kept: Kept) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = stop.clone();
        let thread = thread::spawn(move || {
            let mut last = String::new();
            while !stopped.load(Ordering::Relaxed) {
                if let Ok(text) = fs::read_to_string(&path)
                    && text != last
                {
                    keep(&kept, &text);
                    last = text;
                }
                thread::sleep(Duration::from_micros(200));
            }
        });
        Self { stop, thread }
    }

    fn end(self) {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().expect("the watch does not panic");
    }
}

fn keep(kept: &Kept, text: &str) {
    let object: Group0Upgrade = serde_saphyr::from_str(text).expect("a Group0Upgrade");
    let (weight, phase) =
        (objects::facts(&object).len(), object.status.unwrap_or_default().phase.to_string());
    let mut kept = kept.lock().expect("nobody panics");
    if kept.get(&phase).is_none_or(|(before, _)| weight >= *before) {
        kept.insert(phase, (weight, text.to_owned()));
    }
}

/// One recording.
struct Recorder {
    release: Release,
    programs: Programs,
    kept: Kept,
}

impl Recorder {
    /// A running cluster, paused: from an archived state, or new.
    async fn cluster(&self, from: Option<State>) -> (Local, Watch) {
        let archive = from.map(|state| self.release.path(&state.archive()));
        let mut local = Local::to_record(UPGRADE, archive.as_deref(), &self.programs);
        let watch = Watch::start(local.folder.dir().join("status.yaml"), self.kept.clone());
        local.start(&self.programs);
        for node in local.nodes() {
            node.until("to serve", |status| status.ready && status.bootstrapped).await;
        }
        (local, watch)
    }

    async fn go_on(
        &self,
        local: &Local,
        what: &str,
        holds: impl Fn(&Group0UpgradeStatus) -> bool,
    ) -> Group0UpgradeStatus {
        local.folder.set(&self.programs.operator, "paused", "false");
        local.folder.until(what, holds).await
    }

    /// Kills the cluster and archives its folder. Then restarts the cluster from the archive with
    /// the same release, and records the stored state of each node and the schema rows. Later
    /// releases must read the same data from this archive.
    async fn store(&self, state: State, mut local: Local, watch: Watch) {
        local.kill();
        watch.end();
        let archive = self.release.path(&state.archive());
        archive::pack(local.folder.path(), &self.programs, &archive);
        drop(local);
        let mut local = Local::to_record(UPGRADE, Some(&archive), &self.programs);
        local.folder.set(&self.programs.operator, "paused", "true");
        local.start(&self.programs);
        local.stored().await;
        // By then each node has applied its committed log.
        tokio::time::sleep(Duration::from_secs(3)).await;
        let mut all = Vec::new();
        for (_, node) in local.alive() {
            all.push(rows(node).await);
        }
        assert!(all.iter().all(|rows| *rows == all[0]), "the nodes have the same schema");
        fs::write(self.release.path(&state.rows()), &all[0]).expect("the folder can be written");
        fs::write(self.release.path(&state.nodes()), local.stored().await)
            .expect("the folder can be written");
    }

    async fn before(&self) {
        let (local, watch) = self.cluster(None).await;
        apply(&local, &SCHEMA).await;
        same_schema(local.nodes()).await;
        self.store(State::Before, local, watch).await;
    }

    async fn rolling(&self) {
        let (local, watch) = self.cluster(Some(State::Before)).await;
        self.go_on(&local, "rolling", |status| {
            status.progress == "1/3" && status.blocked_by.is_empty()
        })
        .await;
        self.store(State::Rolling, local, watch).await;
    }

    async fn held(&self) {
        let (local, watch) = self.cluster(Some(State::Before)).await;
        local.folder.set(&self.programs.operator, "mode", "Supervised");
        self.go_on(&local, "held", |status| status.blocked_by == "AwaitingApproval").await;
        self.store(State::Held, local, watch).await;
    }

    /// One node stores a snapshot, the others the whole log.
    async fn complete(&self) {
        let (local, watch) = self.cluster(Some(State::Before)).await;
        self.go_on(&local, "complete", |status| status.phase == Phase::Complete).await;
        apply(&local, &LATER[..2]).await;
        let group =
            local.nodes()[0].status().await.expect("it serves").group.unwrap_or_default().id;
        let answer = local.nodes()[0].post(&format!("/raft/trigger_snapshot/{group}")).await;
        assert_eq!(answer.0, 200, "{}", answer.1);
        apply(&local, &LATER[2..]).await;
        same_schema(local.nodes()).await;
        self.store(State::Complete, local, watch).await;
    }

    /// One node dies in the middle of the upgrade and loses its data. The others are killed when
    /// they enter recovery.
    async fn recovering(&self) {
        let (local, watch) = self.cluster(Some(State::Before)).await;
        for index in 0..NODES {
            let path = local.folder.node_folder(index).join("node.yaml");
            let text = fs::read_to_string(&path).expect("each node has a configuration");
            fs::write(path, text + SOON_DOWN + if index == LOST { DIES } else { "" })
                .expect("the folder can be written");
        }
        local.folder.set(&self.programs.operator, "mode", "Supervised");
        let held =
            self.go_on(&local, "held", |status| status.blocked_by == "AwaitingApproval").await;
        // The process still has its database open, and kills itself soon.
        fs::create_dir(local.folder.path().join("lost")).expect("the folder can be written");
        fs::rename(
            local.folder.node_folder(LOST).join("data"),
            local.folder.path().join("lost/data"),
        )
        .expect("the folder can be written");
        let path = local.folder.node_folder(LOST).join("node.yaml");
        let text = fs::read_to_string(&path).expect("each node has a configuration");
        fs::write(path, text.replace(DIES, "")).expect("the folder can be written");
        local.folder.set(&self.programs.operator, "approvedRunID", &held.run_id);
        let has_plan = |status: &Group0UpgradeStatus| {
            let plan = status.recovery.as_ref().map_or("", |recovery| &recovery.plan_hash);
            status.blocked_by == "AwaitingApproval" && !plan.is_empty()
        };
        let planned = local.folder.until("waiting for the approval of a plan", has_plan).await;
        let hash = planned.recovery.expect("there is a plan").plan_hash;
        local.folder.set(&self.programs.operator, "recovery.approvedPlanHash", &hash);
        let is_in_recovery = |status: &Group0UpgradeStatus| {
            let is_entering =
                status.recovery.as_ref().is_some_and(|recovery| recovery.step == "EnterRecovery");
            is_entering
                && status.nodes.iter().any(|node| node.upgrade_state.as_deref() == Some("recovery"))
        };
        local.folder.until("in recovery", is_in_recovery).await;
        self.store(State::Recovering, local, watch).await;
    }

    /// Records a `Group0Upgrade` in the phases `Preflight` and `Cancelled`, without archiving the
    /// cluster. For `Preflight`, an operator observes nodes that are still starting. For
    /// `Cancelled`, the upgrade of a second cluster is cancelled and then begun again.
    async fn preflight_and_cancelled(&self) {
        let archive = self.release.path(&State::Before.archive());
        let mut local = Local::to_record(UPGRADE, Some(&archive), &self.programs);
        let watch = Watch::start(local.folder.dir().join("status.yaml"), self.kept.clone());
        local.folder.set(&self.programs.operator, "paused", "false");
        local.start(&self.programs);
        local.folder.until("rolling", |status| status.phase == Phase::Rolling).await;
        watch.end();
        drop(local);
        let (local, watch) = self.cluster(Some(State::Held)).await;
        local.folder.set(&self.programs.operator, "cancel", "true");
        local.folder.until("cancelled", |status| status.phase == Phase::Cancelled).await;
        local.folder.set(&self.programs.operator, "cancel", "false");
        local.folder.until("begun again", |status| status.blocked_by == "AwaitingApproval").await;
        watch.end();
    }

    async fn objects(&self) {
        let kept = self.kept.lock().expect("nobody panics").clone();
        let read = |text: &str| -> Group0Upgrade {
            serde_saphyr::from_str(text).expect("a Group0Upgrade")
        };
        let folder = self.release.path("objects");
        fs::create_dir_all(&folder).expect("the folder can be written");
        let write = |phase: &str, made: &str, text: &str| {
            fs::write(folder.join(format!("{phase}.yaml")), objects::file(&read(text), made, text))
                .expect("the folder can be written");
        };
        // The path of the program differs on each machine.
        let node = self.programs.node.to_str().expect("a path is text");
        for (phase, (_, text)) in &kept {
            write(
                phase,
                "Written by `group0-operator local` on real nodes.",
                &text.replace(node, "/usr/bin/group0-node"),
            );
        }
        let mut object = read(&kept["Rolling"].1.replace(node, "/usr/bin/group0-node"));
        object.spec.paused = false;
        let failed = serde_saphyr::to_string(&Box::pin(objects::failed(object)).await)
            .expect("an object is YAML");
        write(
            "Failed",
            "Rolling.yaml after one reconcile of the operator's library, with a StatefulSet that \
             another object owns.",
            &failed,
        );
    }
}

async fn apply(local: &Local, statements: &[&str]) {
    let mut client =
        CqlClient::connect(local.nodes()[1].cql()).await.expect("a node that serves takes clients");
    for statement in statements {
        let answer = client.query(statement).await;
        assert!(matches!(answer, Ok(Answer::SchemaChange(_))), "{statement}: {answer:?}");
    }
}

/// The release to record.
fn asked() -> Option<Release> {
    env::var(COMMIT).ok().map(|commit| Release::of(&commit))
}

#[tokio::test]
#[ignore = "writes the files of a release: tests/project/released/record COMMIT"]
async fn clusters_and_objects() {
    let release = asked().expect("GROUP0_RECORD names the commit");
    let programs = release.programs();
    fs::create_dir_all(release.path("objects")).expect("the folder can be written");
    let recorder = Recorder { release, programs, kept: Kept::default() };
    recorder.before().await;
    recorder.rolling().await;
    recorder.held().await;
    recorder.complete().await;
    recorder.recovering().await;
    recorder.preflight_and_cancelled().await;
    Box::pin(recorder.objects()).await;
}
