//! Checks the commands of the manual and of the README.

use clap::Parser as _;
use group0_operator::testing::cli::args::Arguments;
use std::{env, fs, os::unix::fs::symlink, path::Path, process::Command};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const PROGRAM: &str = env!("CARGO_BIN_EXE_group0-operator");

/// Returns the arguments of each call of our program in the blocks of a page. Bash splits the words.
fn calls(page: &str) -> Vec<Vec<String>> {
    let blocks = page.split("```").skip(1).step_by(2).filter(|it| it.starts_with("sh\n"));
    let text = blocks.collect::<String>().replace("\\\n", " ").replace("target/debug/", "");
    let text = text.replace("kubectl group0", "group0-operator kubectl");
    let text = text.replace("HOST_ID", "31244002-ce8e-439e-8078-f190a9c9deb5");
    let lines = text.lines().filter_map(|line| line.trim().strip_prefix("group0-operator "));
    let words = |line: &str| {
        let call = line.split(" && ").next().unwrap().split(" | ").next().unwrap();
        let script = format!("NS=default NAME=demo; printf '%s\\n' group0-operator {call}");
        let output = Command::new("bash").args(["-c", &script]).output().unwrap();
        String::from_utf8(output.stdout).unwrap().lines().map(Into::into).collect()
    };
    lines.map(words).collect()
}

#[test]
fn each_command_of_ours_is_valid() {
    let summary = fs::read_to_string(Path::new(ROOT).join("docs/SUMMARY.md")).unwrap();
    let pages =
        summary.split("](").skip(1).map(|it| format!("docs/{}", it.split(')').next().unwrap()));
    let mut count = 0;
    for page in pages.chain(["README.md".into()]) {
        for call in calls(&fs::read_to_string(Path::new(ROOT).join(&page)).unwrap()) {
            let parsed = Arguments::try_parse_from(&call);
            assert!(parsed.is_ok(), "{page}: {call:?}: {}", parsed.unwrap_err());
            count += 1;
        }
    }
    assert!(count > 30, "only {count} commands were found");
}

/// Runs the blocks of this text in a folder that looks like a built checkout, and compares the output.
fn follow(text: &str) {
    let (folder, built) = (tempfile::tempdir().unwrap(), Path::new(PROGRAM).parent().unwrap());
    let path = |name| folder.path().join(name);
    fs::create_dir(path("target")).unwrap();
    fs::create_dir(path("examples")).unwrap();
    symlink(built, path("target/debug")).unwrap();
    for name in ["examples/upgrade.yaml", "examples/dead-node.json"] {
        fs::copy(Path::new(ROOT).join(name), path(name)).unwrap();
    }
    fs::write(path("page.md"), text).unwrap();
    let mut command = Command::new(Path::new(ROOT).join("tests/support/follow"));
    command.env("PATH", format!("{}:{}", built.display(), env::var("PATH").unwrap()));
    let output = command.arg(path("page.md")).arg(folder.path()).output().unwrap();
    let said = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&said));
}

#[test]
fn the_readme_shows_what_health_prints() {
    let part = include_str!("../../../README.md").split("\n## ").find(|it| it.contains("--from"));
    // The cluster has a problem, so the exit code must be 1.
    follow(&part.unwrap().replace("dead-node.json\n", "dead-node.json || [ $? = 1 ]\n"));
}

#[test]
fn an_upgrade_runs_on_one_machine_as_its_page_says() {
    follow(include_str!("../../../docs/node/run-locally.md"));
}

#[test]
fn the_runbook_shows_the_loss_of_its_recording() {
    let page = include_str!("../../../docs/scylladb/recover.md");
    let call = calls(include_str!("../../../docs/scylladb/recover-reference.md"))
        .into_iter()
        .rfind(|call| call.contains(&"--from".into()))
        .unwrap();
    let output = Command::new(PROGRAM).args(&call[1..]).current_dir(ROOT).output().unwrap();
    let loss = "shop.rows: 12.5 % of the tokens are certainly lost";
    assert!(
        page.contains(loss) && String::from_utf8_lossy(&output.stdout).contains(loss),
        "{output:?}"
    );
}

#[test]
fn the_short_help_has_the_usual_options_and_the_long_one_all() {
    for command in ["upgrade", "roll", "recover", "health"] {
        let [short, long] = ["-h", "--help"].map(|it| super::scene::run(&[command, it]).1);
        let options =
            short.lines().filter(|it| it.starts_with("      --") || it.starts_with("  -"));
        assert!(options.count() <= 14 && short.contains("Examples:"), "{short}");
        assert!(!short.contains("--api-port") && long.contains("--api-port"), "{command}");
    }
}

#[test]
fn explain_knows_the_terms() {
    for (term, title) in [
        ("voters", "Voter and majority"),
        ("Group 0", "Group 0"),
        ("rollback", "The upgrade to Raft"),
    ] {
        assert!(super::scene::run(&["explain", term]).1.starts_with(title), "{term}");
    }
}
