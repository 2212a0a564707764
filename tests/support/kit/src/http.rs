//! A minimal REST client: one request for each connection.

use std::{io, net::SocketAddr};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};

/// Sends a request and returns the whole response, head and body.
pub async fn ask(method: &str, address: SocketAddr, path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!(
        "{method} {path} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// The same, but returns the status code and the body.
pub async fn call(method: &str, address: SocketAddr, path: &str) -> io::Result<(u16, String)> {
    let answer = ask(method, address, path).await?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
    Ok((head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a code"), body.into()))
}

/// Whether the REST API at this address says that its node is ready.
pub async fn is_ready(address: SocketAddr) -> bool {
    matches!(call("GET", address, "/readyz").await, Ok((200, _)))
}
