//! Checks `tests/node/scenarios.md`, the table of scenarios. Each scenario must have a row,
//! and each row must name existing tests.

use crate::tidy::code::Code;
use std::collections::{BTreeMap, BTreeSet};

/// The path of the table.
pub const TABLE: &str = "tests/node/scenarios.md";

const SCENARIOS: u32 = 80;

/// Returns what is wrong with the table. `files` has the text of each Rust file by its path.
pub fn complaints(table: &str, files: &BTreeMap<String, String>) -> Vec<String> {
    let rows: Vec<_> = table.lines().filter_map(row).collect();
    let listed: BTreeSet<_> = rows.iter().map(|(number, _)| *number).collect();
    let absent = (1..=SCENARIOS)
        .filter(|number| !listed.contains(number))
        .map(|number| format!("{TABLE}: no row of {number}"));
    let twice = (rows.len() != listed.len()).then(|| format!("{TABLE}: a number has two rows"));
    absent
        .chain(twice)
        .chain(rows.iter().flat_map(|(number, shown)| unshown(*number, shown, files)))
        .collect()
}

/// Returns the number of a row, and the text of its last column.
fn row(line: &str) -> Option<(u32, &str)> {
    let cells: Vec<_> =
        line.strip_prefix('|')?.strip_suffix('|')?.split('|').map(str::trim).collect();
    let [number, _, shown] = cells.as_slice() else { return None };
    Some((number.parse().ok()?, shown))
}

fn unshown(number: u32, shown: &str, files: &BTreeMap<String, String>) -> Vec<String> {
    let tests = tests_in(shown);
    if tests.is_empty() {
        return vec![format!("{TABLE}: {number}: no test")];
    }
    let has_test = |text: &String, name: &str| Code::read(text).tests.iter().any(|it| it == name);
    let gone = tests
        .iter()
        .filter(|(path, name)| !files.get(*path).is_some_and(|text| has_test(text, name)));
    gone.map(|(path, name)| format!("{TABLE}: {number}: no test {name} in {path}")).collect()
}

/// Returns the path and the name of each test in a cell. Each test name belongs to the nearest path
/// before it.
fn tests_in(shown: &str) -> Vec<(&str, &str)> {
    let (mut path, mut tests) = ("", Vec::new());
    for word in shown.split('`').skip(1).step_by(2) {
        if word.contains('/') { path = word } else { tests.push((path, word)) }
    }
    tests
}

#[test]
fn a_scenario_without_a_test_is_found() {
    let text = "#[test]\nfn holds() {}\n#[tokio::test(start_paused = true)]\nasync fn holds_too() \
                {}\nfn helps() {}\n";
    let files = BTreeMap::from([("a/b.rs".to_owned(), text.to_owned())]);
    let found = |number, shown| unshown(number, shown, &files);
    assert_eq!(found(1, "`a/b.rs` `holds`, `holds_too`"), Vec::<String>::new());
    assert_eq!(found(1, "`a/b.rs` `helps`").len(), 1, "no test");
    assert_eq!(
        found(1, "`a/b.rs` `hold`, `holds`; `a/c.rs` `holds`").len(),
        2,
        "no such function, no such file"
    );
    assert_eq!(found(1, "somewhere").len(), 1);
    let rows = |numbers: std::ops::RangeInclusive<u32>| {
        numbers.map(|number| format!("| {number} | x | `a/b.rs` `holds` |\n"))
    };
    assert_eq!(complaints(&rows(1..=80).collect::<String>(), &files).len(), 0);
    assert_eq!(complaints(&rows(2..=80).collect::<String>(), &files).len(), 1, "one has no row");
}
