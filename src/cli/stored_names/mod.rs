//! Pins the names in stored data, which serde and `Debug` take from the names of Rust items.
//!
//! The recordings in `tests/project/released` have only the fields and variants that their runs reached. `names.txt`
//! has all. If a rename fails a test here, keep the stored name with `#[serde(rename)]`. `UPDATE=1` adds new
//! names to that file, and removes none.

mod trace;

use crate::{
    client::scylla::load::folder::Manifest,
    group0_node::guard::Guard,
    local::set::LocalSet,
    scylla::{
        eviction::Grant,
        facts::{
            cluster::{ClusterFacts, Unloaded},
            details::Details,
            placement::Placement,
        },
        recovery::refusal::RecoveryReason,
    },
    servers::journal::record::Record,
    stored::{
        journal::{
            Comparison, Exposure, Job, Journal, Loss, Maintenance, Roll, RolloutHistory, Step,
            TurnStage,
        },
        open_run::OpenRun,
        request::Intent,
    },
};
use serde::de::DeserializeOwned;
use std::{env, fmt::Write as _, fs};
use trace::{Names, trace};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/cli/stored_names/names.txt");

/// A struct with `#[serde(flatten)]` shows no names, so its parts are roots of their own.
fn today() -> Names {
    let mut names = Names::new();

    trace::<Journal>("journal", &mut names);
    trace::<RolloutHistory>("journal.rollout", &mut names);
    trace::<Exposure>("exposure", &mut names);
    trace::<Grant>("grant", &mut names);
    trace::<LocalSet>("localSet", &mut names);

    trace::<Maintenance>("roll", &mut names);
    trace::<Job>("roll.job", &mut names);
    trace::<Roll>("roll.job.roll", &mut names);
    trace::<Comparison>("roll.comparison", &mut names);
    trace::<Intent>("roll.intent", &mut names);
    trace::<Record>("record", &mut names);
    trace::<OpenRun>("openRun", &mut names);

    trace::<ClusterFacts>("facts.survey", &mut names);
    trace::<Unloaded>("facts.survey.unloaded", &mut names);
    trace::<Details>("facts.details", &mut names);
    trace::<Placement>("facts.placement", &mut names);
    trace::<RecoveryReason>("facts.obstacles", &mut names);

    trace::<Manifest>("snapshotFolder", &mut names);

    // `spec.overrides` and the journal name guards.
    names.insert("guard".into(), Guard::ALL.iter().map(|guard| guard.name()).collect());

    names
}

fn pinned() -> Names {
    let text = fs::read_to_string(FILE).unwrap();
    let lines = text.lines().map(|line| line.split_once(": ").unwrap());
    lines.map(|(path, names)| (path.into(), names.split(' ').map(Into::into).collect())).collect()
}

#[test]
fn each_stored_name_is_still_read() {
    let today = today();
    let mut pinned = pinned();

    let mut lost = Vec::new();
    for (path, names) in &pinned {
        let is_read = |name: &&String| today.get(path).is_some_and(|read| read.contains(*name));
        lost.extend(
            names.iter().filter(|name| !is_read(name)).map(|name| format!("{path}.{name}")),
        );
    }
    assert!(lost.is_empty(), "stored data has these names, and nothing reads them: {lost:#?}");

    if env::var_os("UPDATE").is_some() {
        pinned.extend(today);
        let mut text = String::new();
        for (path, names) in pinned {
            writeln!(text, "{path}: {}", Vec::from_iter(names).join(" ")).unwrap();
        }
        fs::write(FILE, text).unwrap();
    }
}

/// The status and the JSON of commands have these names, too.
#[test]
fn debug_writes_the_names_that_serde_stores() {
    fn check<T: DeserializeOwned>(written: impl Fn(T) -> String) {
        let mut names = Names::new();
        trace::<T>("", &mut names);

        for name in &names[""] {
            assert_eq!(&written(serde_json::from_value(name.as_str().into()).unwrap()), name);
        }
    }

    check::<Loss>(|loss| format!("{loss:?}"));
    check(Step::name);
    check(TurnStage::name);
}
