//! The log of requests and remote commands, for `-v`. It never gets an answer, a login, or the value of a setting.

use crate::text::printable;
use std::fmt::Display;

const TARGET: &str = "group0_wire";

pub(crate) fn log(peer: impl Display, request: impl Display) {
    tracing::debug!(target: TARGET, "{}", printable(&format!("{peer}: {request}")));
}

/// Shows only this log, because libraries may log secrets.
pub(crate) fn log_to_stderr() {
    let format = tracing_subscriber::fmt()
        .with_env_filter(format!("{TARGET}=debug"))
        .with_target(false)
        .with_level(false);
    drop(format.with_ansi(false).with_writer(std::io::stderr).try_init());
}
