//! Finds in the log of a server why it has ended.

use crate::model::text::shortened;

/// The first line of a server's log, and the signs of its end.
pub(crate) const START: &str = "Scylla version";
pub(crate) const SIGNS: [&str; 8] = [
    START,
    "Startup failed",
    "Bad configuration",
    "configuration file",
    "Aborting",
    "Segmentation fault",
    "process exited",
    // supervisord, in the official image.
    "exited: scylla ",
];

/// The most lines that an error quotes.
const QUOTED_MAX: usize = 12;

pub(crate) fn is_end(line: &str) -> bool {
    SIGNS[1..].iter().any(|it| line.contains(it))
}

pub(crate) fn lines(log: &str) -> Vec<String> {
    log.lines()
        .filter(|line| !matches!(line.trim(), "" | "--"))
        .map(|it| shortened(it, 300))
        .collect()
}

/// Returns the first error of the last process that has ended, and the lines around it.
pub(crate) fn last_end(lines: &[String]) -> Option<(&String, &[String])> {
    // The next attempt may have begun already. Each start logs its release three times.
    let ended = lines
        .rsplit(|it| it.contains(START))
        .take(4)
        .find(|all| all.iter().any(|it| is_end(it)))?;
    let at = ended.iter().position(|it| is_end(it))?;
    let around = &ended[at.saturating_sub(3)..];
    Some((&ended[at], &around[..around.len().min(QUOTED_MAX)]))
}
