//! Tests the plans of `roll` and `upgrade` on recorded scenes, without ssh.

use crate::scenes::{HEALTHY, scene::Scene};

#[test]
fn a_dry_run_has_the_order_or_what_forbids_it() {
    let healthy = Scene::load(HEALTHY).serve();
    healthy.expect(
        "roll --dry-run --details",
        '0',
        &["Restart 3 nodes", "with the leader) For each"],
    );
    healthy.expect("roll .2 --dry-run --api-port 1", '0', &["Restart 1 node.", "is not known"]);
    healthy.expect("roll .9 --dry-run", '2', &[]);
    healthy.expect("upgrade --dry-run", '0', &["Ready for 2026.4"]);
    healthy.expect(
        "upgrade --dry-run --to 2026.2",
        '0',
        &[
            "1. Save the schema",
            "2. Install",
            "cannot be undone: - Step 2: After the last restart",
            "!Move",
        ],
    );
    let dead = Scene::load("2026.2.5/one-dead").serve();
    dead.expect("roll --dry-run", '1', &["cannot be read"]);
    dead.expect(
        "upgrade --dry-run --to 2026.3",
        '1',
        &["NodeDown", "--lost HOST", "!recover --hosts"],
    );
}

#[test]
fn an_upgrade_plans_what_is_left_and_only_prints_what_takes_away() {
    for (scene, code, words) in [
        (
            "healthy-gossip-a",
            '0',
            &["1. Restart 4 nodes", "2. Upgrade the topology", "5. Install"][..],
        ),
        ("upgrade-will-hang-rf-a", '1', &["ALTER KEYSPACE system_distributed"]),
        ("gossip-ghost-a", '1', &["GhostInGroup0"]),
        ("majority-lost-a", '1', &["Only if they are permanently lost", "recover --hosts"]),
    ] {
        Scene::load(&format!("2026.1.11/{scene}")).serve().expect(
            "upgrade --dry-run --to 2026.2",
            code,
            words,
        );
    }
}

#[test]
fn a_patch_level_comes_before_the_move() {
    let scene = Scene::load("2026.1.11/healthy-gossip-a").serve();
    scene.expect(
        "upgrade --dry-run --to 2026.1.12",
        '0',
        &["2. Install", "3. Restart", "4. Upgrade the topology"],
    );
    scene.expect(
        "upgrade --dry-run --to 2026.1.12 --postpone-move",
        '0',
        &["2. Install", "stays on gossip", "!Move"],
    );
    scene.expect("upgrade --dry-run --to 2026.2 --postpone-move", '2', &[]);
}

#[test]
fn json_keeps_the_details_and_their_sources() {
    let replay = Scene::load("5.4.9/without-raft").serve();
    replay.expect("upgrade --dry-run --to 6.0", '0', &["!repository", "!before-group0"]);
    replay.expect(
        "upgrade --dry-run --to 6.0 -o json",
        '0',
        &[r#"{"item":"Source: db/commitlog"#, r#"{"batch":{"#, "before-group0"],
    );
}

#[test]
fn only_a_cluster_with_cdc_is_warned_of_its_defect() {
    for (table, words) in [("rows", "!CDC"), ("rows_scylla_cdc_log", "CDC generation")] {
        let scene = Scene::load("5.4.9/without-raft").set(
            "system_schema.tables",
            &[1, 2, 3, 4],
            "table_name",
            &table.into(),
        );
        scene.serve().expect("upgrade --dry-run --to 6.0", '0', &[words]);
    }
}

#[test]
fn a_refused_dry_run_has_the_obstacles_of_cluster_and_machines() {
    let line =
        "upgrade --dry-run --to 2026.2 --install apt --stop true --start true --configure true";
    Scene::load("2026.1.11/gossip-ghost-a").serve().expect(
        line,
        '1',
        &["GhostInGroup0", "all nodes: apt and dnf need"],
    );
}

#[test]
fn a_dry_run_offers_no_option_against_a_dead_node() {
    let text = Scene::load("2026.1.11/dead-blocks-a").serve().says("upgrade --dry-run --to 2026.2");
    assert!(text.starts_with('1') && text.contains("NodeDown"), "{text}");
    assert!(!text.contains("--consistency"), "{text}");
}
