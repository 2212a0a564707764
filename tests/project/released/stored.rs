//! Tests that the current programs can start clusters from data written by former releases. All
//! data must still be there, and the upgrade of each cluster must complete.
//!
//! Each archive is the folder of a `group0-operator local` cluster after a power failure. It
//! contains the databases of the nodes, and the operator's status and template. Two text files
//! beside the archive list the stored state of each node and the rows of the schema. The test
//! starts the operator in paused mode, and compares the running nodes with these two files. Then
//! the operator continues the upgrade.

use crate::released::{
    local::{Local, NODES},
    release::{Programs, Release},
};
use group0_node::cql::client::Answer;
use group0_operator::testing::crd::{Group0UpgradeStatus, Phase};
use group0_testkit::cluster::{Node, WAIT_MAX, same_schema};
use std::{
    fmt::Write as _,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// The pause between two reads of the nodes' state.
const PAUSE: Duration = Duration::from_millis(20);

/// The states in which clusters are recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The upgrade has not begun.
    Before,
    /// One node has the Raft settings.
    Rolling,
    /// All nodes have the Raft settings, and their upgrade is held back until a human approves.
    Held,
    /// The upgrade is complete.
    Complete,
    /// One node is permanently lost. The others store the plan of a recovery and are in recovery.
    Recovering,
}

impl State {
    /// The name of its files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::Rolling => "rolling",
            Self::Held => "held",
            Self::Complete => "complete",
            Self::Recovering => "recovering",
        }
    }

    /// The file with the cluster.
    pub fn archive(self) -> String {
        format!("{}.tar.gz", self.name())
    }

    /// The file with the stored state of each node.
    pub fn nodes(self) -> String {
        format!("{}.nodes.txt", self.name())
    }

    /// The file with the rows of the schema.
    pub fn rows(self) -> String {
        format!("{}.schema.txt", self.name())
    }
}

/// The rows of one node's schema, one line each.
pub async fn rows(node: &Node) -> String {
    node.schema().await.map_or_else(|error| error.to_string(), |rows| rows.join("\n") + "\n")
}

/// An operator records the end of its run only after it has fenced every node.
pub fn is_over(status: &Group0UpgradeStatus) -> bool {
    status.phase == Phase::Complete && status.blocked_by.is_empty() && status.completed_at.is_some()
}

async fn continues(state: State) {
    for release in Release::all() {
        let today = Programs::today();
        let mut local = Local::unpacked(&release.path(&state.archive()), &today);
        let recorded = local.folder.status().expect("the operator had written a status");
        local.folder.set(&today.operator, "paused", "true");
        local.start(&today);
        opens(&local, &release, state).await;
        let starts = starts(&local).await;
        if state == State::Held {
            local.folder.set(&today.operator, "approvedRunID", &recorded.run_id);
        }
        local.folder.set(&today.operator, "paused", "false");
        let ended = local.folder.until("complete", is_over).await;
        assert_eq!(ended.run_id, recorded.run_id, "today's operator continues the recorded run");
        let runs: Vec<_> = ended
            .history
            .iter()
            .map(|run| (run.result.as_str(), run.run_id.starts_with(&ended.run_id)))
            .collect();
        let recovery = (state == State::Recovering).then_some(("Recovered", true));
        assert_eq!(
            runs,
            recovery.into_iter().chain([("Complete", true)]).collect::<Vec<_>>(),
            "{:#?}",
            ended.history
        );
        if state != State::Recovering {
            restarted_once(&starts, &self::starts(&local).await);
        }

        // A node purges old deletions 30 s after its start, which a run on a busy machine can outlast.
        let found = same_schema(local.nodes()).await.join("\n") + "\n";
        let expected = release.text(&state.rows());
        let is_kept = |line: &&str| !line.contains("] deleted@") || found.contains(line);
        let expected: String = expected.split_inclusive('\n').filter(is_kept).collect();
        assert_rows(&release, state, &expected, &found);
        takes_changes(&local).await;
    }
}

/// Checks that each node has exactly the recorded state and the recorded rows.
async fn opens(local: &Local, release: &Release, state: State) {
    let expected = release.text(&state.nodes());
    let begin = Instant::now();
    let mut stored = local.stored().await;
    while stored != expected && begin.elapsed() < WAIT_MAX / 12 {
        sleep(PAUSE).await;
        stored = local.stored().await;
    }
    assert_eq!(stored, expected, "{} {state:?}: the stored state of the nodes", release.commit());
    for (_, node) in local.alive() {
        assert_rows(release, state, &release.text(&state.rows()), &rows(node).await);
    }
}

fn assert_rows(release: &Release, state: State, expected: &str, found: &str) {
    let only = |one: &str, other: &str| {
        let lines = one.lines().filter(|line| !other.lines().any(|known| known == *line));
        lines.take(5).fold(String::new(), |mut text, line| {
            let _ = writeln!(text, "  {line}");
            text
        })
    };
    let (lost, new) = (only(expected, found), only(found, expected));
    assert!(
        expected == found,
        "{} {state:?}: the schema differs\nlost:\n{lost}new:\n{new}",
        release.commit()
    );
}

/// Returns for each node whether `consistent_cluster_management` is enabled, and the generation of
/// its process.
async fn starts(local: &Local) -> Vec<(bool, u64)> {
    let mut starts = Vec::new();
    for (_, node) in local.alive() {
        let status = node.until("to answer", |status| !status.host_id.is_empty()).await;
        starts.push((status.flag == Some(true), status.generation));
    }
    starts
}

/// Checks that the operator restarted exactly those nodes that did not have
/// `consistent_cluster_management` enabled. For each node, `before` contains the value of this flag
/// and the node's gossip generation, which grows with each start.
fn restarted_once(before: &[(bool, u64)], after: &[(bool, u64)]) {
    assert_eq!((before.len(), after.len()), (NODES, NODES));
    for (index, ((had_flag, before), (_, after))) in before.iter().zip(after).enumerate() {
        assert_eq!(
            *had_flag,
            before == after,
            "db-{index} is restarted for the flag, and only for it"
        );
    }
}

async fn takes_changes(local: &Local) {
    let mut client = local.nodes()[0].client().await;
    for change in ["ALTER TABLE shop.orders ADD later int", "DROP TABLE shop.customers"] {
        let answer = client.query(change).await;
        assert!(matches!(answer, Ok(Answer::SchemaChange(_))), "{change}: {answer:?}");
    }
    let rows = same_schema(local.nodes()).await;
    assert!(rows.iter().any(|row| row.contains("later")), "every node has the new column");
}

#[tokio::test]
async fn an_upgrade_begins_on_stored_nodes() {
    continues(State::Before).await;
}

#[tokio::test]
async fn a_stored_roll_continues_with_the_next_node() {
    continues(State::Rolling).await;
}

#[tokio::test]
async fn a_stored_held_cluster_proceeds_after_approval() {
    continues(State::Held).await;
}

#[tokio::test]
async fn a_stored_complete_cluster_is_not_restarted() {
    continues(State::Complete).await;
}

#[tokio::test]
async fn a_stored_recovery_is_completed() {
    continues(State::Recovering).await;
}
