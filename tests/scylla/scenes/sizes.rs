//! Shows plan and health of 6 and of 60 nodes at 80 columns. `UPDATE_EXPECT=1` writes the folder `sizes` anew.

use crate::scenes::scene::{FOLDER, Replay};
use regex::Regex;
use std::{fs, os::unix::process::CommandExt as _, process::Command};

fn expect_screens(name: &str, scene: &str, lost_racks: &str, line: &str) {
    let time = Regex::new(r"\d{8}T\d{6}").unwrap();
    for count in ["6", "60"] {
        let (replay, folder) =
            (Replay::start("scaled", &[scene, count, lost_racks]), tempfile::tempdir().unwrap());
        let file = folder.path().join("facts");
        replay.run("health", 1, &["--timeout", "60", "--save", file.to_str().unwrap()]);
        // The length of the replay's addresses would change where lines break.
        let facts = fs::read_to_string(&file)
            .unwrap()
            .replace(replay.address(1).strip_suffix('1').unwrap(), "10.20.30.");
        fs::write(file, facts).unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_group0-operator"))
            .arg0("group0-operator")
            .args(line.split(' '))
            .args(["--from", "facts"])
            .current_dir(&folder)
            .env("COLUMNS", "80")
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        let text = time.replace_all(&text, "YYYYMMDDTHHMMSS");
        expect_test::expect_file![format!("{FOLDER}/sizes/{name}-{count}.txt")].assert_eq(&text);
        assert!(
            text.lines().count() <= 45 && text.lines().all(|it| it.chars().count() <= 80),
            "{text}"
        );
    }
}

#[test]
fn the_plan_of_both_moves_and_a_jump() {
    expect_screens("plan", "5.4.9/without-raft", "0", "upgrade --dry-run --to 6.0 --install apt");
}

#[test]
fn the_health_after_the_loss_of_two_racks() {
    expect_screens("health", "2026.2.5/majority-lost", "2", "health");
}
