//! The helpers that several test suites share.
#![allow(
    clippy::missing_panics_doc,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a test fails by a panic that says what it saw"
)]

pub mod authority;
pub mod binary;
#[cfg(feature = "operator")]
pub mod cluster;
pub mod dice;
#[cfg(feature = "operator")]
pub mod explore;
pub mod history;
pub mod http;
#[cfg(feature = "operator")]
pub mod local;
#[cfg(feature = "operator")]
pub mod observed;
pub mod reach;
pub mod running;
#[cfg(feature = "operator")]
pub mod screen;
pub mod script;
pub mod subnet;
