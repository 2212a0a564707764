//! The lines that an administrator would read first about a node that does not serve. The platforms
//! collect them, and every screen quotes the same ones.

use crate::crd::{Diagnostic, Level};
use regex::Regex;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::LazyLock};

/// The most nodes that are diagnosed in one reading. Each costs several requests.
pub(crate) const DIAGNOSED_MAX: usize = 10;
/// The lines of a log that are searched. A start of ScyllaDB logs more, and so hides older errors.
pub(crate) const LOG_LINES: u16 = 400;

/// The limit of the CRD.
const LINES_MAX: usize = 8;
/// The most lines that are quoted from a log without errors.
const LAST_LINES: usize = 2;

/// These lines repeat the server's arguments, which may have a secret.
pub(crate) const ECHOES: [&str; 2] = ["command used:", "parsed command line options:"];

/// The last line of a ScyllaDB process that has ended in order. Its errors explain no later outage.
const ORDERLY_END: &str = "shutdown complete";

/// These lines follow each stop of a peer, or repeat the state of the unit.
const ROUTINE: [&str; 5] = [
    "connection dropped: recv: Connection reset by peer",
    ".service: Main process exited",
    ".service: Failed with result",
    ".service: Consumed",
    "Failed to start ",
];

#[expect(clippy::expect_used, reason = "the pattern is constant, and a test uses it")]
static ERROR: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"\b(ERROR|FATAL|CRIT)\b|(^|\s)[Ee]rror:|Startup failed|Bad configuration|Aborting|Assertion `|Segmentation fault|panicked|No space left|not expected\)";
    Regex::new(pattern).expect("the pattern is valid")
});

/// The diagnostics of one node, the worst first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnostics(Vec<Diagnostic>);

impl FromIterator<Diagnostic> for Diagnostics {
    fn from_iter<T: IntoIterator<Item = Diagnostic>>(lines: T) -> Self {
        let mut lines = Vec::from_iter(lines);
        lines.sort_by_key(|line| line.level);

        // An event often repeats a condition of its pod.
        let mut known = BTreeSet::new();
        lines.retain(|line| known.insert(line.message.clone()));
        lines.truncate(LINES_MAX);
        Self(lines)
    }
}

impl Diagnostics {
    pub(crate) fn lines(&self) -> &[Diagnostic] {
        &self.0
    }

    /// Returns a reason why the node cannot run now.
    pub(crate) fn fault(&self) -> Option<&Diagnostic> {
        self.0.first().filter(|line| line.is_fault())
    }

    /// Whether the server of the node, or the Kubernetes node that its pod needs, may be gone.
    pub(crate) fn may_lack_server(&self) -> bool {
        let hints_at_loss = |line: &Diagnostic| match line.source.as_str() {
            KUBERNETES_NODE | "scheduler" | "ssh" => true,
            "volume" => line.is_fault(),
            _ => false,
        };
        self.0.iter().any(hints_at_loss)
    }

    /// Returns the worst line, unless all are plain facts.
    pub(crate) fn worst(&self) -> Option<&Diagnostic> {
        self.0.first().filter(|line| line.level != Level::Info)
    }
}

/// The source of the lines about the Kubernetes node of a pod.
pub(crate) const KUBERNETES_NODE: &str = "Kubernetes node";

pub(crate) fn is_of_kubernetes_node(line: &Diagnostic) -> bool {
    line.source == KUBERNETES_NODE
}

pub(crate) fn is_of_log(line: &Diagnostic) -> bool {
    line.source == "log"
}

/// The kubelet reports that for each start, until the server is ready.
pub(crate) fn is_failed_probe(line: &Diagnostic) -> bool {
    !is_of_log(line) && line.message.contains("probe")
}

/// Whether this line of a log shows a start without data at the address of a member. ScyllaDB 5.4 to
/// 2026.4 refuses that start with these words.
pub(crate) fn shows_empty_disk(line: &str) -> bool {
    line.contains("already exists, cancelling join")
}

