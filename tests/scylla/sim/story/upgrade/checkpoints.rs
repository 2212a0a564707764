//! Continues the records on machines and the rollouts of former releases, from each of their steps.
//!
//! A checkpoint has what a release has stored, and the whole simulated world at that moment. Recorded checkpoints
//! never change, so a new field of the world needs a default.

use super::{
    Trap, Upgrade, calm_world,
    cases::expect,
    machines::{INSTALL, ROLL},
    rollbacks::cluster,
    rollouts::{Commit, guarded, on_raft},
    routes::on_gossip,
    schema::without_raft,
};
use crate::sim::{
    recorder::{self, RELEASES, without_numbers},
    server::{Family, SECOND, Topology},
    world::World,
};
use flate2::read::GzDecoder;
use group0_operator::testing::{cli::simulation, crd::Group0Upgrade};
use group0_testkit::dice::Dice;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs, io::BufReader};

struct Scenario {
    name: &'static str,
    world: fn() -> World<Upgrade>,
    /// What the user of the recorded release does.
    begin: fn(&mut World<Upgrade>),
    /// What a colleague does at a checkpoint, with today's code and without the local journal.
    finish: fn(&mut World<Upgrade>),
}

const ON_MACHINES: [Scenario; 8] = [
    Scenario {
        name: "roll",
        world: || cluster(3),
        begin: World::roll_setting,
        finish: |world| expect(world, "roll --resume --yes", 0, ""),
    },
    Scenario {
        name: "halt",
        world: with_bad_setting,
        begin: |world| expect(world, ROLL, 2, "more errors"),
        finish: |world| expect(world, "roll --resume --yes", 2, "more errors"),
    },
    repeated("rollback", || after(with_bad_setting(), ROLL, 2), World::undo_setting),
    Scenario {
        name: "schema",
        world: without_raft,
        begin: |world| expect(world, "upgrade --yes", 0, ""),
        finish: |world| expect(world, "upgrade --resume --yes", 0, ""),
    },
    repeated("topology", || calm_world(0, (3, 3)), World::move_to_raft),
    repeated("install", || cluster(3), |world| expect(world, INSTALL, 0, "")),
    repeated(
        "install-rollback",
        || after(cluster(3), &format!("{INSTALL} --stop-before-last"), 0),
        World::undo_release,
    ),
    Scenario {
        name: "recover",
        world: without_majority,
        begin: |world| recover(world, "recover --yes"),
        finish: |world| recover(world, "recover"),
    },
];

const ROLLOUTS: [Scenario; 8] = [
    repeated("rollout-setting", || committed(Commit::Setting), complete),
    repeated("rollout-halt", || committed(Commit::BadSetting), halt),
    repeated("rollout-revert", || reverted(Commit::BadSetting), complete),
    repeated("rollout-release", || committed(Commit::Release), complete),
    repeated("rollout-release-halt", || committed(Commit::CrashingImage), halt),
    repeated("rollout-release-revert", || reverted(Commit::AbsentImage), complete),
    repeated("rollout-schema", || guarded(without_raft()), complete),
    repeated("rollout-topology", || guarded(on_gossip(Family::V2026_1, Family::V2026_1)), complete),
];

/// A scenario in which the colleague does the same as the first user.
const fn repeated(
    name: &'static str,
    world: fn() -> World<Upgrade>,
    run: fn(&mut World<Upgrade>),
) -> Scenario {
    Scenario { name, world, begin: run, finish: run }
}

fn with_bad_setting() -> World<Upgrade> {
    let mut world = cluster(3);
    world.story.errors = Some(60);
    world
}

fn after(mut world: World<Upgrade>, line: &str, code: u8) -> World<Upgrade> {
    expect(&mut world, line, code, "");
    world
}

fn without_majority() -> World<Upgrade> {
    let mut world = cluster(3);
    world.lose_majority();
    world
}

fn recover(world: &mut World<Upgrade>, command: &str) {
    let lost: Vec<_> = world.lost.iter().map(ToString::to_string).collect();
    expect(world, &format!("{command} --lost {}", lost.join(",")), 0, "is complete");
}

fn committed(commit: Commit) -> World<Upgrade> {
    let mut world = on_raft();
    world.commit(commit);
    world
}

