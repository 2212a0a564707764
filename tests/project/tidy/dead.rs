//! Finds Rust files that no `mod` declares. Such files are never compiled, so they become outdated
//! unnoticed.

use crate::tidy::code::Code;
use std::collections::{BTreeMap, BTreeSet};

/// Returns a complaint about each file that cannot be reached from the first file of a target.
pub fn unreachable(files: &BTreeMap<String, String>, roots: &[String]) -> Vec<String> {
    let mut reached = BTreeSet::new();
    let mut left: Vec<(String, String)> =
        roots.iter().map(|root| (root.clone(), folder_of(root))).collect();
    while let Some((path, folder)) = left.pop() {
        if let Some(text) = files.get(&path)
            && reached.insert(path.clone())
        {
            for module in Code::read(text).modules.iter().map(|name| join(&folder, name)) {
                left.extend([".rs", "/mod.rs"].map(|end| (module.clone() + end, module.clone())));
            }
        }
    }
    let dead = files.keys().filter(|path| !reached.contains(*path));
    dead.map(|path| format!("{path}: no `mod` leads to it, so it is never compiled")).collect()
}

/// The folder of a path.
pub fn folder_of(path: &str) -> String {
    path.rsplit_once('/').map_or_default(|(folder, _)| folder.to_owned())
}

/// Appends `name` to the path of `folder` and resolves each `..`.
pub fn join(folder: &str, name: &str) -> String {
    let mut parts: Vec<&str> = folder.split('/').filter(|part| !part.is_empty()).collect();
    for part in name.split('/') {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

#[test]
fn a_dead_file_is_found() {
    let files = [
        ("src/lib.rs", "pub mod a;\nmod inner {\n    mod b;\n}\n// mod dead;\n"),
        ("src/a/mod.rs", "mod d;"),
        ("src/a/d.rs", ""),
        ("src/inner/b.rs", ""),
        ("src/dead.rs", ""),
    ];
    let files = files.into_iter().map(|(path, text)| (path.to_owned(), text.to_owned())).collect();
    let complaints = unreachable(&files, &["src/lib.rs".to_owned()]);
    assert_eq!(complaints.len(), 1, "{complaints:?}");
    assert!(complaints[0].starts_with("src/dead.rs"));
}
