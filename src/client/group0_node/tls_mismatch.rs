//! Finds out whether the operator and a node disagree about TLS. The transport reports that only as a
//! closed connection.

use std::{io, net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::timeout,
};

/// A dead address delays the report of its failure by this time.
const PROBE_MAX: Duration = Duration::from_millis(300);
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/// The first byte of a TLS alert, and that of a short HTTP/2 frame.
const TLS_ALERT: u8 = 0x15;
const HTTP2_FRAME: u8 = 0;

/// Returns the mismatch with its fix, if the node's answer proves one.
pub(super) async fn find(address: SocketAddr, uses_tls: bool) -> Option<&'static str> {
    match timeout(PROBE_MAX, first_byte(address)).await.ok()?.ok()? {
        TLS_ALERT if !uses_tls => Some(
            "the node requires TLS. Set spec.clusterRef.tlsSecretRef to the Secret with the \
             operator's client certificate. The chart group0-cluster names it RELEASE-operator-tls",
        ),
        HTTP2_FRAME if uses_tls => Some(
            "the node has no TLS, but spec.clusterRef.tlsSecretRef is set. Switch TLS on in the \
             nodes, or remove that field",
        ),
        _ => None,
    }
}

async fn first_byte(address: SocketAddr) -> io::Result<u8> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(HTTP2_PREFACE).await?;
    stream.read_u8().await
}
