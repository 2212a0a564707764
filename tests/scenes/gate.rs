//! Tests `ok-to-stop` and `ok-to-remove` on recorded scenes.

use crate::{HEALTHY, scene::Scene};
use serde_json::Value;

/// Each case is a command line, in which `.N` stands for a node, and its exit code with the classes of
/// its reasons.
fn expect(scene: &str, cases: &[(&str, &str)]) {
    let replay = Scene::load(scene).serve();
    for (line, expected) in cases {
        let word = |word: &str| match word.strip_prefix('.') {
            Some(node) => replay.address(node.parse().unwrap()),
            None => word.to_owned(),
        };
        let words: Vec<_> = line.split(' ').chain(["-o", "json"]).map(word).collect();
        let words: Vec<_> = words.iter().map(String::as_str).collect();
        let (code, text) = replay.run(words[0], 1, &words[1..]);
        let answer: Value = serde_json::from_str(&text).unwrap_or_default();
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
            ("ok-to-stop --data-center east --consistency local_quorum", "1 Voters"),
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
