//! On a terminal the demo draws the progress itself, so that its own lines stay above the screen.

use group0_operator::testing::{
    cli::{local::progress::ProgressLog, terminal::Output},
    crd::Group0UpgradeStatus,
};
use std::{
    env,
    io::{self, IsTerminal as _},
    sync::{LazyLock, Mutex, MutexGuard, PoisonError},
};

static PROGRESS: LazyLock<Mutex<ProgressLog>> =
    LazyLock::new(|| Mutex::new(ProgressLog::new(Output::Text, is_verbose())));

fn progress() -> MutexGuard<'static, ProgressLog> {
    PROGRESS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) fn is_verbose() -> bool {
    env::args().any(|argument| argument == "--verbose")
}

/// Whether the demo draws the screen. Otherwise the operator prints lines.
pub(crate) fn is_drawn() -> bool {
    io::stdout().is_terminal() && !is_verbose()
}

pub(crate) fn draw(status: &Group0UpgradeStatus) {
    progress().show(status);
}

/// Prints a line of the demo's own.
pub fn print(line: &str) {
    progress().note(line);
}
