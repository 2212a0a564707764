//! Checks that each folder of `src`, and each module of the ScyllaDB dialect, imports only those
//! below it.

use crate::tidy::circles::{absolute, is_ours, is_test, module};
use crate::tidy::code::Code;
use std::collections::BTreeMap;

/// The layers, from the bottom. Two folders of the same layer do not know each other.
const LAYERS: [&[&str]; 8] = [
    &["model"],
    &["dialect/follow"],
    &["dialect/group0", "dialect/scylla"],
    &["dialect"],
    &["engine"],
    &["platform/kubernetes", "platform/local", "platform/machines", "platform"],
    &["cli"],
    &["lib", "main", "testing"],
];

/// The same for the modules of `dialect/scylla`. The audit lies below all that it checks.
const SCYLLA_LAYERS: [&[&str]; 12] = [
    &["container", "heartbeats", "log", "profile", "settings", "watch"],
    &["cluster"],
    &["configuration", "findings", "node"],
    &["gate", "procedure"],
    &["audit", "client", "readiness"],
    &["health"],
    &["observation", "protection", "roll"],
    &["eviction"],
    &["upgrade"],
    &["recovery"],
    &["report"],
    &["rules"],
];
const SCYLLA_ROOT: &str = "src/scylla/mod.rs";

/// Returns the layer and the folder of a path from the root of the crate.
fn place(path: &[String]) -> Option<(usize, &'static str)> {
    let path = path.join("/") + "/";
    let mut all =
        LAYERS.iter().enumerate().flat_map(|(at, layer)| layer.iter().map(move |it| (at, *it)));
    all.find(|(_, folder)| path.starts_with(&format!("{folder}/")))
}

/// Returns a complaint about each path that leads upwards or sideways.
pub fn wrong_way(files: &BTreeMap<String, String>) -> Vec<String> {
    let mut complaints = Vec::new();
    for (file, text) in files.iter().filter(|(file, _)| !is_test(file)) {
        let Some(from) = file.strip_prefix("src/").map(module) else { continue };
        let Some((layer, folder)) = place(&from) else {
            complaints.push(format!(
                "{file} is in no layer: add its folder to tests/project/tidy/layers.rs"
            ));
            continue;
        };
        let paths = Code::of_product(text).paths.into_iter();
        for path in paths.filter(|path| is_ours(path)) {
            let is_allowed = |(to, other)| to < layer || other == folder;
            if !place(&absolute(&from, &path)).is_some_and(is_allowed) {
                complaints.push(format!(
                    "{file} names {path}, but {folder} may import only the layers below it"
                ));
            }
        }
    }
    complaints
}

/// Returns the name that follows `dialect::scylla` in a path from the root of the crate.
fn in_scylla(path: &[String]) -> Option<&str> {
    match path {
        [dialect, scylla, name, ..] if dialect == "dialect" && scylla == "scylla" => Some(name),
        _ => None,
    }
}

/// Returns a complaint about each path that leads upwards or sideways within the ScyllaDB dialect.
pub fn wrong_way_in_scylla(files: &BTreeMap<String, String>) -> Vec<String> {
    let layer_of = |name: &str| SCYLLA_LAYERS.iter().position(|layer| layer.contains(&name));

    // A name that the dialect re-exports belongs to the module from which it comes.
    let root = Code::of_product(&files[SCYLLA_ROOT]);
    let sources: BTreeMap<_, _> = root
        .imports
        .iter()
        .filter_map(|(path, _)| path.rsplit("::").next().zip(path.split("::").next()))
        .collect();

    let mut complaints = Vec::new();
    for (file, text) in files.iter().filter(|(file, _)| !is_test(file)) {
        let Some(from) = file.strip_prefix("src/").map(module) else { continue };
        let Some(user) = in_scylla(&from) else { continue };
        let Some(layer) = layer_of(user) else {
            complaints.push(format!("{file}: add {user} to tests/project/tidy/layers.rs"));
            continue;
        };

        for path in Code::of_product(text).paths.iter().filter(|path| is_ours(path)) {
            let target = absolute(&from, path);
            let Some(name) = in_scylla(&target) else { continue };
            let source = sources.get(name).copied().unwrap_or(name);
            if source != user && layer_of(source).is_none_or(|other| other >= layer) {
                complaints.push(format!("{file} names {path}, but {source} is not below {user}"));
            }
        }
    }
    complaints
}

#[test]
fn a_module_of_scylla_may_name_only_those_below_it() {
    for (file, code, complaints) in [
        ("roll/order.rs", "use crate::dialect::scylla::{gate, ScyllaNode}; use super::text;", 0),
        ("gate/mod.rs", "fn f() { super::roll::next() }", 1),
        ("gate/mod.rs", "use super::procedure::runner;", 1),
        ("cluster/view.rs", "use crate::dialect::scylla::ScyllaNode;", 1),
        ("other.rs", "", 1),
    ] {
        let files = BTreeMap::from([
            (SCYLLA_ROOT.into(), "pub use node::ScyllaNode;".into()),
            (format!("src/dialect/scylla/{file}"), code.into()),
        ]);
        assert_eq!(wrong_way_in_scylla(&files).len(), complaints, "{file}: {code}");
    }
}

#[test]
fn an_import_that_leads_upwards_or_sideways_is_found() {
    let found = |file: &str, code: &str| wrong_way(&[(file.into(), code.into())].into()).len();
    assert!(found("src/plan/mod.rs", "use crate::{engine::act, model::crd};") > 0);
    assert!(found("src/scylla/mod.rs", "fn f() { super::group0::guard::f() }") > 0);
    assert!(found("src/other.rs", "") > 0);
    assert_eq!(
        found("src/reconcile/plan.rs", "use crate::dialect::{Observed, scylla}; use super::act;"),
        0
    );
}
