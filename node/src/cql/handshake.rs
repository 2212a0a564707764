//! The start of a connection: `STARTUP`, and then `AUTH_RESPONSE` if the node asks for a password.
//! A connection has no session until its handshake is complete, so it cannot reach the backend.

use super::{compression::Compression, intake::Chosen, session};
use crate::credentials::Credentials;
use group0_core::cql::frame::{AuthToken, ErrorBody, Request, Response};
use std::{collections::BTreeMap, net::SocketAddr};

/// The authenticator that the node announces. Drivers choose SASL PLAIN by this name.
const AUTHENTICATOR: &str = "org.apache.cassandra.auth.PasswordAuthenticator";

/// The handshake of one connection.
pub(super) struct Handshake {
    credentials: Option<Credentials>,
    client: SocketAddr,
    compression: Chosen,
    has_startup: bool,
}

/// What becomes of the connection after a request.
pub(super) enum Outcome {
    /// The handshake needs another request.
    Pending,
    /// The client may send statements. It has a username if it has logged in.
    Complete { username: Option<String> },
    /// The login has failed, and the connection must close.
    Refused,
}

impl Handshake {
    /// The handshake sets `compression` when the client chooses an algorithm.
    pub const fn new(
        credentials: Option<Credentials>,
        client: SocketAddr,
        compression: Chosen,
    ) -> Self {
        Self { credentials, client, compression, has_startup: false }
    }

    pub fn answer(&mut self, request: &Request) -> (Response, Outcome) {
        match request {
            Request::Options => (session::supported(), Outcome::Pending),
            Request::Startup(options) if !self.has_startup => self.startup(options),
            Request::AuthResponse(token) if self.has_startup => self.log_in(token),
            _ if self.has_startup => violation("Unexpected message, expecting AUTH_RESPONSE"),
            _ => violation("Unexpected message, expecting STARTUP or OPTIONS"),
        }
    }

    fn startup(&mut self, options: &BTreeMap<String, String>) -> (Response, Outcome) {
        let mut compression = None;
        if let Some(name) = options.get("COMPRESSION").filter(|name| !name.is_empty()) {
            compression = Compression::named(name);
            if compression.is_none() {
                let name: String = name.chars().take(32).collect();
                return violation(&format!("Unknown compression algorithm: {name}"));
            }
        }
        if !options.contains_key("CQL_VERSION") {
            return violation("Missing value CQL_VERSION in STARTUP message");
        }

        if let Some(compression) = compression {
            let _ = self.compression.set(compression);
        }
        self.has_startup = true;

        match self.credentials {
            Some(_) => (Response::Authenticate(AUTHENTICATOR.to_owned()), Outcome::Pending),
            None => (Response::Ready, Outcome::Complete { username: None }),
        }
    }

    fn log_in(&self, token: &AuthToken) -> (Response, Outcome) {
        let Some((username, password)) = token.credentials() else {
            return refusal("The credentials are not in the format of SASL PLAIN");
        };

        match &self.credentials {
            Some(credentials) if credentials.admit(self.client, username, password) => {
                let username = Some(String::from_utf8_lossy(username).into_owned());
                (Response::AuthSuccess, Outcome::Complete { username })
            }
            _ => refusal("The username or the password is wrong"),
        }
    }
}

fn violation(message: &str) -> (Response, Outcome) {
    (Response::Error(ErrorBody::Protocol(message.to_owned())), Outcome::Pending)
}

fn refusal(message: &str) -> (Response, Outcome) {
    (Response::Error(ErrorBody::BadCredentials(message.to_owned())), Outcome::Refused)
}
