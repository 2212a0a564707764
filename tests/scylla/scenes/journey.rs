//! One cluster was founded on 5.4.9 without Raft, and recorded after each jump.

use crate::scenes::{facts::items, scene::Scene};

const RELEASES: [&str; 6] = ["6.0.4", "6.1.5", "6.2.3", "2025.1.14", "2026.1.11", "2026.2.5"];

fn series(release: &str) -> &str {
    release.rsplit_once('.').unwrap().0
}

fn scene(release: &str) -> Scene {
    Scene::load(&format!("{release}/founded-without-raft"))
}

#[test]
fn check_shows_the_jumps_that_the_cluster_went_on_to_make() {
    for next in 1..RELEASES.len() {
        let (_, report) = scene(RELEASES[next - 1]).serve().report("check", 1, &[]);
        let route: Vec<_> = items(&report["route"]).map(|it| it["to"].as_str().unwrap()).collect();
        // The last jump of the recording led to 2026.2, which is out of support.
        let jumps = RELEASES[next..RELEASES.len() - 1].iter().map(|it| series(it));
        assert_eq!(route, jumps.chain(["2026.4"]).collect::<Vec<_>>());
        let command = report["routeCommand"].as_str().unwrap();
        assert!(command.contains(&format!("--to {}", route[0])), "{command}");
    }
}

#[test]
fn each_plan_names_only_what_its_jump_changes() {
    for (from, to, words) in [
        ("6.0.4", "6.1", ["!hints", "!status of views", "!licence"]),
        ("6.1.5", "6.2", ["hints", "status of views", "!licence"]),
        ("6.2.3", "2025.1", ["!hints", "!status of views", "licence"]),
    ] {
        let words = [&words[..], &["Say how with --install", "!Upgrade the topology"]].concat();
        scene(from).serve_both().expect(&format!("upgrade --dry-run --to {to}"), '0', &words);
    }
}

#[test]
fn one_node_may_stop_on_each_release_and_two_may_not() {
    for release in RELEASES {
        scene(release).serve_both().expect("ok-to-stop .2", '0', &[]);
        scene(release).serve_both().expect("ok-to-stop .2 .3", '1', &["majority"]);
    }
}
