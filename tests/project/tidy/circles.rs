//! Finds circular imports between the modules of the operator. Without such cycles, a reader can
//! understand a module without reading the modules that import it.
//!
//! An import of a re-exported name counts as an import from the module that defines the name.
//! A path inside a function or a type counts as an import, too. A module may use its parents.
//! A folder counts as one module for those beside it.

use crate::tidy::code::Code;
use std::collections::{BTreeMap, BTreeSet};

/// Returns complaints about circular imports among the modules in `folder`, such as `src/`.
/// For each module, only the shortest cycle through it is reported. `files` maps the path of each
/// Rust file to its text.
pub fn imports(folder: &str, files: &BTreeMap<String, String>) -> Vec<String> {
    let modules: BTreeMap<Vec<String>, Code> = files
        .iter()
        .filter(|(path, _)| !is_test(path))
        .filter_map(|(path, text)| {
            Some((module(path.strip_prefix("src/")?), Code::of_product(text)))
        })
        .collect();
    let within: Vec<_> = folder.split_terminator('/').skip(1).map(str::to_owned).collect();
    let exports: BTreeMap<_, _> =
        modules.iter().map(|(module, code)| (module.clone(), exports(module, code))).collect();

    let mut graph = Graph::new();
    for (module, code) in modules.iter().filter(|(module, _)| module.starts_with(&within)) {
        for other in imported(module, code, &exports) {
            if let Some((from, to)) = siblings(module, &other) {
                graph.entry(from).or_default().insert(to);
            }
        }
    }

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

type Graph = BTreeMap<Vec<String>, BTreeSet<Vec<String>>>;

/// Returns the two children of one folder that contain these modules, unless one contains the other.
fn siblings(from: &[String], to: &[String]) -> Option<(Vec<String>, Vec<String>)> {
    let fork = from.iter().zip(to).position(|(from, to)| from != to)?;
    Some((from[..=fork].to_vec(), to[..=fork].to_vec()))
}

/// Whether only tests compile this file of `src`.
pub fn is_test(path: &str) -> bool {
    path.ends_with("/tests.rs") || path.contains("/recorded/") || path.contains("/simulator/")
}

/// Returns the module of a file: `crd::spec` for `crd/spec.rs`, and `crd` for `crd/mod.rs`.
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
fn imported(module: &[String], code: &Code, exports: &Exports) -> BTreeSet<Vec<String>> {
    let mut modules = BTreeSet::new();
    for path in &code.paths {
        // A re-export counts only where its name is used.
        if code.imports.contains(&(path.clone(), true)) {
            continue;
        }

        let path = expanded(path, code);
        if is_ours(&path) {
            modules.insert(defining(&absolute(module, &path), exports));
        }
    }

    modules.retain(|other| !module.starts_with(other));
    modules
}

/// Whether a path leads into this crate, from its root or from a parent module.
pub fn is_ours(path: &str) -> bool {
    path.starts_with("crate::") || path.starts_with("super::")
}

/// Replaces the first name of a path by its import: `super::a::b` for `a::b` after `use super::a`.
fn expanded(path: &str, code: &Code) -> String {
    let first = path.split_once("::").map_or(path, |(first, _)| first);
    for (import, _) in &code.imports {
        if let Some((parent, name)) = import.trim_end_matches("::self").rsplit_once("::")
            && name == first
        {
            return format!("{parent}::{path}");
        }
    }
    path.to_owned()
}

/// Returns the module that defines the item of this path. The path may go on to a method or a
/// variant.
fn defining(path: &[String], exports: &Exports) -> Vec<String> {
    let mut module = Vec::new();
    for (at, name) in path.iter().enumerate() {
        let child = [&module, &path[at..=at]].concat();
        if exports.contains_key(&child) {
            module = child;
        } else if let Some(source) = exports.get(&module).and_then(|names| names.get(name))
            && *source != module
        {
            return defining(&[source, &path[at..]].concat(), exports);
        } else {
            break;
        }
    }
    module
}

/// Returns the shortest chain of imports from a module back to itself, if there is one.
fn circle(start: &Vec<String>, graph: &Graph) -> Option<Vec<String>> {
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

#[test]
fn a_circle_is_found_also_by_an_inline_path() {
    for (code, circles) in [
        ("fn f() { super::stall::class::of() }", 1),
        ("fn f(_: crate::plan::stall::class::Class) {}", 1),
        ("fn f() { assert!(super::stall::Class::Stuck.is_final()) }", 1),
        ("use super::stall; fn f() { stall::class::of() }", 1),
        ("pub use super::stall::Class; fn f(_: Class) {}", 1),
        ("pub use super::stall::Class;", 0),
        ("/// See [`super::stall::Class`].\npub(in crate::plan) fn f() {}", 0),
    ] {
        let files = [
            ("src/plan/mod.rs", ""),
            ("src/plan/stall/mod.rs", "pub use class::Class;"),
            ("src/plan/stall/class.rs", "use crate::plan::removal;"),
            ("src/plan/removal.rs", code),
        ];
        let files = files.map(|(path, text)| (path.to_owned(), text.to_owned())).into();
        assert_eq!(imports("src/", &files).len(), circles, "{code}");
    }
}
