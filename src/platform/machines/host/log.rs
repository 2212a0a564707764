//! Finds in the log of a server why it has ended.

use super::{
    Host,
    hooks::{self, shell},
};
use crate::model::text::shortened;

/// The first line of a server's log, and the signs of its end.
const START: &str = "Scylla version";
const SIGNS: [&str; 7] = [
    START,
    "Startup failed",
    "Bad configuration",
    "configuration file",
    "Aborting",
    "Segmentation fault",
    "process exited",
];

/// How far back the log of an ended server is searched, in seconds.
const DAY: i64 = 86_400;

/// The most lines that an error quotes.
const QUOTED_MAX: usize = 12;

fn is_end(line: &str) -> bool {
    SIGNS[1..].iter().any(|it| line.contains(it))
}

impl Host<'_> {
    /// Returns the lines of the log around each start and each end.
    async fn log(self, seconds: i64) -> Option<Vec<String>> {
        let seconds = seconds.to_string();
        let output = match &self.hooks.show_log {
            Some(command) => {
                hooks::read("--show-log", shell(command, self.route).env("LOG_SECONDS", seconds))
                    .await
                    .ok()?
            }
            None => self.built_in()?.log(&seconds, &SIGNS).await.ok()?,
        };
        let all = output.text() + &output.errors;
        Some(
            all.lines()
                .filter(|line| !matches!(line.trim(), "" | "--"))
                .map(|it| shortened(it, 300))
                .collect(),
        )
    }

    /// Returns the first error of the newest process, if it has started within this time, and has ended.
    pub async fn last_error(self, seconds: i64) -> Option<String> {
        let lines = self.log(seconds).await?;
        lines[lines.iter().rposition(|it| it.contains(START))?..]
            .iter()
            .find(|it| is_end(it))
            .cloned()
    }

    /// Returns the last line of the user's `--show-log`, without the words that look like a time.
    pub(super) async fn last_message(self) -> Option<String> {
        self.hooks.show_log.as_ref()?;
        let is_time =
            |it: &&str| it.starts_with(|it: char| it.is_ascii_digit()) && it.contains(':');
        Some(self.log(60).await?.pop()?.split(' ').filter(|it| !is_time(it)).collect())
    }

    /// Adds the last error of the server to a text, and then the lines around it.
    pub(super) async fn explained(self, text: &str) -> Option<String> {
        let lines = self.log(DAY).await?;
        // systemd may have begun the next attempt already. Each start logs its release three times.
        let ended = lines
            .rsplit(|it| it.contains(START))
            .take(4)
            .find(|all| all.iter().any(|it| is_end(it)))?;
        let at = ended.iter().position(|it| is_end(it))?;
        let quoted: Vec<_> =
            ended.iter().skip(at.saturating_sub(3)).take(QUOTED_MAX).map(String::as_str).collect();
        Some(format!("{text}: {}\n{}", ended[at], quoted.join("\n")))
    }
}
