//! Tests what must hold in every scene. `GROUP0_SEED` chooses other nodes and orders.

use crate::scenes::{
    facts::{Facts, items, texts},
    rows,
};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    env,
    hash::{DefaultHasher, Hash, Hasher as _},
    sync::LazyLock,
    thread,
};

static SCENES: LazyLock<Vec<(&str, Facts)>> = LazyLock::new(|| {
    let save = |row: &Vec<&'static str>| (row[0], Facts::of(row[0], row[1].parse().unwrap()));
    let rows: Vec<_> = rows().collect();
    // Some scenes wait for a time-out.
    thread::scope(|scope| {
        let parts: Vec<_> = rows
            .chunks(14)
            .map(|part| scope.spawn(|| part.iter().map(save).collect::<Vec<_>>()))
            .collect();
        parts.into_iter().flat_map(|it| it.join().unwrap()).collect()
    })
});

fn random(key: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    (env::var("GROUP0_SEED").ok(), key).hash(&mut hasher);
    hasher.finish()
}

/// Returns the hosts of a report of `health` that are in one of these states, or in any.
fn hosts<'a>(health: &'a Value, states: &[&str]) -> BTreeSet<&'a str> {
    let those = items(&health["clusters"][0]["nodes"])
        .filter(|it| states.is_empty() || states.iter().any(|state| it["state"] == *state));
    those.map(|it| it["hostId"].as_str().unwrap()).collect()
}

const DEAD: [&str; 3] = ["down", "frozen", "excluded"];
const FACTS: [&str; 8] =
    ["placement", "activity", "disks", "node", "view", "rest", "login", "table"];

/// Hides a fact of the cluster, or of this host, as a failed reading would.
fn hide(cluster: &mut Value, fact: &str, host: &str) {
    let survey = &mut cluster["survey"];
    let place = items(&survey["nodes"]).position(|it| it["host_id"] == host).unwrap();
    let own = &mut survey["nodes"][place]["answer"]["Ok"];
    match fact {
        "placement" => cluster["placement"] = json!({"Err": "hidden"}),
        "activity" => survey["activity"] = Value::Null,
        "disks" => survey["disks"] = json!({}),
        "login" => own["needs_login"] = Value::Null,
        "table" => {
            own["unread"] = json!({"Config": "hidden"});
            own["recovery_leader"] = Value::Null;
        }
        "view" => {
            own["lacks_gossip"] = json!(true);
            for member in own["members"].as_array_mut().unwrap() {
                member["up"] = json!(false);
            }
        }
        "node" => {
            survey["nodes"][place]["answer"] = json!({"Err": {"Other": "hidden"}});
            survey["nodes"][place]["api"] = json!({});
            for sample in ["vitals", "earlier"] {
                survey[sample].as_object_mut().unwrap().remove(host);
            }
        }
        _ => {
            (survey["probes"], survey["pulses"]) = (json!({}), json!({}));
            for node in survey["nodes"].as_array_mut().unwrap() {
                node["api"] = json!({});
            }
            for vitals in survey["vitals"].as_object_mut().unwrap().values_mut() {
                for key in ["leader", "command", "barrier", "changing", "repairs"] {
                    vitals[key] = Value::Null;
                }
            }
        }
    }
}

