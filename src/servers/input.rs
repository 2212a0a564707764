//! Reads the user's answers from standard input.

use rustix::fs::{FileType, fstat};
use std::io::{self, BufRead as _, IsTerminal as _};

/// Whether a person or a program can answer: standard input is no device such as `/dev/null`.
pub(super) fn is_available() -> bool {
    let kind = fstat(io::stdin()).map(|status| FileType::from_raw_mode(status.st_mode));
    io::stdin().is_terminal() || kind != Ok(FileType::CharacterDevice)
}

/// Returns the next line of standard input, or `None` at its end.
pub(crate) async fn read_line() -> Option<String> {
    // A blocking task of the runtime would keep the program from ending after Ctrl-C.
    let (sender, line) = tokio::sync::oneshot::channel();
    std::thread::spawn(|| sender.send(io::stdin().lock().lines().next().and_then(Result::ok)));

    line.await.ok().flatten()
}
