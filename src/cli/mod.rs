//! The commands of `group0-operator` and of the plugin `kubectl group0`, and all text for a terminal.

pub mod args;
pub mod check;
pub(crate) mod connection;
pub mod consent;
mod contexts;
mod driver;
pub mod generated;
pub mod health;
mod help;
pub mod kubectl;
pub mod line;
pub mod local;
mod options;
pub mod program;
mod recover;
pub mod roll;
pub mod servers;
#[cfg(feature = "simulation")]
pub mod simulation;
mod snapshot;
#[cfg(test)]
mod stored_names;
pub mod terminal;
mod upgrade;
mod words;