fn reverted(commit: Commit) -> World<Upgrade> {
    let mut world = committed(commit);
    halt(&mut world);
    world.revert();
    world
}

fn complete(world: &mut World<Upgrade>) {
    let status = world.settle_with_approvals();
    assert!(status.completed_release.is_some(), "{}", status.message);
}

fn halt(world: &mut World<Upgrade>) {
    let status = world.settle_with_approvals();
    assert_eq!(status.blocked_by, "RolloutHalted", "{}", status.message);
}

fn read<T: DeserializeOwned>(value: &Value) -> T {
    T::deserialize(value).unwrap()
}

impl World<Upgrade> {
    /// Adds a checkpoint to the recording, if there is one.
    pub(super) fn note_checkpoint(&mut self) {
        if let Some(mut checkpoints) = self.story.checkpoints.take() {
            checkpoints.push(self.checkpoint());
            self.story.checkpoints = Some(checkpoints);
        }
    }

    fn checkpoint(&self) -> Value {
        json!({
            "now": self.now,
            "cluster": self.cluster,
            "lost": self.lost,
            "api": self.api,
            "plan": self.plan,
            "story": self.story,
            "requests": self.requests,
        })
    }

    fn restore(checkpoint: &Value) -> Self {
        let story = read(&checkpoint["story"]);
        let mut world = Self::new(story, read(&checkpoint["cluster"]), Dice::of(0, 7), None);
        world.now = read(&checkpoint["now"]);
        world.lost = read(&checkpoint["lost"]);
        world.api = read(&checkpoint["api"]);
        world.plan = read(&checkpoint["plan"]);

        // The order of the stops is not judged: another release has chosen it.
        world.arm([(Trap::Crash, true)]);
        world
    }

    /// Returns what must not depend on the release that has finished a run.
    fn outcome(&self) -> Value {
        let nodes = self.cluster.members().map(|(of, host)| {
            // The UID counts the restarts, also on machines.
            let machine = &host.machine;
            json!({"uid": self.api.pod(of).uid, "file": machine.loaded, "release": machine.release})
        });
        let rollout = &json!(self.api.object.status)["journal"]["rollout"];
        json!({
            "nodes": nodes.collect::<Vec<_>>(),
            "hasMoved": matches!(self.cluster.topology, Topology::Done(_)),
            "harm": self.cluster.harm,
            "approvals": json!(self.story.git)["approvals"],
            "rollout": (["work", "wanted", "former", "formerKeys", "files"].map(|key| &rollout[key])),
            "isRollback": rollout["ended"]["isRollback"],
            "isOpen": has_open_run(&self.story.record),
        })
    }
}

fn runs(record: &Value) -> impl Iterator<Item = &Value> {
    record["runs"].as_object().into_iter().flat_map(|runs| runs.values())
}

fn has_open_run(record: &Value) -> bool {
    runs(record).any(|run| run["open"][0].is_object())
}

/// Returns the record on the machines, or the journal of the `Group0Upgrade`.
fn stored(checkpoint: &Value) -> &Value {
    checkpoint.pointer("/api/object/status/journal").unwrap_or(&checkpoint["story"]["record"])
}

/// Adds the JSON pointer of each value. All items of a list have the same.
fn collect_paths(value: &Value, path: String, paths: &mut BTreeSet<String>) {
    for (name, field) in value.as_object().into_iter().flatten() {
        collect_paths(field, format!("{path}/{name}"), paths);
    }
    for item in value.as_array().into_iter().flatten() {
        collect_paths(item, format!("{path}/-"), paths);
    }
    paths.insert(path);
}

fn stored_paths(checkpoints: &[Value]) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for checkpoint in checkpoints {
        collect_paths(stored(checkpoint), String::new(), &mut paths);
    }
    paths
}

impl Scenario {
    /// Runs it with today's code. Returns one checkpoint for each step, and one for the end.
    fn run(&self) -> Vec<Value> {
        let mut world = (self.world)();
        world.story.checkpoints = Some(Vec::new());
        (self.begin)(&mut world);
        assert_eq!(world.cluster.harm, [""; 0], "{}", self.name);

        let mut checkpoints = world.story.checkpoints.take().unwrap();
        let mut steps = BTreeSet::new();
        checkpoints.retain(|checkpoint| {
            // An action is a step, too: the program may end before it has stored the result.
            let actions = json!([checkpoint["requests"], checkpoint["story"]["actions"]]);
            steps.insert((without_numbers(stored(checkpoint)), actions.to_string()))
        });
        checkpoints.push(world.checkpoint());
        checkpoints
    }

