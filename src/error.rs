//! The error that ends the program, and the errors of libraries as text.

use std::{error::Error as StdError, fmt};

/// An error that ends the program: the message for the user, and the exit code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    cause: Cause,
    message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    User,
    Environment,
    Outage,
}

impl Error {
    /// Creates an error for a user's mistake, with exit code 2. The message says what is wrong,
    /// where, and what to do.
    pub fn mistake(message: impl Into<String>) -> Self {
        Self { cause: Cause::User, message: message.into() }
    }

    /// Creates an error that the user did not cause, with exit code 1. The message says what
    /// failed, where, and what to do.
    pub fn failure(message: impl Into<String>) -> Self {
        Self { cause: Cause::Environment, message: message.into() }
    }

    /// Creates a failure of a server that a later attempt may not meet.
    pub(crate) fn outage(message: impl Into<String>) -> Self {
        Self { cause: Cause::Outage, message: message.into() }
    }

    pub(crate) fn is_outage(&self) -> bool {
        self.cause == Cause::Outage
    }

    /// The exit code of the process.
    pub fn exit_code(&self) -> u8 {
        match self.cause {
            Cause::User => 2,
            Cause::Environment | Cause::Outage => 1,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl StdError for Error {}

/// An error with its causes, in one line.
pub fn error_text(error: &(dyn StdError + 'static)) -> String {
    let mut text = error.to_string();
    let mut error = error;
    while let Some(source) = error.source() {
        let more = source.to_string();
        if !text.contains(&more) {
            text = format!("{text}: {more}");
        }
        error = source;
    }
    text
}

/// An error of the API server, in one line.
pub fn api_error_text(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => {
            // When an eviction is refused, only the causes name the budget and how many pods it
            // needs.
            let causes = status
                .details
                .iter()
                .flat_map(|details| &details.causes)
                .map(|cause| cause.message.as_str());
            let news = causes.filter(|cause| !status.message.contains(cause));
            let words: Vec<_> =
                [status.message.trim_end_matches('.')].into_iter().chain(news).collect();
            format!("{} ({})", words.join(": "), status.code)
        }
        error => error_text(error),
    }
}
