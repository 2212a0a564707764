//! Tests the planner with transcripts: files with commands and the expected output.
//! `UPDATE=1 cargo test --workspace --test plan` rewrites the expected output. `property.rs` tests
//! what must be true of every plan that the planner returns.
//!
//! A transcript is a list of blocks with an empty line between them. A block has commands, a line
//! `----`, and the output of the last command. Lines that begin with `#` before a block are
//! comments. `world/` implements the commands.

mod database_recovery;
mod fields;
mod generator;
mod property;
mod reference;
mod request;
mod world;

use group0_operator::testing::{
    plan::node_runbook,
    stored::journal::{StallClass, Step},
};
use std::{env, fmt::Write as _, fs, path::Path};
use world::World;

struct Block {
    comment: String,
    commands: Vec<String>,
    expected: String,
}

fn parse(text: &str) -> Vec<Block> {
    text.split("\n\n").filter(|block| !block.trim().is_empty()).map(parse_block).collect()
}

fn parse_block(block: &str) -> Block {
    let (input, expected) = block.trim_matches('\n').split_once("\n----").unwrap_or((block, ""));
    let (comments, commands): (Vec<_>, Vec<_>) =
        input.lines().filter(|l| !l.is_empty()).partition(|l| l.starts_with('#'));
    Block {
        comment: comments.into_iter().flat_map(|line| [line, "\n"]).collect(),
        commands: commands.into_iter().map(str::to_owned).collect(),
        expected: expected.trim().to_owned(),
    }
}

fn run(path: &Path) -> (String, String) {
    println!("{}", path.display());
    let text = fs::read_to_string(path).unwrap();
    let (mut expected, mut actual) = (String::new(), String::new());
    let mut world = World::default();
    for Block { comment, commands, expected: block } in parse(&text) {
        let output: String = commands.iter().map(|command| world.obey(command)).collect();
        let input = format!("{comment}{}\n----\n", commands.join("\n"));
        write!(expected, "{input}{block}\n\n").unwrap();
        write!(actual, "{input}{}\n\n", output.trim()).unwrap();
    }
    (expected, actual)
}

/// Checks that the manual has a page for each kind of stall and for each step of a recovery. The
/// operator's messages link to these pages.
#[test]
fn each_stall_and_each_step_has_its_page() {
    let classes =
        StallClass::ALL.iter().filter(|it| it.scylla_page().is_none()).map(ToString::to_string);
    for (class, page) in StallClass::ALL.iter().filter_map(|it| Some((it, it.scylla_page()?))) {
        let page = format!("{}/docs/{page}.md", env!("CARGO_MANIFEST_DIR"));
        assert!(
            fs::read_to_string(&page).unwrap().contains(&format!("`{class}`")),
            "{page}: {class}"
        );
    }
    for name in classes.chain(Step::ALL.iter().copied().chain([Step::Withdraw]).map(Step::name)) {
        let page = node_runbook(&name).replace(&format!("#{}", name.to_lowercase()), ".md");
        let text =
            fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(&page))
                .unwrap();
        let section = text.split("\n## ").find(|it| it.starts_with(&format!("{name}\n")));
        for part in ["**Cause:**", "**Operator:**", "**Fix:**", "**Risk:**"] {
            assert!(section.is_some_and(|it| it.contains(part)), "{page}: {name} lacks {part}");
        }
    }
}

#[test]
fn transcripts() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/node/plan/testdata");
    let (mut folders, mut paths) = (vec![folder], Vec::new());
    while let Some(folder) = folders.pop() {
        let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let (below, files): (Vec<_>, Vec<_>) = entries.partition(|path| path.is_dir());
        folders.extend(below);
        paths.extend(files);
    }
    paths.sort();
    assert!(!paths.is_empty());
    for path in paths {
        let (expected, actual) = run(&path);
        if env::var_os("UPDATE").is_some() {
            fs::write(&path, format!("{}\n", actual.trim_end())).unwrap();
        } else {
            assert!(
                expected == actual,
                "{}: expected\n{expected}\nbut it was\n{actual}",
                path.display()
            );
        }
    }
}
