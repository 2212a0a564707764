//! The signals that end a process which runs until it is told to stop, or which must clean up first.

use crate::error::Error;
use futures::future::select_all;
use std::io::{self, IsTerminal as _};
use tokio::signal::unix::{Signal, SignalKind, signal};

/// The handled signals, each with its name.
pub(crate) struct Signals(Vec<(Signal, &'static str)>);

impl Signals {
    /// Handles the signals from now on.
    pub fn new() -> Result<Self, Error> {
        Self(Vec::new())
            .with(SignalKind::interrupt(), "SIGINT")?
            .with(SignalKind::terminate(), "SIGTERM")
    }

    /// Also handles the end of the terminal, if the process reads from one. `nohup` takes that input away.
    pub fn with_terminal(self) -> Result<Self, Error> {
        if io::stdin().is_terminal() { self.with(SignalKind::hangup(), "SIGHUP") } else { Ok(self) }
    }

    fn with(mut self, kind: SignalKind, name: &'static str) -> Result<Self, Error> {
        let handled = signal(kind)
            .map_err(|error| Error::failure(format!("signals cannot be handled: {error}")))?;
        self.0.push((handled, name));
        Ok(self)
    }

    /// Waits for a signal, and returns its name.
    pub async fn next(&mut self) -> &'static str {
        let (_, position, _) =
            select_all(self.0.iter_mut().map(|(signal, _)| Box::pin(signal.recv()))).await;
        self.0[position].1
    }

    /// Lets the next signal end the process at once, so that a person can give up a clean-up that hangs.
    pub fn exit_at_next(mut self, code: u8) {
        tokio::spawn(async move {
            self.next().await;
            std::process::exit(code.into());
        });
    }
}
