//! The outcome of an action that has not succeeded.

use std::fmt;

/// The error of an action. It says whether the action may have taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The action was refused, for example because its precondition does not hold. It has had no
    /// effect.
    Refused(String),
    /// The outcome is unknown, for example because there was no answer. The action may have taken
    /// effect, or may still do so.
    Unknown(String),
    /// The database refused the action, because a host that is declared lost is alive. Only a person
    /// lets the action be repeated.
    HostAlive(String),
    /// A long task goes on. The same action asks how far it is.
    Running,
}

impl Failure {
    /// Returns the text without its class.
    pub(crate) fn reason(&self) -> &str {
        match self {
            Self::Refused(why) | Self::Unknown(why) | Self::HostAlive(why) => why,
            Self::Running => "it is still running",
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(why) | Self::HostAlive(why) => write!(f, "refused: {why}"),
            Self::Unknown(_) | Self::Running => {
                write!(f, "the outcome is unknown: {}", self.reason())
            }
        }
    }
}

impl std::error::Error for Failure {}