#[test]
fn a_hidden_fact_gives_no_silent_yes_and_kills_nobody() {
    let mut turned = 0;
    for (name, facts) in &*SCENES {
        let health = facts.ask(&["health"]);
        let questions = hosts(&health, &[]).into_iter().flat_map(|host| {
            ["ok-to-stop", "ok-to-remove"].map(|it| [it, host, "--consistency", "ONE"])
        });
        let noes: Vec<_> =
            questions.map(|it| (it, facts.ask(&it))).filter(|it| it.1["ok"] == false).collect();
        for fact in FACTS {
            let host = hosts(&health, &["up", "halted", "behind"])
                .into_iter()
                .min_by_key(|it| random((fact, it)))
                .unwrap();
            let hidden = facts.with(|it| hide(it, fact, host));
            assert!(
                hosts(&hidden.ask(&["health"]), &DEAD).is_subset(&hosts(&health, &DEAD)),
                "{name}: {fact} of {host}"
            );
            for (question, before) in
                noes.iter().filter(|it| fact == "rest" || random((fact, it.0)).is_multiple_of(2))
            {
                let after = hidden.ask(question);
                let tells = items(&after["notCovered"])
                    .any(|new| items(&before["notCovered"]).all(|old| old != new));
                assert!(after["ok"] != true || tells, "{name}: {fact} of {host}: {before} {after}");
                turned += usize::from(after["ok"] == true);
            }
        }
    }
    assert!(turned > 0, "no hidden fact has mattered");
}

#[test]
fn the_order_of_the_nodes_changes_nothing() {
    let codes = |list: &Value| {
        items(list)
            .map(|it| {
                format!(
                    "{} {} {:?}",
                    it["code"],
                    it["severity"],
                    BTreeSet::from_iter(texts(&it["nodes"]))
                )
            })
            .collect::<BTreeSet<_>>()
    };
    let summary = |facts: &Facts| {
        let (health, check) = (facts.ask(&["health"]), facts.ask(&["check"])["clusters"][0].take());
        let host = hosts(&health, &[]).into_iter().min_by_key(|it| random(it)).unwrap();
        let gates =
            ["ok-to-stop", "ok-to-remove"].map(|it| codes(&facts.ask(&[it, host])["reasons"]));
        (
            health["clusters"].clone(),
            codes(&health["findings"]),
            check["quorum"].clone(),
            codes(&check["findings"]),
            gates,
        )
    };
    for (name, facts) in &*SCENES {
        let shuffled = facts.with(|it| {
            it["survey"]["nodes"]
                .as_array_mut()
                .unwrap()
                .sort_by_key(|node| random(node["host_id"].as_str()));
        });
        assert_eq!(summary(&shuffled), summary(facts), "{name}");
    }
}

#[test]
fn check_and_health_agree_on_who_is_up() {
    for (name, facts) in &*SCENES {
        let (health, check) = (facts.ask(&["health"]), facts.ask(&["check"])["clusters"][0].take());
        let voters = &health["clusters"][0]["voters"];
        assert_eq!(
            (&check["quorum"]["up"], &check["quorum"]["voters"]),
            (&voters["up"], &voters["total"]),
            "{name}"
        );
        for node in items(&health["clusters"][0]["nodes"])
            .filter(|it| DEAD.iter().any(|dead| it["state"] == *dead))
        {
            assert!(
                items(&check["findings"]).any(|it| !it["message"]
                    .as_str()
                    .unwrap()
                    .contains("from here")
                    && items(&it["nodes"]).any(|named| *named == node["node"])),
                "{name}: {node}"
            );
        }
        assert!(health["status"] != "unhealthy" || check["outcome"] != "Ready", "{name}");
    }
}

#[test]
fn each_printed_stop_passes_the_gate_or_says_its_cost() {
    let mut stops = 0;
    for (name, facts) in &*SCENES {
        for finding in items(&facts.ask(&["health", "--stuck-after", "0"])["findings"]) {
            let is_stop = |it: &&Value| {
                ["systemctl stop", "systemctl restart"]
                    .iter()
                    .any(|words| it["command"].as_str().unwrap().contains(words))
            };
            for command in items(&finding["commands"]).filter(is_stop) {
                let answer = facts.ask(&[
                    "ok-to-stop",
                    command["node"].as_str().unwrap(),
                    "--allow",
                    finding["code"].as_str().unwrap(),
                ]);
                assert!(
                    answer["ok"] != false
                        || finding["remedy"].as_str().unwrap().contains("has a cost"),
                    "{name}: {finding} {answer}"
                );
                stops += 1;
            }
        }
    }
    assert!(stops >= 5);
}
