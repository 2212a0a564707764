//! Tests the rules that depend on the patch release, and the behaviour on a series that is newer than the catalog.

use crate::scenes::{ALL, HEALTHY, HOOKS, scene::Scene};
use serde_json::json;

const INSTALL: &str = "--install true --stop true --start true";

#[test]
fn an_upgrade_is_refused_if_its_target_lacks_a_feature_of_a_patch_release() {
    let replay = Scene::load(HEALTHY).on_release(ALL, "2026.1.18").serve();

    for (target, advice) in [("2026.2.5", "--to 2026.2.11,"), ("2026.3.4", "--to 2026.3.5,")] {
        let line = format!("upgrade --dry-run --to {target} {INSTALL}");
        replay.expect(&line, '1', &["lacks TABLET_REBUILD_INCREMENTAL_REPAIR", advice]);
    }
    replay.expect("check", '0', &["Ready for 2026.4"]);
}

#[test]
fn a_feature_that_only_the_cluster_reports_forbids_a_known_target() {
    let scene = Scene::load(HEALTHY).on_release(ALL, "2026.1.99");
    let scene = scene.answer("system.scylla_local", ALL, |answer| {
        let text = answer.to_string().replace("ALTERNATOR_TTL,", "ALTERNATOR_TTL,FROM_THE_FUTURE,");
        *answer = serde_json::from_str(&text).unwrap();
    });
    let replay = scene.serve();
    let says = |target| replay.says(&format!("upgrade --dry-run --to {target} {INSTALL}"));

    let known = says("2026.4.2");
    assert!(known.contains("the feature FROM_THE_FUTURE, which 2026.4.2 lacks"), "{known}");
    assert!(!says("2026.4.99").contains("FROM_THE_FUTURE"));
}

#[test]
fn a_newer_series_is_served_with_the_age_of_our_knowledge() {
    const AGE: &str =
        "ScyllaDB 2099.1.0 is newer than this version of group0, whose knowledge ends";

    let replay = Scene::load("2026.2.5/healthy").on_release(&[1, 2, 3, 4, 5], "2099.1.0").serve();
    for line in ["health", "ok-to-stop .2"] {
        replay.expect(line, '0', &[AGE]);
    }
    let roll = replay.says("roll --dry-run --restart true --is-running true");
    assert!(roll.contains(AGE), "{roll}");

    let scene = Scene::load("2026.2.5/one-dead").on_release(&[1, 2, 3, 4, 5], "2099.1.0");
    let replay = scene.with_superuser().serve();
    let line = format!("recover --dry-run --lost {}", replay.lost());
    replay.expect(&line, '0', &[AGE, "!newer-release", "!lost its majority"]);
}

#[test]
fn a_new_group_needs_consent_beside_an_untested_feature_or_keyspace_option() {
    const NODES: &[u8] = &[1, 2, 3, 4, 5];
    let lost = || Scene::load("2026.2.5/majority-lost").with_superuser();

    let with_option = lost().answer("system_schema.scylla_keyspaces", NODES, |answer| {
        answer["columns"] = json!([["keyspace_name", "text"], ["novelty", "text"]]);
        answer["rows"] = json!([["shop", "on"]]);
    });
    let with_feature = lost().answer("system.config", NODES, |answer| {
        answer["columns"] = json!([["name", "text"], ["source", "text"], ["value", "text"]]);
        answer["rows"] = json!([["experimental_features", "config", r#"["cdc","logstor"]"#]]);
    });

    for (scene, words) in [
        (with_option, "uses the option novelty of the keyspace shop."),
        (with_feature, "uses the experimental feature logstor."),
    ] {
        let replay = scene.serve();
        let line = format!("recover --dry-run {HOOKS} --lost {}", replay.lost());

        replay.expect(&line, '2', &[words, "--accept untested-features"]);
        replay.expect(&format!("{line} --accept untested-features"), '0', &["recovery_leader"]);
    }
}

#[test]
fn the_raft_groups_of_many_tablets_do_not_hide_group_0() {
    let scene = Scene::load(HEALTHY).answer("system.raft_state", ALL, |answer| {
        let group = answer["columns"].as_array().unwrap().iter().position(|it| it[0] == "group_id");
        let own = answer["rows"].as_array().unwrap().clone();

        let mut rows = Vec::new();
        for number in 1..=1400_u128 {
            for mut row in own.clone() {
                row[group.unwrap()] = json!(uuid::Uuid::from_u128(number));
                rows.push(row);
            }
        }
        answer["rows"] = [rows, own].concat().into();
    });

    let replay = scene.serve();
    replay.expect("health", '0', &["3 of 3"]);
    replay.expect("ok-to-stop .2", '0', &[]);
}

#[test]
fn check_warns_of_the_settings_that_2027_1_refuses() {
    let scene = Scene::load("2026.2.5/healthy").answer("system.config", ALL, |answer| {
        answer["columns"] = json!([["name", "text"], ["source", "text"], ["value", "text"]]);
        answer["rows"] = json!([
            ["server_encryption_options", "config", r#"{"internode_encryption":"ALL"}"#],
            ["client_encryption_options", "config", r#"{"enabled":"true","keyfile":"/private"}"#],
        ]);
    });

    let words =
        ["2027.1 will refuse to start", "internode_encryption to none", "TLS 1.3", "!/private"];
    scene.serve().expect("check", '0', &words);
}
