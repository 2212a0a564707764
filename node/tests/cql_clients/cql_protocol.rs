//! Tests what a client and the server agree on when a connection starts: the version of the
//! protocol, the compression, and the options of ScyllaDB. The library cassandra-protocol
//! compresses and decompresses frames for the client.

use super::{exchange, start};
use cassandra_protocol::{compression::Compression, frame::Envelope};
use group0_core::cql::frame::{
    ErrorBody, Event, Header, Parameters, Request, Response, flags, read_response,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

fn startup(options: &[(&str, &str)]) -> Request {
    let all = options.iter().chain(&[("CQL_VERSION", "3.0.0")]);
    Request::Startup(all.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect())
}

fn query(text: &str) -> Request {
    Request::Query { text: text.to_owned(), parameters: Parameters::default() }
}

/// Returns the message of a protocol error.
fn protocol_error(response: Response) -> String {
    match response {
        Response::Error(ErrorBody::Protocol(message)) => message,
        other => panic!("no protocol error: {other:?}"),
    }
}

#[tokio::test]
async fn drivers_see_a_node_of_scylladb_with_one_shard() {
    let (address, _, _) = start().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    let (_, response) = exchange(&mut socket, &Request::Options.write(1)).await;
    let Response::Supported(options) = response else { panic!("{response:?}") };
    let of = |name: &str| options.get(name).map_or_default(|values| values.join(" "));
    assert_eq!(of("COMPRESSION"), "lz4 snappy");
    assert_eq!(of("PROTOCOL_VERSIONS"), "3/v3 4/v4");
    assert_eq!((of("SCYLLA_SHARD"), of("SCYLLA_NR_SHARDS")), ("0".to_owned(), "1".to_owned()));
    assert_eq!(of("SCYLLA_PARTITIONER"), "org.apache.cassandra.dht.Murmur3Partitioner");
    assert_eq!(of("SCYLLA_SHARDING_ALGORITHM"), "biased-token-round-robin");
    assert_eq!(of("SCYLLA_SHARDING_IGNORE_MSB"), "12");
}

#[tokio::test]
async fn a_client_of_version_3_is_answered_in_version_3() {
    let (address, _, _) = start().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    let requests = [
        startup(&[]),
        Request::Register(vec!["SCHEMA_CHANGE".to_owned()]),
        Request::Prepare { text: "SELECT rack FROM system.local WHERE key = ?".to_owned() },
        query("SELECT rack FROM system.local"),
    ];
    for request in requests {
        let mut frame = request.write(1);
        frame[0] = 3;
        let (header, response) = exchange(&mut socket, &frame).await;
        assert_eq!(header.version, 3);
        assert!(!matches!(response, Response::Error(_)), "{response:?}");
    }
    let mut other = TcpStream::connect(address).await.unwrap();
    exchange(&mut other, &startup(&[]).write(1)).await;
    exchange(&mut other, &query("CREATE TABLE ks.t (a int PRIMARY KEY)").write(2)).await;
    let (header, event) = exchange(&mut socket, &[]).await;
    assert!(header.version == 3 && matches!(event, Response::Event(Event::Schema(_))), "{event:?}");
}

/// Sends a frame, and returns the next frame with its header.
async fn raw(socket: &mut TcpStream, bytes: &[u8]) -> (Header, Vec<u8>) {
    socket.write_all(bytes).await.unwrap();
    group0_testkit::running::frame(socket).await
}

#[tokio::test]
async fn compressed_frames_are_read_and_answered() {
    let (address, _, _) = start().await;
    for (name, compression) in [("lz4", Compression::Lz4), ("SNAPPY", Compression::Snappy)] {
        let mut socket = TcpStream::connect(address).await.unwrap();
        let (_, ready) = exchange(&mut socket, &startup(&[("COMPRESSION", name)]).write(1)).await;
        assert_eq!(ready, Response::Ready);
        for padding in [0, 5_000, 100_000] {
            let text = format!("SELECT * FROM system_schema.columns {}", " ".repeat(padding));
            let plain = query(&text).write(2);
            let envelope = Envelope::from_buffer(&plain, Compression::None).unwrap().envelope;
            let packed = envelope.encode_with(compression).unwrap();
            let (header, answer) = raw(&mut socket, &packed).await;
            assert_eq!(header.flags & flags::COMPRESSION, flags::COMPRESSION);
            let body = Envelope::from_buffer(&answer, compression).unwrap().envelope.body;
            let response = read_response(&header, &body).unwrap();
            assert!(matches!(response, Response::Rows(_)), "{response:?}");
        }
    }
}

#[tokio::test]
async fn bodies_that_cannot_be_decompressed_are_refused_and_the_connection_stays() {
    let (address, _, _) = start().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    let bomb = [4, flags::COMPRESSION, 0, 1, 7, 0, 0, 0, 5, 0x7F, 0xFF, 0xFF, 0xFF, 0];
    let message = protocol_error(exchange(&mut socket, &bomb).await.1);
    assert!(message.contains("no compression was agreed on"), "{message}");
    let (_, unknown) = exchange(&mut socket, &startup(&[("COMPRESSION", "zstd")]).write(1)).await;
    assert_eq!(protocol_error(unknown), "Unknown compression algorithm: zstd");
    exchange(&mut socket, &startup(&[("COMPRESSION", "lz4")]).write(1)).await;
    let message = protocol_error(exchange(&mut socket, &bomb).await.1);
    assert!(message.contains("longer than 16 MiB"), "{message}");
    let (_, response) = exchange(&mut socket, &query("USE system").write(2)).await;
    assert_eq!(response, Response::SetKeyspace("system".to_owned()));
}

#[tokio::test]
async fn requests_that_do_not_fit_are_refused_as_scylladb_refuses_them() {
    let (address, _, _) = start().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    exchange(&mut socket, &startup(&[]).write(1)).await;
    let (_, again) = exchange(&mut socket, &startup(&[]).write(1)).await;
    assert!(protocol_error(again).contains("already initialized"));
    let at = |consistency| Request::Query {
        text: "SELECT rack FROM system.local".to_owned(),
        parameters: Parameters { consistency, ..Parameters::default() },
    };
    let (_, any) = exchange(&mut socket, &at(0).write(1)).await;
    assert!(matches!(any, Response::Error(error) if error.code() == 0x2200));
    let (_, unknown) = exchange(&mut socket, &at(11).write(1)).await;
    assert!(protocol_error(unknown).contains("no such consistency level"));
    let (_, empty) = exchange(&mut socket, &Request::Batch { writes: 0 }.write(1)).await;
    assert_eq!(empty, Response::Void);
}

#[tokio::test]
async fn a_traced_request_can_be_looked_up() {
    let (address, _, _) = start().await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    exchange(&mut socket, &startup(&[]).write(1)).await;
    let mut traced = query("SELECT rack FROM system.local").write(2);
    traced[1] = flags::TRACING;
    let (header, frame) = raw(&mut socket, &traced).await;
    assert_eq!(header.flags, flags::TRACING);
    let id = uuid::Uuid::from_slice(&frame[9..25]).unwrap();
    for (text, rows) in [
        (format!("SELECT client, duration FROM system_traces.sessions WHERE session_id = {id}"), 1),
        (format!("SELECT activity FROM system_traces.events WHERE session_id = {id}"), 2),
    ] {
        let (_, response) = exchange(&mut socket, &query(&text).write(3)).await;
        let Response::Rows(found) = response else { panic!("{text}: {response:?}") };
        assert_eq!(found.set.rows.len(), rows, "{text}");
    }
}

#[tokio::test]
async fn a_connection_is_listed_until_it_is_closed() {
    let (address, _, _) = start().await;
    let mut listed = TcpStream::connect(address).await.unwrap();
    exchange(&mut listed, &startup(&[("DRIVER_NAME", "mine")]).write(1)).await;
    let mut asking = TcpStream::connect(address).await.unwrap();
    exchange(&mut asking, &startup(&[]).write(1)).await;
    let select = query("SELECT * FROM system.clients WHERE driver_name = 'mine'").write(1);
    let mut count = async || match exchange(&mut asking, &select).await.1 {
        Response::Rows(body) => body.set.rows.len(),
        other => panic!("{other:?}"),
    };
    assert_eq!(count().await, 1);
    listed.shutdown().await.unwrap();
    listed.read_to_end(&mut Vec::new()).await.unwrap();
    assert_eq!(count().await, 0);
}
