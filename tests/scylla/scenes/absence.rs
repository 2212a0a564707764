//! Tests that the advice for a node that is down fits the length of its absence.

use crate::scenes::scene::Scene;
use serde_json::json;

const HOUR: i64 = 3600;
const DAY: i64 = 24 * HOUR;
const SURVIVORS: &[u8] = &[1, 2, 4, 5];

/// Returns five nodes, of which the third has stopped so many seconds ago.
fn down_for(seconds: i64) -> Scene {
    Scene::load("2026.2.5/one-dead").older(30 * DAY).stopped(3, seconds)
}

/// Gives the keyspace `shop` these tables, each with its `tombstone_gc` and its `gc_grace_seconds`.
fn with_tables(scene: Scene, tables: &[(&str, &str, i64)]) -> Scene {
    let row = |(name, mode, grace): &(&str, &str, i64)| {
        let length = char::from(u8::try_from(mode.len()).unwrap());
        let options = format!("\x01\0\0\0\x04\0\0\0mode{length}\0\0\0{mode}");
        json!(["shop", name, grace, {"tombstone_gc": options}])
    };

    scene.answer("system_schema.tables", SURVIVORS, |answer| {
        answer["columns"] = json!([
            ["keyspace_name", "text"],
            ["table_name", "text"],
            ["gc_grace_seconds", "int"],
            ["extensions", ["map", "text", "text"]]
        ]);
        answer["rows"] = tables.iter().map(row).collect();
    })
}

#[test]
fn the_shortest_hint_window_of_the_peers_decides_on_a_repair() {
    down_for(HOUR).serve().expect("health", '1', &["Start it", "!HintsExpired"]);

    let short = down_for(HOUR).answer("system.config", &[4], |answer| {
        let row = json!(["max_hint_window_in_ms", "config", "integer", "600000"]);
        answer["rows"].as_array_mut().unwrap().push(row);
    });
    short.serve().expect(
        "health",
        '1',
        &[
            "risk HintsExpired",
            "covers 10 min",
            "nodetool repair",
            "Start it",
            "!TombstonesExpired",
        ],
    );
}

#[test]
fn only_tables_that_purge_by_time_forbid_a_start() {
    let safe =
        [("patient", "timeout", 3 * DAY), ("repaired", "repair", 0), ("kept", "disabled", 0)];
    let replay = with_tables(down_for(2 * DAY), &safe).serve();
    replay.expect("health", '1', &["systemctl start", "HintsExpired", "!TombstonesExpired"]);
    replay.expect("ok-to-stop .3", '0', &[]);

    let purging = [("brief", "timeout", DAY), ("eager", "immediate", 9 * DAY), safe[0], safe[1]];
    let replay = with_tables(down_for(2 * DAY), &purging).serve();
    let words =
        ["gc_grace_seconds of shop.brief, shop.eager,", "recover --lost", "!systemctl start"];
    replay.expect("health", '1', &words);
    replay.expect("ok-to-stop .3", '1', &["--allow TombstonesExpired"]);
}

#[test]
fn a_table_without_a_grace_period_forbids_no_start_that_hints_cover() {
    let scene = with_tables(down_for(HOUR), &[("expiring", "timeout", 0)]);
    scene.serve().expect("health", '1', &["systemctl start", "!TombstonesExpired"]);
}

#[test]
fn each_advice_to_start_a_node_has_the_warning() {
    let warning = "can bring deleted rows back, so first read TombstonesExpired";

    let replay = down_for(11 * DAY).serve();
    for line in ["health", "check", "ok-to-stop .1 .2", "ok-to-remove .1", "recovery-plan"] {
        let text = replay.says(line);
        assert!(text.contains(warning), "{line}: {text}");
    }

    let replay = Scene::load("2026.2.5/majority-lost").older(30 * DAY).stopped(3, 11 * DAY).serve();
    replay.expect("health", '1', &[warning, "!First try to start"]);
    replay.expect("recovery-plan", '2', &[warning]);
}

#[test]
fn nobody_is_told_to_bring_an_excluded_host_back() {
    let replay = Scene::load("2026.1.11/dead-excluded-a").serve();
    replay.expect("ok-to-stop .1", '1', &["which is excluded and cannot return", "!Bring"]);
}
