//! Finds circular imports between the modules of the operator. Without such cycles, a reader can
//! understand a module without reading the modules that import it.
//!
//! An import of a re-exported name counts as an import from the module that defines the name.

use crate::tidy::code::Code;
use std::collections::{BTreeMap, BTreeSet};

/// Returns complaints about circular imports among the modules in `folder`, such as `src/`.
/// For each module, only the shortest cycle through it is reported. `files` maps the path of each
/// Rust file to its text.
pub fn imports(folder: &str, files: &BTreeMap<String, String>) -> Vec<String> {
    let modules: BTreeMap<Vec<String>, Code> = files
        .iter()
        .filter_map(|(path, text)| {
            Some((module(path.strip_prefix("src/")?), Code::of_product(text)))
        })
        .collect();
    let within: Vec<_> = folder.split_terminator('/').skip(1).map(str::to_owned).collect();
    let exports: BTreeMap<_, _> =
        modules.iter().map(|(module, code)| (module.clone(), exports(module, code))).collect();
    let graph: BTreeMap<&Vec<String>, BTreeSet<Vec<String>>> = modules
        .iter()
        .filter(|(module, _)| module.starts_with(&within) && **module != within)
        .map(|(module, code)| (module, imported(module, code, &exports)))
        .collect();
    let circles: BTreeSet<Vec<String>> =
        graph.keys().filter_map(|start| circle(start, &graph)).collect();
    circles
        .into_iter()
        .map(|circle| {
            format!(
                "{}: an import circle: move what both need into a module of its own",
                circle.join(" → ")
            )
        })
        .collect()
}

/// Whether only tests compile this file of `src`.
pub fn is_test(path: &str) -> bool {
    path.ends_with("/tests.rs") || path.contains("/recorded/") || path.contains("/simulator/")
}

/// Returns the module of a file: `plan::recovery::steps` for `plan/recovery/steps.rs`, and `plan`
/// for `plan/mod.rs`.
pub fn module(path: &str) -> Vec<String> {
    let path = path.trim_end_matches('/').trim_end_matches(".rs").trim_end_matches("/mod");
    path.split('/').map(str::to_owned).collect()
}

/// Returns the names that a module re-exports, each with the module from which it comes.
fn exports(module: &[String], code: &Code) -> BTreeMap<String, Vec<String>> {
    let named = code.imports.iter().filter(|(_, is_public)| *is_public).filter_map(|(path, _)| {
        let mut segments = absolute(module, path);
        let name = segments.pop()?;
        Some((name, segments))
    });
    named.collect()
}

/// Converts a path from a `use` declaration in `module` to a path from the root of the crate. A
/// path that does not begin with `crate`, `self` or `super` is taken to name a child module.
pub fn absolute(module: &[String], path: &str) -> Vec<String> {
    let mut base: Vec<String> = module.to_vec();
    let mut segments = path.split("::").peekable();
    if segments.next_if_eq(&"crate").is_some() {
        base.clear();
    }
    while segments.next_if_eq(&"super").is_some() {
        base.pop();
    }
    base.extend(segments.filter(|segment| *segment != "self").map(str::to_owned));
    base
}

type Exports = BTreeMap<Vec<String>, BTreeMap<String, Vec<String>>>;

/// Returns the modules from which this module imports names. Ignores the modules that contain it.
fn imported(module: &Vec<String>, code: &Code, exports: &Exports) -> BTreeSet<Vec<String>> {
    let paths =
        code.imports.iter().map(|(path, _)| path).filter(|path| {
            ["super", "crate"].contains(&path.split("::").next().unwrap_or_default())
        });
    let found = paths.filter_map(|path| defining(absolute(module, path), exports));
    found.filter(|other| other != module && !module.starts_with(other)).collect()
}

/// Returns the module that defines the last name of this path.
fn defining(path: Vec<String>, exports: &Exports) -> Option<Vec<String>> {
    if exports.contains_key(&path) {
        return Some(path);
    }
    let (name, owner) = path.split_last()?;
    match exports.get(owner)?.get(name) {
        Some(from) => exports.contains_key(from).then(|| from.clone()),
        None => Some(owner.to_vec()),
    }
}

/// Returns the shortest chain of imports from a module back to itself, if there is one.
fn circle(
    start: &Vec<String>,
    graph: &BTreeMap<&Vec<String>, BTreeSet<Vec<String>>>,
) -> Option<Vec<String>> {
    let mut ways: Vec<Vec<&Vec<String>>> = vec![vec![start]];
    let mut seen = BTreeSet::new();
    while !ways.is_empty() {
        let mut longer = Vec::new();
        for way in ways {
            for next in graph.get(way[way.len() - 1]).into_iter().flatten() {
                if next == start {
                    let first = way
                        .iter()
                        .enumerate()
                        .min_by_key(|(_, module)| **module)
                        .map_or(0, |(at, _)| at);
                    let names = way.iter().cycle().skip(first).take(way.len() + 1);
                    return Some(names.map(|module| module.join("::")).collect());
                }
                if seen.insert(next) {
                    longer.push([way.clone(), vec![next]].concat());
                }
            }
        }
        ways = longer;
    }
    None
}

#[test]
fn a_circle_is_found_also_behind_a_re_export() {
    let found = |files: &[(&str, &str)]| {
        let files =
            files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())).collect();
        imports("src/plan/", &files)
    };
    let facade =
        ("src/plan/mod.rs", "mod stall; mod removal; pub use stall::Class; use removal::Remover;");
    assert_eq!(
        found(&[
            facade,
            ("src/plan/stall.rs", "use super::removal;"),
            ("src/plan/removal.rs", "use super::Class;")
        ])
        .len(),
        1
    );
    assert_eq!(
        found(&[
            facade,
            ("src/plan/stall.rs", "use super::removal::{self, remove};"),
            ("src/plan/removal.rs", "")
        ])
        .len(),
        0
    );
}
