//! Asks a running `ssh` for a connection from the remote machine, as `ssh -W` does. OpenSSH describes
//! the messages in its file `PROTOCOL.mux`.
//!
//! `ssh -L` accepts a connection even to a closed port, and `ssh -W` costs a process and never says
//! that it has connected. The control socket gives a clear answer, and opens no local port.

use crate::client::tcp::Stream;
use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
use std::{
    io::{self, IoSlice},
    mem::MaybeUninit,
    os::fd::AsFd as _,
    path::Path,
    pin::Pin,
    task::{Context, Poll},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, Interest, ReadBuf},
    net::UnixStream,
};

const VERSION: u32 = 4;
const HELLO: u32 = 1;
const NEW_STDIO_FORWARD: u32 = 0x1000_0008;
const SESSION_OPENED: u32 = 0x8000_0006;

/// The receiving half of a connection. ssh closes the connection together with its control socket.
struct Receiver {
    data: UnixStream,
    _control: UnixStream,
}

impl AsyncRead for Receiver {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.data).poll_read(context, buffer)
    }
}

/// Returns the connection, or `None` if the server has not opened it.
pub(super) async fn forward(socket: &Path, host: &str, port: u16) -> io::Result<Option<Stream>> {
    let numbers = |all: &[u32]| all.iter().flat_map(|it| it.to_be_bytes()).collect::<Vec<_>>();
    let mut control = UnixStream::connect(socket).await?;
    control.write_all(&framed(&numbers(&[HELLO, VERSION]))?).await?;
    if receive(&mut control).await? != (HELLO, VERSION) {
        return Err(io::Error::other("ssh speaks an unknown version of its control protocol"));
    }
    // The zeros are the id of the request, and a reserved string.
    let request =
        [numbers(&[NEW_STDIO_FORWARD, 0, 0]), framed(host.as_bytes())?, numbers(&[port.into()])];
    control.write_all(&framed(&request.concat())?).await?;
    // ssh closes its input and its output one by one, so each needs a socket of its own.
    let ((sender, input), (data, output)) = (UnixStream::pair()?, UnixStream::pair()?);
    for end in [input, output] {
        control.async_io(Interest::WRITABLE, || pass(&control, &end)).await?;
    }
    if receive(&mut control).await?.0 != SESSION_OPENED {
        return Ok(None);
    }
    Ok(Some(Box::new(tokio::io::join(Receiver { data, _control: control }, sender))))
}

/// Returns the bytes behind their length.
fn framed(bytes: &[u8]) -> io::Result<Vec<u8>> {
    Ok([&u32::try_from(bytes.len()).map_err(io::Error::other)?.to_be_bytes(), bytes].concat())
}

/// Reads one message, and returns its type and its first number.
async fn receive(control: &mut UnixStream) -> io::Result<(u32, u32)> {
    let length = control.read_u32().await?;
    let mut message = control.take(length.into());
    let head = (message.read_u32().await?, message.read_u32().await?);
    tokio::io::copy(&mut message, &mut tokio::io::sink()).await?;
    Ok(head)
}

/// Hands a socket over to ssh.
fn pass(control: &UnixStream, end: &UnixStream) -> io::Result<()> {
    let (ends, mut space) =
        ([end.as_fd()], [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))]);
    let mut rights = SendAncillaryBuffer::new(&mut space);
    rights.push(SendAncillaryMessage::ScmRights(&ends));
    sendmsg(control, &[IoSlice::new(&[0])], &mut rights, SendFlags::empty())?;
    Ok(())
}
