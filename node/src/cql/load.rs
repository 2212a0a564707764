//! Limits the requests that the node works on, so that many connections cannot exhaust its memory.

use super::{CHANGES_BYTES_MAX, SHARED_REQUESTS_MAX, STATEMENTS_BYTES_MAX, TOKEN_BYTES};
use group0_core::cql::{lexer::TOKENS_MAX, reply::CqlError};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// What all connections share.
#[derive(Debug)]
pub(super) struct Load {
    requests: Arc<Semaphore>,
    /// Has a permit for each token.
    statements: Semaphore,
    /// Has a permit for each token.
    changes: Semaphore,
}

const _: () = assert!(TOKENS_MAX * TOKEN_BYTES <= STATEMENTS_BYTES_MAX);

impl Default for Load {
    fn default() -> Self {
        Self {
            requests: Arc::new(Semaphore::new(SHARED_REQUESTS_MAX)),
            statements: Semaphore::new(STATEMENTS_BYTES_MAX / TOKEN_BYTES),
            changes: Semaphore::new(CHANGES_BYTES_MAX / TOKEN_BYTES),
        }
    }
}

impl Load {
    /// Waits until a connection may begin a request. `own` has the permits that it does not share.
    pub async fn request(&self, own: &Arc<Semaphore>) -> Option<OwnedSemaphorePermit> {
        tokio::select! {
            biased;
            permit = own.clone().acquire_owned() => permit.ok(),
            permit = self.requests.clone().acquire_owned() => permit.ok(),
        }
    }

    /// Waits for the memory of a statement that has at most this many tokens.
    pub async fn statement(&self, tokens: usize) -> Option<SemaphorePermit<'_>> {
        self.statements.acquire_many(permits(tokens)).await.ok()
    }

    /// Reserves the memory of a schema change.
    pub fn change(&self, tokens: usize) -> Result<SemaphorePermit<'_>, CqlError> {
        self.changes.try_acquire_many(permits(tokens)).map_err(|_| {
            CqlError::Overloaded(format!(
                "the schema changes that wait on this node take {} MiB, which is the limit. Try \
                 again later",
                CHANGES_BYTES_MAX >> 20
            ))
        })
    }
}

fn permits(tokens: usize) -> u32 {
    u32::try_from(tokens.min(TOKENS_MAX)).unwrap_or(u32::MAX)
}
