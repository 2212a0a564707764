//! Starts a single node, and waits for programs that run beside a test.

use group0_core::cql::frame::{HEADER_LEN, Header, Response, read_response};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    ffi::OsStr,
    fmt::Debug,
    path::Path,
    process::{Output, Stdio},
    time::Duration,
};
use tokio::{
    io::AsyncReadExt as _,
    net::TcpStream,
    process::{Child, Command},
    time::{sleep, timeout},
};

/// The longest time that a test waits for a program. It is generous because elections, restarts and
/// back-offs take seconds, and several test clusters may share two CPU cores.
pub const WAIT_MAX: Duration = Duration::from_mins(2);

/// Returns the command for a node with nothing but an address and a folder. `line` ends with the
/// node's program, and may begin with one that runs it, such as `strace`.
pub fn node(line: &[impl AsRef<OsStr>], address: impl ToString + Copy, workdir: &Path) -> Command {
    let mut command = Command::new(&line[0]);
    command.args(&line[1..]).kill_on_drop(true).stdout(Stdio::null()).env_clear();
    command.envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
    command.env("GROUP0_LISTEN_ADDRESS", address.to_string()).env("GROUP0_WORKDIR", workdir);
    command
}

/// Repeats an attempt until it succeeds. Fails with the last error after [`WAIT_MAX`].
pub async fn eventually<T, E: Debug>(mut attempt: impl AsyncFnMut() -> Result<T, E>) -> T {
    let mut last = None;
    let attempts = async {
        loop {
            match attempt().await {
                Ok(value) => return value,
                Err(error) => last = Some(error),
            }
            sleep(Duration::from_millis(10)).await;
        }
    };
    let value = timeout(WAIT_MAX, attempts).await;
    value.unwrap_or_else(|_| panic!("not within {WAIT_MAX:?}: {last:#?}"))
}

/// Waits until a condition holds. `what` names it in the message of a failure.
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    eventually(async || holds().await.then_some(()).ok_or(what)).await;
}

/// Returns the next CQL frame: its header, and all its bytes.
pub async fn frame(socket: &mut TcpStream) -> (Header, Vec<u8>) {
    let mut frame = vec![0; HEADER_LEN];
    socket.read_exact(&mut frame).await.unwrap();
    let header = Header::read(&frame).unwrap();
    frame.resize(HEADER_LEN + header.length, 0);
    socket.read_exact(&mut frame[HEADER_LEN..]).await.unwrap();
    (header, frame)
}

/// Returns the next CQL response.
pub async fn response(socket: &mut TcpStream) -> (Header, Response) {
    let (header, frame) = frame(socket).await;
    (header, read_response(&header, &frame[HEADER_LEN..]).unwrap())
}

/// Runs a command until it has this exit code, and returns its output. Nodes see a change late.
pub async fn until_exit(code: i32, command: &mut Command) -> String {
    let has_code =
        |it: Output| if it.status.code() == Some(code) { Ok(it.stdout) } else { Err(it) };
    String::from_utf8(eventually(async || has_code(command.output().await.unwrap())).await).unwrap()
}

/// Sends SIGTERM to a child that runs.
pub fn terminate(child: &Child) {
    let id = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
    kill_process(id.expect("it has not ended by itself"), Signal::TERM).unwrap();
}
