//! Opens plain connections, and chooses between two ways to the same port.

use std::{
    io,
    net::{IpAddr, SocketAddr, UdpSocket},
    pin::pin,
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpStream, lookup_host},
    time::timeout,
};

/// The address at which ScyllaDB offers its REST API by default.
pub(crate) const LOOPBACK: &str = "127.0.0.1";

/// The time after which a second way is tried. A firewall that drops packets never refuses the first.
pub(crate) const HEAD_START: Duration = Duration::from_millis(300);

/// A stream of bytes in both directions.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Sync + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Duplex for T {}

/// A connection to a port: plain TCP, a port-forward, or TLS over either.
pub type Stream = Box<dyn Duplex>;

pub(crate) async fn direct(host: &str, port: u16) -> io::Result<Stream> {
    let mut failed = io::Error::new(io::ErrorKind::NotFound, "the name has no address");
    for address in lookup_host((host, port)).await?.collect::<Vec<SocketAddr>>() {
        match TcpStream::connect(address).await {
            Ok(stream) => {
                stream.set_nodelay(true)?;
                return Ok(Box::new(stream));
            }
            Err(error) => failed = error,
        }
    }
    Err(failed)
}

/// Returns a short text for frequent errors, and the text of the operating system for others.
pub(crate) fn describe(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "connection refused".into(),
        io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => {
            "no route to it".into()
        }
        _ => error.to_string(),
    }
}

/// Whether this host is a network address of this machine, other than a loopback address.
pub(crate) async fn is_this_machine(host: &str) -> bool {
    lookup_host((host, 0)).await.is_ok_and(|mut addresses| addresses.any(|it| is_own(it.ip())))
}

/// Whether no connection to this host crosses a network.
pub(crate) async fn stays_on_this_machine(host: &str) -> bool {
    let is_local = |address: SocketAddr| address.ip().is_loopback() || is_own(address.ip());
    lookup_host((host, 0)).await.is_ok_and(|mut addresses| addresses.all(is_local))
}

/// Whether this is a network address of this machine, other than a loopback address. With `ip_nonlocal_bind` any address can be bound, but only an own one has
/// a route to itself. No packet is sent.
pub(crate) fn is_own(address: IpAddr) -> bool {
    let to_itself = |socket: UdpSocket| socket.connect(socket.local_addr()?);
    !address.is_loopback() && UdpSocket::bind((address, 0)).and_then(to_itself).is_ok()
}

/// Returns the first success, or both failures. `second` begins when `first` has failed, or after
/// `head_start`.
pub(crate) async fn prefer<T, A, B>(
    first: impl Future<Output = Result<T, A>>,
    head_start: Duration,
    second: impl Future<Output = Result<T, B>>,
) -> Result<T, (A, B)> {
    let (mut first, mut second) = (pin!(first), pin!(second));
    let ended = if let Ok(ended) = timeout(head_start, &mut first).await {
        ended
    } else {
        tokio::select! {
            biased;
            ended = &mut first => ended,
            other = &mut second => return match other {
                Ok(value) => Ok(value),
                Err(why) => first.await.map_err(|it| (it, why)),
            },
        }
    };
    match ended {
        Ok(value) => Ok(value),
        Err(why) => second.await.map_err(|it| (why, it)),
    }
}
