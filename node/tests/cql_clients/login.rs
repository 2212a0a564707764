//! Tests the login of CQL clients, and the limits that apply before it.

use super::{Toy, exchange};
use cassandra_protocol::{compression::Compression, frame::Envelope};
use group0_core::{
    cql::frame::{AuthToken, ErrorBody, Parameters, Request, Response, flags},
    value::Value,
};
use group0_node::{
    cql::{CqlServer, client::CqlClient},
    credentials::Credentials,
};
use std::{fs, net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream},
    time::{self, timeout},
};
use tokio_util::sync::CancellationToken;

const SELECT: &str = "SELECT rack FROM system.local";

/// Starts a server that accepts `ann` with the password `word`.
async fn start() -> SocketAddr {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("username"), "ann").unwrap();
    fs::write(directory.path().join("password"), "word").unwrap();
    let credentials = Credentials::read(directory.path()).unwrap();

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = CqlServer::new(Toy::new(address.ip()), Some(credentials));
    tokio::spawn(server.serve(listener, CancellationToken::new()));
    address
}

fn startup(options: &[(&str, &str)]) -> Vec<u8> {
    let options = options.iter().chain(&[("CQL_VERSION", "3.0.0")]);
    Request::Startup(options.map(|&(key, value)| (key.into(), value.into())).collect()).write(1)
}

fn login(username: &str, password: &str) -> Vec<u8> {
    Request::AuthResponse(AuthToken::plain(username, password)).write(1)
}

fn query(text: &str) -> Request {
    Request::Query { text: text.to_owned(), parameters: Parameters::default() }
}

/// Returns a connection on which the server has asked for a password.
async fn challenged(address: SocketAddr, options: &[(&str, &str)]) -> TcpStream {
    let mut socket = TcpStream::connect(address).await.unwrap();
    let (_, response) = exchange(&mut socket, &startup(options)).await;
    let authenticator = "org.apache.cassandra.auth.PasswordAuthenticator";
    assert_eq!(response, Response::Authenticate(authenticator.to_owned()));
    socket
}

/// Fails if the server sends anything more, or keeps the connection open.
async fn assert_closed(mut socket: TcpStream) {
    let read = timeout(Duration::from_secs(20), socket.read(&mut [0])).await.unwrap();
    assert!(!matches!(read, Ok(1)));
}

fn assert_violation(response: &Response, text: &str) {
    let Response::Error(ErrorBody::Protocol(message)) = response else { panic!("{response:?}") };
    assert!(message.contains(text), "{message}");
}

#[tokio::test]
async fn a_client_that_has_logged_in_is_served_and_listed_by_its_name() {
    let mut client = CqlClient::connect(start().await).await.unwrap();
    client.log_in("ann", "word").await.unwrap();

    let listed = client.query("SELECT username, connection_stage FROM system.clients").await;
    let expected = [[Some(Value::text("ann")), Some(Value::text("READY"))]];
    assert_eq!(listed.unwrap().into_rows().rows, expected);
}

#[tokio::test]
async fn nothing_is_served_before_the_login() {
    let address = start().await;
    let mut socket = challenged(address, &[]).await;
    let requests = [
        query("CREATE TABLE ks.t (a int PRIMARY KEY)"),
        Request::Prepare { text: SELECT.to_owned() },
        Request::Execute { id: vec![0; 16], parameters: Parameters::default() },
        Request::Batch { writes: 0 },
        Request::Register(vec!["SCHEMA_CHANGE".to_owned()]),
    ];
    for request in requests {
        let mut frame = request.write(1);
        frame[1] = flags::TRACING;
        assert_violation(&exchange(&mut socket, &frame).await.1, "expecting AUTH_RESPONSE");
    }
    assert_violation(&exchange(&mut socket, &startup(&[])).await.1, "expecting AUTH_RESPONSE");

    // The refused requests have left neither a trace nor a registration for events.
    let mut other = CqlClient::connect(address).await.unwrap();
    other.log_in("ann", "word").await.unwrap();
    other.query("CREATE TABLE ks.t (a int PRIMARY KEY)").await.unwrap();
    let traces = other.query("SELECT * FROM system_traces.sessions").await.unwrap();
    assert_eq!(traces.into_rows().rows.len(), 0);
    assert_eq!(exchange(&mut socket, &login("ann", "word")).await.1, Response::AuthSuccess);
}

#[tokio::test]
async fn wrong_credentials_end_the_connection_with_the_requests_behind_them() {
    let address = start().await;
    let empty = Request::AuthResponse(AuthToken::default()).write(1);

    for wrong in [login("ann", "wor"), login("bob", "word"), login("ann", ""), empty] {
        let mut socket = challenged(address, &[]).await;
        let frames = [wrong, login("ann", "word"), query(SELECT).write(2)].concat();
        let (_, response) = exchange(&mut socket, &frames).await;

        assert!(matches!(&response, Response::Error(error) if error.code() == 0x0100));
        assert_closed(socket).await;
    }
}

#[tokio::test]
async fn a_large_request_may_follow_the_login_without_a_pause() {
    let mut socket = TcpStream::connect(start().await).await.unwrap();
    let report = "x".repeat(40_000);
    let large = query(&format!("{SELECT}{}", " ".repeat(100_000))).write(2);
    let frames = [startup(&[("DRIVER_CONFIG", &report)]), login("ann", "word"), large].concat();

    assert!(matches!(exchange(&mut socket, &frames).await.1, Response::Authenticate(_)));
    assert_eq!(exchange(&mut socket, &[]).await.1, Response::AuthSuccess);
    assert!(matches!(exchange(&mut socket, &[]).await.1, Response::Rows(_)));
}

#[tokio::test]
async fn a_large_request_is_refused_before_the_login() {
    let address = start().await;
    let large = query(&" ".repeat(100_000)).write(1);

    let mut socket = challenged(address, &[]).await;
    assert_violation(&exchange(&mut socket, &large[..9]).await.1, "longer than 64 KiB");
    assert_closed(socket).await;

    let mut socket = challenged(address, &[("COMPRESSION", "lz4")]).await;
    let envelope = Envelope::from_buffer(&large, Compression::None).unwrap().envelope;
    socket.write_all(&envelope.encode_with(Compression::Lz4).unwrap()).await.unwrap();
    let (header, frame) = group0_testkit::running::frame(&mut socket).await;
    let body = Envelope::from_buffer(&frame, Compression::Lz4).unwrap().envelope.body;
    let response = group0_core::cql::frame::read_response(&header, &body).unwrap();
    assert_violation(&response, "longer than 64 KiB");
}

#[tokio::test]
async fn a_client_gets_sixteen_requests_and_thirty_seconds_to_log_in() {
    let address = start().await;
    let mut talkative = challenged(address, &[]).await;
    for _ in 1..16 {
        exchange(&mut talkative, &Request::Options.write(1)).await;
    }
    assert_closed(talkative).await;

    let idle = challenged(address, &[]).await;
    time::pause();
    time::advance(Duration::from_secs(30)).await;
    time::resume();
    assert_closed(idle).await;
}
