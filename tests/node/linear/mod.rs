//! Tests that schema changes through group 0 are linearizable: the answers that clients receive
//! must agree with the order of the log.
//!
//! [`history`] checks the answers. The simulator uses the same checker. [`processes`] kills real
//! nodes at random while clients change the same tables, and checks all answers.
//!
//! Two more tests verify the checker itself. It must give the same verdict as an exhaustive
//! [`search`] on short random histories ([`random_histories`]). It must also find the errors in
//! [`corrupted`] histories.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test fails by a panic that says what it saw"
)]

mod corrupted;
mod processes;
mod random_histories;
mod search;
