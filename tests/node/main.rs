//! Tests clusters of `group0-node`, as models and as real processes. `plan` and `sim` are programs of their own.

mod clients;
mod crash;
mod linear;
mod model;
mod processes;
mod recovery_model;
mod roll_model;
mod standin;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
