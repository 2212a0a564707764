//! The work that a procedure asks of a node. Each [`request`] is one piece of it, such as CQL
//! [`writes`] or a command for [`pods`]. [`commands`] words it for a person.

pub(crate) mod commands;
mod cqlsh;
pub mod pods;
pub(crate) mod request;
pub(crate) mod target;
pub mod writes;
