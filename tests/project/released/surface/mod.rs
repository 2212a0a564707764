//! Collects the names that users, scripts and other programs depend on, such as flags, routes and
//! metrics. Each release must accept every name of all earlier releases.
//!
//! Three modules collect today's names. [`programs`] reads the programs' arguments and
//! configuration, and [`node`] queries a running node. [`files`] reads the CRD, the charts, the
//! `.proto` files and the reference tables.

mod files;
mod node;
mod programs;

use crate::released::release::Release;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    fs,
};

/// The name suffix that marks a group of required arguments or fields. Adding an item to such a
/// group breaks existing callers.
const REQUIRED: &str = ": required";

/// Items by group.
pub type Surface = BTreeMap<String, BTreeSet<String>>;

/// The surface of this checkout.
pub async fn today() -> Surface {
    let groups = programs::groups().into_iter().chain(files::groups()).chain(node::groups().await);
    let surface: Surface = groups.map(|(group, items)| (group.to_owned(), items)).collect();
    let empty: Vec<_> =
        surface.iter().filter(|(_, items)| items.is_empty()).map(|(group, _)| group).collect();
    assert!(empty.is_empty(), "no names found for {empty:?}: adapt the code that reads them");
    surface
}

/// The text of a release's `surface.txt`.
pub fn text(commit: &str, surface: &Surface) -> String {
    let mut text = format!(
        "# Every name that users could depend on in release {commit}. Later releases keep each of \
         them.\n# Written by tests/project/released/record. Do not edit.\n"
    );
    for (group, items) in surface {
        let _ = writeln!(text, "\n[{group}]");
        text.extend(items.iter().flat_map(|item| [item, "\n"]));
    }
    text
}

fn read(text: &str) -> Surface {
    let mut surface = Surface::new();
    let mut group = String::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            Some(name) => name.clone_into(&mut group),
            None => drop(surface.entry(group.clone()).or_default().insert(line.to_owned())),
        }
    }
    surface
}

/// Returns a complaint for each name of the former release that no longer exists. Also complains if
/// one of that release's commands now requires an additional argument, or one of its fields an
/// additional subfield.
fn broken(commit: &str, released: &Surface, today: &Surface) -> Vec<String> {
    let none = BTreeSet::new();
    let mut complaints = Vec::new();
    for (group, items) in released {
        let now = today.get(group).unwrap_or(&none);
        if let Some(others) = group.strip_suffix(REQUIRED) {
            let others: Vec<_> = released
                .iter()
                .filter(|(name, _)| name.starts_with(others))
                .flat_map(|(_, items)| items)
                .collect();
            let new = now.difference(items).filter(|item| was_there(item, &others));
            complaints.extend(new.map(|item| {
                format!("{group}: '{item}' was not in release {commit}: give it a default")
            }));
        } else {
            // Each route takes a `/` at its end, whether it is written there or not.
            let lost =
                items.difference(now).filter(|item| !now.contains(item.trim_end_matches('/')));
            complaints.extend(lost.map(|item| {
                format!("{group}: '{item}' of release {commit} is gone: keep it as an alias")
            }));
        }
    }
    complaints
}

/// Whether the command or field that contains this item is among the released ones.
fn was_there(item: &str, released: &[&String]) -> bool {
    let parent = item.rsplit_once([' ', '.']).map_or(item, |(parent, _)| parent);
    released.iter().any(|known| known.split(": ").next() == Some(parent))
}

#[tokio::test]
async fn every_released_name_still_works() {
    let today = today().await;
    let complaints: Vec<_> = Release::all()
        .iter()
        .flat_map(|release| {
            let text = fs::read_to_string(release.surface()).expect("each release has a surface");
            broken(release.commit(), &read(&text), &today)
        })
        .collect();
    assert!(
        complaints.is_empty(),
        "{} incompatible change(s) since a release:\n  {}",
        complaints.len(),
        complaints.join("\n  ")
    );
}

#[test]
fn lost_and_newly_required_items_are_reported() {
    let surface = |group: &str, items: &[&str]| {
        (group.to_owned(), items.iter().map(|&item| item.to_owned()).collect())
    };
    let released = Surface::from([
        surface("cli", &["x", "x --a", "x --b"]),
        surface("cli: required", &["x --a"]),
    ]);
    assert_eq!(read(&text("abc", &released)), released);
    let found = |all: &[&str], required: &[&str]| {
        broken(
            "abc",
            &released,
            &Surface::from([surface("cli", all), surface("cli: required", required)]),
        )
        .len()
    };
    assert_eq!(found(&["x", "x --a", "x --b", "x --c", "y"], &["y --d"]), 0);
    assert_eq!(found(&["x", "x --a"], &[]), 1, "one is gone");
    assert_eq!(found(&["x", "x --a", "x --b"], &["x --a", "x --b"]), 1, "one is required now");
    assert_eq!(broken("abc", &released, &Surface::new()).len(), 3, "all are gone");
}
