//! Gives every run one typed result, however it ends.

use super::console;
use crate::{
    cli::terminal::Output,
    error::Error,
    servers::progress::{End, Event, Events, Outcome},
};
use std::future::pending;
use tokio::signal::unix::{SignalKind, signal};

pub(crate) const COMPLETE: End = Outcome::Complete.with_code(0);
pub(crate) const PLANNED: End = Outcome::Planned.with_code(0);
pub(crate) const PAUSED: End = Outcome::Paused.with_code(0);
pub(crate) const FORBIDDEN: End = Outcome::Refused.with_code(1);
/// The exit code 1 of `recover` means that no recovery is needed, so its refusal has 2.
pub(crate) const NOT_NEEDED: End = Outcome::NotNeeded.with_code(1);
pub(crate) const RECOVERY_REFUSED: End = Outcome::Refused.with_code(2);
pub(crate) const HALTED: End = Outcome::Halted.with_code(2);
pub(crate) const STOPPED: End = Outcome::Stopped.with_code(2);
pub(crate) const NOT_CONFIRMED: End = Outcome::NotConfirmed.with_code(3);

/// Runs a command, and returns its exit code. To the cluster, an interrupt is a kill.
pub(crate) async fn with_result(
    output: Output,
    run: impl AsyncFnOnce(Events) -> Result<End, Error>,
) -> Result<u8, Error> {
    let events = console::events(output);
    let result = tokio::select! {
        biased;
        result = Box::pin(run(events.clone())) => result,
        Some(end) = interrupt() => Ok(end),
    };

    match &result {
        Ok(end) => events.emit(Event::Result(*end)),
        Err(error) => with_error(output, error),
    }
    result.map(|end| end.exit_code)
}

/// Prints the result of a run that ends with this error. People read the error itself on standard error.
pub(crate) fn with_error(output: Output, error: &dyn std::error::Error) {
    if output == Output::Json {
        let events = console::events(output);
        events.say(error.to_string().trim_end());
        events.emit(Event::Result(Outcome::Error.with_code(2)));
    }
}

/// Waits for Ctrl-C, a request to end, or the end of the terminal. The exit code is that of a shell for the signal.
pub(super) async fn interrupt() -> Option<End> {
    let hangup = async {
        if ignores_hangup() {
            pending::<()>().await;
        }
        signal(SignalKind::hangup()).ok()?.recv().await
    };
    let mut key = signal(SignalKind::interrupt()).ok()?;
    let mut end = signal(SignalKind::terminate()).ok()?;

    let code = tokio::select! {
        Some(()) = hangup => 129,
        _ = key.recv() => 130,
        _ = end.recv() => 143,
    };
    Some(Outcome::Interrupted.with_code(code))
}

/// Whether this process may run under `nohup`, which a handler would defeat.
fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));

    match mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()) {
        // The lowest bit stands for SIGHUP.
        Some(ignored) => ignored & 1 == 1,
        None => true,
    }
}
