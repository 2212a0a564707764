//! `status.nodes[].diagnostics`. `--save` writes the same type, so a field must keep its name.

use crate::text::{printable, secrets, shortened};
use kube::KubeSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The limit of the CRD, without the mark of a cut.
const MESSAGE_CHARS_MAX: usize = 319;

/// A line that Kubernetes, systemd or the server has reported about a node that does not serve.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Diagnostic {
    /// The origin of the line, such as "scheduler" or "log".
    #[schemars(length(max = 32))]
    pub source: String,
    /// The line, without text that looks like a secret.
    #[schemars(length(max = 320))]
    pub message: String,
    /// How much the line proves.
    pub level: Level,
}

/// Fault: the node cannot run while this holds. Error: something has failed, perhaps earlier.
/// Info: a plain fact.
#[derive(
    schemars::JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord,
)]
#[expect(missing_docs, reason = "the CRD shows the description of the type")]
pub enum Level {
    Fault,
    Error,
    Info,
}

impl Diagnostic {
    /// Redacts the message, and cuts it to one short line.
    pub fn new(level: Level, source: &str, message: &str) -> Self {
        let (redacted, _) = secrets::leave_out(message);
        let words: Vec<_> = redacted.split_whitespace().collect();
        let message = shortened(&printable(&words.join(" ")), MESSAGE_CHARS_MAX);

        Self { source: source.into(), message, level }
    }

    pub(crate) fn is_fault(&self) -> bool {
        self.level == Level::Fault
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.source, self.message)
    }
}

#[test]
fn a_diagnostic_is_one_short_line_without_secrets() {
    let line = Diagnostic::new(Level::Error, "log", "a\n\u{1b}[2J\u{7}b --password LEAK");
    assert_eq!(line.to_string(), r"log: a \u{7}b --password (left out)");

    let long = Diagnostic::new(Level::Info, "log", &"\u{7}".repeat(400));
    assert_eq!(long.message.chars().count(), 320);
}
