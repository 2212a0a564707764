//! Whether the node is usable, and if not, why. `/readyz` reports it.

use group0_core::io::Lagging;
use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};
use tokio::{sync::watch, time::Instant};

/// If a disk transaction takes this long, the node reports a stalled disk. Some volumes stall
/// without returning an error.
const TRANSACTION_MAX: Duration = Duration::from_secs(15);

/// The health of one node. Clones share it.
#[derive(Clone, Debug)]
pub struct Health(Arc<watch::Sender<State>>, Arc<OnceLock<Vec<String>>>);

#[derive(Clone, Debug)]
struct State {
    ready: Result<(), String>,
    broken: bool,
    /// Whether the store has failed because the disk was full.
    full: bool,
    /// Why the schema lags, if it does.
    lagging: Option<Lagging>,
    /// When the transaction in progress began.
    since: Option<Instant>,
}

impl Default for Health {
    fn default() -> Self {
        let state = State {
            ready: Err("starting".to_owned()),
            broken: false,
            full: false,
            lagging: None,
            since: None,
        };
        Self(Arc::new(watch::Sender::new(state)), Arc::default())
    }
}

impl Health {
    /// Sets whether CQL is usable, and if not, why. Has no effect after the store has failed.
    pub fn set(&self, ready: Result<(), String>) {
        self.0.send_modify(|state| {
            if !state.broken {
                state.ready = ready;
            }
        });
    }

    /// Sets the settings that a new node would refuse. They do not make this node unusable.
    pub fn set_missing(&self, missing: Vec<String>) {
        drop(self.1.set(missing));
    }

    /// Returns the settings that a new node would refuse.
    pub fn missing(&self) -> &[String] {
        self.1.get().map_or(&[], Vec::as_slice)
    }

    /// Records that the store has failed. This process will not become ready again.
    pub fn set_broken(&self, cause: String) {
        self.0.send_modify(|state| {
            (state.ready, state.broken, state.since) = (Err(cause), true, None);
        });
    }

    /// Records that the store has failed because the disk was full.
    pub fn set_full(&self) {
        self.0.send_modify(|state| state.full = true);
    }

    /// Waits until the store has failed because the disk was full.
    pub async fn full(&self) {
        // The sender lives as long as `self`, so this cannot fail.
        drop(self.0.subscribe().wait_for(|state| state.full).await);
    }

    /// Sets why the schema of this node lags behind that of the cluster, if it does. CQL stays
    /// usable.
    pub fn set_lagging(&self, lagging: Option<Lagging>) {
        self.0.send_modify(|state| state.lagging = lagging);
    }

    /// Returns why the schema of this node lags behind that of the cluster, if it does.
    pub fn lagging(&self) -> Option<Lagging> {
        self.0.borrow().lagging.clone()
    }

    /// Records that a transaction begins or has ended.
    pub fn set_committing(&self, is_committing: bool) {
        self.0.send_if_modified(|state| {
            state.since = is_committing.then(Instant::now);
            false
        });
    }

    /// Whether the node is usable; if not, why.
    pub fn ready(&self) -> Result<(), String> {
        let state = self.0.borrow();
        match state.since.map(|since| since.elapsed()).filter(|elapsed| *elapsed >= TRANSACTION_MAX)
        {
            Some(elapsed) => Err(format!(
                "the disk does not answer: a transaction has not returned for {} s. The node is \
                 blocked until the transaction returns. Check the volume of the work directory",
                elapsed.as_secs()
            )),
            None => state.ready.clone(),
        }
    }

    /// Whether the store has failed, or a transaction has stalled.
    pub fn is_broken(&self) -> bool {
        let state = self.0.borrow();
        state.broken || state.since.is_some_and(|since| since.elapsed() >= TRANSACTION_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::{Health, TRANSACTION_MAX};
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn a_transaction_that_does_not_return_is_told_while_it_lasts() {
        let health = Health::default();
        health.set(Ok(()));
        health.set_committing(true);
        advance(TRANSACTION_MAX / 2).await;
        assert!(health.ready().is_ok() && !health.is_broken());
        advance(TRANSACTION_MAX).await;
        let why = health.ready().unwrap_err();
        assert!(
            health.is_broken() && why.contains("a transaction has not returned for 22 s"),
            "{why}"
        );
        health.set_committing(false);
        assert!(health.ready().is_ok() && !health.is_broken());
    }
}
