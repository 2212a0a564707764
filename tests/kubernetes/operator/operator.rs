//! Runs the operator as a process.

use group0_testkit::running::{eventually, terminate};
use std::{
    fs::{self, File},
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    net::TcpStream,
    process::{Child, Command},
    time::timeout,
};

/// The settings for one process.
#[derive(Clone, Debug)]
pub struct Start {
    /// The kubeconfig for the API server.
    pub kubeconfig: PathBuf,
    /// The namespace that the operator watches. Its lease is there, too.
    pub namespace: String,
    /// The address of its HTTP server.
    pub http: SocketAddr,
    /// Its name in the lease.
    pub identity: String,
    /// The file of its log.
    pub log: PathBuf,
}

/// A running operator. The process ends at the latest when this value is dropped.
pub struct Operator {
    process: Child,
    http: SocketAddr,
    log: PathBuf,
}

impl Operator {
    pub fn start(start: &Start) -> Self {
        Self::start_with(start, &[])
    }

    /// The same, with further options of `run`.
    pub fn start_with(start: &Start, options: &[&str]) -> Self {
        let log = File::options().create(true).append(true).open(&start.log).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_group0-operator"));
        command.arg("run").args([
            "--namespace",
            &start.namespace,
            "--lease-namespace",
            &start.namespace,
        ]);
        command.args(["--identity", &start.identity, "--http-address", &start.http.to_string()]);
        command.args(options);
        command.env("KUBECONFIG", &start.kubeconfig).env("RUST_LOG", "info,kube_client=error");
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true);
        Self { process: command.spawn().unwrap(), http: start.http, log: start.log.clone() }
    }

    /// The resident memory of the process, in KiB.
    pub fn memory(&self) -> u64 {
        let status =
            fs::read_to_string(format!("/proc/{}/status", self.process.id().unwrap())).unwrap();
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
        line.trim().trim_end_matches(" kB").parse().unwrap()
    }

    /// Kills the process with SIGKILL.
    pub async fn kill(mut self) {
        self.process.kill().await.unwrap();
    }

    /// Sends SIGTERM as soon as the process is up. The process must then end successfully.
    pub async fn terminate(mut self) {
        eventually(async || TcpStream::connect(self.http).await).await;
        terminate(&self.process);
        let status = timeout(Duration::from_secs(10), self.process.wait())
            .await
            .expect("it ends in time")
            .unwrap();
        assert!(status.success(), "{status} after SIGTERM: {}", tail(&self.log));
    }
}

/// The last lines of a log.
pub fn tail(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<_> = text.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}
