//! The formats that outlast a process: the [`journal`], and what it refers to.
//!
//! Each release must open what an earlier one has stored, so no field or variant may lose its stored name.

pub mod journal;
pub mod names;
pub(crate) mod open_run;
pub(crate) mod request;
pub(crate) mod table_name;
pub mod traffic;
