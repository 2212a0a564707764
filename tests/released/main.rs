//! Tests that the current programs are compatible with former releases. The programs must open the
//! data of a former release, and continue any upgrade that this release began. They must also
//! accept every name that the former release accepted, such as flags and configuration keys.
//!
//! Each former release has a folder here, named after its commit. The folder holds archived
//! clusters ([`stored`]), `Group0Upgrade` objects ([`objects`]) and a list of all names that users
//! depend on ([`surface`]). [`mixed`] runs the programs of both releases in one cluster.
//! `tests/released/record` creates the folder of a new release, with the tests in [`record`].

mod archive;
#[path = "../harness/mod.rs"]
mod harness;
mod local;
mod mixed;
mod objects;
mod record;
mod release;
mod stored;
mod surface;
