//! Tests the commands and the operator on recorded and simulated ScyllaDB clusters.

mod check;
mod facts;
mod recovery_plan;
mod scenes;
mod sim;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
