//! Implements the CQL language and its native protocol, but no network I/O.
//!
//! [`frame`] reads the bytes of requests and writes the bytes of answers. [`parse`] turns the text
//! of a statement into an [`ast::Statement`], and [`bind`] replaces its markers by bound values.
//! [`select`] answers a `SELECT` from a table whose rows are all in memory. [`function`] evaluates
//! the functions that a `SELECT` may call, and [`paging`] splits the result into pages.
//!
//! The I/O layer (`group0-node`) manages connections and sessions.

pub mod ast;
pub mod bind;
pub mod constant;
pub mod frame;
pub mod function;
pub mod lexer;
pub mod paging;
pub mod parse;
pub mod reply;
pub mod select;
mod signature;
mod token;
pub mod wire;

use sha2::{Digest, Sha256};

/// Returns the id of a prepared statement. The id must be the same on every node, because CQL
/// drivers reuse it. If a node does not know the id, the driver prepares the statement on that node
/// and retries with the same id.
pub fn prepared_id(keyspace: Option<&str>, text: &str) -> [u8; 16] {
    let mut digest = Sha256::new();
    digest.update(keyspace.unwrap_or_default());
    digest.update([0]);
    digest.update(text);
    let mut id = [0; 16];
    id.iter_mut().zip(digest.finalize()).for_each(|(to, from)| *to = from);
    id
}
