//! Group 0: how a node joins it, which commands its log holds, and how a schema change passes
//! through it.

mod command;
mod history;
pub mod joining;
pub mod operation;
mod proposal;

pub use command::{Command, HistoryRow, PreviousState};
pub use history::{BYTES_MAX as HISTORY_BYTES_MAX, History};
pub use proposal::{Mark, Proposal, Source};
