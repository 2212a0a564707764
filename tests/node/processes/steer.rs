//! Tests `group0-operator local` with real nodes while a person changes its settings. The tests
//! cover a dry run, approval, cancellation, and a second upgrade after the cancellation. Another
//! test kills the operator at random moments.

use group0_core::random::Random;
use group0_operator::testing::crd::Phase;
use group0_testkit::{
    binary,
    local::{Folder, UPGRADE},
};
use std::{
    fs,
    process::{Child, Command},
    thread::sleep,
    time::Duration,
};

const OPERATOR: &str = env!("CARGO_BIN_EXE_group0-operator");

/// The upgrade must be complete before the test has killed this many operators. The limit is high
/// enough, because an upgrade takes only seconds, and the test lets later operators run longer
/// before it kills them.
const MOST_LIVES: u64 = 60;

fn with_spec(fields: &str) -> Folder {
    Folder::new(&format!("{UPGRADE}  # The whole cluster.\n{fields}"))
}

fn command(folder: &Folder) -> Command {
    folder.command(OPERATOR, binary::group0_node())
}

fn start(folder: &Folder) -> Child {
    folder.spawn(&mut command(folder))
}

/// Returns how often each node was started before its upgrade. If an operator is stopped
/// gracefully, it stops its nodes, too, and the next operator starts them again. If an operator
/// is killed, its nodes keep running.
fn starts(folder: &Folder) -> [usize; 3] {
    let log = |index| fs::read_to_string(folder.node_folder(index).join("log")).unwrap();
    [0, 1, 2].map(|index| log(index).matches("starting stage=use_pre_raft_procedures").count())
}

/// Runs a command that must succeed, and returns its output.
fn run(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    text
}

#[test]
fn a_dry_run_shows_every_step_and_changes_nothing() {
    let folder = with_spec("  dryRun: true\n");
    let text = run(&mut command(&folder));
    for line in [
        "safety check OneBudget: passed",
        "recreate pod db-2, then wait until all nodes see each other up",
        "pass the point of no return",
    ] {
        assert!(text.contains(line), "lacks '{line}': {text}");
    }
    let status = folder.status().unwrap();
    assert!(status.nodes.iter().all(|node| node.flag == Some(false)), "{status:#?}");
    assert_eq!(status.epoch, 0, "nothing is claimed");
    let set = fs::read_to_string(folder.dir().join("set.yaml")).unwrap();
    assert!(set.contains("flag: false") && set.contains("owner: \"\""), "nothing is owned: {set}");
}

#[tokio::test]
async fn a_supervised_run_waits_for_approval_and_can_be_cancelled_and_begun_again() {
    let folder = with_spec("  mode: Supervised\n");
    let mut operator = start(&folder);
    let waiting =
        folder.until("awaiting approval", |status| status.blocked_by == "AwaitingApproval").await;
    assert!(
        waiting.nodes.iter().all(|node| node.flag == Some(true))
            && waiting.point_of_no_return_at.is_none()
    );
    folder.set(OPERATOR, "cancel", "true");
    assert!(operator.wait().unwrap().success(), "{}", folder.log());
    let cancelled = folder.status().unwrap();
    assert_eq!(cancelled.phase, Phase::Cancelled);
    assert!(cancelled.nodes.iter().all(|node| node.flag == Some(false)));

    folder.set(OPERATOR, "cancel", "false");
    let mut operator = start(&folder);
    let again = folder
        .until("awaiting approval again", |status| status.blocked_by == "AwaitingApproval")
        .await;
    assert_ne!(again.run_id, waiting.run_id);
    folder.set(OPERATOR, "approvedRunID", &again.run_id);
    assert!(operator.wait().unwrap().success(), "{}", folder.log());
    let complete = folder.status().unwrap();
    let results: Vec<_> = complete.history.iter().map(|run| run.result.as_str()).collect();
    assert_eq!((complete.phase, results), (Phase::Complete, vec!["Cancelled", "Complete"]));
    assert!(
        fs::read_to_string(folder.file()).unwrap().contains("# The whole cluster."),
        "the user's file keeps its comments"
    );
    assert_eq!(
        fs::read_dir(folder.dir().join("backup").join(&complete.run_id)).unwrap().count(),
        3
    );
}

#[tokio::test]
async fn the_next_run_stops_nodes_of_a_killed_run_but_not_kept_ones() {
    let folder = with_spec("  paused: true\n");
    let mut operator = start(&folder);
    folder.until("seen by it", |status| status.nodes.len() == 3).await;
    operator.kill().unwrap();
    operator.wait().unwrap();
    assert_eq!(folder.processes().len(), 3, "nobody has told them to end");
    folder.set(OPERATOR, "dryRun", "true");
    let text = run(&mut command(&folder));
    assert_eq!(folder.processes().len(), 0);
    assert!(text.starts_with("db-0  127."), "where the nodes are is said first: {text}");

    run(command(&folder).arg("--keep-running"));
    run(&mut command(&folder));
    assert_eq!(folder.processes().len(), 3, "they were kept");
}

/// The number of rounds. `make resume ROUNDS=n` sets it.
fn rounds() -> u64 {
    std::env::var("GROUP0_RESUME_ROUNDS").ok().and_then(|text| text.parse().ok()).unwrap_or(1)
}

/// Returns how long each operator lives until the test kills it. Each lifetime is a minimum plus a
/// random time. The minimum grows from one operator to the next. The same `round` always has the
/// same lifetimes.
fn lifetimes(round: u64) -> impl Iterator<Item = Duration> {
    let mut random = Random::seeded(round);
    (0..MOST_LIVES).map(move |life| Duration::from_millis(60 + 20 * life + random.within(0..300)))
}

#[test]
fn a_killed_operator_is_resumed_by_the_next_one() {
    for round in 0..rounds() {
        let folder = with_spec("");
        let is_complete = || folder.status().is_some_and(|status| status.phase == Phase::Complete);
        let lives = lifetimes(round).take_while(|lifetime| {
            let mut operator = start(&folder);
            sleep(*lifetime);
            operator.kill().unwrap();
            operator.wait().unwrap();
            !is_complete()
        });
        let killed = lives.count() + 1;
        run(&mut command(&folder));
        let status = folder.status().unwrap();
        assert_eq!(
            status.history.len(),
            1,
            "round {round}: all operators must continue one run: {status:#?}"
        );
        assert!(status.epoch > 1, "round {round}: each operator has begun a term of its own");
        assert_eq!(
            starts(&folder),
            [2, 2, 2],
            "round {round}: each node was started, and then once again with the flag"
        );
        println!("round {round}: complete after {killed} operators were killed");
    }
}