    /// Returns the checkpoints of each release that has recorded it.
    fn recordings(&self) -> Vec<Vec<Value>> {
        let mut recordings = Vec::new();
        for release in fs::read_dir(RELEASES).unwrap() {
            let path = release.unwrap().path().join(format!("checkpoints/{}.json.gz", self.name));
            if path.exists() {
                let file = BufReader::new(GzDecoder::new(fs::File::open(path).unwrap()));
                recordings.push(serde_json::from_reader(file).unwrap());
            }
        }
        assert!(!recordings.is_empty(), "no release has recorded {}", self.name);
        recordings
    }

    fn finish_each_checkpoint(&self) {
        for checkpoints in self.recordings() {
            let expected = World::restore(checkpoints.last().unwrap()).outcome();
            let mut finished = 0;
            for (step, checkpoint) in checkpoints.iter().enumerate() {
                let mut world = World::restore(checkpoint);
                if !world.story.is_in_pods && !has_open_run(&world.story.record) {
                    continue;
                }

                println!("{}, step {step}", self.name);
                world.pass(15 * SECOND);
                (self.finish)(&mut world);
                assert_eq!(world.outcome(), expected, "{}", stored(checkpoint));
                finished += 1;
            }
            assert!(finished >= 3, "{} has only {finished} steps", self.name);
        }
    }
}

fn scenarios() -> impl Iterator<Item = Scenario> {
    ON_MACHINES.into_iter().chain(ROLLOUTS)
}

pub(super) fn record_all() {
    for scenario in scenarios() {
        recorder::write("checkpoints", scenario.name, &scenario.run());
    }
}

#[test]
fn a_colleague_finishes_each_released_record_as_its_release_did() {
    ON_MACHINES.iter().for_each(Scenario::finish_each_checkpoint);
}

#[test]
fn the_operator_finishes_each_released_rollout_as_its_release_did() {
    ROLLOUTS.iter().for_each(Scenario::finish_each_checkpoint);
}

#[test]
fn each_released_journal_is_written_back_unchanged() {
    for checkpoint in scenarios().flat_map(|scenario| scenario.recordings()).flatten() {
        let record = &checkpoint["story"]["record"];
        assert_eq!(&simulation::reopened_record(record.clone()).unwrap(), record);

        let journals = runs(record).map(|run| &run["journal"]);
        for stored in journals.chain([&checkpoint["api"]["object"]]) {
            if stored.get("spec").is_some() {
                assert_eq!(json!(read::<Group0Upgrade>(stored).status), stored["status"]);
            } else {
                assert_eq!(&simulation::reopened(stored.clone()).unwrap(), stored);
            }
        }
    }
}

/// The file of `recover` has the form of a `Group0Upgrade`. Every release reads only `status.journal`
/// of its status, and a server has neither a pod nor a StatefulSet.
fn is_only_of_pods(path: &str) -> bool {
    let Some(field) = path.strip_prefix("/runs/recovery/journal/status/") else { return false };

    match field.strip_prefix("journal") {
        Some(field) => field.starts_with("/sets") || field.ends_with("/hostPodUID"),
        None => true,
    }
}

/// A colleague with the former release may take a run over, and a chart may be rolled back.
#[test]
fn a_run_still_stores_each_field_that_a_release_has_stored_in_it() {
    for scenario in scenarios() {
        let mut today = stored_paths(&scenario.run());

        // Release 0.5 sets this field itself when it takes a recovery over.
        today.insert("/runs/recovery/journal/spec/recovery/carryOut".into());

        for checkpoints in scenario.recordings() {
            let mut missing = &stored_paths(&checkpoints) - &today;
            missing.retain(|path| !is_only_of_pods(path));
            assert!(missing.is_empty(), "{} no longer stores {missing:#?}", scenario.name);
        }
    }
}
