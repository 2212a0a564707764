//! Accepts TCP connections. Errors of `accept` and clients that send nothing never stop the
//! listener.

use crate::{displace::displacing, log_limit::LogLimit};
use futures::{Stream, StreamExt as _, stream};
use std::{
    io::{self, ErrorKind},
    net::SocketAddr,
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    time::{Instant, sleep, timeout},
};

/// The pause after a failed `accept`. If file descriptors or memory run out, an immediate retry
/// would fail, too.
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// A listener logs failures of `accept` at most this often.
const LOG_EVERY: Duration = Duration::from_secs(10);

/// A client that sends no byte within this time after it connected is disconnected.
const FIRST_BYTE_WITHIN: Duration = Duration::from_secs(5);
/// The maximum number of accepted TCP connections whose clients have not sent a byte yet. At the
/// limit, each new connection causes the oldest of them to be closed.
const AWAITING_FIRST_BYTE_MAX: usize = 4096;

/// A TCP listener that keeps accepting after errors, with a pause between attempts.
#[derive(Debug)]
pub struct Acceptor {
    listener: TcpListener,
    last_logged: Option<Instant>,
}

impl Acceptor {
    /// Accepts the connections of `listener`.
    pub const fn new(listener: TcpListener) -> Self {
        Self { listener, last_logged: None }
    }

    /// Waits for the next connection. Returns it with the client's address.
    pub async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        loop {
            match self.listener.accept().await {
                Ok((stream, from)) if stream.set_nodelay(true).is_ok() => return (stream, from),
                // The client has disconnected already.
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::ConnectionAborted => {}
                Err(error) => {
                    self.log_failure(&error);
                    sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Returns a stream of the accepted TCP connections. A connection appears in the stream as soon
    /// as its client has sent the first byte. A client that sends nothing for 5 s is disconnected,
    /// and does not delay other clients. That is true however many clients are idle.
    pub fn connections(self) -> impl Stream<Item = TcpStream> {
        let all = stream::unfold(self, async |mut acceptor| {
            let (stream, _) = acceptor.accept().await;
            Some((stream, acceptor))
        });
        let log_limit = LogLimit::default();
        let closed = move || {
            if let Some(connections) = log_limit.count() {
                tracing::warn!(
                    target: "rpc", connections,
                    "closed the oldest idle connections, because too many clients have connected \
                     without sending anything"
                );
            }
        };
        displacing(all.map(first_byte), AWAITING_FIRST_BYTE_MAX, closed)
            .filter_map(std::future::ready)
    }

    fn log_failure(&mut self, error: &io::Error) {
        let now = Instant::now();
        if self.last_logged.is_none_or(|last_logged| now - last_logged >= LOG_EVERY) {
            self.last_logged = Some(now);
            let at = self.listener.local_addr().map_or_default(|address| address.to_string());
            tracing::warn!(
                target: "rpc", at, %error,
                "accepting a connection failed; trying again"
            );
        }
    }
}

/// Waits for the first byte. Peeks at it, because a socket may be reported readable without having
/// data.
async fn first_byte(stream: TcpStream) -> Option<TcpStream> {
    matches!(timeout(FIRST_BYTE_WITHIN, stream.peek(&mut [0])).await, Ok(Ok(1))).then_some(stream)
}

#[cfg(test)]
mod tests {
    use super::{Acceptor, FIRST_BYTE_WITHIN};
    use futures::StreamExt as _;
    use std::pin::pin;
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        net::{TcpListener, TcpStream},
        time::{Instant, timeout},
    };

    #[tokio::test(start_paused = true)]
    async fn a_silent_client_is_disconnected_and_delays_no_other() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let mut connections = pin!(Acceptor::new(listener).connections());
        let mut silent = TcpStream::connect(address).await.unwrap();
        let mut other = TcpStream::connect(address).await.unwrap();
        other.write_all(b"x").await.unwrap();
        let connection = connections.next().await.unwrap();
        assert_eq!(connection.peer_addr().unwrap(), other.local_addr().unwrap());
        let begin = Instant::now();
        assert!(
            timeout(2 * FIRST_BYTE_WITHIN, connections.next()).await.is_err(),
            "a silent one has come through"
        );
        assert_eq!(
            (silent.read(&mut [0]).await.unwrap(), begin.elapsed()),
            (0, 2 * FIRST_BYTE_WITHIN)
        );
    }
}
