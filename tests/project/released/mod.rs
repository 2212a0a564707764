//! Tests that the current programs are compatible with former releases. The programs must open the
//! data of a former release, and continue any upgrade that this release began. They must also
//! accept every name that the former release accepted, such as flags and configuration keys.
//!
//! Each former release has a folder here, named after its commit. The folder holds archived
//! clusters ([`stored`]), `Group0Upgrade` objects ([`objects`]) and a list of all names that users
//! depend on ([`surface`]). [`rust`] and [`paths`] check its Rust API, and
//! [`machines`] and [`contexts`] the files of its commands.
//! [`mixed`] runs the programs of both releases in one cluster.
//! `tests/project/released/record` creates the folder of a new release, with the tests in [`record`].

mod archive;
mod contexts;
mod d7c5a0f7;
mod d858af8a;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod dc952efb;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod e0b12b8;
mod local;
mod machines;
mod mixed;
mod objects;
mod paths;
#[path = "0363b222/mod.rs"]
mod r0363b222;
#[path = "12507bff/mod.rs"]
mod r12507bff;
#[path = "45e9e290/mod.rs"]
mod r45e9e290;
mod record;
mod release;
#[expect(deprecated, reason = "it uses the names of former releases")]
mod rust;
mod stored;
mod surface;
