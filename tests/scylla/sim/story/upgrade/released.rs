//! Finishes the runs of former releases from the journal of each step.

use super::{
    Trap, Upgrade, calm_world,
    cases::on_raft,
    machines::{INSTALL, SETTING},
};
use crate::sim::{server::Family, world::World};
use flate2::read::GzDecoder;
use serde_json::Value;
use std::{fs::File, iter::repeat};

/// Each folder with the release that its upgrade installs. Real servers gave the first, and [`super::record`] the others.
const FOLDERS: [(&str, &str); 6] = [
    ("45e9e290/machines", "2026.2.5"),
    ("12507bff/simulated", "2026.2"),
    ("d858af8a/simulated", "2026.2"),
    ("0363b222/simulated", "2026.2"),
    ("8fab561a/simulated", "2026.2"),
    ("53720928/simulated", "2026.2"),
];

fn journals(folder: &str, name: &str) -> Vec<Value> {
    let path =
        format!("{}/tests/project/released/{folder}/{name}.json.gz", env!("CARGO_MANIFEST_DIR"));
    let run: Value = serde_json::from_reader(GzDecoder::new(File::open(path).unwrap())).unwrap();
    let open: Vec<_> = run
        .get("journals")
        .unwrap_or(&run)
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["isOpen"] == true)
        .cloned()
        .collect();
    // A halt and its rollback concern one node.
    assert!(
        open.len() >= if matches!(name, "halt" | "rollback") { 3 } else { 9 },
        "{}",
        open.len()
    );
    open
}

/// Returns the cluster that this journal describes, with the journal, and how many nodes its roll has restarted.
fn world_of(journal: &Value, is_upgrade: bool) -> (World<Upgrade>, usize) {
    let installs = journal["job"]["goal"].is_object();
    let mut world = if is_upgrade && !installs { calm_world(0, (3, 3)) } else { on_raft(3) };
    // A simulated journal must be older than the processes of this world, as a real one is.
    let (mut text, mut restarted) = (journal.to_string().replace("2027-01-15T", "2027-01-14T"), 0);
    for (of, (host, at)) in journal["members"].as_object().unwrap().iter().enumerate() {
        text = text
            .replace(host, &world.cluster.hosts[of].id.to_string())
            .replace(at[0].as_str().unwrap(), &format!("db-{of}"));
    }
    let journal: &Value = &serde_json::from_str(&text).unwrap();
    for of in 0..world.cluster.hosts.len() {
        let host = world.cluster.hosts[of].id.to_string();
        let turn = journal["job"]["roll"]["turns"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|it| it["host"] == host);
        let Some(turn) = turn.filter(|it| it["stage"] != "waiting") else { continue };
        let machine = &mut world.cluster.hosts[of].machine;
        machine.file = (!is_upgrade).then(|| (SETTING.into(), "100".into())).into_iter().collect();
        world.story.snapshots.extend(installs.then_some(of));
        if turn["stage"] != "prepared" {
            machine.loaded.clone_from(&machine.file);
            machine.release = installs.then_some(Family::V2026_2);
            restarted += 1;
        }
    }
    world.cluster.has_empty_auth = journal["owesRepair"] == true;
    world.cluster.auth_copies =
        if world.cluster.has_empty_auth || journal["hasRepaired"] == true { 3 } else { 1 };
    (world.story.has_saved_schema, world.story.journal) = (installs, journal.clone());
    // The order of the stops is not judged: another cluster has begun it.
    world.arm([(Trap::Crash, true)]);
    (world, restarted + if installs { 3 } else { 0 })
}

#[test]
fn each_step_of_a_released_run_is_continued_without_a_needless_restart() {
    for (name, restarts) in [("upgrade", 6), ("roll", 3)] {
        let of_folder = |(folder, target)| journals(folder, name).into_iter().zip(repeat(target));
        for (journal, target) in FOLDERS.into_iter().flat_map(of_folder) {
            let (mut world, restarted) = world_of(&journal, name == "upgrade");
            if name == "upgrade" {
                world.complete(&INSTALL.replace("2026.2", target), |it| {
                    it.machine.release == Some(Family::V2026_2)
                });
            } else {
                world.roll_setting();
            }
            assert_eq!(
                (restarted + world.story.stopped.len(), world.cluster.harm),
                (restarts, vec![]),
                "{journal:#}"
            );
        }
    }
}

#[test]
fn a_released_halt_is_rolled_back_and_so_is_each_step_of_its_rollback() {
    for (folder, _) in &FOLDERS[1..] {
        let halt = journals(folder, "halt").pop().unwrap();
        let rollback = journals(folder, "rollback");
        assert!(rollback.iter().any(|journal| journal["group0Roll"] == 2));
        for journal in rollback.into_iter().chain([halt.clone()]) {
            let (mut world, changed) = world_of(&halt, false);
            world.story.journal = journal;
            world.undo_setting();
            assert_eq!((changed, world.story.stopped, world.cluster.harm), (1, vec![1], vec![]));
        }
    }
}
