//! Tests that the advice of `health` fits its cause, and says what it costs.

use crate::scenes::{ALL, HEALTHY, scene::Scene};
use serde_json::json;

const MODE: &str = "/storage_service/operation_mode";
const UPTIME: &str = "/system/uptime_ms";
const HOUR: i64 = 3600;

#[test]
fn a_barrier_names_its_host_at_once_and_a_repair_is_never_killed() {
    let scene = || Scene::load("2026.1.11/barrier-repair");
    let young = scene().serve();
    young.expect(
        "health",
        '0',
        &[&format!("note BarrierStuck {}", young.address(2)), "!TabletMoveSlow"],
    );
    let old = scene().older(HOUR).serve();
    old.expect("health", '1', &["runs a repair", "force_terminate_repair", "!KILL"]);
    old.expect("health --api-port 1", '1', &["repair", "!KILL"]);
}

#[test]
fn a_kill_for_a_barrier_is_allowed_by_its_name() {
    let replay = Scene::load("2026.1.11/barrier-stuck-a").older(600).serve();
    replay.expect("health", '1', &["KILL", "rolls the join back"]);
    replay.expect("ok-to-stop .2 --consistency ONE", '1', &["--allow BarrierStuck"]);
    replay.expect("ok-to-stop .2 --consistency ONE --allow BarrierStuck", '0', &[]);
    replay.expect("ok-to-stop .1 --consistency ONE --allow BarrierStuck", '1', &[]);
}

/// The facts are of a real replacement between 2026.1.11 and 2026.2.5.
#[test]
fn a_barrier_beside_a_dead_node_gets_an_hour() {
    let file = format!("{}/barrier-audit.json", super::FOLDER);
    let screen = super::scene::run(&["health", "--from", &file]).1;
    let text = screen.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        text.contains("The likely cause is an audit write") && text.contains("time out by 20"),
        "{text}"
    );
    assert!(!text.contains("KILL") && !text.contains("replace_node_first_boot"), "{text}");
}

#[test]
fn an_old_join_is_a_problem_and_a_restore_is_none() {
    let join = Scene::load("2026.1.11/busy-join-a").older(3 * HOUR).serve();
    join.expect("health --stuck-after 1h", '1', &["OperationSlow", "!KILL"]);
    join.expect("health --stuck-after 9h", '0', &[]);
    let slow = || Scene::load("2026.1.11/tablet-stuck-a").older(HOUR);
    slow().renamed("streaming", "restore").renamed("migration", "restore").serve().expect(
        "health --api-port 1",
        '0',
        &["!BarrierStuck"],
    );
    slow().renamed("migration", "rebuild").serve().expect("health", '1', &["Do not stop", "!KILL"]);
}

#[test]
fn a_process_that_runs_is_not_restarting_for_ever() {
    let dead = |mode| {
        Scene::load("2026.2.5/one-dead")
            .older(HOUR)
            .rest(&[3], MODE, &json!(mode))
            .rest(&[3], UPTIME, &json!(40_000))
            .serve()
    };
    dead("STARTING").expect("health", '1', &["cause is unknown", "journalctl", "!systemctl start"]);
    dead("DRAINED").expect("health", '1', &["systemctl restart", "!systemctl start"]);
    dead("DRAINED").expect("ok-to-remove .3", '1', &["still runs"]);
    let closed = |serves| {
        Scene::load(HEALTHY)
            .older(HOUR)
            .closed(&[3], "refused")
            .rest(&[3], "/storage_service/native_transport", &json!(serves))
            .serve()
    };
    closed(false).expect("health", '1', &["CqlClosed", "enablebinary"]);
    closed(true).expect("health", '2', &["NoAnswer"]);
}

#[test]
fn a_restart_that_the_gate_refuses_says_its_cost() {
    let just_started = || Scene::load("2026.1.11/lagging-a");
    just_started().serve_both().expect("health", '1', &["wait some minutes", "!systemctl restart"]);

    let scene = || just_started().older(HOUR);
    scene().serve_both().expect("health", '1', &["systemctl restart", "!has a cost"]);
    let doomed = scene().setting(ALL, "force_gossip_topology_changes", "true").serve_both();
    doomed.expect("health", '1', &["Resolve GossipForced first", "!systemctl restart"]);
    let five = json!({"class": "NetworkTopologyStrategy", "dc1": "5"});
    scene().set("system_schema.keyspaces", ALL, "replication", &five).serve_both().expect(
        "health",
        '1',
        &["has a cost", "QUORUM would fail"],
    );
}

#[test]
fn advice_needs_no_majority_that_is_lost() {
    Scene::load("2026.1.11/majority-lost-a").serve().expect(
        "health",
        '1',
        &["!replace it", "!ok-to-remove", "only once group 0"],
    );
    Scene::load("2026.2.5/new-group").serve().expect("health", '1', &["!dd a node"]);
    let moving = Scene::load("2026.1.11/dead-blocks-a").set(
        "system.topology",
        &[1, 2, 4],
        "upgrade_state",
        &json!("build_coordinator_state"),
    );
    moving.serve().expect("health", '1', &["only a recovery", "!replace it"]);
}

#[test]
fn tablets_before_2025_2_are_a_risk() {
    Scene::load(HEALTHY).on_release(ALL, "2025.1.9").serve().expect(
        "health",
        '0',
        &["risk NoRecovery"],
    );
}
