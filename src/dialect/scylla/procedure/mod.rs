//! What all procedures share. A procedure is a list of steps that is made anew from each observation.
//! The [`runner`] chooses what to do in that list, and [`commands`] words it for a person.
//! A step consists of a [`request`] for each node, such as CQL [`writes`] or a command for [`pods`].

pub(crate) mod commands;
mod cqlsh;
pub mod pods;
pub(crate) mod request;
pub(super) mod runner;
pub(crate) mod target;
pub mod writes;
