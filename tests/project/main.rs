//! Tests the shape of the repository, and the stored data of former releases.

mod released;
mod tidy;
