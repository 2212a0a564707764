//! The error type of the program: a message for the user, and the exit code.

use std::fmt;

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

    /// The exit code of the process.
    pub fn exit_code(&self) -> u8 {
        match self.cause {
            Cause::User => 2,
            Cause::Environment => 1,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