/// Quotes the errors of a log, or else its last warning and its last lines.
pub(crate) fn of_log(source: &str, log: &str) -> Vec<Diagnostic> {
    let log = crate::text::secrets::leave_out_blocks(log);

    let is_noise = |line: &str| ECHOES.iter().chain(&ROUTINE).any(|sign| line.contains(sign));
    let lines: Vec<_> =
        log.lines().filter(|line| !line.trim().is_empty() && !is_noise(line)).collect();
    let lines = &lines[lines.iter().rposition(|line| line.contains(ORDERLY_END)).unwrap_or(0)..];

    let quote = |level, line: &&str| Diagnostic::new(level, source, line);
    let mut quotes: Vec<_> = errors(lines).iter().map(|line| quote(Level::Error, line)).collect();

    if quotes.is_empty() {
        let (earlier, last) = lines.split_at(lines.len().saturating_sub(LAST_LINES));
        let warning = earlier.iter().rfind(|line| line.contains("WARN"));
        return warning.into_iter().chain(last).map(|line| quote(Level::Info, line)).collect();
    }

    // The loader and the runtime write their last words without a level.
    let is_unknown = |line: &&&str| !ERROR.is_match(line) && !line.contains("INFO");
    quotes.extend(lines.last().filter(is_unknown).map(|line| quote(Level::Info, line)));
    quotes
}

/// Returns the first error and the last two. Errors that differ only in their numbers count as one.
fn errors<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let mut kinds = BTreeSet::new();
    let is_new_error = |line: &&str| {
        ERROR.is_match(line)
            && kinds.insert(line.replace(|letter: char| letter.is_ascii_hexdigit(), ""))
    };

    let mut errors: Vec<_> = lines.iter().rev().copied().filter(is_new_error).collect();
    errors.reverse();
    if errors.len() > 3 {
        errors.drain(1..errors.len() - 2);
    }
    errors
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn quoted(log: &str) -> Vec<String> {
        of_log("log", log).into_iter().map(|line| line.message).collect()
    }

    #[test]
    fn a_repeated_error_is_quoted_once_with_its_last_time() {
        let log =
            "INFO 10:00 starting\nERROR 10:01 No space left\nERROR 10:02 No space left\nINFO 10:03";
        assert_eq!(quoted(log), ["ERROR 10:02 No space left"]);
    }

    #[test]
    fn the_first_error_stays_beside_its_consequences() {
        let log = "ERROR root\nERROR u\nERROR v\nERROR w\nStartup failed: x";
        assert_eq!(quoted(log), ["ERROR root", "ERROR w", "Startup failed: x"]);
    }

    #[test]
    fn the_errors_of_a_process_that_has_ended_in_order_are_left_out() {
        let log = "ERROR old\nINFO shutdown complete.\nWARN little memory\nINFO one\nINFO two";
        assert_eq!(quoted(log), ["WARN little memory", "INFO one", "INFO two"]);
    }

    #[test]
    fn last_words_without_a_level_are_quoted_and_those_of_systemd_are_not() {
        let log = "ERROR a\nCould not initialize seastar\nFailed to start scylla-server.service.";
        assert_eq!(quoted(log), ["ERROR a", "Could not initialize seastar"]);
    }

    #[test]
    fn colours_are_left_out() {
        assert_eq!(quoted("\u{1b}[31mERROR\u{1b}[0m init"), ["ERROR init"]);
    }

    #[test]
    fn a_log_without_errors_proves_nothing() {
        let lines: Diagnostics =
            of_log("log", "one\ntwo\nthree\ncommand used: x\n").into_iter().collect();
        assert_eq!((lines.lines().len(), lines.worst()), (2, None));
    }

    proptest! {
        #[test]
        fn no_log_yields_a_secret_or_a_control_code(before in "(?s).{0,80}", after in ".{0,80}") {
            for line in quoted(&format!("{before}\nERROR x password=LEAKED{after}")) {
                prop_assert!(!line.contains("LEAKED") && !line.contains(char::is_control), "{line}");
            }
        }
    }
}
