//! Tests, over real sockets, the memory limits for answers that clients have not read. The backend
//! answers each query with 1 MiB.
#![allow(clippy::unwrap_used, clippy::panic)]

use group0_core::{
    cql::{
        frame::{Event, Parameters, Request, Response},
        reply::{ClientReply, ResultSet},
    },
    io::ClientRequest,
    value::{CqlType, Value},
};
use group0_node::cql::{
    Backend, CqlServer,
    client::{Answer, CqlClient},
};
use group0_testkit::running::response;
use std::{net::SocketAddr, time::Duration};
use tokio::{
    io::AsyncWriteExt as _,
    net::{TcpListener, TcpSocket, TcpStream},
    sync::broadcast,
    time::sleep,
};
use tokio_util::sync::CancellationToken;

const OVERLOADED: i32 = 0x1001;
const LARGE: &str = "SELECT a FROM ks.large";
const SMALL: &str = "SELECT a FROM ks.small";

struct Long(broadcast::Sender<Event>);

impl Backend for Long {
    async fn query(&self, request: ClientRequest) -> ClientReply {
        let bytes = if request.text == SMALL { 10 } else { 1 << 20 };
        ClientReply::Rows(ResultSet {
            columns: vec![("a".to_owned(), CqlType::Text)],
            rows: vec![vec![Some(Value::Text("a".repeat(bytes)))]],
            ..ResultSet::default()
        })
    }

    fn events(&self) -> broadcast::Receiver<Event> {
        self.0.subscribe()
    }
}

async fn start() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = CqlServer::new(Long(broadcast::Sender::new(1)), None);
    tokio::spawn(server.serve(listener, CancellationToken::new()));
    address
}

/// Connects a client that sends 60 large queries at once and reads no answer. The buffers of its
/// socket are small.
async fn slow(address: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4096).unwrap();
    let mut socket = socket.connect(address).await.unwrap();
    let options = [("CQL_VERSION".to_owned(), "3.0.0".to_owned())];
    socket.write_all(&Request::Startup(options.into()).write(0)).await.unwrap();
    assert!(matches!(response(&mut socket).await.1, Response::Ready));
    let query = Request::Query { text: LARGE.to_owned(), parameters: Parameters::default() };
    let all: Vec<u8> = (1..=60).flat_map(|stream| query.write(stream)).collect();
    socket.write_all(&all).await.unwrap();
    socket
}

/// Reads the answers of a [`slow`] client, and counts those that are refused for this reason.
async fn refusals(socket: &mut TcpStream, reason: &str) -> usize {
    let mut refused = 0;
    for _ in 0..60 {
        match response(socket).await.1 {
            Response::Rows(_) => {}
            Response::Error(it) if it.code() == OVERLOADED && it.message().contains(reason) => {
                refused += 1;
            }
            other => panic!("{other:?}"),
        }
    }
    refused
}

#[tokio::test]
async fn what_one_client_does_not_read_is_limited_and_answered_as_overloaded() {
    let address = start().await;
    let mut socket = slow(address).await;
    sleep(Duration::from_millis(500)).await;
    let results = 60 - refusals(&mut socket, "take 32 MiB, which is the limit").await;
    assert!((30..45).contains(&results), "{results} results");
    let mut again = CqlClient::connect(address).await.unwrap();
    assert!(matches!(again.query(LARGE).await, Ok(Answer::Rows(_))));
}

#[tokio::test]
async fn what_all_clients_do_not_read_is_limited_and_small_answers_still_pass() {
    let address = start().await;
    let mut slow_ones = Vec::new();
    for _ in 0..8 {
        slow_ones.push(slow(address).await);
        sleep(Duration::from_millis(100)).await;
    }
    // The buffers of the sockets take a few answers, so some of the last client's fit, too.
    let mut last = slow(address).await;
    sleep(Duration::from_millis(500)).await;
    let refused = refusals(&mut last, "take 192 MiB").await;
    assert!(refused > 30, "{refused} refused");
    let mut other = CqlClient::connect(address).await.unwrap();
    assert!(matches!(other.query(SMALL).await, Ok(Answer::Rows(_))));
    drop(slow_ones);
    while other.query(LARGE).await.is_err() {
        sleep(Duration::from_millis(10)).await;
    }
}
