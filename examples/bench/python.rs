//! Measures how long the Python driver needs to connect. For comparison, the driver also connects
//! to a server that only replays the node's recorded answers. This second measurement shows the
//! time spent in the driver itself.

use crate::{Why, report};
use futures::future::try_join_all;
use group0_core::cql::frame::{HEADER_LEN, Header};
use std::{collections::HashMap, io, net::SocketAddr, ops::Range, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream},
    process::Command,
    sync::Mutex,
    task::JoinSet,
};

/// The position of the stream id in a frame.
const STREAM: Range<usize> = 2..4;

/// The recorded answer to each request. Both have the stream id 0.
type Recording = Arc<Mutex<HashMap<Vec<u8>, Vec<u8>>>>;

/// Measures one driver, and `many` at once. Only prints a note if the driver is not installed.
pub async fn measure(node: SocketAddr, many: usize) -> Result<(), Why> {
    if python("import cassandra.cluster", &[]).await.is_err() {
        return report::note("the Python driver is not measured: pip install cassandra-driver");
    }
    let listener = TcpListener::bind((node.ip(), 0)).await.map_err(|error| error.to_string())?;
    let replay = listener.local_addr().map_err(|error| error.to_string())?;
    let mut server = JoinSet::new();
    server.spawn(serve(listener, node));
    // The first connection makes the recording.
    connect(replay, 1).await?;
    for drivers in [1, many] {
        let (real, replayed) = (connect(node, drivers).await?, connect(replay, drivers).await?);
        let what = format!("the Python driver connects, the last of {drivers}");
        report::time(&what, real, Some(("replayed", replayed)))?;
    }
    Ok(())
}

/// Connects several drivers at once, and returns the time of the slowest.
async fn connect(server: SocketAddr, drivers: usize) -> Result<Duration, Why> {
    let arguments = [server.ip().to_string(), server.port().to_string()];
    let runs = (0..drivers).map(|_| python(include_str!("connect.py"), &arguments));
    try_join_all(runs).await?.iter().try_fold(Duration::ZERO, |slowest, output| {
        let seconds = output.trim().parse().map_err(|_| format!("connect.py printed {output}"))?;
        Ok(slowest.max(Duration::from_secs_f64(seconds)))
    })
}

async fn python(program: &str, arguments: &[String]) -> Result<String, Why> {
    let mut command = Command::new("python3");
    let output = command.args(["-c", program]).args(arguments).kill_on_drop(true).output().await;
    let output = output.map_err(|error| format!("python3: {error}"))?;
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

async fn serve(listener: TcpListener, node: SocketAddr) {
    let (recording, mut connections) = (Recording::default(), JoinSet::new());
    while let Ok((client, _)) = listener.accept().await {
        connections.spawn(replay(client, node, Arc::clone(&recording)));
    }
}

/// Answers a client from the recording. Passes new requests to the node, and records the answers.
async fn replay(mut client: TcpStream, node: SocketAddr, recording: Recording) -> io::Result<()> {
    let mut node = TcpStream::connect(node).await?;
    client.set_nodelay(true)?;
    loop {
        let mut request = frame(&mut client).await?;
        let stream: Vec<_> = request.splice(STREAM, [0, 0]).collect();
        let recorded = recording.lock().await.get(&request).cloned();
        let mut answer = if let Some(answer) = recorded {
            answer
        } else {
            node.write_all(&request).await?;
            let answer = frame(&mut node).await?;
            recording.lock().await.insert(request, answer.clone());
            answer
        };
        answer[STREAM].copy_from_slice(&stream);
        client.write_all(&answer).await?;
    }
}

async fn frame(socket: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut header = [0; HEADER_LEN];
    socket.read_exact(&mut header).await?;
    let mut frame = header.to_vec();
    frame.resize(HEADER_LEN + Header::read(&header).map_err(io::Error::other)?.length, 0);
    socket.read_exact(&mut frame[HEADER_LEN..]).await?;
    Ok(frame)
}
