//! What all procedures share. A procedure is a list of steps that is made anew from each observation.
//! The [`runner`] chooses what to do in that list, and [`commands`] words it for a person.

pub(crate) mod commands;
mod cqlsh;
pub(super) mod runner;
pub(crate) mod target;
