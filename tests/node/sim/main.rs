//! Simulates whole clusters. The real code of nodes and operators runs with simulated clocks, disks
//! and networks, which fail at random. The simulation is deterministic.
//!
//! A random seed determines a run: the same seed gives the same log, byte for byte.
//! `make sim SEEDS=n` runs many seeds. `SEED=n` runs one, and `LOG=1` prints its log. If a seed
//! fails, the simulator searches for the smallest cluster in which the seed still fails, and prints
//! the command for this cluster.
//!
//! [`setup`] derives the cluster and the faults from a random seed, and [`world`] runs the
//! simulation. A world is one simulated cluster with everything around it. It consists of processes
//! ([`process`]):
//!
//! - each [`node`], with its [`disk`] and its [`clock`]
//! - [`clients`] with their [`possible_schemas`]
//! - one or two [`operator`]s with the [`mailbox`] of their reconciles, [`kubernetes`] and
//!   [`people`]; or an [`administrator`] instead of an operator
//!
//! The [`network`] connects the processes, and [`injector`] causes faults. [`invariants`] defines
//! the conditions that must always hold. [`events`] lists the events that must have occurred.
//! [`runner`] spreads the random seeds over the CPU cores.
//!
//! Before the random seeds, the simulator runs fixed scenarios:
//!
//! - [`replay`] runs scripts that are also run on a real API server
//! - [`scenarios`] simulates failures that other Kubernetes operators have had; `STORY=n` runs one
//!   of them
//! - [`rare`] reaches the events that random seeds may miss
//! - [`kills`] kills the operator at one of its actions, or a survivor at one of the steps of a
//!   recovery; `KILL=…` selects one kill

#![allow(clippy::unwrap_used)]

mod administrator;
mod clients;
mod clock;
mod disk;
mod events;
mod injector;
mod invariants;
mod kills;
mod kubernetes;
mod log;
mod mailbox;
mod maintenance;
mod members;
mod network;
mod node;
mod operator;
mod people;
mod possible_schemas;
mod process;
mod queue;
mod rare;
mod replay;
mod report;
mod runner;
mod scenarios;
mod setup;
mod standing;
mod storage;
mod world;

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    runner::run(&runner::Request::of_environment())
}
