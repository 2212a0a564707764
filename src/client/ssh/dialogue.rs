//! A script that stays on a machine and answers line by line. It has a connection of its own, because a server
//! may allow only one session on each.

use super::master::Master;
use std::process::Stdio;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
};

/// Begins each answer. A login shell may print other lines.
const ANSWER: &str = "group0: ";

/// The script's input ends with this value, or with this process.
pub(crate) struct Dialogue {
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
    _processes: (Child, Option<Master>),
}

impl Dialogue {
    /// `command` runs its next argument in a shell of the machine.
    pub(super) fn open(mut command: Command, master: Option<Master>) -> Option<Self> {
        let mut child = command
            .arg("sh")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .ok()?;
        let (input, output) = (child.stdin.take()?, BufReader::new(child.stdout.take()?).lines());
        Some(Self { input, output, _processes: (child, master) })
    }

    /// Starts the script, and returns its first answer.
    pub async fn start(&mut self, script: &[u8]) -> Option<String> {
        self.input.write_all(&[b"{\n", script, b"\nexit; }"].concat()).await.ok()?;
        self.ask().await
    }

    /// Sends the end of a line. Returns `None` if the script or its connection has ended.
    pub async fn ask(&mut self) -> Option<String> {
        self.input.write_all(b"\n").await.ok()?;
        loop {
            if let Some((_, answer)) = self.output.next_line().await.ok()??.split_once(ANSWER) {
                return Some(answer.into());
            }
        }
    }
}
