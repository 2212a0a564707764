//! Finds in the log of a server why it has ended.

use super::instance::StartFailure;
use crate::{
    observation::diagnostics::ECHOES,
    text::{secrets, shortened},
};

/// The first line of a server's log, and the signs of its end.
pub(crate) const START: &str = "Scylla version";
pub(crate) const SIGNS: [&str; 9] = [
    START,
    "Assertion `",
    "Startup failed",
    "Bad configuration",
    "configuration file",
    "Aborting",
    "Segmentation fault",
    "process exited",
    SUPERVISED_END,
];

/// The text with which supervisord reports the server's end in the official image.
const SUPERVISED_END: &str = "exited: scylla ";

/// The most lines that an error quotes.
const QUOTED_MAX: usize = 12;

pub(crate) fn is_end(line: &str) -> bool {
    SIGNS[1..].iter().any(|it| line.contains(it))
}

pub(crate) fn lines(log: &str) -> Vec<String> {
    secrets::leave_out_blocks(log)
        .lines()
        .filter(|line| !matches!(line.trim(), "" | "--"))
        .map(|line| shortened(&secrets::leave_out(line).0, 300))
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

/// Returns the error of the last process that has ended.
pub(crate) fn cause(lines: &[String]) -> Option<String> {
    let (error, around) = last_end(lines)?;
    if !error.contains(SUPERVISED_END) {
        return Some(error.clone());
    }

    // supervisord names no cause, so the server's last words must do.
    let before: Vec<_> = around.iter().take_while(|line| *line != error).cloned().collect();
    tail(&before).or_else(|| Some(error.clone()))
}

/// Returns the last lines as one, for a log without any sign of the server's end. An entry point may
/// fail before the server starts.
pub(crate) fn tail(lines: &[String]) -> Option<String> {
    const LINES: usize = 3;
    const LINE_CHARS_MAX: usize = 150;

    // The kubelet answers with this text once the container is gone.
    if lines.last()?.starts_with("unable to retrieve container logs") {
        return None;
    }

    let last: Vec<_> = lines[lines.len().saturating_sub(LINES)..]
        .iter()
        .filter(|line| !ECHOES.iter().any(|echo| line.contains(echo)))
        .map(|line| shortened(line.trim(), LINE_CHARS_MAX))
        .collect();

    (!last.is_empty()).then(|| last.join(" | ").trim_end_matches('.').to_owned())
}

/// Returns the last end of the server that supervisord has not expected. Each line begins with Kubernetes' time.
pub(crate) fn supervised_crash(log: &str) -> Option<StartFailure> {
    log.lines().rev().find_map(|line| {
        let (at, text) = line.split_once(' ')?;
        // The server's own lines begin with their level, and may quote a client.
        let (_, end) =
            text.strip_prefix(|it: char| it.is_ascii_digit())?.split_once(" exited: scylla (")?;
        let how = shortened(end.strip_suffix("; not expected)")?, 100);
        Some(StartFailure {
            at: at.parse().ok()?,
            is_crash: true,
            text: format!("its server has crashed under supervisord ({how})"),
        })
    })
}

/// Returns that crash only if supervisord has not started the server since, and never will.
pub(crate) fn final_crash(log: &str) -> Option<StartFailure> {
    let (_, rest) = log.rsplit_once("gave up: scylla entered FATAL state")?;
    if rest.contains("spawned: 'scylla'") { None } else { supervised_crash(log) }
}

#[test]
fn a_crash_is_final_once_supervisord_has_given_up() {
    let crash = "2026-01-01T00:00:07Z 2026-01-01 00:00:07,499 WARN exited: scylla (exit status 1; \
                 not expected)\n";
    let end = "2026-01-01T00:00:08Z 2026-01-01 00:00:08,499 INFO gave up: scylla entered FATAL \
               state, too many start retries too quickly\n";
    let start = "2026-01-01T00:09:00Z 2026-01-01 00:09:00,499 INFO spawned: 'scylla' with pid 9\n";

    assert!(final_crash(&[crash, end].concat()).is_some());
    assert_eq!(final_crash(crash), None);
    assert_eq!(final_crash(&[crash, end, start].concat()), None);
}

#[test]
fn only_an_unexpected_end_of_the_server_is_a_crash() {
    let of = |line| {
        supervised_crash(&format!("2026-01-01T00:00:07.5Z {line}\n2026-01-01T00:00:09Z more"))
    };
    let crash =
        of("2026-01-01 00:00:07,499 WARN exited: scylla (exit status 1; not expected)").unwrap();
    assert_eq!(crash.at.to_string(), "2026-01-01T00:00:07.5Z");
    assert!(crash.text.ends_with("(exit status 1)"));
    for harmless in [
        "2026-01-01 00:00:07,499 INFO exited: scylla (exit status 0; expected)",
        "2026-01-01 00:00:07,499 WARN exited: scylla-jmx (exit status 1; not expected)",
        "WARN  cql - no table exited: scylla (exit status 1; not expected)",
    ] {
        assert_eq!(of(harmless), None);
    }
}

#[test]
fn under_supervisord_the_cause_is_the_last_words_of_the_server() {
    let log = "Scylla version 2026.1.11 starting ...
parsed command line options: [password: secret]
error: unrecognised option '--no-such-option=1'

Try --help.
2026-01-01 00:00:07,499 WARN exited: scylla (exit status 2; not expected)
2026-01-01 00:00:08,508 INFO spawned: 'scylla' with pid 46";

    let expected = "error: unrecognised option '--no-such-option=1' | Try --help";
    assert_eq!(cause(&lines(log)).unwrap(), expected);
}

#[cfg(test)]
proptest::proptest! {
    #[test]
    fn the_cause_is_the_error_of_the_last_end_without_its_secret(
        noise in "((INFO|WARN) [a-z é✓]{0,400}\n|--\n|\n){0,6}",
        error in "[a-z]{1,20}",
    ) {
        let attempt = |error: &str| format!("{START} 2026.1\n{noise}Startup failed: {error} password=PLANTED\n{noise}");
        let log = format!("{}{}{START} 2026.1\n{noise}", attempt("EARLIER"), attempt(&error));

        let expected = format!("Startup failed: {error} password=(left out)");
        proptest::prop_assert_eq!(cause(&lines(&log)), Some(expected));
    }
}
