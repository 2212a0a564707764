//! Tests the shape of the repository, and the promises of former releases.

mod released;
mod tidy;
