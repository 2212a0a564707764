//! Runs each command against clusters of real node processes.

mod encrypted;
mod local;
mod membership;
mod restart;
mod steer;
