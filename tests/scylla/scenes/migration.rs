//! Tests the commands during a migration from vnodes to tablets. No recording has one, so these tests add
//! the rows that the source of 2026.2.5 writes.

use crate::scenes::scene::Scene;
use serde_json::{Value, json};

const NODES: &[u8] = &[1, 2, 3, 4, 5];

fn cell(answer: &Value, column: &str) -> usize {
    answer["columns"].as_array().unwrap().iter().position(|it| it[0] == column).unwrap()
}

/// Gives the keyspace `shop`, which has vnodes, a tablet.
fn migrating(name: &str) -> Scene {
    Scene::load(name).answer("system.tablets", NODES, |answer| {
        let mut row = vec![Value::Null; answer["columns"].as_array().unwrap().len()];
        row[cell(answer, "table_id")] = json!(uuid::Uuid::max());
        row[cell(answer, "keyspace_name")] = json!("shop");
        row[cell(answer, "table_name")] = json!("orders");
        answer["rows"] = json!([row]);
    })
}

fn all_marked(scene: Scene) -> Scene {
    scene.set("system.topology", NODES, "intended_storage_mode", &json!("tablets"))
}

#[test]
fn health_names_the_migration_and_a_marked_node_stops_only_on_request() {
    let replay = migrating("2026.2.5/healthy").serve();
    replay.expect("health", '0', &["risk MigratingToTablets", "under way in shop", "!reshards"]);
    replay.expect("ok-to-stop .2", '0', &[]);
    replay.expect("ok-to-remove .2", '1', &["MigratingToTablets"]);

    let replay = all_marked(migrating("2026.2.5/healthy")).serve();
    replay.expect("ok-to-stop .2", '1', &["reshards", "--allow MigratingToTablets"]);
    replay.expect("ok-to-stop .2 --allow MigratingToTablets", '0', &[]);

    let roll = replay.says("roll .2 --dry-run --restart true --is-running true");
    assert!(!roll.starts_with('0') && roll.contains("reshards"), "{roll}");
}

#[test]
fn a_recovery_is_refused_with_its_next_step() {
    for (scene, next_step) in [
        (migrating("2026.2.5/one-dead"), "migrate-to-tablets finalize"),
        (all_marked(migrating("2026.2.5/one-dead")), "into a new cluster"),
        (migrating("2026.2.5/majority-lost"), "into a new cluster"),
    ] {
        let replay = scene.serve();
        let text = replay.says(&format!("recover --dry-run --lost {}", replay.lost()));

        assert!(text.contains("would never end") && text.contains(next_step), "{text}");
    }
}

#[test]
fn from_2026_4_on_a_node_is_replaced_but_a_new_group_needs_consent() {
    for release in ["2026.4.2", "2027.1.0"] {
        let replay = all_marked(migrating("2026.2.5/one-dead"))
            .on_release(NODES, release)
            .with_superuser()
            .serve();
        let text = replay.says(&format!("recover --dry-run --lost {}", replay.lost()));

        assert!(text.starts_with('0') && !text.contains("would never end"), "{text}");
        assert!(text.contains("number of shards") && text.contains("leave out shop"), "{text}");
    }

    let replay =
        migrating("2026.2.5/majority-lost").on_release(NODES, "2026.4.2").with_superuser().serve();
    let line = format!("recover --dry-run {} --lost {}", super::HOOKS, replay.lost());
    replay.expect(
        &line,
        '2',
        &["a migration from vnodes to tablets", "untested-features", "!never end"],
    );
    replay.expect(&format!("{line} --accept untested-features"), '0', &["number of shards"]);
}
