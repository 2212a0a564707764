//! Checks that each folder of `src` imports only the folders below it.

use crate::tidy::circles::{absolute, is_test, module};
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
    &["compat", "lib", "main"],
];

/// Returns the layer and the folder of a path from the root of the crate.
fn place(path: &[String]) -> Option<(usize, &'static str)> {
    let path = path.join("/") + "/";
    let mut all =
        LAYERS.iter().enumerate().flat_map(|(at, layer)| layer.iter().map(move |it| (at, *it)));
    all.find(|(_, folder)| path.starts_with(&format!("{folder}/")))
}

/// Returns a complaint about each path that leads upwards, sideways, or to a former name.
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
        let is_ours = |path: &String| path.starts_with("crate::") || path.starts_with("super::");
        for path in paths.filter(|path| is_ours(path) && folder != "compat") {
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

#[test]
fn an_import_that_leads_upwards_or_sideways_is_found() {
    let found = |file: &str, code: &str| wrong_way(&[(file.into(), code.into())].into()).len();
    assert!(found("src/model/plan.rs", "use crate::{engine::act, model::crd};") > 0);
    assert!(found("src/dialect/scylla/mod.rs", "fn f() { super::group0::guard::f() }") > 0);
    assert!(found("src/cli/mod.rs", "use crate::plan::Plan;") > 0, "a former name");
    assert!(found("src/other.rs", "") > 0);
    assert_eq!(
        found("src/engine/plan.rs", "use crate::dialect::{Observed, scylla}; use super::act;"),
        0
    );
}
