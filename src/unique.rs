//! Unique ids.

use std::{
    hash::{BuildHasher as _, RandomState},
    time::Instant,
};
use uuid::Uuid;

/// Returns a new id on each call, in each process. Do not use it as a secret: it can be guessed.
pub fn id() -> Uuid {
    let draw = || RandomState::new().hash_one(Instant::now());
    Uuid::from_u64_pair(draw(), draw())
}
