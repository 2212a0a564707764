//! Checks that each folder of `src` imports only those below it, and that the audits of ScyllaDB
//! share nothing with the planner.

use crate::tidy::circles::{absolute, is_ours, is_test, module};
use crate::tidy::code::Code;
use std::collections::BTreeMap;

/// The layers, from the bottom. Two folders of the same layer do not know each other.
const LAYERS: [&[&str]; 12] = [
    &["error", "text", "unique"],
    &["signals", "stored"],
    &["crd"],
    &["observation"],
    &["plan"],
    &["members"],
    &["group0_node", "scylla"],
    &["client", "reconcile"],
    &["kubernetes", "local", "servers"],
    &["cli"],
    &["testing"],
    &["lib", "main"],
];

/// The modules of `scylla` whose conclusions an audit checks.
const AUDITED: [&str; 7] =
    ["findings", "health", "planner", "recovery", "state", "stop_check", "upgrade"];

fn layer(folder: &str) -> Option<usize> {
    LAYERS.iter().position(|layer| layer.contains(&folder))
}

/// Returns a complaint about each path that leads upwards or sideways.
pub fn wrong_way(files: &BTreeMap<String, String>) -> Vec<String> {
    let mut complaints = Vec::new();

    for (file, text) in files.iter().filter(|(file, _)| !is_test(file)) {
        let Some(from) = file.strip_prefix("src/").map(module) else { continue };
        let Some(own) = layer(&from[0]) else {
            complaints.push(format!("{file}: add its folder to tests/project/tidy/layers.rs"));
            continue;
        };

        for path in Code::of_product(text).paths.iter().filter(|path| is_ours(path)) {
            let to = absolute(&from, path);
            let Some(folder) = to.first() else { continue };

            if *folder != from[0] && layer(folder).is_none_or(|other| other >= own) {
                complaints.push(format!("{file} names {path}, which is not below {}", from[0]));
            }
            if is_audit(&from) && is_audited(&to) {
                complaints.push(format!("{file} names {path}, but an audit has rules of its own"));
            }
        }
    }
    complaints
}

fn is_audit(module: &[String]) -> bool {
    matches!(module, [scylla, audit, ..] if scylla == "scylla" && audit == "audit")
}

fn is_audited(path: &[String]) -> bool {
    matches!(path, [scylla, part, ..] if scylla == "scylla" && AUDITED.contains(&part.as_str()))
}

#[test]
fn an_import_that_leads_upwards_or_sideways_is_found() {
    for (file, code, complaints) in [
        ("src/plan/mod.rs", "use crate::{crd::Phase, reconcile::act};", 1),
        ("src/scylla/mod.rs", "fn f() { super::group0_node::guard::f() }", 1),
        ("src/scylla/audit/roll.rs", "use crate::scylla::{facts::Facts, stop_check::judge};", 1),
        ("src/other.rs", "", 1),
        ("src/reconcile/decision.rs", "use crate::scylla::planner; use super::act;", 0),
    ] {
        let files = [(file.to_owned(), code.to_owned())].into();
        assert_eq!(wrong_way(&files).len(), complaints, "{file}: {code}");
    }
}
