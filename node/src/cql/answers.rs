//! Limits the memory of the answers that wait until their clients read them.

use super::{ANSWERS_BYTES_MAX, CLIENT_ANSWERS_BYTES_MAX, SMALL_FRAME_MAX};
use group0_api::log_limit::LogLimit;
use group0_core::cql::{frame::ErrorBody, reply::CqlError};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The memory for the answers of all connections.
#[derive(Debug)]
pub(super) struct Answers {
    free: Arc<Semaphore>,
    log_limit: LogLimit,
}

/// The part of this memory that one connection may use.
#[derive(Clone, Debug)]
pub(super) struct Share {
    all: Arc<Answers>,
    free: Arc<Semaphore>,
}

/// Memory that an answer takes until this value is dropped.
#[derive(Debug)]
pub(super) struct Taken {
    _of_all: OwnedSemaphorePermit,
    _of_share: OwnedSemaphorePermit,
}

impl Default for Answers {
    fn default() -> Self {
        Self { free: Arc::new(Semaphore::new(ANSWERS_BYTES_MAX)), log_limit: LogLimit::default() }
    }
}

impl Share {
    /// The share of a new connection.
    pub fn of(all: Arc<Answers>) -> Self {
        Self { all, free: Arc::new(Semaphore::new(CLIENT_ANSWERS_BYTES_MAX)) }
    }

    /// Reserves memory for an answer of this size. Small answers need no reservation. An answer
    /// that exceeds this connection's memory quota uses up the whole quota. Fails if not enough
    /// memory is free.
    pub fn take(&self, bytes: usize) -> Result<Option<Taken>, ErrorBody> {
        if bytes <= SMALL_FRAME_MAX {
            return Ok(None);
        }
        let take = |free: &Arc<Semaphore>, max: usize| {
            free.clone().try_acquire_many_owned(u32::try_from(bytes.min(max)).unwrap_or(u32::MAX))
        };
        let Ok(of_share) = take(&self.free, CLIENT_ANSWERS_BYTES_MAX) else {
            return Err(self.refuse("the client of this connection has", CLIENT_ANSWERS_BYTES_MAX));
        };
        let Ok(of_all) = take(&self.all.free, ANSWERS_BYTES_MAX) else {
            return Err(self.refuse("the clients of this node have", ANSWERS_BYTES_MAX));
        };
        Ok(Some(Taken { _of_all: of_all, _of_share: of_share }))
    }

    fn refuse(&self, clients_have: &str, max: usize) -> ErrorBody {
        let why = format!(
            "{clients_have} unread answers that take {} MiB, which is the limit",
            max >> 20
        );
        if let Some(requests) = self.all.log_limit.count() {
            tracing::warn!(target: "cql", requests, "requests of CQL clients were refused: {why}");
        }
        ErrorBody::Cql(CqlError::Overloaded(format!("{why}. Try again later")))
    }
}
