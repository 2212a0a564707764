//! Checks that the manual's generated tables match the source code.
//! `UPDATE=1 cargo test --workspace --test plan` regenerates them.

use crate::fields;
use group0_operator::testing::{
    group0_node::guard::{Guard, GuardTiming},
    plan::blocker::{Blocker, Ends},
};
use std::{env, fmt::Write as _, fs, path::Path};

/// The sections of `docs/operator/reasons.md`, each with who ends the wait.
const SECTIONS: [(Ends, &str); 4] = [
    (Ends::ByDecision, "A person decides"),
    (Ends::ByRepair, "A person has to repair something"),
    (Ends::AsSpecified, "Intended"),
    (Ends::ByItself, "The cluster, or the operator's next attempt"),
];

/// Returns the text of a doc comment as a cell of a Markdown table. Removes the space after `///`
/// and the last full stop.
fn cell(text: &str) -> String {
    text.trim().trim_end_matches('.').replace('|', "\\|")
}

fn reasons() -> String {
    let mut text = String::new();
    for (ends, title) in SECTIONS {
        write!(text, "### {title}\n\n| reason | it means | it ends |\n|---|---|---|\n").unwrap();
        for (code, _, meaning) in Blocker::REFERENCE.iter().filter(|(_, by, _)| *by == ends) {
            let (meaning, end) = meaning
                .split_once(". Ends ")
                .unwrap_or_else(|| panic!("{code}: its comment does not say when it ends"));
            writeln!(text, "| `{code}` | {} | {} |", cell(meaning), cell(end)).unwrap();
        }
        text.push('\n');
    }
    text
}

fn guards() -> String {
    let mut text =
        "| check | must hold | asked again before | override |\n|---|---|---|---|\n".to_owned();
    for guard in Guard::ALL {
        let again = match guard.timing() {
            GuardTiming::EachRestart => "each pod, the point of no return",
            GuardTiming::StartAndNoReturn => "the point of no return",
            GuardTiming::Start => "",
        };
        let may_be_overridden = if guard.may_be_overridden() { "yes" } else { "no" };
        writeln!(
            text,
            "| `{}` | {} | {again} | {may_be_overridden} |",
            guard.name(),
            cell(guard.meaning())
        )
        .unwrap();
    }
    text
}

/// Compares the generated section `name` of a manual page with `expected`. If the environment
/// variable `UPDATE` is set, overwrites the section with `expected` instead.
fn check(page: &str, name: &str, expected: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(page);
    let text = fs::read_to_string(&path).unwrap();
    let (begin, end) = (format!("<!-- generated: {name} -->\n"), format!("<!-- end: {name} -->\n"));
    let parts =
        text.split_once(&begin).and_then(|(before, rest)| Some((before, rest.split_once(&end)?)));
    let (before, (present, after)) = parts.unwrap_or_else(|| panic!("{page}: no marks of {name}"));
    let expected = format!("\n{}\n\n", expected.trim());
    if env::var_os("UPDATE").is_some() {
        fs::write(&path, format!("{before}{begin}{expected}{end}{after}")).unwrap();
    } else {
        assert!(
            present == expected,
            "{page}: the table {name} differs from the source: run UPDATE=1 cargo test \
             --workspace --test plan"
        );
    }
}

#[test]
fn the_manual_has_every_reason() {
    check("operator/reasons.md", "reasons", &reasons());
}

#[test]
fn the_manual_has_every_command() {
    check(
        "operator/commands.md",
        "commands",
        &group0_operator::testing::cli::generated::reference(),
    );
}

#[test]
fn the_manual_has_every_guard() {
    check("operator/guards.md", "guards", &guards());
}

#[test]
fn the_manual_has_every_field() {
    for part in ["spec", "status"] {
        check("operator/group0upgrade.md", part, &fields::table(part));
    }
}
