//! Tests that `recover --dry-run` is the real run up to its question.

use crate::scenes::{rows, scene::Scene};

#[test]
fn each_scene_gives_a_dry_run_the_verdict_of_the_real_run() {
    let mut refused_by_the_engine = 0;
    for row in rows() {
        let (replay, node) = (Scene::load(row[0]).serve(), row[1].parse().unwrap());
        let (folder, lost) = (tempfile::tempdir().unwrap(), replay.lost_as_seen_by(node));
        let journal = folder.path().join("journal");
        let mut line = vec!["--journal", journal.to_str().unwrap()];
        line.extend(["--configure=true", "--restart=true", "--replace=true"]);
        if !lost.is_empty() {
            line.extend(["--lost", &lost]);
        }
        let (dry, text) = replay.run("recover", node, &[&line[..], &["--dry-run"]].concat());
        assert_eq!(folder.path().read_dir().unwrap().count(), 0, "{}", row[0]);
        // Without a terminal, the question ends the real run with 3.
        let (real, _) = replay.run("recover", node, &line);
        assert_eq!(dry, if real == 3 { 0 } else { real }, "{}: {text}", row[0]);
        refused_by_the_engine += usize::from(real == 2 && journal.exists());
    }
    assert!(refused_by_the_engine > 0);
}
