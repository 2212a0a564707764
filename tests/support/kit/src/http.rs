//! A minimal REST client: one request for each connection.

use base64::{Engine as _, prelude::BASE64_STANDARD};
use std::{io, net::SocketAddr};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};

/// A username and a password.
type Credentials<'a> = Option<(&'a str, &'a str)>;

/// Sends a request and returns the whole response, head and body.
pub async fn ask(method: &str, address: SocketAddr, path: &str) -> io::Result<String> {
    ask_as(None, method, address, path).await
}

async fn ask_as(
    credentials: Credentials<'_>,
    method: &str,
    address: SocketAddr,
    path: &str,
) -> io::Result<String> {
    let authorization = credentials.map_or_else(String::new, |(username, password)| {
        let encoded = BASE64_STANDARD.encode(format!("{username}:{password}"));
        format!("Authorization: Basic {encoded}\r\n")
    });
    let request = format!(
        "{method} {path} HTTP/1.1\r\nHost: x\r\n{authorization}Content-Length: 0\r\n\
         Connection: close\r\n\r\n"
    );

    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(request.as_bytes()).await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// The same as [`ask`], but returns the status code and the body.
pub async fn call(method: &str, address: SocketAddr, path: &str) -> io::Result<(u16, String)> {
    call_as(None, method, address, path).await
}

/// The same as [`call`], with HTTP Basic authentication.
pub async fn call_as(
    credentials: Credentials<'_>,
    method: &str,
    address: SocketAddr,
    path: &str,
) -> io::Result<(u16, String)> {
    let answer = ask_as(credentials, method, address, path).await?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a code"), body.into()))
}

/// Whether the REST API at this address says that its node is ready.
pub async fn is_ready(address: SocketAddr) -> bool {
    matches!(call("GET", address, "/readyz").await, Ok((200, _)))
}
