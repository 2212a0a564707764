//! Tests `ok-to-stop` and `ok-to-remove` on recorded scenes.

use crate::scenes::{
    ALL, HEALTHY,
    facts::{Facts, items},
    scene::Scene,
};
use serde_json::{Value, json};

/// Each case is a command line, in which `.N` stands for a node, and its exit code with the classes of
/// its reasons.
fn expect(scene: &str, cases: &[(&str, &str)]) {
    let replay = Scene::load(scene).serve();
    for (line, expected) in cases {
        let said = replay.says(&format!("{line} -o json"));
        let (code, text) = said.split_once(' ').unwrap();
        let answer: Value = serde_json::from_str(text).unwrap_or_default();
        let reasons = answer["reasons"].as_array().into_iter().flatten();
        let mut classes: Vec<_> = reasons.map(|reason| reason["code"].as_str().unwrap()).collect();
        classes.dedup();
        assert_eq!(
            format!("{code} {}", classes.join(" ")).trim(),
            *expected,
            "{scene}: {line}: {text}"
        );
    }
}

#[test]
fn voters_and_replicas_must_remain() {
    expect(
        HEALTHY,
        &[
            ("ok-to-stop .2", "0"),
            ("ok-to-stop .1 .2", "1 Voters Replicas"),
            ("ok-to-stop .9", "2"),
        ],
    );
    expect(
        "2026.1.11/healthy-nonvoters-a",
        &[
            ("ok-to-stop --rack r1", "0"),
            ("ok-to-stop --rack r9", "2"),
            ("ok-to-stop .1 .2", "1 Replicas"),
            ("ok-to-stop .1 .2 --consistency one", "0"),
            ("ok-to-stop .1 .2 --ignore-keyspace shop", "0"),
        ],
    );
    expect(
        "2026.1.11/voters-in-one-dc-a",
        &[
            ("ok-to-stop --data-center east --consistency local_quorum", "1 Voters Replicas"),
            ("ok-to-stop --data-center west --consistency local_quorum", "0"),
        ],
    );
}

#[test]
fn a_node_that_is_away_or_halted_does_not_count() {
    expect(
        "2026.1.11/dead-excluded-a",
        &[("ok-to-stop .2 --wait 1s", "1 Voters Replicas"), ("ok-to-stop .3", "0")],
    );
    expect(
        "2026.1.11/halted-a",
        &[
            ("ok-to-stop .2 --consistency one", "1 Voters"),
            ("ok-to-stop .1 --consistency one", "0"),
        ],
    );
}

#[test]
fn an_operation_is_not_broken() {
    expect("2026.1.11/busy-join-c", &[("ok-to-stop .2 --consistency one", "1 Operation")]);
    expect("2026.1.11/busy-tablets-c", &[("ok-to-stop .2 --consistency one", "1 Operation")]);
    expect("2026.1.11/busy-join-a", &[("ok-to-remove .4", "1 Unhealthy Operation")]);
}

#[test]
fn a_removal_needs_a_majority_and_room() {
    expect(HEALTHY, &[("ok-to-remove .3", "1 Replicas")]);
    expect("2026.1.11/healthy-nonvoters-a", &[("ok-to-remove .7", "0")]);
    expect("2026.1.11/voters-lost-a", &[("ok-to-remove .3", "1 Voters Unhealthy Replicas")]);
    expect(
        "2026.1.11/gossip-ghost-a",
        &[("ok-to-remove 55d20c93-d68b-4cbe-b64f-e6c7b7d946fc", "0")],
    );
}

const SEVEN: &str = "2026.1.11/healthy-nonvoters-a";
const EVERY: &[u8] = &[1, 2, 3, 4, 5, 6, 7];

#[test]
fn a_node_that_would_not_start_again_stops_only_for_its_remedy() {
    let forced =
        Scene::load(HEALTHY).setting(&[3], "force_gossip_topology_changes", "true").serve();
    forced.expect("ok-to-stop .3", '1', &["--allow GossipForced"]);
    forced.expect("ok-to-stop .2", '0', &[]);
    forced.expect("ok-to-stop .3 --allow GossipForced", '0', &["You confirm"]);
    forced.expect("health --fail-on risk", '1', &[]);
    let bare = |name| Scene::load(name).marker(&[3], "group0_schema_version", None).serve();
    bare("2026.2.5/healthy").expect(
        "ok-to-stop .3 --allow NoSchemaVersion",
        '1',
        &["NoSchemaVersion", "!--allow"],
    );
    bare(HEALTHY).expect("ok-to-stop .3", '0', &[]);
}

#[test]
fn a_survivor_that_would_not_start_again_forbids_a_recovery() {
    let replay =
        Scene::load("2026.2.5/majority-lost").marker(&[2], "group0_schema_version", None).serve();
    replay.expect(
        &format!("recovery-plan -o json --lost {}", replay.lost()),
        '2',
        &["WouldNotStart"],
    );
}

#[test]
fn a_decommission_on_gossip_forbids_a_stop_and_the_move() {
    let replay = Scene::load("2026.1.11/leaving-on-gossip")
        .rest(&[4], "/storage_service/operation_mode", &json!("NORMAL"))
        .serve();
    for line in ["ok-to-stop .2", "ok-to-stop .4", "ok-to-remove .2"] {
        replay.expect(line, '1', &[&format!("leave of {}", replay.address(4))]);
    }
    replay.expect("check", '1', &["is leaving the cluster", "!starting"]);
    replay.expect("ok-to-stop .2 --api-port 1", '0', &["unknown whether a node is leaving"]);
}

