//! Tests that a user finds the right command: by its help, its man page, `explain`, and the advice of others.

use crate::scenes::scene::{Scene, run};
use clap::CommandFactory as _;
use group0_operator::testing::cli::{args::Arguments, kubectl::args::Plugin};
use std::fs;

#[test]
fn each_command_has_examples_a_man_page_and_an_explanation() {
    let share = tempfile::tempdir().unwrap();
    assert_eq!(run(&["generate", share.path().to_str().unwrap()]).0, 0);
    for (program, start) in [(Arguments::command(), &[][..]), (Plugin::command(), &["kubectl"])] {
        for name in
            program.get_subcommands().filter(|it| !it.is_hide_set()).map(clap::Command::get_name)
        {
            let help = run(&[start, &[name, "--help"]].concat()).1;
            assert!(
                help.lines().all(|it| it.starts_with("Usage:") || it.chars().count() <= 96),
                "{help}"
            );
            let example = help.split_once("Examples:\n").unwrap().1.lines().next().unwrap().trim();
            assert!(run(&[start, &["explain", name]].concat()).1.contains(example), "{example}");
            let page = fs::read_to_string(
                share.path().join(format!("man/man1/{}-{name}.1", program.get_name())),
            );
            assert!(page.unwrap().contains(".SH EXAMPLES"), "{name}");
        }
    }
}

#[test]
fn a_lost_majority_leads_to_a_short_plan_that_changes_nothing() {
    let (replay, folder) = (
        Scene::load("2026.1.11/majority-lost-a").with_superuser().serve(),
        tempfile::tempdir().unwrap(),
    );
    let screen = replay.run("health", 1, &[]).1;
    let printed = screen.lines().find(|it| it.ends_with("--dry-run")).unwrap();
    let journal = folder.path().join("journal");
    let more =
        ["--restart", "false", "--configure", "false", "--journal", journal.to_str().unwrap()];
    let line: Vec<_> =
        printed.split_whitespace().skip(1).filter(|it| *it != "--ssh").chain(more).collect();
    let (code, plan, _) = run(&line);
    assert!(
        code == 0
            && plan.lines().count() < 60
            && plan.contains("point of no return")
            && !plan.contains("cqlsh"),
        "{plan}"
    );
    assert!(run(&[&line[..], &["--show-commands"]].concat()).1.contains("cqlsh"));
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
    assert!(replay.requests().iter().all(|it| {
        ["SELECT ", "GET ", "read_barrier", "rehearsal' IF value = 'never'"]
            .iter()
            .any(|read| it.contains(read))
    }));
}

#[test]
fn a_wrong_host_id_leads_to_the_right_ones() {
    let replay = Scene::load("2026.2.5/majority-lost").serve();
    let text =
        replay.run("recovery-plan", 1, &["--lost", "31244002-ce8e-439e-8078-f190a9c9deb5"]).1;
    assert!(text.contains("add their host ids") && !text.contains("support"), "{text}");
}
