//! Keeps REST from being a way around the password of CQL. On a node with credentials, a request
//! needs them by HTTP Basic authentication if it changes the node or reads names of the schema.
//!
//! A loopback address is no substitute: behind a proxy in the same pod, every client has one.

use super::{Failed, Sources};
use axum::{
    extract::{ConnectInfo, FromRequestParts, Request, State},
    http::{StatusCode, header, request::Parts},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use std::net::SocketAddr;

/// Proves that the client has sent valid credentials, or that the node asks for none.
pub(super) struct LoggedIn;

impl FromRequestParts<Sources> for LoggedIn {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, sources: &Sources) -> Result<Self, Response> {
        let Some(credentials) = &sources.credentials else { return Ok(Self) };

        if let Some(ConnectInfo(client)) = parts.extensions.get::<ConnectInfo<SocketAddr>>()
            && let Some((username, password)) = basic_credentials(parts)
            && credentials.admit(*client, username.as_bytes(), password.as_bytes())
        {
            return Ok(Self);
        }

        let why = "this request needs the username and the password of CQL; nothing was changed. \
                   Send them by HTTP Basic authentication, as curl --user does. The Helm chart \
                   keeps them in the Secret RELEASE-credentials";
        let challenge = [(header::WWW_AUTHENTICATE, r#"Basic realm="group0-node""#)];
        Err((challenge, Failed(StatusCode::UNAUTHORIZED, why.into())).into_response())
    }
}

/// Demands the credentials for every method that can change something, whatever the route.
pub(super) async fn guard_changes(
    State(sources): State<Sources>,
    request: Request,
    next: Next,
) -> Result<Response, Response> {
    let (mut parts, body) = request.into_parts();
    if !parts.method.is_safe() && !sources.imitates_scylla {
        LoggedIn::from_request_parts(&mut parts, &sources).await?;
    }

    Ok(next.run(Request::from_parts(parts, body)).await)
}

fn basic_credentials(parts: &Parts) -> Option<(String, String)> {
    let value = parts.headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, encoded) = value.split_once(' ')?;
    if !scheme.eq_ignore_ascii_case("Basic") {
        return None;
    }

    let decoded = String::from_utf8(BASE64_STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (username, password) = decoded.split_once(':')?;
    Some((username.to_owned(), password.to_owned()))
}
