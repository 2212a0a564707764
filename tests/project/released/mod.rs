//! Tests that the current programs open what former releases have stored, and finish their runs.
//!
//! Each former release has a folder here, named after its commit. The folder holds archived
//! clusters ([`stored`]), `Group0Upgrade` objects ([`objects`]) and the files of its commands
//! ([`machines`] and [`contexts`]). [`mixed`] runs the programs of the previous release and today's
//! programs in one cluster.
//! `tests/project/released/record` creates the folder of a new release, with the tests in [`record`].

mod archive;
mod contexts;
mod local;
mod machines;
mod mixed;
mod objects;
mod record;
mod release;
mod stored;