#[test]
fn a_data_centre_goes_only_if_another_has_its_keyspaces() {
    let replay = Scene::load("2026.1.11/healthy-arbiter-a").serve();
    replay.expect("ok-to-stop --data-center east --consistency LOCAL_ONE", '1', &["shop (100 %)"]);
    replay.expect(
        "ok-to-stop --data-center west --consistency LOCAL_ONE",
        '0',
        &["Clients in west"],
    );
    replay.expect("ok-to-remove .3", '1', &["in east"]);
    replay.expect("ok-to-remove .3 --ignore-keyspace shop", '0', &["not counted: shop"]);
    replay.expect("ok-to-remove .6", '0', &[]);
}

#[test]
fn a_keyspace_named_audit_counts_if_it_has_a_table_of_users() {
    let own =
        |name| Scene::load(name).renamed("audit", "system_traces").renamed("shop", "audit").serve();
    own(SEVEN).expect("ok-to-stop .1 .2", '1', &["audit ("]);
    let lost = own("2026.1.11/voters-lost-a");
    lost.expect(&format!("recovery-plan --lost {}", lost.lost()), '0', &["audit.orders"]);
}

#[test]
fn disks_decide_about_removals_and_replicas() {
    let filled = |gigabytes: u64| {
        let sizes =
            [("storage_capacity", 1000), ("effective_capacity", 1000), ("storage_load", gigabytes)];
        sizes
            .iter()
            .fold(Scene::load(SEVEN), |it, (column, size)| {
                it.set("system.load_per_node", EVERY, column, &json!(size * 1_000_000_000))
            })
            .serve()
    };
    filled(480).expect("ok-to-remove .6", '0', &["480.0 GB"]);
    filled(495).expect("ok-to-remove .6", '1', &["495.0 GB"]);
    filled(495).expect("ok-to-remove .7", '0', &[]);
    filled(985).expect("ok-to-stop .7", '1', &["full disk"]);
    filled(985).expect("health", '1', &["DiskFull"]);
    Scene::load(SEVEN)
        .answer("system.load_per_node", EVERY, |it| *it = json!("hangs"))
        .serve()
        .expect("ok-to-remove .6", '0', &["tablets is unknown"]);
}

/// Four nodes share three replicas, so each of the others grows by a third.
#[test]
fn vnodes_must_fit_on_the_other_disks() {
    let facts = Facts::of("5.4.9/without-raft", 1);
    let nodes: Vec<_> = items(&facts.value["clusters"][0]["survey"]["nodes"]).collect();
    let text = |node: &Value, field: &str| node[field].as_str().unwrap().to_owned();
    let answer = |change: &dyn Fn(&mut Value)| {
        let facts = facts.with(|it| change(&mut it["survey"]));
        facts.ask(&["ok-to-remove", &text(nodes[3], "host_id")])
    };
    let with_free = |gigabytes: u64| {
        let volume = json!({"data": 300_000_000_000_u64, "free": gigabytes * 1_000_000_000});
        let volumes: Value = nodes.iter().map(|it| (text(it, "host_id"), volume.clone())).collect();
        answer(&|it| it["volumes"] = volumes.clone())
    };
    let (tight, enough) = (with_free(99), with_free(101));
    assert!(tight["reasons"].to_string().contains("gets about 100.0 GB"), "{tight}");
    assert_eq!(enough["reasons"], json!([]), "{enough}");

    assert!(answer(&|_| ()).to_string().contains("Add --ssh"));
    let in_pods = answer(&|it| it["pods"] = json!({text(nodes[0], "name"): {}}));
    assert!(in_pods.to_string().contains("pods/exec"), "{in_pods}");
}

#[test]
fn a_plan_says_that_space_is_unchecked_and_can_replace_instead() {
    let replay = Scene::load("2026.1.11/voters-lost-a").serve();
    let lost = replay.lost();
    replay.expect(
        &format!("recovery-plan --lost {lost}"),
        '0',
        &["is removed", "space is unchecked"],
    );
    replay.expect(
        &format!("recovery-plan --lost {lost} --replace-host {lost}"),
        '0',
        &["!is removed"],
    );
}

#[test]
fn logins_count_until_they_are_on_raft() {
    let login =
        |name| Scene::load(name).setting(ALL, "authenticator", "\"PasswordAuthenticator\"").serve();
    login("2026.1.11/healthy-gossip-a").expect("ok-to-stop .2", '1', &["system_auth"]);
    login(HEALTHY).expect("ok-to-stop .2", '0', &[]);
}

#[test]
fn an_abandoned_request_blocks_nothing() {
    Scene::load("2026.1.11/request-overwritten").serve().expect("ok-to-stop .2", '0', &[]);
}

#[test]
fn no_node_is_decommissioned_beside_an_excluded_one() {
    Scene::load("2026.1.11/dead-excluded-a").serve().expect(
        "ok-to-remove .4 --ignore-keyspace shop",
        '1',
        &["first replace or remove"],
    );
}

#[test]
fn a_healthy_node_that_another_does_not_see_yet_needs_only_patience() {
    let scene = Scene::load(HEALTHY).isolated(3);
    let said = scene.serve().says("ok-to-stop .1 -o json");
    assert!(
        said.starts_with('1')
            && said.contains("Wait until every node sees")
            && !said.contains("Bring"),
        "{said}"
    );
}
