//! Runs one application for each CQL driver. The applications change the schema while nodes
//! restart.
//!
//! Each application is a program with the arguments `NAME ADDRESS…`. It connects to all addresses
//! and uses the driver's default retry policy. If the nodes ask for a password, it logs in with the
//! variables `CQL_USERNAME` and `CQL_PASSWORD`. In a loop it creates the tables `w.NAME_1`,
//! `w.NAME_2` and so on, and adds the column `wide` to each. It also drops every second table. No
//! statement is idempotent, and the application never repeats a statement. The application prints
//! these lines:
//!
//! ```text
//! connected
//! done create|alter|drop TABLE
//! failed create|alter|drop TABLE REASON
//! sees TABLE COLUMN…
//! ```
//!
//! When it receives a line on standard input, the application reads the driver's schema
//! metadata anew, prints `sees` for each table, and exits.

use crate::clients::drivers::Program;
use group0_testkit::cluster::{
    PASSWORD, USERNAME, WAIT_MAX,
    workload::{Acknowledged, Known},
};
use std::{collections::BTreeSet, process::Stdio};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
    sync::watch,
    task::JoinHandle,
    time::timeout,
};

/// Substrings of three errors: the table already exists, the column already exists, and the table
/// is missing. An application gets such an error only if a driver or a node has repeated the
/// application's schema change.
const REPEATED: [&str; 3] = ["already exist", "an existing column", "unconfigured table"];

/// The results that an application has printed.
#[derive(Debug, Default)]
pub struct Report {
    pub acknowledged: Acknowledged,
    pub done: usize,
    /// The lines of the failed changes.
    pub failed: Vec<String>,
    tables: BTreeSet<String>,
    columns: BTreeSet<String>,
}

impl Report {
    /// Records a line of the application.
    fn line(&mut self, line: &str) {
        let mut words = line.splitn(4, ' ');
        let mut word = || words.next().unwrap_or_default();
        let known = match (word(), word()) {
            ("sees", table) => {
                self.tables.insert(table.to_owned());
                let columns = line.split(' ').skip(2);
                self.columns.extend(columns.map(|column| format!("{table} {column}")));
                return;
            }
            ("done", "create") => Some(Known::Created),
            ("done", "alter") => Some(Known::Widened),
            ("done", "drop") => Some(Known::Dropped),
            ("failed", "create") => None,
            ("failed", "alter") => Some(Known::Widening),
            ("failed", "drop") => Some(Known::Dropping),
            _ => unreachable!("no such line: {line}"),
        };
        if let Some(known) = known {
            self.acknowledged.record(word(), known);
        }
        if line.starts_with("done") {
            self.done += 1;
        } else {
            self.failed.push(line.to_owned());
        }
    }

    /// The failures that show that a change was carried out twice.
    pub fn repeated(&self) -> Vec<&String> {
        let is_repeated = |line: &&String| REPEATED.iter().any(|part| line.contains(part));
        self.failed.iter().filter(is_repeated).collect()
    }

    /// The acknowledged changes that the driver's schema metadata lacks.
    pub fn unseen(&self) -> Vec<(&String, &Known)> {
        self.acknowledged.lost(&self.tables, &self.columns)
    }
}

/// A running application. It is killed when this value is dropped.
pub struct Application {
    name: &'static str,
    process: Child,
    input: ChildStdin,
    reading: JoinHandle<Report>,
    done: watch::Receiver<usize>,
}

impl Application {
    /// Starts a program and waits until it has connected.
    pub async fn start((name, command): Program, addresses: &[String]) -> Self {
        let mut command = Command::from(command);
        command.args(addresses).stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        command.env("CQL_USERNAME", USERNAME).env("CQL_PASSWORD", PASSWORD);
        let mut process = command.spawn().expect("its interpreter is installed");
        let input = process.stdin.take().expect("it is piped");
        let mut lines = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let first = timeout(WAIT_MAX, lines.next_line()).await.expect("it connects in time");
        assert_eq!(first.expect("text").as_deref(), Some("connected"), "{name}");
        let (count, done) = watch::channel(0);
        Self { name, process, input, reading: tokio::spawn(read(lines, count)), done }
    }

    /// The name of the application.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Waits until `more` further changes were acknowledged.
    pub async fn acknowledged(&self, more: usize) {
        let mut done = self.done.clone();
        let goal = *done.borrow() + more;
        let reached = timeout(WAIT_MAX, done.wait_for(|done| *done >= goal)).await;
        assert!(
            matches!(reached, Ok(Ok(_))),
            "{}: {} changes were acknowledged, and {goal} were expected",
            self.name,
            *self.done.borrow()
        );
    }

    /// Stops the application and returns its report.
    pub async fn stop(mut self) -> Report {
        self.input.write_all(b"stop\n").await.expect("it reads");
        let ended = timeout(WAIT_MAX, self.process.wait()).await.expect("it ends when told");
        assert!(ended.expect("a child can be waited for").success(), "{} failed", self.name);
        self.reading.await.expect("its output is readable")
    }
}

async fn read(mut lines: Lines<BufReader<ChildStdout>>, count: watch::Sender<usize>) -> Report {
    let mut report = Report::default();
    while let Some(line) = lines.next_line().await.expect("text") {
        report.line(&line);
        count.send_replace(report.done);
    }
    report
}

#[test]
fn a_report_shows_lost_and_repeated_changes() {
    let mut report = Report::default();
    for line in [
        "done create t1",
        "done alter t1",
        "done create t2",
        "failed alter t2 it conflicts with an existing column",
        "done create t3",
        "done drop t3",
        "failed create t4 connection closed",
        "sees t1 a b",
        "sees t2 a b wide",
    ] {
        report.line(line);
    }
    assert_eq!((report.done, report.failed.len()), (5, 2));
    assert_eq!(report.repeated(), ["failed alter t2 it conflicts with an existing column"]);
    assert_eq!(report.unseen(), [(&"t1".to_owned(), &Known::Widened)]);
    report.line("sees t1 a b wide");
    assert!(report.unseen().is_empty());
}
