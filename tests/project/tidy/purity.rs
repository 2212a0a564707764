//! Checks that the core and the planner stay pure, by searching their code for forbidden names. The
//! core must not access the operating system, and the planner must not use an API client.

use crate::tidy::code::Code;

/// Ways to the clock, files, network, environment and processes of the system.
const SYSTEM: &str = "tokio tonic std::fs std::env std::process std::net::TcpStream \
    std::net::TcpListener std::net::UdpSocket Instant SystemTime";
/// The core must also use no random numbers, and must not depend on the order of hash maps.
const CORE: &str = "redb axum std::thread HashMap HashSet getrandom thread_rng";
/// The planner computes a plan from its arguments alone.
const PLAN: &str = "kube::Client kube::Api kube::client kube::api::Api";

/// Returns complaints about forbidden names in a file of the core.
pub fn core(path: &str, text: &str) -> Vec<String> {
    let why = "the core is one step function: it comes in as an argument";
    forbidden(path, &Code::read(text), CORE, why)
}

/// Returns complaints about forbidden names in a file of the planner.
pub fn plan(path: &str, text: &str) -> Vec<String> {
    let why = "the planner decides without doing: it comes in as an argument";
    forbidden(path, &Code::of_product(text), PLAN, why)
}

fn forbidden(path: &str, code: &Code, words: &str, why: &str) -> Vec<String> {
    SYSTEM
        .split(' ')
        .chain(words.split(' '))
        .filter(|word| code.paths.iter().any(|path| names(path, word)))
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
