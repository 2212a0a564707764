//! The signals that end a process which runs until it is told to stop.

use crate::error::Error;
use tokio::signal::unix::{Signal, SignalKind, signal};

pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    /// Handles the signals from now on.
    pub fn new() -> Result<Self, Error> {
        let on = |kind| {
            signal(kind)
                .map_err(|error| Error::failure(format!("signals cannot be handled: {error}")))
        };

        Ok(Self {
            interrupt: on(SignalKind::interrupt())?,
            terminate: on(SignalKind::terminate())?,
        })
    }

    /// Waits for a signal, and returns its name.
    pub async fn next(&mut self) -> &'static str {
        tokio::select! {
            _ = self.interrupt.recv() => "SIGINT",
            _ = self.terminate.recv() => "SIGTERM",
        }
    }
}
