//! Reads the log of ScyllaDB on a server.

use super::{
    Host,
    hooks::{self, shell},
};
use crate::{
    scylla::log::{SIGNS, START, is_end, last_end, lines},
    text::shell_word,
};

/// How far back the log of an ended server is searched, in seconds.
const DAY: i64 = 86_400;

/// A part of the lines that a server logs while it stops.
const STOP: &str = "Shutting down";

impl Host<'_> {
    /// Returns the lines of the log around each start and each end.
    async fn log(self, seconds: i64) -> Option<Vec<String>> {
        let seconds = seconds.to_string();
        let output = match &self.hooks.show_log {
            Some(command) => {
                let mut hook = shell(command, self.route);
                hooks::read("--show-log", hook.env("LOG_SECONDS", seconds)).await.ok()?
            }
            None => self.built_in()?.log(&seconds, &SIGNS).await.ok()?,
        };

        Some(lines(&(output.text() + &output.errors)))
    }

    /// Returns the first error of the newest process, if it has started within this time, and has ended.
    pub async fn last_error(self, seconds: i64) -> Option<String> {
        let lines = self.log(seconds).await?;
        let last_start = lines.iter().rposition(|line| line.contains(START))?;

        lines.into_iter().skip(last_start).find(|line| is_end(line))
    }

    /// Returns the last line of the user's `--show-log`, without the words that look like a time.
    pub(super) async fn last_message(self) -> Option<String> {
        self.hooks.show_log.as_ref()?;
        let line = self.log(60).await?.pop()?;

        let is_time = |word: &str| {
            word.starts_with(|first: char| first.is_ascii_digit()) && word.contains(':')
        };
        Some(line.split(' ').filter(|word| !is_time(word)).collect())
    }

    /// Says that the server still stops, and returns the command that ends it. `None` if it has stopped.
    pub(super) async fn slow_stop(self) -> Option<(String, String)> {
        let (step, kill) = if let Some(systemd) = self.manager() {
            let kill = format!("sudo systemctl kill -s KILL {}", shell_word(systemd.unit));
            (lines(&systemd.stopping().await?).pop(), kill)
        } else {
            // Only the log shows which half of the user's command runs.
            let log = self.log(60).await?;
            let newest = log.into_iter().rfind(|line| line.contains(STOP) || line.contains(START));
            (Some(newest.filter(|line| line.contains(STOP))?), "sudo pkill -KILL -x scylla".into())
        };

        let step = step.map(|line| format!(" Its last step is: {}.", line.trim_end_matches('.')));
        let text = format!(
            "{} is still stopping.{} A large node needs minutes to flush. But a request that waits \
             for group 0 keeps a node at `Shutting down native transport server`. If it stays \
             there, run this on its server. The commit log keeps its rows, and this command \
             continues:",
            self.route,
            step.unwrap_or_default()
        );
        Some((text, kill))
    }

    /// Adds the last error of the server to a text, and then the lines around it.
    pub(super) async fn explained(self, text: &str) -> Option<String> {
        let lines = self.log(DAY).await?;
        let (error, around) = last_end(&lines)?;
        Some(format!("{text}: {error}\n{}", around.join("\n")))
    }
}
