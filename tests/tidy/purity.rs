//! Checks that the core and the planner stay pure, by searching their code for forbidden names. The
//! core must not access the operating system, and the planner must not use an API client.
//!
//! The check first expands `use` trees into full paths, so that `use std::{fs, io}` counts as
//! `std::fs`.

use crate::source::code_of;

/// Names that are forbidden in the core. The core must not use the system's clock, files, network,
/// environment or random numbers, and must not depend on the iteration order of hash maps.
const CORE: [&str; 17] = [
    "tokio",
    "tonic",
    "redb",
    "axum",
    "std::fs",
    "std::env",
    "std::thread",
    "std::process",
    "std::net::TcpStream",
    "std::net::TcpListener",
    "std::net::UdpSocket",
    "Instant",
    "SystemTime",
    "HashMap",
    "HashSet",
    "getrandom",
    "thread_rng",
];

/// Names that are forbidden in the planner, which computes a plan from its arguments alone.
const PLAN: [&str; 14] = [
    "tokio",
    "tonic",
    "kube::Client",
    "kube::Api",
    "kube::client",
    "kube::api::Api",
    "std::fs",
    "std::env",
    "std::process",
    "std::net::TcpStream",
    "std::net::TcpListener",
    "std::net::UdpSocket",
    "Instant",
    "SystemTime",
];

/// Returns complaints about forbidden names in a file of the core.
pub fn core(path: &str, text: &str) -> Vec<String> {
    forbidden(path, text, &CORE, "the core is one step function: it comes in as an argument")
}

/// Returns complaints about forbidden names in a file of the planner.
pub fn plan(path: &str, text: &str) -> Vec<String> {
    forbidden(path, text, &PLAN, "the planner decides without doing: it comes in as an argument")
}

fn forbidden(path: &str, text: &str, words: &[&str], why: &str) -> Vec<String> {
    let code = code_of(text);
    let named: Vec<String> = use_paths(&code).into_iter().chain(inline_paths(&code)).collect();
    words
        .iter()
        .filter(|word| named.iter().any(|path| names(path, word)))
        .map(|word| format!("{path}: names {word}; {why}"))
        .collect()
}

/// Whether the path contains `word`. A `word` of several segments must be at the beginning of the
/// path.
fn names(path: &str, word: &str) -> bool {
    let segments: Vec<&str> = path.split("::").collect();
    let wanted: Vec<&str> = word.split("::").collect();
    if wanted.len() == 1 { segments.contains(&word) } else { segments.starts_with(&wanted) }
}

/// Returns every path in every `use` of the code, with braces written out.
pub fn use_paths(code: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for (at, _) in code.match_indices("use ") {
        if code[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_') {
            continue;
        }
        let tree: String = code[at + 4..].chars().take_while(|&c| c != ';').collect();
        expand("", &tree, &mut paths);
    }
    paths
}

fn expand(prefix: &str, tree: &str, paths: &mut Vec<String>) {
    for branch in branches(tree) {
        let branch = branch.trim();
        match branch.find('{') {
            Some(open) if branch.ends_with('}') => {
                expand(
                    &format!("{prefix}{}", branch[..open].trim()),
                    &branch[open + 1..branch.len() - 1],
                    paths,
                );
            }
            _ => paths.push(
                format!("{prefix}{}", branch.split(" as ").next().unwrap_or(branch).trim())
                    .trim_start_matches("::")
                    .to_owned(),
            ),
        }
    }
}

/// Splits a `use` tree at the commas outside of braces.
fn branches(tree: &str) -> Vec<&str> {
    let (mut depth, mut start, mut found) = (0, 0, Vec::new());
    for (at, c) in tree.char_indices() {
        match c {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => {
                found.push(&tree[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    found.push(&tree[start..]);
    found.into_iter().filter(|branch| !branch.trim().is_empty()).collect()
}

/// Returns every path in the code, such as `a::b::c` or a single word.
pub fn inline_paths(code: &str) -> Vec<String> {
    let word = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    code.split(|c| !word(c))
        .map(|path| path.trim_matches(':').to_owned())
        .filter(|path| !path.is_empty())
        .collect()
}

#[test]
fn what_the_core_may_not_name_is_found() {
    for bad in [
        "use tokio::sync::mpsc;",
        "use std::{collections::{BTreeMap, HashMap}, fmt};",
        "use std::{fmt, fs};",
        "use std::net::{SocketAddr, TcpStream};",
        "let now = std::time::Instant::now();",
        "let x = std::env::var(\"A\");",
        "use std::time::{Duration, SystemTime as Clock};",
    ] {
        assert_eq!(core("a.rs", bad).len(), 1, "{bad}");
    }
}

#[test]
fn what_the_core_may_name_is_not() {
    for good in [
        "use std::{net::SocketAddr, time::Duration};",
        "//! No tokio and no HashMap here\n/* std::fs */",
        "let text = \"std::fs\";",
        "use crate::{gossip::Endpoint, io::Effects}; let fs = 1;",
    ] {
        assert!(core("a.rs", good).is_empty(), "{good}");
    }
}

#[test]
fn what_the_planner_may_not_name_is_found() {
    assert_eq!(plan("a.rs", "use kube::{Client, CustomResource};").len(), 1);
    assert_eq!(plan("a.rs", "use std::net::TcpStream;").len(), 1);
    assert!(plan("a.rs", "use kube::CustomResource; use std::net::IpAddr;").is_empty());
}
