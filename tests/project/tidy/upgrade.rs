//! Keeps the steps and the checks of a run on ScyllaDB the same for all platforms.

use crate::tidy::circles::{absolute, is_ours, module};
use crate::tidy::code::Code;

pub const FOLDER: &str = "src/scylla/upgrade/";

/// Each part imports only those before it.
const PARTS: [&str; 7] = ["reason", "context", "checks", "wording", "steps", "policy", "drivers"];

/// The signs of an option, a field of the spec, a stored format, a platform, and a text for a terminal.
const OF_ONE_CALLER: [&str; 6] =
    [" --", "input.request", "Journal", "Platform", "Inventory::", "Notice::"];

fn part(path: &[String]) -> Option<usize> {
    let path = format!("src/{}", path.join("/"));
    let name = path.strip_prefix(FOLDER)?.split('/').next()?;
    PARTS.iter().position(|part| *part == name)
}

pub fn complaints(file: &str, text: &str) -> Vec<String> {
    let from = module(file.trim_start_matches("src/"));
    let Some(own) = part(&from) else { return Vec::new() };
    let mut found = Vec::new();

    for path in Code::of_product(text).paths.iter().filter(|path| is_ours(path)) {
        if part(&absolute(&from, path)) > Some(own) {
            found.push(format!("{file} names {path}, which is not below {}", PARTS[own]));
        }
    }

    if matches!(PARTS[own], "checks" | "steps") {
        for sign in OF_ONE_CALLER.iter().filter(|sign| text.contains(**sign)) {
            found.push(format!("{file} has '{sign}': ask the policy, or return a reason"));
        }
    }

    found
}

#[test]
fn a_step_that_knows_its_caller_is_found() {
    let found = |file: &str, code: &str| complaints(&format!("{FOLDER}{file}"), code).len();
    assert_eq!(found("steps/a.rs", "fn f() { super::super::drivers::decide() }"), 1);
    assert_eq!(found("checks/a.rs", "fn f() { input.request.is_cancelled }"), 1);
    assert_eq!(
        found("drivers/a.rs", "fn f() { super::super::steps::f(input.request.is_cancelled) }"),
        0
    );
}
