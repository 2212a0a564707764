//! The credentials of the client, from the variables `CQL_USERNAME` and `CQL_PASSWORD`.

use scylla::client::session_builder::SessionBuilder;
use std::env;

/// Returns a builder whose session logs in, if the environment has credentials.
pub fn session_builder() -> SessionBuilder {
    match (env::var("CQL_USERNAME"), env::var("CQL_PASSWORD")) {
        (Ok(username), Ok(password)) => SessionBuilder::new().user(username, password),
        _ => SessionBuilder::new(),
    }
}
