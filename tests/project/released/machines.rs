//! Tests that this release opens the saved facts and the journals of former ones.
//! `tests/scylla/real/tools/record_journals.py` recorded them on real ScyllaDB clusters, in `machines`.
//! The folder `simulated` has the journals and objects that the release stored in the simulator.

use crate::released::release::{Programs, Release};
use flate2::read::GzDecoder;
use group0_operator::testing::{cli::simulation, crd::Group0Upgrade};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use std::{fs, io::BufReader, process::Command};

/// One run of a command on machines.
#[derive(Deserialize)]
struct Run {
    /// The file of `health --save` before the run.
    facts: Value,
    /// The report of that command.
    health: Value,
    /// The journal at each step.
    journals: Vec<Value>,
}

/// Reads the files in this folder of each release.
fn recorded<T: DeserializeOwned>(folder: &str) -> Vec<T> {
    let folders = Release::all().into_iter().flat_map(|it| fs::read_dir(it.path(folder)));
    let files = folders.flatten().flatten().map(|it| fs::File::open(it.path()).expect("a file"));
    files
        .map(|it| serde_json::from_reader(BufReader::new(GzDecoder::new(it))).expect("a run"))
        .collect()
}

fn runs() -> Vec<Run> {
    let runs: Vec<Run> = recorded("machines");
    assert!(runs.len() >= 3 && runs.iter().all(|run| run.journals.len() > 1));
    runs
}

/// Fails unless `today` has each value of `stored`. It may have more fields.
fn assert_kept(stored: &Value, today: &Value, path: &str) {
    match stored {
        Value::Object(fields) => {
            for (name, value) in fields {
                assert_kept(value, &today[name], &format!("{path}.{name}"));
            }
        }
        Value::Array(items) => {
            assert_eq!(today.as_array().map(Vec::len), Some(items.len()), "{path}");
            for (index, item) in items.iter().enumerate() {
                assert_kept(item, &today[index], &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(today, stored, "{path}"),
    }
}

#[test]
fn the_journal_of_each_step_opens_whole() {
    let first = [
        include_str!("recover-journal.json"),
        include_str!("rollback-journal.json"),
        include_str!("rollout-object.json"),
    ]
    .map(|it| serde_json::from_str(it).unwrap());
    let simulated: Vec<Vec<Value>> = recorded("simulated");
    assert!(simulated.len() >= 10 && simulated.iter().all(|steps| steps.len() > 1));
    for mut stored in
        runs().into_iter().map(|run| run.journals).chain(simulated).flatten().chain(first)
    {
        // These lie beside a journal in its file. The checkpoints of the simulator cover their formats.
        for key in ["record", "trustedCommands"] {
            stored.as_object_mut().unwrap().remove(key);
        }
        let today = match stored.get("group0Roll") {
            Some(_) => simulation::reopened(stored.clone()).unwrap(),
            None => serde_json::to_value(Group0Upgrade::deserialize(&stored).unwrap()).unwrap(),
        };
        assert_kept(&stored, &today, "");
    }
}

#[test]
fn saved_facts_give_the_same_verdict_and_nodes() {
    for run in runs() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, run.facts.to_string()).unwrap();
        let mut command = Command::new(Programs::today().operator);
        let output = command.args(["health", "-o", "json", "--from"]).arg(file.path()).output();
        let today: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        for path in ["/status", "/clusters/0/nodes"] {
            assert_kept(run.health.pointer(path).unwrap(), today.pointer(path).unwrap(), path);
        }
    }
}
