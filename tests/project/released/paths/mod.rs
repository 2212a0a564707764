//! Lets the compiler check, from outside the crates, that each released path still resolves.

#![expect(deprecated, unused_imports, reason = "only the imports matter")]

#[rustfmt::skip]
mod r0363b222;
#[rustfmt::skip]
mod r12507bff;
#[rustfmt::skip]
mod r45e9e290;
#[rustfmt::skip]
mod rd7c5a0f7;
#[rustfmt::skip]
mod rd858af8a;
#[rustfmt::skip]
mod rdc952efb;
#[rustfmt::skip]
mod re0b12b8;
